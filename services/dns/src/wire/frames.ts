/** Prefixes a message with its length in two bytes, as DNS over TCP requires (RFC 1035, 4.2.2). */
export function encodeFrame(message: Uint8Array): Buffer {
  const lengthPrefix = Buffer.alloc(2);
  lengthPrefix.writeUInt16BE(message.length);
  return Buffer.concat([lengthPrefix, message]);
}

/** Splits a TCP byte stream into length-prefixed DNS messages. */
export class FrameDecoder {
  readonly #onMessage: (message: Buffer) => void;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(onMessage: (message: Buffer) => void) {
    this.#onMessage = onMessage;
  }

  /** The length of the message whose first bytes have arrived; 0 if there is none. */
  get nextMessageBytes(): number {
    return this.#buffered.length < 2 ? 0 : this.#buffered.readUInt16BE(0);
  }

  add(data: Buffer): void {
    this.#buffered = this.#buffered.length === 0 ? data : Buffer.concat([this.#buffered, data]);
    while (this.#buffered.length >= 2 && this.#buffered.length >= 2 + this.nextMessageBytes) {
      const end = 2 + this.nextMessageBytes;
      const message = this.#buffered.subarray(2, end);
      this.#buffered = this.#buffered.subarray(end);
      this.#onMessage(message);
    }
  }
}
