import type { ApiFaultControl, ApiFaultHandle, ObservedRequest } from '@kubelab/apiserver';
import type { ApiFault } from '@kubelab/chaos';
import {
  actionOf,
  type ChangeType,
  keyOf,
  type ObjectIdentity,
  type Recorder,
  type StableNames,
} from '@kubelab/checker/objects';
import type { Plan } from './contract.js';
import type { Operator } from './operator.js';

/** The entry of `awaitedResources` that matches any request. */
export const anyRequest = '*';
/**
 * A watch delay so long that it lasts until the fault is healed. A short lag would not affect a slow
 * operator.
 */
const untilHealedMs = 600_000;

export interface InjectorDependencies {
  readonly faults: ApiFaultControl;
  readonly user: string;
  readonly recorder: Recorder;
  readonly operator: Operator;
  readonly stableNames: StableNames;
  /** Resources that the operator must be watching before it can count as settled. */
  readonly awaitedResources: Set<string>;
}

/**
 * Injects the fault of one `kubelab shake` plan, by adding API faults to the apiserver or by killing the
 * operator. run.ts restarts the operator. A stage is a scenario step that changes objects, plus the waits
 * after it.
 */
export class Injector {
  readonly plan: Plan;
  /** True from the start of a lasting fault until release(). */
  isActive = false;
  readonly #dependencies: InjectorDependencies;
  readonly #faultHandles: ApiFaultHandle[] = [];
  #hasBegun = false;
  #triggerMatches = 0;
  #pausedWatchResource = '';

  constructor(plan: Plan, dependencies: InjectorDependencies) {
    this.plan = plan;
    this.#dependencies = dependencies;
  }

  get hasFired(): boolean {
    return this.#hasBegun && this.#faultHandles[0]?.hits !== 0;
  }

  get keepsOperatorDown(): boolean {
    return this.isActive && this.plan.kind === 'down';
  }

  /** The fault continues in a later stage, so the operator cannot finish the current stage. */
  get outlastsStage(): boolean {
    return this.isActive && this.plan.kind === 'miss' && this.#dependencies.recorder.step < this.plan.until;
  }

  async beforeStage(): Promise<void> {
    const { plan } = this;
    const { operator } = this.#dependencies;
    if (!this.#isDue()) return;
    if (plan.kind === 'down') {
      this.#beginLastingFault('the operator is killed before this step takes effect');
      await operator.kill();
    } else if (plan.kind === 'lag') {
      this.#beginLastingFault(`the watch of ${plan.resource} falls behind`);
      this.#addApiFault({ effect: 'lagWatch', resource: plan.resource, delayMs: untilHealedMs });
    }
  }

  /** Starts a `restart` or `stale` fault if one is due. Returns whether a fault was started. */
  async afterStage(): Promise<boolean> {
    const { plan } = this;
    const { operator, recorder } = this.#dependencies;
    if (!this.#isDue() || (plan.kind !== 'restart' && plan.kind !== 'stale')) return false;
    if (plan.kind === 'stale') {
      const { resource, side, from } = plan;
      const change = recorder.entries.find(
        (entry) => entry.is === 'change' && entry.step === from && entry.target.resource === resource,
      );
      if (change?.is !== 'change') return false;
      const snapshotText = `${side} ${change.type} ${keyOf(change.target)} in step ${from}`;
      this.#beginLastingFault(
        `the operator is killed; its next list shows ${resource} as they were ${snapshotText}`,
      );
      this.#addApiFault({
        effect: 'staleList',
        resource,
        revision: change.revision - (side === 'before' ? 1 : 0),
      });
      this.#addApiFault({ effect: 'lagWatch', resource, delayMs: untilHealedMs });
    } else this.#beginFault('the operator is killed while idle');
    await operator.kill();
    return true;
  }

  beforeRequest(request: ObservedRequest, target: ObjectIdentity): void {
    const action = actionOf(request);
    if (this.plan.kind !== 'fail' || request.dryRun || !this.#matchesTrigger(action, target)) return;
    if (this.#triggerMatches + 1 !== this.plan.trigger.occurrence) return;
    this.#beginFault('the apiserver refuses the next write');
    const resource =
      request.subresource === '' ? target.resource : `${target.resource}/${request.subresource}`;
    this.#addApiFault({ effect: 'fail', code: 500, resource, count: 1 });
    this.#dependencies.awaitedResources.add(anyRequest);
  }

  /** Called between a write and its response. Returns 'lose' if the response must be dropped. */
  async afterWrite(request: ObservedRequest, target: ObjectIdentity): Promise<'lose' | undefined> {
    if (!this.#countMatchAndCheckTrigger(actionOf(request), target) || this.plan.kind === 'fail')
      return undefined;
    if (this.plan.kind === 'kill') {
      this.#beginFault('the operator is killed before it receives the response');
      await this.#dependencies.operator.kill();
    } else {
      this.#beginFault('the write is applied, but its response is lost');
      this.#dependencies.awaitedResources.add(anyRequest);
    }
    return 'lose';
  }

  beforeEvent(type: ChangeType, target: ObjectIdentity): void {
    if (this.plan.kind !== 'miss' || !this.#countMatchAndCheckTrigger(type, target)) return;
    this.#pausedWatchResource = target.resource;
    this.#beginLastingFault(`the watch misses ${type} ${keyOf(target)} and all that follows`);
    this.#addApiFault({ effect: 'holdWatch', resource: target.resource });
  }

  release(): void {
    const { recorder, awaitedResources } = this.#dependencies;
    this.isActive = false;
    for (const handle of this.#faultHandles) handle.heal();
    if (this.plan.kind === 'miss') {
      awaitedResources.add(this.#pausedWatchResource);
      recorder.add({ is: 'fault', text: 'the watch ends with 410 Gone' });
    } else if (this.plan.kind !== 'down') recorder.add({ is: 'fault', text: 'the watch catches up' });
  }

  #isDue(): boolean {
    return !this.#hasBegun && this.#dependencies.recorder.step === this.plan.step;
  }

  #matchesTrigger(action: string, target: ObjectIdentity): boolean {
    const { plan } = this;
    return (
      this.#isDue() &&
      'trigger' in plan &&
      plan.trigger.action === action &&
      plan.trigger.object === this.#dependencies.stableNames.idOf(target)
    );
  }

  #countMatchAndCheckTrigger(action: string, target: ObjectIdentity): boolean {
    if (!this.#matchesTrigger(action, target)) return false;
    this.#triggerMatches += 1;
    return 'trigger' in this.plan && this.#triggerMatches === this.plan.trigger.occurrence;
  }

  #beginFault(text: string): void {
    this.#hasBegun = true;
    this.#dependencies.recorder.add({ is: 'fault', text });
  }

  #beginLastingFault(text: string): void {
    this.isActive = true;
    this.#beginFault(text);
  }

  #addApiFault(fault: Omit<ApiFault, 'kind'>): void {
    const { faults, user } = this.#dependencies;
    this.#faultHandles.push(faults.add(`shake-${fault.effect}`, { kind: 'api', user, ...fault }));
  }
}
