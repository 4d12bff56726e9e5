/** Streams `content` with one byte in each chunk, and only as fast as it is read. */
export function streamBytes(content: string | Uint8Array) {
  const bytes = Buffer.from(content);
  let sentChunks = 0;
  const body = new ReadableStream<Uint8Array>({
    pull(controller) {
      controller.enqueue(Uint8Array.of(bytes[sentChunks++]!));
      if (sentChunks === bytes.length) controller.close();
    },
  });
  return { body, countSentChunks: () => sentChunks };
}
