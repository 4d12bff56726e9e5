const isLinuxX64 = process.platform === 'linux' && process.arch === 'x64';

/**
 * Registers a spec that needs a Node.js binary from a suite's optional dependencies. They exist
 * only for Linux x64, so other platforms report the spec as skipped. On Linux x64, a missing binary
 * must fail the spec, because npm ignores an optional dependency that it could not download.
 */
export function itOnLinuxX64(title: string, body: Mocha.AsyncFunc | Mocha.Func): void {
  if (isLinuxX64) it(title, body);
  else it(`${title} (needs Linux x64)`); // Mocha skips a spec that has no body.
}
