/** Collects a stream into one body. Stops after about `bytesMax` bytes, because the stream may be endless. */
export async function collectBody(
  body: AsyncIterable<{ readonly bytes: Uint8Array }>,
  bytesMax = Number.POSITIVE_INFINITY,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const { bytes } of body) {
    parts.push(bytes);
    size += bytes.byteLength;
    if (size > bytesMax) break;
  }
  return new Uint8Array(Buffer.concat(parts));
}

/** Discards an unread stream, so that its connection closes. Errors of the stream are ignored. */
export async function discardBody(body: Uint8Array | AsyncIterable<unknown>): Promise<void> {
  if (body instanceof Uint8Array) return;
  try {
    // The stream frees its resources only after reading has started.
    for await (const _ of body) break;
  } catch {
    // The stream has already failed, so nothing is left to close.
  }
}
