import { type Store, StoreError, type TxnRequest } from '@kubelab/store';
import type { Telemetry } from '@kubelab/telemetry';
import { LiveValue, limits, type ServerHealth } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import { slowRequestRecorder } from './slow-requests.js';
import { StallTracker } from './stall.js';

/** An idle apiserver probes etcd with a read after this time. */
const idleProbeMs = 2_000;
/**
 * While requests wait, a probe starts this often, or half as often once they have waited for `longStallMs`.
 */
const probeEveryMs = 200;
const longStallMs = 10_000;
/** After this many checks without a successful read or write, the apiserver is not serving. */
const notServingAfterChecks = limits.notServingAfterMs / probeEveryMs;
/** After this many checks without a successful read, it is not ready. An election takes less time. */
const unreadyAfterChecks = 5_000 / probeEveryMs;
const probeOptions = { deadlineMs: 1_200 };
/** Errors that count as a store outage. Other errors are caused by the request. */
const outageCodes: ReadonlySet<StoreError['code']> = new Set([
  'noLeader',
  'timeout',
  'unavailable',
  'noSpace',
  'corrupt',
  'tooManyRequests',
] as const);

const key = new TextEncoder().encode('/kubelab/probe');
/**
 * The probe key never exists, so the comparison always fails. The transaction goes through Raft, but creates
 * no revision and no watch event.
 */
const noopWrite: TxnRequest = {
  compare: [{ key, target: 'version', result: 'greater', number: 0 }],
  success: [{ type: 'put', key, value: new Uint8Array(0) }],
  failure: [],
};

/**
 * Detects the periods in which this apiserver cannot read from or write to etcd, for incident reports and for
 * clients that could use another apiserver. It observes regular requests, and sends probes when idle or
 * stalled. Probes are normally reads, which add nothing to the Raft log. A write probe is sent only after a
 * stall, once a read has succeeded, so that probe entries do not pile up on a leader without a quorum.
 */
export class AvailabilityMeter implements ServerHealth {
  readonly isServing = new LiveValue(true);
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #telemetry: Telemetry;
  readonly #store: Store;
  readonly #readTracker: StallTracker;
  readonly #writeTracker: StallTracker;
  #timer: Timer | undefined;
  #nextCheckAtMs = Number.POSITIVE_INFINITY;
  #isProbingWrite = false;
  #healthCheck: { readonly startedAtMs: number; readonly result: Promise<boolean> } | undefined;
  #isClosed = false;
  readonly #recordWriteDuration: (tookMs: number) => void;

  constructor(world: Pick<World, 'clock' | 'timers'>, telemetry: Telemetry, store: Store) {
    this.#world = world;
    this.#telemetry = telemetry;
    this.#store = store;
    this.#recordWriteDuration = slowRequestRecorder(telemetry, 'writes');
    this.#readTracker = new StallTracker(telemetry.tracer, telemetry.instance, 'reads');
    this.#writeTracker = new StallTracker(telemetry.tracer, telemetry.instance, 'writes');
    this.#scheduleCheck(probeEveryMs, telemetry.tracer.nowMs());
  }

  get hasLostStore(): boolean {
    return this.#readTracker.waitedChecks >= unreadyAfterChecks;
  }

  /** Whether a request to etcd has a chance to succeed without waiting for a member to come back. */
  get canReachStore(): boolean {
    return this.isServing.current && this.#store.isConnected?.() !== false;
  }

