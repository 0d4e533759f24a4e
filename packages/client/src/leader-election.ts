import { ApiError, type Lease, leaseKind, microTimestamp } from '@kubelab/api';
import type { Logger, Tracer } from '@kubelab/telemetry';
import { type Address, ObservedTime, sleepUnlessAborted, timingsOf, type World } from '@kubelab/world';
import { Client, isConflict, isNotFound, type KindClient } from './client.js';
import { recordLeaseLost, recordTakeover } from './lease-steps.js';
import type { ProcessWatch, WatchableProcess } from './process-watch.js';
import { TermFence } from './term-fence.js';

/**
 * Kubernetes' default timings for leader election. A paused or disconnected holder is replaced at most
 * `leaseDurationMs` plus one poll interval after its last renewal. A holder whose process has exited is
 * replaced immediately.
 */
export const electionTimes = {
  leaseDurationMs: 15_000,
  renewDeadlineMs: 10_000,
  /** Pause after a failed attempt. */
  retryPeriodMs: 2_000,
} as const;
/**
 * The shorter timings that a holder uses while it needs fast failover (`ElectionOptions.isUrgent`). Standbys
 * poll four times per lease duration.
 */
const urgentTimes = { leaseDurationMs: 3_000, renewPeriodMs: 1_000 } as const;
/**
 * Until an instance has seen the lease, its retry delay grows by this much per attempt, up to retryPeriodMs.
 * The first attempts in a new cluster fail because the namespace is missing, or because another instance
 * created the lease.
 */
const initialRetryStepMs = 50;
/** Time limit for releasing the lease, because the apiservers may have stopped too. */
const releaseDeadlineMs = 5_000;
const namespace = 'kube-system';
/** Annotation of the Lease with its holder's address, HOST:PORT. */
const holderAddressKey = 'kubelab.dev/holder-address';
/**
 * Annotation with the identity to which that address belongs. client-go keeps all annotations when it takes a
 * Lease, so the address may be that of an earlier holder, whose exit does not mean that the current holder
 * has exited.
 */
const addressOwnerKey = 'kubelab.dev/holder-address-of';
/**
 * Annotation with the name of the holder's instance, set when an external program, such as the real
 * kube-scheduler, holds the Lease under a different identity.
 */
const holderNameKey = 'kubelab.dev/holder-name';

/** Returns the annotations that let standbys take over as soon as nobody listens at the address. */
export function holderAnnotations(
  identity: string,
  { host, port }: Address,
  name = identity,
): Record<string, string> {
  const nameAnnotation: Record<string, string> = name === identity ? {} : { [holderNameKey]: name };
  return { [holderAddressKey]: `${host}:${port}`, [addressOwnerKey]: identity, ...nameAnnotation };
}

/**
 * Returns the name of the instance that holds the Lease, or else its identity. Returns undefined if the Lease
 * is free.
 */
export function holderNameOf(lease: Lease): string | undefined {
  return annotationOfHolder(lease, holderNameKey) ?? (lease.spec?.holderIdentity || undefined);
}

function annotationOfHolder({ metadata: { annotations }, spec }: Lease, key: string): string | undefined {
  return annotations?.[addressOwnerKey] === spec?.holderIdentity ? annotations?.[key] : undefined;
}

export interface ElectionOptions {
  readonly world: World;
  readonly log: Logger;
  /** Records takeovers for incident reports. */
  readonly tracer?: Tracer | undefined;
  readonly client: Client;
  /** Name of the Lease. */
  readonly name: string;
  readonly identity: string;
  /**
   * Lets instances detect the exit of each other's processes. Without this option, a holder that has exited
   * is replaced only when its lease expires.
   */
  readonly watchable?: WatchableProcess | undefined;
  /**
   * Does the leader's work until the signal aborts. Called again for each later term. `client` can write only
   * during this term.
   */
  readonly lead: (signal: AbortSignal, client: Client) => Promise<void>;
  /**
   * While this function returns true, the holder uses a short lease, so that a standby takes over within four
   * seconds of any failure. That costs one write per second. The old holder keeps leading until it sees its
   * successor or reaches `renewDeadlineMs`, so the leader's work must tolerate two leaders.
   */
  readonly isUrgent?: () => boolean;
  /** Called whenever the Lease was read, which shows that this instance can take part in the election. */
  readonly onLeaseObserved?: () => void;
}

