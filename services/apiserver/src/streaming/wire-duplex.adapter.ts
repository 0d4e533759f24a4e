import { Duplex } from 'node:stream';
import { WireError, type WireStream } from '@kubelab/wire';

const windowBytes = 256 * 1024;

/**
 * Wraps a port-forward stream from a kubelet as a Node.js Duplex, so that the HTTP client can use it as a
 * socket. Emits `connect` when the port accepts the connection.
 */
export class WireDuplex extends Duplex {
  readonly #stream: WireStream;
  readonly #iterator: AsyncIterator<{ readonly payload: Uint8Array }>;

  constructor(stream: WireStream) {
    super({ allowHalfOpen: true, writableHighWaterMark: windowBytes });
    this.#stream = stream;
    this.#iterator = stream[Symbol.asyncIterator]();
  }

  override _read(): void {
    this.#readNextChunk().catch((error: unknown) => {
      this.destroy(error instanceof WireError ? new Error(error.message) : Error(String(error)));
    });
  }

  async #readNextChunk(): Promise<void> {
    for (;;) {
      const next = await this.#iterator.next();
      if (next.done === true) return void this.push(null);
      if (next.value.payload.length > 0) return void this.push(next.value.payload);
      // The first message is empty and confirms that the port accepted the connection.
      this.emit('connect');
    }
  }

  override _write(data: Uint8Array, _encoding: string, callback: () => void): void {
    this.#stream.send({ head: null, payload: new Uint8Array(data) });
    void this.#stream.waitUntilWritable().then(() => callback());
  }

  override _final(done: () => void): void {
    this.#stream.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#stream.fail(new WireError('canceled', 'the connection was closed'));
    done(error);
  }
}