  /**
   * Tests a write, which needs the leader and a majority. Callers that arrive together share a transaction.
   * Later ones do not wait for it, because it may hang on a member that has since been replaced.
   */
  check(): Promise<boolean> {
    if (!this.isServing.current) return Promise.resolve(false);
    const nowMs = this.#world.clock.monotonicMs();
    if (this.#healthCheck === undefined || nowMs - this.#healthCheck.startedAtMs >= probeEveryMs)
      this.#healthCheck = { startedAtMs: nowMs, result: this.#testWrite() };
    return this.#healthCheck.result;
  }

  async #testWrite(): Promise<boolean> {
    try {
      await this.#observe(
        this.#writeTracker,
        this.#store.txn(noopWrite, { deadlineMs: limits.healthCheckMaxMs }),
      );
      return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return false;
    }
  }

  /** Returns the store whose requests are measured. Closing that store stops the probes. */
  instrumentedStore(): Store {
    const store = this.#store;
    return {
      range: (request, options) =>
        request.serializable === true
          ? store.range(request, options)
          : this.#observe(this.#readTracker, store.range(request, options)),
      txn: (request, options) => {
        const isWrite = request.success.some(({ type }) => type !== 'range');
        return this.#observe(isWrite ? this.#writeTracker : this.#readTracker, store.txn(request, options));
      },
      watch: (request, options) => store.watch(request, options),
      compact: (revision, options) => store.compact(revision, options),
      leaseGrant: (request, options) => store.leaseGrant(request, options),
      leaseRevoke: (id, options) => store.leaseRevoke(id, options),
      leaseKeepAlive: (id, options) => store.leaseKeepAlive(id, options),
      leaseTimeToLive: (id, options) => store.leaseTimeToLive(id, options),
      leaseLeases: (options) => store.leaseLeases(options),
      status: (options) => store.status(options),
      close: () => {
        this.#isClosed = true;
        this.#timer?.cancel();
        return store.close();
      },
    };
  }

  /**
   * Called when the connection to an etcd member closes. Probes immediately, because a short leader election
   * could otherwise go unnoticed between two requests.
   */
  onMemberDisconnected(): void {
    const nowMs = this.#telemetry.tracer.nowMs();
    this.#readTracker.onDisconnect(nowMs);
    this.#writeTracker.onDisconnect(nowMs);
    this.#scheduleCheck(0, nowMs);
  }

  #observe<Result>(tracker: StallTracker, response: Promise<Result>): Promise<Result> {
    const { tracer } = this.#telemetry;
    const startedAtMs = tracer.nowMs();
    tracker.onRequestStart(startedAtMs);
    this.#scheduleCheck(probeEveryMs, startedAtMs);
    const finish = (hasResponse: boolean) => {
      const nowMs = tracer.nowMs();
      if (tracker === this.#writeTracker) this.#recordWriteDuration(nowMs - startedAtMs);
      if (!hasResponse) return;
      this.#recordStalls(nowMs);
      this.#readTracker.onSuccess(nowMs);
      if (tracker === this.#writeTracker) tracker.onSuccess(nowMs);
      if (!this.isServing.current) this.#updateServing();
    };
    response.then(
      () => finish(true),
      (error: unknown) => finish(error instanceof StoreError && !outageCodes.has(error.code)),
    );
    return response;
  }

  /** A read needs the leader and a majority, so writes cannot succeed while reads stall. */
  #recordStalls(nowMs: number): void {
    if (this.#readTracker.recordIfStalled(nowMs))
      this.#writeTracker.onRequestStart(this.#readTracker.waitingSinceMs ?? nowMs);
    this.#writeTracker.recordIfStalled(nowMs);
  }

  #updateServing(): void {
    const waitedChecks = Math.max(this.#readTracker.waitedChecks, this.#writeTracker.waitedChecks);
    this.isServing.set(waitedChecks < notServingAfterChecks);
  }

  #scheduleCheck(delayMs: number, nowMs: number): void {
    if (this.#isClosed || this.#nextCheckAtMs <= nowMs + delayMs) return;
    this.#timer?.cancel();
    this.#nextCheckAtMs = nowMs + delayMs;
    this.#timer = this.#world.timers.setTimeout(() => this.#check(), delayMs);
  }

  #check(): void {
    const nowMs = this.#telemetry.tracer.nowMs();
    this.#recordStalls(nowMs);
    for (const tracker of [this.#readTracker, this.#writeTracker])
      if (tracker.waitingSinceMs !== undefined) tracker.waitedChecks += 1;
    this.#updateServing();
    const waitingSinceMs = this.#writeTracker.waitingSinceMs ?? this.#readTracker.waitingSinceMs;
    const dueAtMs =
      waitingSinceMs === undefined
        ? this.#readTracker.lastSuccessAtMs + idleProbeMs
        : waitingSinceMs + probeEveryMs;
    const isDue = this.#writeTracker.needsProbe || dueAtMs <= nowMs + 1;
    if (isDue) void this.#probe();
    const probeIntervalMs = nowMs - (waitingSinceMs ?? nowMs) > longStallMs ? 2 * probeEveryMs : probeEveryMs;
    this.#nextCheckAtMs = Number.POSITIVE_INFINITY;
    this.#scheduleCheck(isDue ? probeIntervalMs : dueAtMs - nowMs, nowMs);
  }

  async #probe(): Promise<void> {
    try {
      await this.#observe(this.#readTracker, this.#store.range({ key }, probeOptions));
      if (!this.#writeTracker.needsProbe || this.#isProbingWrite || this.#isClosed) return;
      this.#isProbingWrite = true;
      await this.#observe(this.#writeTracker, this.#store.txn(noopWrite, probeOptions)).finally(() => {
        this.#isProbingWrite = false;
      });
    } catch (error) {
      // A failed probe needs no handling: the stall continues until a request succeeds.
      if (!(error instanceof StoreError)) throw error;
    }
  }
}
