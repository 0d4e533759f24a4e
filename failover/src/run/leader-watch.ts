import type { Pod } from '@kubelab/api';
import { humanDuration } from '@kubelab/chaos';
import type { LeaderClaim } from '../contract.js';
import { describeFailure, isUnexpected } from '../evidence/observe.js';
import { recoveryWindowMs } from '../rules/judge.js';
import { podNameOf } from '../rules/leadership.js';
import { TestFailure } from '../rules/test-failure.js';
import { pollUntilClear, type Session } from '../session.js';
import { failure, undecided } from '../verdict.js';
import { podKey } from './findings.js';
import type { LeaderCheck } from './leader.adapter.js';

const sampleIntervalMs = 2_000;
/** The oldest finished claims are dropped beyond this number. */
const claimsMax = 500;

interface LeaderSource {
  listPods(): Promise<readonly Pod[]>;
  check(pod: Pod, signal: AbortSignal): Promise<LeaderCheck>;
}

/** Runs `suite.leader` in each pod throughout a row. A pod that responds slowly does not delay the others. */
export class LeaderWatch {
  readonly #session: Session;
  readonly #source: LeaderSource;
  readonly #end = new AbortController();
  readonly #claims: { -readonly [Field in keyof LeaderClaim]: LeaderClaim[Field] }[] = [];
  readonly #pendingChecks = new Map<string, Promise<void>>();
  /** The pods in which the command has finished at least once. Other pods may lack the program. */
  readonly #responsivePods = new Set<string>();
  #pods: readonly Pod[] = [];
  /** Why the latest sample could not list the pods. */
  #listFailure: string | undefined;
  #sampling: Promise<void> | undefined;
  #initialCount = 0;

  constructor(session: Session, source: LeaderSource) {
    this.#session = session;
    this.#source = source;
  }

  /** Sorted by their start. Each claim lasts from its first sample to its last. */
  get claims(): readonly LeaderClaim[] {
    return this.#claims;
  }

  /** Resolves after the first sample of each pod. */
  async start(): Promise<void> {
    await this.#sample();
    await Promise.all(this.#pendingChecks.values());
    this.#signal.throwIfAborted();
    this.#initialCount = this.currentPods('leads').length;
    this.#sampling = this.#keepSampling();
  }

  async stop(): Promise<readonly LeaderClaim[]> {
    this.#end.abort();
    await Promise.all([this.#sampling, ...this.#pendingChecks.values()]);
    return this.#claims;
  }

  currentPods(state: LeaderClaim['state']): string[] {
    return this.#claims.flatMap((claim) => (claim.isOpen && claim.state === state ? claim.pod : []));
  }

  /**
   * Waits until no more pods claim to lead than before the first fault. Until then, a read from the former
   * leader could still return the writes that it is about to discard. Rejects with TestFailure.
   */
  async awaitAgreement(): Promise<void> {
    const hasRivals = (): boolean => this.currentPods('leads').length > Math.max(1, this.#initialCount);
    const findObstacle = async (): Promise<string | undefined> => {
      if (hasRivals()) return `${this.currentPods('leads').map(podNameOf).join(' and ')} all claim to lead`;
      if (this.#listFailure !== undefined) return `the pods could not be listed: ${this.#listFailure}`;
      const silentPod = this.currentPods('unknown').find((pod) => this.#responsivePods.has(pod));
      return silentPod && `suite.leader does not finish in ${podNameOf(silentPod)}, which may also lead`;
    };
    const obstacle = await pollUntilClear(this.#session, findObstacle, recoveryWindowMs);
    if (obstacle === undefined) return;
    const text = `${humanDuration(recoveryWindowMs)} after the pods were ready again, ${obstacle}`;
    throw new TestFailure(hasRivals() ? failure(text, 'recovers') : undecided(text));
  }

  async #keepSampling(): Promise<void> {
    for (;;) {
      // The sleep rejects only on an abort, which also ends the loop.
      await this.#session.host.world.timers.sleep(sampleIntervalMs, this.#signal).catch(() => {});
      if (this.#signal.aborted) return;
      await this.#sample();
    }
  }

  /** If the pods cannot be listed, samples those of the previous list. */
  async #sample(): Promise<void> {
    try {
      this.#pods = await this.#source.listPods();
      this.#listFailure = undefined;
    } catch (error) {
      this.#listFailure = describeFailure(error);
      this.#warnIfUnexpected(this.#listFailure);
    }
    if (this.#signal.aborted) return;
    const pods = new Map(this.#pods.map((pod) => [podKey(pod.metadata), pod]));
    for (const claim of this.#claims) claim.isOpen &&= pods.has(claim.pod);
    for (const [key, pod] of pods) {
      if (this.#pendingChecks.has(key)) continue;
      const check = this.#source
        .check(pod, this.#signal)
        .catch((error: unknown): LeaderCheck => ({ state: 'unknown', reason: describeFailure(error) }))
        .then((result) => this.#record(key, result))
        .finally(() => this.#pendingChecks.delete(key));
      this.#pendingChecks.set(key, check);
    }
  }

  #record(pod: string, { state, reason = '' }: LeaderCheck): void {
    if (this.#signal.aborted) return;
    if (state === 'unknown') this.#warnIfUnexpected(reason);
    else this.#responsivePods.add(pod);
    const nowMs = this.#session.host.world.clock.nowMs();
    const last = this.#claims.find((claim) => claim.pod === pod && claim.isOpen);
    if (last?.state === state) {
      last.toMs = nowMs;
      return;
    }
    if (last !== undefined) last.isOpen = false;
    if (state !== 'follows') this.#claims.push({ pod, state, fromMs: nowMs, toMs: nowMs, isOpen: true });
    const oldestIndex = this.#claims.findIndex(({ isOpen }) => !isOpen);
    if (this.#claims.length > claimsMax && oldestIndex >= 0) this.#claims.splice(oldestIndex, 1);
  }

  /** Other failures are normal during a fault, and appear as `unknown` claims. */
  #warnIfUnexpected(reason: string): void {
    if (isUnexpected(reason) && !this.#signal.aborted)
      this.#session.warn(`A sample of suite.leader is unknown: ${reason}`);
  }

  get #signal(): AbortSignal {
    return AbortSignal.any([this.#session.signal, this.#end.signal]);
  }
}
