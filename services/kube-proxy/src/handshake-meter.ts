import type { Tracer } from '@kubelab/telemetry';

/** The shortest wait that is recorded. Anything shorter is ordinary latency. */
const slowThresholdMs = 1_000;

/**
 * Records the periods in which an apiserver responds to none of its new connections. The kernel queues
 * connections for a paused apiserver, which has to work through them before it serves a new client.
 */
export class HandshakeMeter {
  readonly #tracer: Pick<Tracer, 'nowMs' | 'recordStep'>;
  /** Only apiservers with waiting connections have an entry. */
  readonly #queues = new Map<string, { sinceMs: number; length: number }>();

  constructor(tracer: Pick<Tracer, 'nowMs' | 'recordStep'>) {
    this.#tracer = tracer;
  }

  /**
   * Starts timing a new connection. Call the returned function once: at the apiserver's first bytes, or when
   * either side closes.
   */
  begin(server: string): (hasResponse: boolean) => void {
    const queue = this.#queues.get(server) ?? { sinceMs: this.#tracer.nowMs(), length: 0 };
    this.#queues.set(server, queue);
    queue.length += 1;
    return (hasResponse) => {
      queue.length -= 1;
      // The wait ends with a response, or when the last waiting connection closes.
      if (queue.length === 0) this.#queues.delete(server);
      else if (!hasResponse) return;
      const untilMs = this.#tracer.nowMs();
      if (untilMs - queue.sinceMs >= slowThresholdMs) {
        this.#tracer.recordStep({
          kind: 'api.hung',
          subject: `api/${server}/handshakes`,
          text: `gets no response from ${server} on new connections`,
          timeMs: queue.sinceMs,
          untilMs,
        });
      }
      queue.sinceMs = untilMs;
    };
  }
}
