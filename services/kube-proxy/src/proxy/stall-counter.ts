import type { Telemetry } from '@kubelab/telemetry';
import { recordObservation } from '@kubelab/telemetry/connections';
import type { Timer, Timers } from '@kubelab/world';
import type { Backend } from '../rules/endpoints.js';

const flushIntervalMs = 1_000;

interface Stalls {
  readonly fromMs: number;
  toMs: number;
  readonly hosts: Set<string>;
}

/**
 * Counts the Service endpoints that have stopped responding on open connections, and reports the counts to
 * the history service every second. The client's own socket may not show such a stall, because the proxy has
 * acknowledged its last request.
 */
export class StallCounter {
  readonly #timers: Timers;
  readonly #telemetry: Telemetry;
  readonly #stallsByPort = new Map<string, Stalls>();
  #timer: Timer | undefined;

  constructor(timers: Timers, telemetry: Telemetry) {
    this.#timers = timers;
    this.#telemetry = telemetry;
  }

  /** `port` is `NAMESPACE/SERVICE` or `NAMESPACE/SERVICE:PORT`. */
  readonly add = (port: string, { host }: Backend): void => {
    const nowMs = Math.round(this.#telemetry.tracer.nowMs());
    const stalls = this.#stallsByPort.get(port) ?? { fromMs: nowMs, toMs: nowMs, hosts: new Set() };
    stalls.toMs = nowMs;
    stalls.hosts.add(host);
    this.#stallsByPort.set(port, stalls);
    this.#timer ??= this.#timers.setTimeout(() => this.flush(), flushIntervalMs);
  };

  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const [key, { hosts, ...period }] of this.#stallsByPort) {
      const [service = '', port] = key.split(':');
      recordObservation(this.#telemetry.journal, {
        service,
        port,
        method: 'sockets',
        succeeded: 0,
        failed: hosts.size,
        ...period,
      });
    }
    this.#stallsByPort.clear();
  }
}
