import { ApiError, findKind, type KubeObject } from '@kubelab/api';
import type { FaultRecord, HealAnswer } from '@kubelab/chaos';
import { applyManifest, type Client, isNotFound } from '@kubelab/client';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { LiveVerdict } from '../verdict/live-verdict.js';
import { evaluate, type Surroundings } from './evaluate.js';
import { setOutOfService } from './out-of-service.js';
import type { Expectation, ObjectName, Step } from './scenario.js';

/** The interval at which conditions are evaluated. */
export const lookEveryMs = 100;
const fieldManager = 'kubelab-scenario';
const applyTries = 20;
const applyRetryMs = 500;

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

export class StepFailure extends Error {
  override readonly name = 'StepFailure';
  /** For an expectation: the last observation. */
  readonly saw: string;
  constructor(message: string, saw = message) {
    super(message);
    this.saw = saw;
  }
}

export function isStepError(error: unknown): error is Error {
  return error instanceof StepFailure || error instanceof ApiError || error instanceof WireError;
}

/** Runs the steps of a scenario or an exercise, and remembers what they have changed. */
export class StepRunner {
  readonly #parts: ScenarioParts;
  readonly #reason: string;
  readonly #faults = new Map<string, string | undefined>();
  readonly #applied: KubeObject[] = [];
  readonly #outOfService = new Set<string>();
  #leaderBefore: string | undefined;

  /** `reason` is recorded with each fault. */
  constructor(parts: ScenarioParts, reason: string) {
    this.#parts = parts;
    this.#reason = reason;
  }

  get faultIds(): string[] {
    return [...this.#faults.keys()];
  }

  /** Runs a step and returns what was observed, if anything. */
  async take(step: Step, signal: AbortSignal): Promise<string> {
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

  async #inject(step: Step & { do: 'fault' }): Promise<string> {
    const { engine, verdict } = this.#parts;
    this.#leaderBefore = verdict.raft.leader;
    const record = await engine.inject(step.fault, { origin: 'scenario', reason: this.#reason });
    this.#faults.set(record.id, step.as);
    const place = record.targets.length === 0 ? record.id : `${record.id} at ${record.targets.join(', ')}`;
    return [place, ...(record.warnings ?? [])].join('; ');
  }

  async #setOutOfService(node: string, isOut: boolean): Promise<void> {
    await patiently(this.#parts.world, () => setOutOfService(this.#parts.client, node, isOut));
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

  /** Returns the observation that meets the expectation. Rejects with StepFailure. */
  async expect({ condition, withinMs, forMs }: Expectation, signal: AbortSignal): Promise<string> {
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
          throw new StepFailure(`it held for ${Math.round(nowMs - heldSinceMs)} ms; then: ${saw}`, saw);
        heldSinceMs = undefined;
        if (isFinal || nowMs - startedMs >= withinMs) {
          const waited = withinMs > 0 && !isFinal ? ` after ${Math.round(nowMs - startedMs)} ms` : '';
          throw new StepFailure(`seen${waited}: ${saw}`, saw);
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
    const info = builtInKindOf(object);
    const { namespace, name } = object.metadata;
    this.#applied.push(object);
    const { client, world } = this.#parts;
    const send = (intent: KubeObject) =>
      client.for<KubeObject>(info).patch({ namespace, name }, 'apply', intent, { fieldManager, force: true });
    await patiently(world, () => applyManifest(object, send));
  }

  async #patch({ kind, namespace, name }: ObjectName, merge: unknown): Promise<void> {
    const info = findKind(kind);
    if (info === undefined) throw new StepFailure(`the kind ${kind.kind} is unknown`);
    await patiently(this.#parts.world, () =>
      this.#parts.client.for(info).patch({ namespace, name }, 'merge', merge, { fieldManager }),
    );
  }

  async #delete({ kind, namespace, name }: ObjectName): Promise<void> {
    const info = findKind(kind);
    if (info === undefined) return;
    await patiently(this.#parts.world, async () => {
      try {
        await this.#parts.client
          .for<KubeObject>(info)
          .delete({ namespace, name }, { propagationPolicy: 'Background' });
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    });
  }

  /** Tries to undo everything, and describes each fault, taint or object that could not be undone. */
  async undo(): Promise<string[]> {
    const left: string[] = [];
    const trying = async (what: string, work: () => Promise<unknown>) => {
      try {
        await work();
      } catch (error) {
        if (!isStepError(error)) throw error;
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
      await trying(`the taint of ${node}`, () => this.#setOutOfService(node, false));
    for (const object of this.#applied.reverse()) {
      const { namespace, name } = object.metadata;
      const { group, version, kind } = builtInKindOf(object);
      await trying(`${kind} ${name}`, () =>
        this.#delete({ kind: { group, version, kind }, namespace, name }),
      );
    }
    return left;
  }
}

export function builtInKindOf(object: KubeObject) {
  const [version = '', group = ''] = object.apiVersion.split('/').reverse();
  const info = findKind({ group, version, kind: object.kind });
  if (info !== undefined) return info;
  throw new StepFailure(
    `a scenario cannot apply a ${object.kind} of ${object.apiVersion}: only built-in kinds`,
  );
}

/** Repeats requests while the cluster is unavailable. */
export async function patiently<T>(world: World, work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const isTransient = error.code >= 500 || error.code === 429;
      if (!isTransient || attempt >= applyTries) throw error;
    }
    await world.timers.sleep(applyRetryMs);
  }
}
