import type { WireStream } from '@kubelab/wire';
import type { World } from '@kubelab/world';

type DrainedStream = Pick<WireStream, 'signal' | 'end'>;

/**
 * Keeps the streams to a kubelet open after their client has disconnected, until the pod has processed the
 * client's input. Most WebSocket protocols have no other end-of-input signal: Ansible's `k8s_cp` sends an
 * archive to `tar`, and disconnects at once.
 */
export class InputDrain {
  readonly #abort = new AbortController();
  readonly #openStreams = new Set<DrainedStream>();
  readonly #timers: World['timers'];
  #timeoutMs = 0;
  #timer: { cancel(): void } | undefined;
  #isInputEnded = false;

  constructor(timers: World['timers'], clientSignal: AbortSignal) {
    this.#timers = timers;
    if (clientSignal.aborted) this.#finish();
    else clientSignal.addEventListener('abort', () => this.#startTimeout(), { once: true });
  }

  /** Aborts when the link to the kubelet must be closed. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Lets the stream outlive its client by at most `timeoutMs`. */
  add<Stream extends DrainedStream>(stream: Stream, timeoutMs: number): Stream {
    if (stream.signal.aborted) return stream;
    this.#timeoutMs = timeoutMs;
    this.#openStreams.add(stream);
    const onFinished = () => {
      this.#openStreams.delete(stream);
      if (this.#isInputEnded && this.#openStreams.size === 0) this.#finish();
    };
    stream.signal.addEventListener('abort', onFinished, { once: true });
    return stream;
  }

  /** Called when the client is gone, and all of its input has been passed to the streams. */
  endInput(): void {
    this.#isInputEnded = true;
    for (const stream of this.#openStreams) stream.end();
    this.#startTimeout();
  }

  #startTimeout(): void {
    if (this.#openStreams.size === 0) this.#finish();
    else this.#timer ??= this.#timers.setTimeout(() => this.#finish(), this.#timeoutMs);
  }

  #finish(): void {
    this.#timer?.cancel();
    this.#abort.abort();
  }
}