/**
 * Elects a leader among several instances, like client-go's leaderelection. A holder that cannot renew its
 * lease within renewDeadlineMs stops leading. Standbys may take over only later, leaseDurationMs after they
 * saw the lease change. They measure that by their own clocks, and only while they are running. A holder
 * whose process has exited is replaced immediately.
 */
export class LeaderElector {
  readonly #options: ElectionOptions;
  readonly #leases: KindClient<Lease>;
  readonly #stopController = new AbortController();
  // This clock leaves out the time for which this process was paused.
  readonly #observedTime: ObservedTime;
  #termController: AbortController | undefined;
  #hasLed = false;
  #renewedAtMs = 0;
  #initialRetryDelayMs = 0;
  #observedVersion: { readonly version: string; readonly atMs: number } | undefined;
  #lease: Lease | undefined;
  /** The last holder that this instance has seen, even if that holder has released the lease. */
  #lastHolder: string | undefined;
  #holderWatch: { readonly address: string; readonly watch: ProcessWatch } | undefined;
  #wakeUp = new AbortController();
  #runLoop: Promise<void> | undefined;

  constructor(options: ElectionOptions) {
    this.#options = options;
    this.#leases = options.client.for<Lease>(leaseKind);
    // The longest normal gap between two observations is one request plus the pause after it.
    const { world } = options;
    this.#observedTime = new ObservedTime(
      world.clock,
      timingsOf(world).leasePollIntervalMs + electionTimes.retryPeriodMs,
    );
  }

  get isLeader(): boolean {
    return this.#termController !== undefined;
  }

  start(): void {
    this.#runLoop = this.#run();
  }

  /** Call this when `isUrgent` has become true, so that the lease is shortened immediately. */
  renewNow(): void {
    this.#wakeUp.abort();
  }

  /** Stops leading and releases the lease, so that another instance can take over immediately. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    this.#wakeUp.abort();
    await this.#runLoop;
  }

  async #run(): Promise<void> {
    const { world, log, identity } = this.#options;
    const { signal } = this.#stopController;
    let leaderWork: Promise<void> | undefined;
    let fence: TermFence | undefined;
    while (!signal.aborted) {
      this.#wakeUp = new AbortController();
      const holdsLease = await this.#tryAcquireOrRenew();
      const isPastDeadline = this.#untilRenewDeadlineMs() <= 0;
      if (holdsLease && this.#termController === undefined) {
        log.info({ lease: this.#options.name, identity }, 'started leading');
        this.#hasLed = true;
        this.#termController = new AbortController();
        fence = new TermFence(this.#options.client.transport, () => this.#untilRenewDeadlineMs() > 0);
        leaderWork = this.#options.lead(this.#termController.signal, new Client(fence, this.#options.client));
      } else if (
        this.#termController !== undefined &&
        !holdsLease &&
        (isPastDeadline || this.#isHeldByAnother())
      ) {
        log.warn({ lease: this.#options.name, identity }, 'stopped leading');
        recordLeaseLost(this.#options, isPastDeadline ? electionTimes.renewDeadlineMs : undefined);
        this.#termController.abort();
        await fence?.close();
        await leaderWork;
        this.#termController = undefined;
      }
      await sleepUnlessAborted(
        world.timers,
        holdsLease ? this.#renewDelayMs() : this.#retryDelayMs(),
        this.#wakeUp.signal,
      );
    }
    const wasLeading = this.#termController !== undefined;
    this.#termController?.abort();
    await leaderWork;
    this.#termController = undefined;
    this.#watchHolder(undefined);
    if (wasLeading) await this.#release();
  }

  /**
   * Returns the lease duration and the renewal interval. `timingsOf` gives the preset that the cluster's
   * --timings flag selects.
   */
  #holderTimings(): { readonly leaseDurationMs: number; readonly renewPeriodMs: number } {
    const { shortensLeases, leaseRenewIntervalMs } = timingsOf(this.#options.world);
    if (shortensLeases && this.#options.isUrgent?.() === true) return urgentTimes;
    return { leaseDurationMs: electionTimes.leaseDurationMs, renewPeriodMs: leaseRenewIntervalMs };
  }

  #untilRenewDeadlineMs(): number {
    return electionTimes.renewDeadlineMs - (this.#options.world.clock.monotonicMs() - this.#renewedAtMs);
  }

  /** After a slow write, the next renewal starts early, so that it can complete before the deadline. */
  #renewDelayMs(): number {
    const delayMaxMs = Math.max(0, this.#untilRenewDeadlineMs() - electionTimes.retryPeriodMs);
    return Math.min(this.#holderTimings().renewPeriodMs, delayMaxMs);
  }

  /**
   * The delay before the next attempt to acquire the lease. If another instance holds it, nothing changes
   * until it can expire.
   */
  #retryDelayMs(): number {
    const { retryPeriodMs } = electionTimes;
    if (this.#lease === undefined) {
      this.#initialRetryDelayMs = Math.min(retryPeriodMs, this.#initialRetryDelayMs + initialRetryStepMs);
      return this.#initialRetryDelayMs;
    }
    const remainingMs = this.#isHeldByAnother() ? this.#untilExpiryMs() : 0;
    const isShortLease = this.#leaseDurationMs() <= urgentTimes.leaseDurationMs;
    const pollMs = isShortLease
      ? urgentTimes.leaseDurationMs / 4
      : timingsOf(this.#options.world).leasePollIntervalMs;
    return remainingMs > 0 ? Math.min(pollMs, remainingMs + 1) : retryPeriodMs;
  }

  #isHeldByAnother(): boolean {
    const holder = this.#lease?.spec?.holderIdentity ?? '';
    return holder !== '' && holder !== this.#options.identity;
  }

  async #tryAcquireOrRenew(): Promise<boolean> {
    try {
      if (this.#termController !== undefined && (await this.#renewCachedLease())) return true;
      const lease = await this.#getLease();
      if (lease === undefined) return await this.#createLease();
      this.#observe(lease);
      if (this.#isHeldByAnother() && this.#untilExpiryMs() > 0 && !(await this.#hasHolderExited()))
        return false;
      const expiredAfterMs = this.#untilExpiryMs() > 0 ? undefined : this.#leaseDurationMs();
      const takeover = {
        previousHolder: this.#lastHolder,
        isReleased: !this.#isHeldByAnother(),
        expiredAfterMs,
      };
      const timeMs = this.#options.tracer?.nowMs();
      await this.#writeLease('update', lease);
      if (this.#termController === undefined)
        recordTakeover(this.#options, { ...takeover, timeMs, hasLed: this.#hasLed });
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!isConflict(error))
        this.#options.log.debug(
          { lease: this.#options.name, error: error.message },
          'the lease cannot be read or renewed',
        );
      return false;
    }
  }

  /**
   * Renews the lease without reading it first. Returns false if another instance has written or deleted it.
   */
  async #renewCachedLease(): Promise<boolean> {
    if (this.#lease === undefined || this.#isHeldByAnother()) return false;
    try {
      await this.#writeLease('update', this.#lease);
      return true;
    } catch (error) {
      if (isConflict(error) || isNotFound(error)) return false;
      throw error;
    }
  }

  /**
   * Checks whether the holder's process has exited. Call this only after reading the lease. The holder was
   * listening when it wrote the lease, so a refused connection afterwards proves that it has exited. An
   * earlier refusal could come from a restarted holder that was not listening yet.
   */
  async #hasHolderExited(): Promise<boolean> {
    return (await this.#holderWatch?.watch.confirmExited()) === true;
  }

  /** Sets the request's timeout, so that a holder learns of a failed renewal by the renew deadline. */
  #callOptions(): { readonly deadlineMs: number } {
    if (this.#termController === undefined) return { deadlineMs: electionTimes.renewDeadlineMs };
    return { deadlineMs: Math.max(1, this.#untilRenewDeadlineMs()) };
  }

  async #getLease(): Promise<Lease | undefined> {
    try {
      const { signal } = this.#stopController;
      // A standby may read an old state of the Lease from the apiserver's cache, which saves a request to the
      // store. If it claims the Lease because of that state, the write is refused.
      const allowsStaleRead = this.#termController === undefined && this.#isHeldByAnother();
      const resourceVersion = allowsStaleRead ? '0' : undefined;
      return await this.#leases.get(namespace, this.#options.name, {
        ...this.#callOptions(),
        signal,
        resourceVersion,
      });
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  async #createLease(): Promise<boolean> {
    const lease: Lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: this.#options.name, namespace },
      // As in client-go, the first holder does not count as a transition.
      spec: { holderIdentity: this.#options.identity },
    };
    await this.#writeLease('create', lease);
    // A restore deletes the Lease, and its incident lasts until an instance has the Lease again.
    const takeover = {
      previousHolder: undefined,
      isReleased: true,
      expiredAfterMs: undefined,
      timeMs: undefined,
    };
    if (this.#termController === undefined)
      recordTakeover(this.#options, { ...takeover, hasLed: this.#hasLed });
    return true;
  }

  /** The renew deadline counts from the start of the write, because no standby can see it earlier. */
  async #writeLease(verb: 'create' | 'update', lease: Lease): Promise<void> {
    const startedAtMs = this.#options.world.clock.monotonicMs();
    this.#observe(await this.#leases[verb](this.#withSelfAsHolder(lease), this.#callOptions()));
    this.#renewedAtMs = startedAtMs;
  }

  #withSelfAsHolder(lease: Lease): Lease {
    const now = microTimestamp(this.#options.world.clock.nowMs());
    const isHolder = lease.spec?.holderIdentity === this.#options.identity;
    const { address } = this.#options.watchable ?? {};
    const annotations = { ...lease.metadata.annotations };
    for (const key of [holderAddressKey, addressOwnerKey, holderNameKey]) delete annotations[key];
    const holderFields = address === undefined ? {} : holderAnnotations(this.#options.identity, address);
    return {
      ...lease,
      metadata: { ...lease.metadata, annotations: { ...annotations, ...holderFields } },
      spec: {
        holderIdentity: this.#options.identity,
        leaseDurationSeconds: Math.ceil(this.#holderTimings().leaseDurationMs / 1000),
        acquireTime: isHolder ? (lease.spec?.acquireTime ?? now) : now,
        renewTime: now,
        leaseTransitions: (lease.spec?.leaseTransitions ?? 0) + (isHolder ? 0 : 1),
      },
    };
  }

  #observe(lease: Lease): void {
    this.#lease = lease;
    this.#lastHolder = holderNameOf(lease) ?? this.#lastHolder;
    this.#options.onLeaseObserved?.();
    const version = lease.metadata.resourceVersion ?? '';
    const atMs = this.#observedTime.sample();
    if (this.#observedVersion?.version !== version) this.#observedVersion = { version, atMs };
    this.#watchHolder(this.#isHeldByAnother() ? lease : undefined);
  }

  #watchHolder(lease: Lease | undefined): void {
    if (!timingsOf(this.#options.world).detectsProcessExit) return;
    const address = lease && annotationOfHolder(lease, holderAddressKey);
    if (this.#holderWatch?.address === address) return;
    this.#holderWatch?.watch.close();
    this.#holderWatch = undefined;
    const { watchable } = this.#options;
    const [, host, port = ''] = /^([\w.-]+):(\d{1,5})$/.exec(address ?? '') ?? [];
    if (watchable === undefined || address === undefined || host === undefined || Number(port) > 65_535)
      return;
    const watch = watchable.watch({
      address: { host, port: Number(port) },
      to: this.#lastHolder ?? '',
      onExit: () => this.#wakeUp.abort(),
    });
    this.#holderWatch = { address, watch };
  }

  /** Time until the lease expires; 0 or less if it has expired. */
  #untilExpiryMs(): number {
    return this.#leaseDurationMs() - (this.#observedTime.sample() - (this.#observedVersion?.atMs ?? 0));
  }

  #leaseDurationMs(): number {
    const { leaseDurationSeconds = 0 } = this.#lease?.spec ?? {};
    return leaseDurationSeconds > 0 ? leaseDurationSeconds * 1000 : electionTimes.leaseDurationMs;
  }

  async #release(): Promise<void> {
    const lease = this.#lease;
    if (lease?.spec === undefined) return;
    try {
      await this.#leases.update(
        {
          ...lease,
          spec: {
            ...lease.spec,
            holderIdentity: '',
            renewTime: microTimestamp(this.#options.world.clock.nowMs()),
          },
        },
        { deadlineMs: releaseDeadlineMs },
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#options.log.info(
        { lease: this.#options.name, error: error.message },
        'could not release the Lease; a standby can take over when it expires',
      );
    }
  }
}
