import { Certificates } from './certificates.js';
import { type ScenarioDependencies, StepFailure, withRetry } from './dependencies.js';
import { type EvaluationContext, evaluate } from './evaluate.js';
import { ObjectWriter, patchObject, type RequestGrant, readObject } from './objects.js';
import { setOutOfService } from './out-of-service.js';
import type { Expectation, Step } from './scenario.js';
import { maintainStore, rewriteConfigMap } from './store.js';
import { UndoLog } from './undo-log.js';

/** The interval at which conditions are evaluated. */
export const pollIntervalMs = 100;

/** Runs the steps of a scenario or an exercise, and records their changes for the clean-up. */
export class StepRunner {
  readonly #dependencies: ScenarioDependencies;
  readonly #faultReason: string;
  readonly #faultNamesById = new Map<string, string | undefined>();
  readonly #undoLog: UndoLog;
  readonly #writer: ObjectWriter;
  readonly #certificates = new Certificates();
  #leaderBeforeFault: string | undefined;

  /** `reason` is recorded with each fault. */
  constructor(
    dependencies: ScenarioDependencies,
    reason: string,
    undoLog = new UndoLog(),
    requestGrant?: RequestGrant,
  ) {
    this.#undoLog = undoLog;
    this.#writer = new ObjectWriter(dependencies, undoLog, requestGrant);
    this.#dependencies = dependencies;
    this.#faultReason = reason;
  }

