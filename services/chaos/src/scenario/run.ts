import { ApiError, findKind, type KubeObject } from '@kubelab/api';
import { type FaultRecord, type HealAnswer, type ScenarioEvent, violationOf } from '@kubelab/chaos';
import { type Client, isNotFound } from '@kubelab/client';
import { WireError } from '@kubelab/wire';
import { aborted, type World } from '@kubelab/world';
import type { LiveVerdict } from '../verdict/live-verdict.js';
import { evaluate, type Surroundings } from './evaluate.js';
import { setOutOfService } from './out-of-service.js';
import type { Expectation, ObjectName, Scenario, Step } from './scenario.js';

/** The interval at which conditions are evaluated. */
const lookEveryMs = 100;
const fieldManager = 'kubelab-scenario';
const applyTries = 20;
const applyRetryMs = 500;
/** LiveVerdict.report() takes at most this long. */
const reportMaxMs = 35_000;
/** Limit of the wait for the verdict's clients before the first step. */
const warmUpMs = 20_000;

/** The engine's methods that scenarios use. */
export interface ChaosControl {
  inject(fault: unknown, options: { origin: 'scenario'; reason?: string }): Promise<FaultRecord>;
  heal(id: string): Promise<HealAnswer>;
  find(id: string): FaultRecord | undefined;
}

export interface ScenarioParts {
  readonly world: World;
  readonly client: Client;
  readonly engine: ChaosControl;
  readonly verdict: Pick<LiveVerdict, 'start' | 'stop' | 'status' | 'wroteAfter' | 'raft'>;
  readonly notReady: () => Promise<readonly string[]>;
  readonly writeThrough: (member: string) => Promise<string | undefined>;
  readonly get: Surroundings['get'];
  readonly silence: Surroundings['silence'];
}

class StepFailure extends Error {
  override readonly name = 'StepFailure';
}

/**
 * Runs the steps of a scenario in order, up to the first that fails. The verdict runs at the same time;
 * if it was off before, it is switched off again. In every case the scenario's faults are healed and
 * its objects deleted at the end.
 */
export class ScenarioRun {
  readonly #parts: ScenarioParts;
  readonly #scenario: Scenario;
  readonly #tell: (event: ScenarioEvent) => void;
  readonly #faults = new Map<string, string | undefined>();
  readonly #applied: KubeObject[] = [];
  readonly #outOfService = new Set<string>();
  readonly #isStepwise: boolean;
  #leaderBefore: string | undefined;
  #continue: (() => void) | undefined;

  /** With `stepwise`, the run waits for proceed() before each step that has a lesson. */
  constructor(
    parts: ScenarioParts,
    scenario: Scenario,
    tell: (event: ScenarioEvent) => void,
    { stepwise = false }: { readonly stepwise?: boolean } = {},
  ) {
    this.#parts = parts;
    this.#scenario = scenario;
    this.#tell = tell;
    this.#isStepwise = stepwise;
  }

  get title(): string {
    return this.#scenario.title;
  }

