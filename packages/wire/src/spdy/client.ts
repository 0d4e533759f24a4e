import {
  dataFrames,
  type Frame,
  FrameReader,
  finFrame,
  pingFrame,
  SpdyError,
  synStreamFrame,
} from './frames.js';
import { HeaderCodec, type Headers } from './header-codec.js';
import type { ByteTransport } from './transport.js';

/**
 * When a stream has more unread bytes than this, the client stops reading from the connection, which applies
 * backpressure to the server.
 */
const unreadBytesMax = 256 * 1024;

export interface ClientStream {
  /** Can be read once. Ends when the server ends the stream or the connection. */
  readonly data: AsyncIterable<Uint8Array>;
  write(payload: Uint8Array): Promise<void>;
  /** Ends this side of the stream. Further calls have no effect. */
  end(): Promise<void>;
}

/**
 * The client's side of a SPDY/3.1 connection, as Kubernetes uses it: only the client opens streams, and there
 * is no flow control. One slow reader therefore delays all streams of the connection.
 */
export class SpdyClient {
  readonly #transport: ByteTransport;
  readonly #codec = new HeaderCodec();
  readonly #inboxes = new Map<number, Inbox>();
  #nextId = 1;
  #closed = false;

  constructor(transport: ByteTransport) {
    this.#transport = transport;
  }

  /** Resolves when the connection has closed. Rejects with SpdyError if the server violates the protocol. */
  async run(): Promise<void> {
    const reader = new FrameReader();
    try {
      for await (const chunk of this.#transport.source)
        for (const frame of reader.push(chunk)) await this.#handleFrame(frame);
    } finally {
      this.#closed = true;
      this.#codec.close();
      for (const inbox of this.#inboxes.values()) inbox.end();
      this.#inboxes.clear();
      this.#transport.close();
    }
  }

  /** Calls must not overlap, because the headers of all streams share one compression context. */
  async open(headers: Headers): Promise<ClientStream> {
    if (this.#closed) throw new SpdyError('the connection has ended');
    const id = this.#nextId;
    // In SPDY, the streams that a client opens have odd IDs.
    this.#nextId += 2;
    const inbox = new Inbox();
    this.#inboxes.set(id, inbox);
    await this.#transport.write(synStreamFrame(id, await this.#codec.encode(headers), false));
    let isWriteClosed = false;
    return {
      data: inbox,
      write: async (payload) => {
        if (!isWriteClosed && !this.#closed) await this.#transport.write(dataFrames(id, payload));
      },
      end: async () => {
        if (isWriteClosed || this.#closed) return;
        isWriteClosed = true;
        await this.#transport.write(finFrame(id));
      },
    };
  }

  close(): void {
    this.#transport.close();
  }

  async #handleFrame(frame: Frame): Promise<void> {
    switch (frame.type) {
      case 'data': {
        const inbox = this.#inboxes.get(frame.stream);
        if (frame.payload.length > 0) await inbox?.add(frame.payload);
        if (frame.fin) inbox?.end();
        return;
      }
      case 'reset':
        this.#inboxes.get(frame.stream)?.end();
        return;
      case 'headers':
      case 'synReply':
        await this.#codec.decode(frame.block); // All blocks must be decoded, because they share the compressor's state.
        return;
      case 'ping':
        // Pings of the server have even ids and are returned unchanged.
        return frame.id % 2 === 0 ? this.#transport.write(pingFrame(frame.id)) : undefined;
      default:
        return;
    }
  }
}

/** Buffers the data of a stream until it is read. */
class Inbox implements AsyncIterable<Uint8Array> {
  readonly #unreadChunks: Uint8Array[] = [];
  #unreadBytes = 0;
  #closed = false;
  #wakeReader: () => void = () => {};
  #wakeWriter: () => void = () => {};

  /** Resolves when there is room for more. */
  add(payload: Uint8Array): Promise<void> | undefined {
    if (this.#closed) return undefined;
    this.#unreadChunks.push(payload);
    this.#unreadBytes += payload.length;
    this.#wakeReader();
    if (this.#unreadBytes <= unreadBytesMax) return undefined;
    return new Promise((resolve) => {
      this.#wakeWriter = resolve;
    });
  }

  end(): void {
    this.#closed = true;
    this.#wakeReader();
    this.#wakeWriter();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const chunk = this.#unreadChunks.shift();
        if (chunk !== undefined) {
          this.#unreadBytes -= chunk.length;
          if (this.#unreadBytes <= unreadBytesMax) this.#wakeWriter();
          yield chunk;
        } else if (this.#closed) return;
        else
          await new Promise<void>((resolve) => {
            this.#wakeReader = resolve;
          });
      }
    } finally {
      this.end(); // Data that nobody reads must not delay the other streams.
    }
  }
}