  get faultIds(): string[] {
    return [...this.#faultNamesById.keys()];
  }

  /** Runs a step, and returns a description of its result, which may be empty. */
  async run(step: Step, signal: AbortSignal): Promise<string> {
    if (signal.aborted) throw new StepFailure('interrupted');
    switch (step.do) {
      case 'apply':
        for (const object of step.objects) await this.#writer.apply(this.#certificates.withCaBundles(object));
        return '';
      case 'patch':
        if (step.isTemporary) await this.#writer.patchTemporarily(step.target, step.merge);
        else await patchObject(this.#dependencies, step.target, step.merge);
        return '';
      case 'delete':
        for (const target of step.targets) await this.#writer.delete(target);
        return '';
      case 'certificate':
        await this.#writer.apply(await this.#certificates.issue(this.#dependencies, step));
        return '';
      case 'rewrite':
        return rewriteConfigMap(this.#dependencies, step);
      case 'store':
        if (step.request.action === 'limit') await this.#undoLog.add({ is: 'quota' });
        return maintainStore(this.#dependencies, step.request);
      case 'fault':
        return this.#inject(step);
      case 'heal':
        return this.#heal(step.as);
      case 'outOfService':
      case 'inService':
        await this.#setOutOfService(step.node, step.do === 'outOfService');
        return '';
      case 'sleep':
        await this.#sleep(step.ms, signal);
        return '';
      case 'expect':
        return this.expect(step.expectation, signal);
      default:
        return step satisfies never;
    }
  }

  /** Rejects with StepFailure if the step would delete an object that does not exist. */
  async requireTargets(step: Step): Promise<void> {
    const { world, client } = this.#dependencies;
    for (const target of step.do === 'delete' ? step.targets : []) {
      const object = await withRetry(world, () => readObject(client, target));
      if (object === undefined) throw new StepFailure(`${target.kind.kind} ${target.name} does not exist`);
    }
  }

  /** Waits until the `durationMs` of each active fault has elapsed. */
  async waitForFaultsToExpire(signal: AbortSignal): Promise<void> {
    const { world, engine } = this.#dependencies;
    for (const id of this.faultIds) {
      const record = engine.find(id);
      if (record?.state !== 'active') continue;
      const remainingMs = record.injectedAtMs + (record.fault.durationMs ?? 0) - world.clock.nowMs();
      await this.#sleep(Math.max(0, remainingMs), signal);
    }
  }

  async #inject(step: Step & { do: 'fault' }): Promise<string> {
    const { engine, verdict } = this.#dependencies;
    await this.#undoLog.add({ is: 'faults', reason: this.#faultReason });
    // The verdict, kubelab's continuous consistency check, also tracks the etcd leader.
    this.#leaderBeforeFault = verdict.raft.leader;
    const record = await engine.inject(step.fault, { origin: 'scenario', reason: this.#faultReason });
    // `as` is the optional name by which a later step can heal this fault.
    this.#faultNamesById.set(record.id, step.as);
    if (record.shortfall !== undefined)
      throw new StepFailure(`the fault was only partly applied: ${record.shortfall}`);
    const summary = record.targets.length === 0 ? record.id : `${record.id} at ${record.targets.join(', ')}`;
    return [summary, ...(record.warnings ?? [])].join('; ');
  }

  async #setOutOfService(node: string, isOutOfService: boolean): Promise<void> {
    if (isOutOfService) await this.#undoLog.add({ is: 'taint', node });
    await withRetry(this.#dependencies.world, () =>
      setOutOfService(this.#dependencies.client, node, isOutOfService),
    );
    if (!isOutOfService) await this.#undoLog.remove({ is: 'taint', node });
  }

  async #heal(faultName: string | undefined): Promise<string> {
    const faultIdsToHeal = [...this.#faultNamesById]
      .filter(([, name]) => faultName === undefined || name === faultName)
      .map(([id]) => id);
    const healedIds: string[] = [];
    for (const id of faultIdsToHeal) {
      const response = await this.#dependencies.engine.heal(id);
      healedIds.push(...response.healed);
      const [healFailure] = response.notHealed;
      if (healFailure !== undefined)
        throw new StepFailure(`${healFailure.id} is not healed: ${healFailure.why}`);
    }
    return healedIds.join(', ');
  }

  /**
   * Polls the condition until the expectation is met, and returns the observed state. Rejects with
   * StepFailure.
   */
  async expect({ condition, withinMs, forMs }: Expectation, signal: AbortSignal): Promise<string> {
    const { clock } = this.#dependencies.world;
    const startedAtMs = clock.monotonicMs();
    const context = this.#evaluationContext(startedAtMs);
    let trueSinceMs: number | undefined;
    for (;;) {
      const { holds, observation, isFinal = false } = await evaluate(condition, context);
      const nowMs = clock.monotonicMs();
      if (holds) {
        trueSinceMs ??= nowMs;
        if (nowMs - trueSinceMs >= forMs) return observation;
      } else {
        if (trueSinceMs !== undefined && forMs > 0)
          throw new StepFailure(
            `the condition held for ${Math.round(nowMs - trueSinceMs)} ms; then: ${observation}`,
            observation,
          );
        trueSinceMs = undefined;
        if (isFinal || nowMs - startedAtMs >= withinMs) {
          const waitedText = withinMs > 0 && !isFinal ? ` after ${Math.round(nowMs - startedAtMs)} ms` : '';
          throw new StepFailure(`seen${waitedText}: ${observation}`, observation);
        }
      }
      await this.#sleep(pollIntervalMs, signal);
    }
  }

  #evaluationContext(sinceMs: number): EvaluationContext {
    const { verdict, engine, world } = this.#dependencies;
    const lastFaultId = [...this.#faultNamesById.keys()].at(-1);
    return {
      ...this.#dependencies,
      sinceMs,
      leaderBeforeFault: this.#leaderBeforeFault,
      nowMs: () => world.clock.monotonicMs(),
      leader: () => verdict.raft.leader,
      verdict: () => verdict.status(),
      wroteAfter: (ms) => verdict.wroteAfter(ms),
      lastFault: () => (lastFaultId === undefined ? undefined : engine.find(lastFaultId)),
    };
  }

  async #sleep(ms: number, signal: AbortSignal): Promise<void> {
    try {
      await this.#dependencies.world.timers.sleep(ms, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new StepFailure('interrupted');
    }
  }
}
