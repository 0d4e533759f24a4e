import type { World } from '@kubelab/world';
import { backendsFor, preferredBackendsFor } from '../rules/client-backends.js';
import type { Backend } from '../rules/endpoints.js';
import type { DesiredListener } from '../rules/rules.js';

/** Limit of clients with session affinity per listener. The least recently seen one is dropped. */
const affinityClientsMax = 10_000;
/** A backend that refused a connection is tried last for this long. */
const failurePenaltyMs = 1_000;

/**
 * Chooses the backend of a connection: round robin, but the client's previous backend comes first (session
 * affinity), and backends that failed recently come last. Preferred backends are used until all have refused.
 * In strict mode, which reproduces the behavior of Kubernetes, the balancer acts like the kernel: one random
 * choice, regardless of earlier failures.
 */
export class Balancer {
  /** Set only in strict mode. */
  readonly #random: World['random'] | undefined;
  #nextIndex = 0;
  #plainRoundRobinIndex = 0;
  readonly #downUntilMs = new Map<string, number>();
  readonly #affinityByClient = new Map<string, { readonly backend: string; readonly untilMs: number }>();

  constructor(world?: Pick<World, 'isStrict' | 'random'>) {
    this.#random = world?.isStrict ? world.random : undefined;
  }

  /** Returns undefined if no backend is left to try. */
  choose(listener: DesiredListener, { client, nowMs, refusedBackends }: ChoiceInput): Backend | undefined {
    if (this.#random !== undefined && refusedBackends.length > 0) return undefined;
    const isRefused = (backend: Backend) => refusedBackends.some((other) => keyOf(other) === keyOf(backend));
    const preferredBackends = preferredBackendsFor(listener, client);
    const backends = preferredBackends.every(isRefused) ? backendsFor(listener, client) : preferredBackends;
    const affinity = listener.affinityMs === undefined ? undefined : this.#affinityByClient.get(client);
    if (affinity !== undefined && affinity.untilMs > nowMs) {
      const backend = backends.find((candidate) => keyOf(candidate) === affinity.backend);
      if (backend !== undefined && !isRefused(backend)) return backend;
    }
    if (this.#random !== undefined && backends.length > 0) {
      const backend = backends[this.#random.int(backends.length)];
      // Session affinity also binds a client to an endpoint that refuses it.
      if (backend !== undefined) this.recordAffinity(listener, client, backend, nowMs);
      return backend;
    }
    let fallback: Backend | undefined;
    const startIndex = this.#nextIndex;
    for (let step = 0; step < backends.length; step += 1) {
      const index = (startIndex + step) % backends.length;
      const backend = backends[index];
      if (backend === undefined || (refusedBackends.length > 0 && isRefused(backend))) continue;
      fallback ??= backend;
      if (this.#isDown(backend, nowMs)) continue;
      this.#nextIndex = index + 1;
      return backend;
    }
    return fallback;
  }

  /**
   * Whether plain round robin would have sent a new connection to a failing backend. This identifies
   * connections that would have failed in Kubernetes, which does not avoid such backends. Call it once for
   * each connection.
   */
  avoidsFailure(listener: DesiredListener, client: string, nowMs: number): boolean {
    if (this.#downUntilMs.size === 0 || this.#affinityByClient.has(client)) return false;
    const preferredBackends = preferredBackendsFor(listener, client);
    const backends = preferredBackends.length > 0 ? preferredBackends : backendsFor(listener, client);
    this.#plainRoundRobinIndex += 1;
    const backend = backends[this.#plainRoundRobinIndex % backends.length];
    return backend !== undefined && this.#isDown(backend, nowMs);
  }

  #isDown(backend: Backend, nowMs: number): boolean {
    return this.#downUntilMs.size > 0 && (this.#downUntilMs.get(keyOf(backend)) ?? 0) > nowMs;
  }

  markFailed(backend: Backend, nowMs: number): void {
    if (this.#random !== undefined) return;
    for (const [key, untilMs] of this.#downUntilMs) if (untilMs <= nowMs) this.#downUntilMs.delete(key);
    this.#downUntilMs.set(keyOf(backend), nowMs + failurePenaltyMs);
  }

  markConnected(listener: DesiredListener, client: string, backend: Backend, nowMs: number): void {
    if (this.#downUntilMs.size > 0) this.#downUntilMs.delete(keyOf(backend));
    this.recordAffinity(listener, client, backend, nowMs);
  }

  /** With session affinity, the client's next connections go to `backend` too. */
  recordAffinity(listener: DesiredListener, client: string, backend: Backend, nowMs: number): void {
    if (listener.affinityMs === undefined) return;
    // Reinserts the entry at the end, because a Map keeps the order of insertion.
    this.#affinityByClient.delete(client);
    this.#affinityByClient.set(client, { backend: keyOf(backend), untilMs: nowMs + listener.affinityMs });
    const [oldest] = this.#affinityByClient.keys();
    if (this.#affinityByClient.size > affinityClientsMax && oldest !== undefined)
      this.#affinityByClient.delete(oldest);
  }
}

interface ChoiceInput {
  readonly client: string;
  readonly nowMs: number;
  /** Backends that have already refused this connection. */
  readonly refusedBackends: readonly Backend[];
}

function keyOf({ host, port }: Backend): string {
  return `${host}:${port}`;
}
