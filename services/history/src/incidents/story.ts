import type { Incident, IncidentState, IncidentStep } from '@kubelab/history/incidents';
import { traceIdOf } from '@kubelab/telemetry';
import type { Link, LinkedStep } from './causes.js';
import { noLeader, type Problem, problemsFrom } from './problems.js';
import { titleOf } from './title.js';

/** Limit of steps. A longer story keeps its beginning, its end and its main chain. */
const stepsMax = 500;
/** The times within which other components notice an exit, and a silence or a fault. */
const endNoticedMs = 1_500;
const silenceNoticedMs = 60_000;
/** The state of an incident can change without a step until this long after its last one. */
export const undecidedMs = silenceNoticedMs;
/** Endpoints and proxies follow a ready pod within this time. */
const settleMs = 500;
const lastRoutesMs = 5_000;
/** A leader that is cut off steps down within this time after its successor's first commit. */
const successionMs = 5_000;

interface Effects {
  /** The keys of the problems that end with a step. */
  readonly ended: readonly string[];
  /** Problems that begin with the step because of earlier failures. */
  readonly outages: readonly Problem[];
  /** The keys of problems that do not begin, because their component has been removed. */
  readonly moot: ReadonlySet<string>;
}

/** The steps that follow from one failure, or from several that came together. */
export class Story {
  /** In the order of their times, with their causes within this story. */
  readonly steps = new Map<LinkedStep, readonly Link[]>();
  /** The steps without a cause. */
  readonly roots: LinkedStep[] = [];
  readonly #open = new Map<string, Problem & { readonly since: LinkedStep }>();
  /** The components that have failed. Their own problems do not block the cluster's recovery. */
  readonly #victims = new Set<string>();
  #recovery: LinkedStep | undefined;
  #repair: LinkedStep | undefined;
  /** Until this time, other components may still notice the failure. */
  #noticedByMs = 0;
  #committedMs = 0;
  lastMs = 0;

  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Returns the step with which a problem began, if the problem is still open. */
  since(key: string): LinkedStep | undefined {
    return this.#open.get(key)?.since;
  }

