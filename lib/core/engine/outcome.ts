/** What `runIdempotent` returns. Check `status` to see whether there is a result. */
export type Outcome<R> =
  | {
      /** This call ran the function, or `recover` found the result of an unfinished attempt. */
      readonly status: 'executed';
      readonly result: R;
    }
  | {
      /** An earlier call ran the function, and `result` comes from the store. */
      readonly status: 'replayed';
      readonly result: R;
      /** When the earlier call completed, if the record includes the time. */
      readonly completedAt: Date | undefined;
    }
  | {
      /** Another call with the same key is still running. */
      readonly status: 'in-progress';
      /** When the other call's lease expires, unless it is renewed. */
      readonly until: Date;
      /** The suggested delay before a retry, in milliseconds. Never negative. */
      readonly retryAfterMs: number;
    };

export type Executed<R> = Extract<Outcome<R>, { status: 'executed' }>;
export type Replayed<R> = Extract<Outcome<R>, { status: 'replayed' }>;
export type InProgress = Extract<Outcome<never>, { status: 'in-progress' }>;
