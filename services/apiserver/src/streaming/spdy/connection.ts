import {
  type ByteTransport,
  dataFrames,
  type Frame,
  FrameReader,
  finFrame,
  HeaderCodec,
  type Headers,
  pingFrame,
  resetFrame,
  resetStatus,
  SpdyError,
  synReplyFrame,
} from '@kubelab/wire/spdy';

/**
 * The maximum number of open streams per connection. Further streams are refused. Each port-forward
 * connection uses two streams.
 */
const streamsMax = 1_000;

/**
 * Handles events of the client. Returned promises delay all further frames, because the frames of all streams
 * are processed in one sequence.
 */
export interface SpdyHandlers {
  onOpen(stream: SpdyStream): void;
  onData(stream: SpdyStream, payload: Uint8Array): Promise<void> | void;
  /** The client has closed its side of the stream. */
  onEnd(stream: SpdyStream): void;
  onReset(stream: SpdyStream): void;
}

export interface SpdyStream {
  readonly id: number;
  readonly headers: Headers;
  write(payload: Uint8Array): Promise<void>;
  /** Ends the server's side of the stream. Further calls have no effect. */
  end(): Promise<void>;
}

interface OpenStream extends SpdyStream {
  readonly localClosed: () => boolean;
  remoteClosed: boolean;
}

/**
 * The server's side of a SPDY/3.1 connection, as Kubernetes uses it: only clients open
 * streams, and there is no flow control.
 */
export class SpdyConnection {
  readonly #transport: ByteTransport;
  readonly #handlers: SpdyHandlers;
  readonly #codec = new HeaderCodec();
  readonly #streams = new Map<number, OpenStream>();

  constructor(transport: ByteTransport, handlers: SpdyHandlers) {
    this.#transport = transport;
    this.#handlers = handlers;
  }

  /** Resolves when the client disconnects. Rejects with SpdyError if the client violates the protocol. */
  async run(): Promise<void> {
    const reader = new FrameReader();
    try {
      for await (const chunk of this.#transport.source)
        for (const frame of reader.push(chunk)) await this.#handleFrame(frame);
    } finally {
      this.#codec.close();
      for (const stream of this.#streams.values()) this.#handlers.onReset(stream);
      this.#streams.clear();
      this.#transport.close();
    }
  }

  async #handleFrame(frame: Frame): Promise<void> {
    switch (frame.type) {
      case 'synStream':
        return this.#acceptStream(frame.stream, frame.block, frame.fin);
      case 'data': {
        const stream = this.#streams.get(frame.stream);
        // The stream was reset while this frame was in flight.
        if (stream === undefined || stream.remoteClosed) return;
        if (frame.payload.length > 0) await this.#handlers.onData(stream, frame.payload);
        if (frame.fin) this.#handleRemoteEnd(stream);
        return;
      }
      case 'headers':
      case 'synReply':
        await this.#codec.decode(frame.block); // All blocks must be decoded, because they share the compressor's state.
        return;
      case 'reset': {
        const stream = this.#streams.get(frame.stream);
        if (stream === undefined) return;
        this.#streams.delete(frame.stream);
        this.#handlers.onReset(stream);
        return;
      }
      case 'ping':
        // Pings of the client have odd ids and are returned unchanged.
        return frame.id % 2 === 1 ? this.#transport.write(pingFrame(frame.id)) : undefined;
      default:
        return;
    }
  }

  async #acceptStream(id: number, block: Uint8Array, fin: boolean): Promise<void> {
    const headers = await this.#codec.decode(block);
    if (id % 2 === 0 || this.#streams.has(id)) throw new SpdyError(`stream ${id} cannot be opened`);
    if (this.#streams.size >= streamsMax)
      return this.#transport.write(resetFrame(id, resetStatus.refusedStream));
    const stream = this.#createStream(id, headers);
    this.#streams.set(id, stream);
    await this.#transport.write(synReplyFrame(id, await this.#codec.encode(new Map())));
    this.#handlers.onOpen(stream);
    if (fin) this.#handleRemoteEnd(stream);
  }

  #createStream(id: number, headers: Headers): OpenStream {
    let isLocallyClosed = false;
    return {
      id,
      headers,
      remoteClosed: false,
      localClosed: () => isLocallyClosed,
      write: async (payload) => {
        if (!isLocallyClosed && this.#streams.has(id)) await this.#transport.write(dataFrames(id, payload));
      },
      end: async () => {
        if (isLocallyClosed) return;
        isLocallyClosed = true;
        const openStream = this.#streams.get(id);
        if (openStream === undefined) return;
        if (openStream.remoteClosed) this.#streams.delete(id);
        await this.#transport.write(finFrame(id));
      },
    };
  }

  #handleRemoteEnd(stream: OpenStream): void {
    if (stream.remoteClosed) return;
    stream.remoteClosed = true;
    if (stream.localClosed()) this.#streams.delete(stream.id);
    this.#handlers.onEnd(stream);
  }
}
