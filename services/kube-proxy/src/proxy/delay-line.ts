import type { Link, TrafficDirection } from './link.js';
import type { StreamReader, TcpStream } from './tcp-stream.js';

/** Above this many queued bytes reading is paused, like a full TCP window. */
const queuedBytesMax = 256 * 1024;
const queuedChunksMax = 1_024;

export interface DelayLineOptions extends Pick<StreamReader, 'onEnd' | 'onError'> {
  /** The injected faults between the client and the backend. */
  readonly link: Link;
  readonly direction: TrafficDirection;
  readonly from: TcpStream;
  readonly to: TcpStream;
}

/**
 * Forwards one direction of a proxied TCP connection that an injected fault affects. Data, FIN and RST are
 * queued for the fault's delay, and delivered in order.
 */
export class DelayLine implements StreamReader {
  readonly #options: DelayLineOptions;
  /** An entry without bytes marks the end of the stream. */
  readonly #queue: {
    readonly arrivedAtMs: number;
    readonly extraDelayMs?: () => number;
    readonly bytes: Uint8Array | undefined;
  }[] = [];
  #queuedBytes = 0;
  #resetAtMs: number | undefined;
  #waitTimer: ReturnType<Link['wait']> | undefined;
  #isWriting = false;
  #isPaused = false;
  /** True once the source has sent FIN or RST. */
  #isReadClosed = false;
  #isClosed = false;

  constructor(options: DelayLineOptions) {
    this.#options = options;
  }

  onData(bytes: Uint8Array): void {
    const { link, direction } = this.#options;
    if (this.#applyResetFault()) return;
    const extraDelayMs = link.scheduleChunk(direction, bytes.byteLength);
    // Copy the bytes, because the stream reuses its buffer.
    this.#queue.push({ arrivedAtMs: link.monotonicMs(), extraDelayMs, bytes: Buffer.from(bytes) });
    this.#queuedBytes += bytes.byteLength;
    this.#flush();
  }

  onEnd(): void {
    this.#isReadClosed = true;
    this.#queue.push({ arrivedAtMs: this.#options.link.monotonicMs(), bytes: undefined });
    this.#flush();
  }

  onError(): void {
    this.#isReadClosed = true;
    this.#resetAtMs ??= this.#options.link.monotonicMs();
    this.#flush();
  }

  close(): void {
    this.#isClosed = true;
    this.#waitTimer?.cancel();
  }

  /** Resets the connection and returns true if a reset fault affects this direction. */
  #applyResetFault(): boolean {
    const { link, direction, from, onError } = this.#options;
    if (!link.shouldReset(direction)) return false;
    this.close();
    from.reset();
    onError();
    return true;
  }

  #flush(): void {
    const { link, direction, from, to, onEnd, onError } = this.#options;
    this.#waitTimer?.cancel();
    while (!this.#isClosed) {
      // A reset does not wait for a receiver that has stopped reading.
      const nextChunk = this.#isWriting ? undefined : this.#queue[0];
      const arrivedMs = nextChunk?.arrivedAtMs ?? this.#resetAtMs;
      if (arrivedMs === undefined) break;
      const holdMs = nextChunk?.extraDelayMs?.() ?? 0;
      const remainingMs = arrivedMs + holdMs + link.delayMs(direction) - link.monotonicMs();
      if (remainingMs > 0) {
        this.#waitTimer = link.wait(remainingMs, () => this.#flush());
        break;
      }
      // Check again, because reset faults do not apply during a partition, which may have just ended.
      if (nextChunk?.bytes !== undefined && this.#applyResetFault()) return;
      this.#queue.shift();
      this.#queuedBytes -= nextChunk?.bytes?.byteLength ?? 0;
      if (nextChunk === undefined) {
        this.close();
        onError();
      } else if (nextChunk.bytes === undefined) onEnd();
      else this.#isWriting = !to.write(nextChunk.bytes, this.#onWritten);
    }
    const isFull = this.#queuedBytes >= queuedBytesMax || this.#queue.length >= queuedChunksMax;
    if (isFull === this.#isPaused || this.#isReadClosed) return;
    this.#isPaused = isFull;
    if (isFull) from.pause();
    else from.resume();
  }

  readonly #onWritten = () => {
    this.#isWriting = false;
    this.#flush();
  };
}
