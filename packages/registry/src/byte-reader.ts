/** Reads exact numbers of bytes from a stream whose chunks have arbitrary sizes. */
export class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #buffer: Buffer = Buffer.alloc(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns the next bytes without consuming them. Returns fewer only at the end of the stream. */
  async peek(byteCount: number): Promise<Buffer> {
    const parts = [this.#buffer];
    for (let bufferedBytes = this.#buffer.length; bufferedBytes < byteCount; ) {
      const chunk = await this.#nextChunk();
      if (chunk === undefined) break;
      parts.push(chunk);
      bufferedBytes += chunk.length;
    }
    if (parts.length > 1) this.#buffer = Buffer.concat(parts);
    return this.#buffer.subarray(0, byteCount);
  }

  /** Returns the next bytes. Returns fewer only at the end of the stream. */
  async take(byteCount: number): Promise<Buffer> {
    const taken =
      this.#buffer.length < byteCount ? await this.peek(byteCount) : this.#buffer.subarray(0, byteCount);
    this.#buffer = this.#buffer.subarray(taken.length);
    return taken;
  }

  /** Yields the next bytes as they arrive, and returns how many were missing at the end of the stream. */
  async *readChunks(byteCount = Number.POSITIVE_INFINITY): AsyncGenerator<Buffer, number> {
    let remainingBytes = byteCount;
    while (remainingBytes > 0) {
      const chunk = this.#buffer.length > 0 ? this.#buffer : await this.#nextChunk();
      if (chunk === undefined) break;
      const piece = chunk.subarray(0, remainingBytes);
      this.#buffer = chunk.subarray(piece.length);
      remainingBytes -= piece.length;
      yield piece;
    }
    return remainingBytes;
  }

  /** Discards the next bytes and returns their count, which is lower only at the end of the stream. */
  async discard(byteCount: number): Promise<number> {
    let discarded = 0;
    for await (const piece of this.readChunks(byteCount)) discarded += piece.length;
    return discarded;
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }

  async #nextChunk(): Promise<Buffer | undefined> {
    const { value, done } = await this.#chunks.next();
    return done === true ? undefined : Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  }
}
