import type { ApiFault, DesiredFault } from '@kubelab/chaos';
import type { Telemetry } from '@kubelab/telemetry';
import type { ApiCall } from '../request/contract.js';
import type { ObservedRequest } from './contract.js';
import type { SharedCount } from './shared-count.js';

/**
 * Hits of a fault beyond this number are logged at the level `debug`, because clients may retry without a
 * pause.
 */
const loggedHitsMax = 1_000;

interface ActiveFaultOptions extends DesiredFault<ApiFault> {
  readonly telemetry: Telemetry;
  /** The etcd revision at the time when the fault was injected. */
  readonly revision: number;
  /**
   * The match counter that all apiservers share in etcd. Undefined if this apiserver counts matches locally.
   */
  readonly sharedCount: SharedCount | undefined;
}

/**
 * An injected API fault, until it is healed. A match is a request that the fault selects. A hit is a match
 * that the fault actually affects, according to its `skip` and `count`.
 */
export class ActiveFault {
  readonly id: string;
  readonly fault: ApiFault;
  /** The old revision that lists show under a `staleList` fault. */
  readonly staleRevision: number;
  readonly sharedCount: SharedCount | undefined;
  readonly warnings = new Set<string>();
  readonly #telemetry: Telemetry;
  readonly #healListeners = new Set<() => void>();
  #matchCount = 0;
  #hitCount = 0;
  #isHealed = false;

  constructor({ id, fault, telemetry, revision, sharedCount }: ActiveFaultOptions) {
    this.id = id;
    this.fault = fault;
    this.staleRevision = fault.revision ?? revision;
    this.sharedCount = sharedCount;
    this.#telemetry = telemetry;
  }

  get hits(): number {
    return this.#hitCount;
  }

  /**
   * Counts a match, and returns whether it is hit. The result is a promise only if the shared counter must be
   * incremented.
   */
  countMatch(call: ApiCall, request: ObservedRequest): boolean | Promise<boolean> {
    const { skip = 0, count } = this.fault;
    const decideHit = (matchNumber: number | undefined) => {
      if (matchNumber === undefined || this.#isHealed) return false;
      this.#matchCount = Math.max(this.#matchCount, matchNumber);
      const isHit = matchNumber > skip && (count === undefined || matchNumber <= skip + count);
      if (isHit) this.#recordHit(call, request);
      return isHit;
    };
    // After `skip` plus `count` matches, every further match has the same outcome, so the shared counter is
    // no longer needed.
    const isSettled = this.#matchCount >= skip + (count ?? 0);
    return this.sharedCount === undefined || isSettled
      ? decideHit(this.#matchCount + 1)
      : this.sharedCount.increment().then(decideHit);
  }

  /**
   * Calls `listener` when the fault is healed, or immediately if it is already healed. The returned function
   * removes the listener.
   */
  onHeal(listener: () => void): () => void {
    if (this.#isHealed) listener();
    else this.#healListeners.add(listener);
    return () => void this.#healListeners.delete(listener);
  }

  heal(): void {
    this.#isHealed = true;
    for (const listener of this.#healListeners) listener();
    this.#healListeners.clear();
  }

  #recordHit({ user, path, trace }: ApiCall, { verb }: ObservedRequest): void {
    this.#hitCount += 1;
    const { log, tracer } = this.#telemetry;
    const { effect } = this.fault;
    const level = this.#hitCount <= loggedHitsMax ? 'info' : 'debug';
    log[level]({ fault: this.id, effect, user: user.name, verb, path, trace }, 'a fault hit a request');
    const span = tracer.start(`fault ${effect}`, 'internal', trace);
    span?.set('kubelab.fault', this.id);
    span?.end();
  }
}