  /** Continues a run that waits. Returns false if it does not wait. */
  proceed(): boolean {
    const waiting = this.#continue;
    this.#continue = undefined;
    waiting?.();
    return waiting !== undefined;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { verdict, world } = this.#parts;
    const wasOff = verdict.status().state === 'off';
    const startedMs = world.clock.monotonicMs();
    let passed = 0;
    let failed = 0;
    const at = (step: number, state: 'running' | 'passed' | 'failed', text: string) =>
      this.#tell({ atMs: Math.round(world.clock.monotonicMs() - startedMs), step, state, text });
    try {
      verdict.start();
      await this.#warmUp(startedMs, signal);
      for (const [index, step] of this.#scenario.steps.entries()) {
        const { lesson, text } = step;
        if (this.#isStepwise && lesson !== undefined) {
          const atMs = Math.round(world.clock.monotonicMs() - startedMs);
          this.#tell({ atMs, step: index + 1, state: 'waiting', text, lesson });
          await this.#untilContinued(signal);
        }
        at(index + 1, 'running', step.text);
        try {
          const saw = await this.#step(step, signal);
          passed += 1;
          at(index + 1, 'passed', saw === '' ? step.text : `${step.text}: ${saw}`);
        } catch (error) {
          if (!(error instanceof StepFailure || error instanceof ApiError || error instanceof WireError))
            throw error;
          failed += 1;
          at(index + 1, 'failed', `line ${step.line}: ${step.text}: ${error.message}`);
          break;
        }
      }
    } finally {
      const left = await this.#cleanUp();
      await this.#untilReported();
      // stop() judges the last operations too, so a verdict that was started here covers all of them.
      const report = wasOff ? await verdict.stop() : verdict.status();
      const last = this.#scenario.steps.length + 1;
      if (left.length > 0) {
        failed += 1;
        at(last, 'failed', `left behind: ${left.join('; ')}`);
      }
      if (report.state === 'violated' && !this.#expectsViolation()) {
        failed += 1;
        at(last, 'failed', `the verdict: ${violationOf(report) ?? 'violated'}`);
      }
      const faults = [...this.#faults.keys()].flatMap((id) => this.#parts.engine.find(id) ?? []);
      this.#tell({ done: true, passed, failed, faults, verdict: report });
    }
  }

  /**
   * Whether the scenario demonstrates a violation. All other scenarios fail if the
   * verdict is violated at the end.
   */
  #expectsViolation(): boolean {
    return this.#scenario.steps.some(
      (step) =>
        step.do === 'expect' &&
        step.expectation.condition.is === 'verdict' &&
        step.expectation.condition.state === 'violated',
    );
  }

  async #untilContinued(signal: AbortSignal): Promise<void> {
    const continued = new Promise<void>((resolve) => {
      this.#continue = resolve;
    });
    await Promise.race([continued, aborted(signal)]);
  }

  async #warmUp(startedMs: number, signal: AbortSignal): Promise<void> {
    const { verdict, world } = this.#parts;
    const untilMs = startedMs + warmUpMs;
    const isWarm = () => {
      const { requests, skipped } = verdict.status().services;
      return verdict.wroteAfter(startedMs) && (requests > 0 || skipped !== undefined);
    };
    while (!isWarm() && world.clock.monotonicMs() < untilMs && !signal.aborted)
      await world.timers.sleep(lookEveryMs);
  }

  /** Runs a step and returns what was observed, if anything. */
  async #step(step: Step, signal: AbortSignal): Promise<string> {
    if (signal.aborted) throw new StepFailure('interrupted');
    switch (step.do) {
      case 'apply':
        for (const object of step.objects) await this.#apply(object);
        return '';
      case 'patch':
        await this.#patch(step.target, step.merge);
        return '';
      case 'delete':
        for (const target of step.targets) await this.#delete(target);
        return '';
      case 'fault':
        return this.#inject(step);
      case 'heal':
        return this.#heal(step.as);
      case 'outOfService':
      case 'inService':
        await this.#declare(step.node, step.do === 'outOfService');
        return '';
      case 'sleep':
        await this.#sleep(step.ms, signal);
        return '';
      case 'expect':
        return this.#expect(step.expectation, signal);
      default:
        return step satisfies never;
    }
  }

  async #inject(step: Step & { do: 'fault' }): Promise<string> {
    const { engine, verdict } = this.#parts;
    this.#leaderBefore = verdict.raft.leader;
    const record = await engine.inject(step.fault, { origin: 'scenario', reason: this.#scenario.title });
    this.#faults.set(record.id, step.as);
    const place = record.targets.length === 0 ? record.id : `${record.id} at ${record.targets.join(', ')}`;
    return [place, ...(record.warnings ?? [])].join('; ');
  }

  async #declare(node: string, isOut: boolean): Promise<void> {
    await this.#patiently(() => setOutOfService(this.#parts.client, node, isOut));
    if (isOut) this.#outOfService.add(node);
    else this.#outOfService.delete(node);
  }

  async #heal(as: string | undefined): Promise<string> {
    const chosen = [...this.#faults].filter(([, name]) => as === undefined || name === as).map(([id]) => id);
    const healed: string[] = [];
    for (const id of chosen) {
      const answer = await this.#parts.engine.heal(id);
      healed.push(...answer.healed);
      const [left] = answer.notHealed;
      if (left !== undefined) throw new StepFailure(`${left.id} is not healed: ${left.why}`);
    }
    return healed.join(', ');
  }

  async #expect({ condition, withinMs, forMs }: Expectation, signal: AbortSignal): Promise<string> {
    const { clock } = this.#parts.world;
    const startedMs = clock.monotonicMs();
    const around = this.#surroundings(startedMs);
    let heldSinceMs: number | undefined;
    for (;;) {
      const { holds, saw, isFinal = false } = await evaluate(condition, around);
      const nowMs = clock.monotonicMs();
      if (holds) {
        heldSinceMs ??= nowMs;
        if (nowMs - heldSinceMs >= forMs) return saw;
      } else {
        if (heldSinceMs !== undefined && forMs > 0)
          throw new StepFailure(`it held for ${Math.round(nowMs - heldSinceMs)} ms; then: ${saw}`);
        heldSinceMs = undefined;
        if (isFinal || nowMs - startedMs >= withinMs) {
          const waited = withinMs > 0 && !isFinal ? ` after ${Math.round(nowMs - startedMs)} ms` : '';
          throw new StepFailure(`seen${waited}: ${saw}`);
        }
      }
      await this.#sleep(lookEveryMs, signal);
    }
  }

  #surroundings(sinceMs: number): Surroundings {
    const { client, verdict, engine, notReady, writeThrough, get, silence, world } = this.#parts;
    const lastId = [...this.#faults.keys()].at(-1);
    return {
      client,
      notReady,
      writeThrough,
      get,
      silence,
      sinceMs,
      leaderBefore: this.#leaderBefore,
      nowMs: () => world.clock.monotonicMs(),
      leader: () => verdict.raft.leader,
      verdict: () => verdict.status(),
      wroteAfter: (ms) => verdict.wroteAfter(ms),
      lastFault: () => (lastId === undefined ? undefined : engine.find(lastId)),
    };
  }

  async #sleep(ms: number, signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.world.timers.sleep(ms, signal);
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new StepFailure('interrupted');
    }
  }

  /**
   * Uses server-side apply and retries while the cluster is unavailable, because a scenario may
   * apply objects during a failover.
   */
  async #apply(object: KubeObject): Promise<void> {
    const info = kindOf(object);
    const { namespace, name } = object.metadata;
    this.#applied.push(object);
    await this.#patiently(() =>
      this.#parts.client.for<KubeObject>(info).patch({ namespace, name }, 'apply', object, {
        fieldManager,
        force: true,
      }),
    );
  }

  async #patch({ kind, namespace, name }: ObjectName, merge: unknown): Promise<void> {
    const info = findKind(kind);
    if (info === undefined) throw new StepFailure(`the kind ${kind.kind} is unknown`);
    await this.#patiently(() =>
      this.#parts.client.for(info).patch({ namespace, name }, 'merge', merge, { fieldManager }),
    );
  }

  async #delete({ kind, namespace, name }: ObjectName): Promise<void> {
    const info = findKind(kind);
    if (info === undefined) return;
    await this.#patiently(async () => {
      try {
        await this.#parts.client
          .for<KubeObject>(info)
          .delete({ namespace, name }, { propagationPolicy: 'Background' });
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    });
  }

  async #patiently(work: () => Promise<unknown>): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        await work();
        return;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const isPassing = error.code >= 500 || error.code === 429;
        if (!isPassing || attempt >= applyTries) throw error;
      }
      await this.#parts.world.timers.sleep(applyRetryMs);
    }
  }

  /** Waits for the reports of the scenario's faults, which are created after the cluster has recovered. */
  async #untilReported(): Promise<void> {
    const { world, engine } = this.#parts;
    const untilMs = world.clock.monotonicMs() + reportMaxMs;
    const isOpen = (id: string) => {
      const record = engine.find(id);
      return record?.state === 'healed' && record.report === undefined;
    };
    while ([...this.#faults.keys()].some(isOpen) && world.clock.monotonicMs() < untilMs)
      await world.timers.sleep(lookEveryMs);
  }

  /** Tries to undo everything, and returns what is left. */
  async #cleanUp(): Promise<string[]> {
    const left: string[] = [];
    const trying = async (what: string, work: () => Promise<unknown>) => {
      try {
        await work();
      } catch (error) {
        if (!(error instanceof StepFailure || error instanceof ApiError || error instanceof WireError))
          throw error;
        left.push(`${what}: ${error.message}`);
      }
    };
    for (const id of this.#faults.keys()) {
      await trying(`fault ${id}`, async () => {
        const [stuck] = (await this.#parts.engine.heal(id)).notHealed;
        if (stuck !== undefined) throw new StepFailure(stuck.why);
      });
    }
    for (const node of this.#outOfService)
      await trying(`the taint of ${node}`, () => this.#declare(node, false));
    for (const object of this.#applied.reverse()) {
      const { namespace, name } = object.metadata;
      const { group, version, kind } = kindOf(object);
      await trying(`${kind} ${name}`, () =>
        this.#delete({ kind: { group, version, kind }, namespace, name }),
      );
    }
    return left;
  }
}

function kindOf(object: KubeObject) {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const info = findKind({ group, version, kind: object.kind });
  if (info !== undefined) return info;
  throw new StepFailure(
    `a scenario cannot apply a ${object.kind} of ${object.apiVersion}: only built-in kinds`,
  );
}
