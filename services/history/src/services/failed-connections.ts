import type { MessageRecord } from '@kubelab/telemetry';
import { type Hop, serviceOf } from '@kubelab/telemetry/connections';
import { noBytes, WireError } from '@kubelab/wire';
import type { FailedConnection } from '../diagnosis/contract.js';
import type { KeeperContext, Source } from '../keeper.js';

/** Longer than the longest back-off of a crashing container. */
const keptMs = 360_000;
const refreshMs = 1_000;
const deadlineMs = 1_000;
/** The oldest entries beyond this number are forgotten. */
const entriesMax = 1_000;

/**
 * Knows the clients whose latest connection to a Service port failed. It reads the kube-proxies' recent
 * records on demand, so a healthy cluster pays nothing.
 */
export class FailedConnections {
  readonly #context: Pick<KeeperContext, 'sources' | 'telemetry'>;
  readonly #entries = new Map<string, FailedConnection>();
  readonly #readToMs = new WeakMap<Source, number>();
  #refresh: { readonly timeMs: number; readonly done: Promise<unknown> } | undefined;

  constructor(context: Pick<KeeperContext, 'sources' | 'telemetry'>) {
    this.#context = context;
  }

  /** Latest first. */
  async list(): Promise<FailedConnection[]> {
    const nowMs = this.#context.telemetry.tracer.nowMs();
    if (this.#refresh === undefined || Math.abs(nowMs - this.#refresh.timeMs) > refreshMs) {
      const proxies = this.#context.sources
        .list()
        .filter(({ name, client }) => name.startsWith('kube-proxy-') && client.connected);
      this.#refresh = { timeMs: nowMs, done: Promise.all(proxies.map((proxy) => this.#read(proxy, nowMs))) };
    }
    await this.#refresh.done;
    return [...this.#entries.values()]
      .filter(({ timeMs }) => timeMs > nowMs - keptMs)
      .sort((a, b) => b.timeMs - a.timeMs);
  }

  async #read(proxy: Source, nowMs: number): Promise<void> {
    const since = Math.max(this.#readToMs.get(proxy) ?? 0, nowMs - keptMs);
    const request = { head: { follow: false, since }, payload: noBytes };
    try {
      for await (const { head } of proxy.client.openStream('debug.messages', request, { deadlineMs })) {
        for (const { hop, timeMs } of head as MessageRecord[]) {
          this.#readToMs.set(proxy, Math.min(timeMs, nowMs));
          if (hop) this.#add(hop);
        }
      }
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#context.telemetry.log.debug(
        { proxy: proxy.name, reason: error.message },
        'connections cannot be read',
      );
    }
  }

  #add(hop: Hop): void {
    const clientPod = hop.clientPod ?? undefined;
    const key = `${clientPod} ${hop.service}`;
    const last = hop.attempts.at(-1);
    if (hop.startMs < (this.#entries.get(key)?.timeMs ?? 0) || (hop.outcome === 'open' && !last)) return;
    this.#entries.delete(key);
    if (last?.result === 'connected') return;
    const backend = last && { name: last.name, result: last.result };
    this.#entries.set(key, {
      clientPod,
      service: serviceOf(hop),
      timeMs: hop.startMs,
      reason: hop.reason,
      backend,
    });
    const [oldest = ''] = this.#entries.keys();
    if (this.#entries.size > entriesMax) this.#entries.delete(oldest);
  }
}
