import type { Timer, World } from '@kubelab/world';

/** The default `minSyncPeriod` of Kubernetes' kube-proxy. */
const minSyncPeriodMs = 1_000;
/**
 * The minimum time between syncs if the cluster has an endpoint delay but is not in strict mode. It limits
 * the number of pending syncs.
 */
const batchPeriodMs = 100;

/**
 * In strict mode (`isStrict`), proxies expose the same failures as in Kubernetes. `endpointDelayMs` is an
 * extra delay for every endpoint change.
 */
type LimiterWorld = Pick<World, 'timers' | 'isStrict' | 'endpointDelayMs'>;
/** Reads the current endpoints, and returns the function that puts them into effect. */
type SnapshotEndpoints = () => () => void;

/**
 * Rate-limits and delays the endpoint changes that a proxy applies. As in kube-proxy, a change after a quiet
 * period is synced immediately, and further changes wait for the end of the minimum sync period. In a
 * rollout, the new pod's readiness triggers a sync, so the old pod receives connections for almost a second
 * after its SIGTERM.
 */
export class EndpointSyncLimiter {
  readonly #world: LimiterWorld;
  readonly #takeSnapshot: SnapshotEndpoints;
  readonly #timers = new Set<Timer>();
  // `waiting` means that the minimum sync period is running, and `requested` that another sync is due when it
  // ends.
  #state: 'idle' | 'waiting' | 'requested' | 'stopped' = 'idle';

  /** Returns undefined if the cluster applies every change immediately. */
  static createIfNeeded(
    world: LimiterWorld,
    takeSnapshot: SnapshotEndpoints,
  ): EndpointSyncLimiter | undefined {
    return world.isStrict || world.endpointDelayMs ? new EndpointSyncLimiter(world, takeSnapshot) : undefined;
  }

  private constructor(world: LimiterWorld, takeSnapshot: SnapshotEndpoints) {
    this.#world = world;
    this.#takeSnapshot = takeSnapshot;
  }

  requestSync(): void {
    if (this.#state === 'idle') this.#sync();
    else if (this.#state === 'waiting') this.#state = 'requested';
  }

  stop(): void {
    this.#state = 'stopped';
    for (const timer of this.#timers) timer.cancel();
  }

  #sync(): void {
    this.#state = 'waiting';
    this.#schedule(this.#world.endpointDelayMs ?? 0, this.#takeSnapshot());
    this.#schedule(this.#world.isStrict ? minSyncPeriodMs : batchPeriodMs, () => {
      if (this.#state === 'requested') this.#sync();
      else this.#state = 'idle';
    });
  }

  #schedule(delayMs: number, action: () => void): void {
    const timer = this.#world.timers.setTimeout(() => {
      this.#timers.delete(timer);
      action();
    }, delayMs);
    this.#timers.add(timer);
  }
}