  /** Returns the keys of the problems that begin with the step. */
  add(step: LinkedStep, causes: readonly Link[], { ended, outages, moot }: Effects): string[] {
    const { kind, subject, instance } = step.record;
    this.steps.set(step, causes);
    this.lastMs = step.timeMs;
    if (causes.length === 0) this.roots.push(step);
    if (kind === 'component.ended' || kind === 'component.silent') this.#victims.add(instance);
    const isQuiet = kind === 'component.silent' || kind === 'fault.injected' || subject === 'command/pause';
    if (isQuiet) this.#noticedByMs = step.timeMs + silenceNoticedMs;
    else if (kind === 'component.ended' || causes.length === 0)
      this.#noticedByMs = step.timeMs + endNoticedMs;
    const [wasBlocked, wasOpen] = [this.#isBlocked(), this.isOpen];
    this.forget(ended);
    const begun = [...this.#problemsFrom(step), ...outages].filter(({ key }) => !moot.has(key));
    for (const problem of begun) this.#open.set(problem.key, { ...problem, since: step });
    if ((wasBlocked && !this.#isBlocked()) || this.#extendsRecovery(step)) this.#recovery = step;
    // A workload that crashes again has not recovered, even if it was ready for a moment.
    if (kind === 'container.crashed' && this.roots[0]?.record.group !== undefined) this.#recovery = undefined;
    if (kind === 'raft.committed') this.#committedMs = step.timeMs;
    if (wasOpen && !this.isOpen) this.#repair = step;
    return begun.map(({ key }) => key);
  }

  /** Adds a step that has no cause in this story, and changes nothing in it. */
  mention(step: LinkedStep): void {
    this.steps.set(step, []);
    this.lastMs = step.timeMs;
  }

  forget(keys: readonly string[]): void {
    for (const key of keys) this.#open.delete(key);
  }

  /** Returns the incident as of `nowMs`. */
  toIncident(nowMs: number): Omit<Incident, 'id' | 'gaps'> {
    const all = [...this.steps.keys()];
    const startMs = all[0]?.timeMs ?? 0;
    const state = this.#state(nowMs);
    const lastCrash = all.findLast(({ record }) => record.kind === 'container.crashed');
    const steps = this.#numbered(
      this.#mainChain(this.#blocker()?.since ?? this.#recovery ?? lastCrash ?? this.#repair ?? all.at(-1)),
    );
    return {
      ...titleOf(this),
      state,
      startMs,
      recoveredMs: state === 'ongoing' ? undefined : this.#recovery?.timeMs,
      lastMs: this.lastMs,
      open: [...new Set([...this.#open.values()].map(({ text }) => text))].slice(0, 20),
      stepCount: all.length,
      steps,
      omitted: all.length - steps.length,
    };
  }

  #problemsFrom({ record, timeMs }: LinkedStep): Problem[] {
    const isOwnTrouble = ['connection.lost', 'raft.leaderLost', 'raft.steppedDown'].includes(record.kind);
    if (isOwnTrouble && this.#victims.has(record.instance)) return [];
    const hasLeader = timeMs - this.#committedMs < successionMs;
    return problemsFrom(record).filter(({ key }) => key !== noLeader || !hasLeader);
  }

  #state(nowMs: number): IncidentState {
    if (this.#isBlocked() || nowMs < (this.#recovery?.timeMs ?? 0) + settleMs) return 'ongoing';
    const startMs = this.roots[0]?.timeMs ?? 0;
    if (!this.isOpen)
      return nowMs < Math.max(startMs + endNoticedMs, this.lastMs + settleMs) && this.#repair === undefined
        ? 'ongoing'
        : 'resolved';
    return this.#recovery === undefined && nowMs < this.#noticedByMs ? 'ongoing' : 'recovered';
  }

  #isBlocked(): boolean {
    return this.#blocker() !== undefined;
  }

  #blocker(): { readonly since: LinkedStep } | undefined {
    for (const problem of this.#open.values()) if (problem.blocks) return problem;
    return undefined;
  }

  /**
   * Whether the step delays the time of recovery. A ready pod gets traffic only after the proxies are
   * updated.
   */
  #extendsRecovery({ record: { kind }, timeMs }: LinkedStep): boolean {
    const isRoute = kind === 'endpoint.added' || kind === 'proxy.added';
    return isRoute && !this.#isBlocked() && timeMs < (this.#recovery?.timeMs ?? 0) + lastRoutesMs;
  }

  #mainChain(end: LinkedStep | undefined): Set<LinkedStep> {
    const chain = new Set<LinkedStep>();
    for (let step = end; step !== undefined; step = this.steps.get(step)?.[0]?.step) chain.add(step);
    return chain;
  }

  #numbered(main: ReadonlySet<LinkedStep>): IncidentStep[] {
    const all = [...this.steps.keys()];
    const isShown = (step: LinkedStep, at: number) => {
      const edge = (main.size > stepsMax / 2 ? stepsMax : stepsMax - main.size) / 2;
      return (
        at < Math.floor(edge) ||
        at >= all.length - Math.floor(edge) ||
        (main.size <= stepsMax / 2 && main.has(step))
      );
    };
    const shown = all.length <= stepsMax ? all : all.filter(isShown);
    const numbers = new Map(shown.map((step, at) => [step, at + 1]));
    return shown.map((step, at) => {
      const { instance, text, kind, subject, wait, trace, inferred = false } = step.record;
      const causes = (this.steps.get(step) ?? []).flatMap((cause) => {
        const number = numbers.get(cause.step);
        return number === undefined ? [] : [{ step: number, inferred: cause.inferred }];
      });
      const facts = { timeMs: step.timeMs, instance, text, kind, subject, causes, inferred, wait };
      return { number: at + 1, ...facts, traceId: traceIdOf(trace), isMain: main.has(step) };
    });
  }
}
