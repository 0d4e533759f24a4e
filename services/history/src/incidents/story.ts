import type { Effect } from '@kubelab/history/availability';
import type { Incident, IncidentState, IncidentStep } from '@kubelab/history/incidents';
import { type StepKind, traceIdOf } from '@kubelab/telemetry';
import { limits } from '@kubelab/wire';
import { kindOf, nameOf } from './absences.js';
import type { Link, LinkedStep } from './causes.js';
import { noLeader, noMajority, type Problem, problemsFrom } from './problems.js';
import { titleOf } from './title.js';

/** Limit of steps. A longer story keeps its beginning, its end and its main chain. */
const stepsMax = 500;
/** The times within which other components notice an exit, and a silence or a fault. */
const endNoticedMs = 1_500;
const silenceNoticedMs = 60_000;
/** A pause or a partition is known this long after its first symptom, at the latest. */
export const causeKnownMs = 9_000;
/** The state of an incident can change without a step until this long after its last one. */
export const undecidedMs = silenceNoticedMs;
/** A connection that is in use is given up after this much silence. */
const silentLinkMs = limits.quietMs + limits.silenceMaxMs;
/** Endpoints and proxies follow a ready pod within this time. */
const settleMs = 500;
const lastRoutesMs = 5_000;
/** A leader that is cut off steps down within this time after its successor's first commit. */
const successionMs = 5_000;

export interface Effects {
  /** When the latest story began. */
  readonly latestFailureMs: number;
  /** The keys of the problems that end with a step. */
  readonly ended: readonly string[];
  /** Problems that begin with the step because of earlier failures. */
  readonly outages: readonly Problem[];
  /** The keys of problems that do not begin, because their component has been removed. */
  readonly moot: ReadonlySet<string>;
}

/** The steps that follow from one failure, or from several that came together. */
export class Story {
  /** The failure, or its first sign. A change or a shortage that led to it may be earlier. */
  readonly first: LinkedStep;
  /** The steps that belong to no other story. */
  readonly ownSteps: LinkedStep[] = [];
  /** The steps after which the API cannot serve until something is repaired. */
  readonly stopsApi = new Set<LinkedStep>();
  readonly #kinds = new Set<StepKind>();
  readonly #byService = new Map<string, LinkedStep[]>();
  /** All steps, with their causes within this story. */
  readonly steps = new Map<LinkedStep, readonly Link[]>();
  /** The steps without a cause. */
  readonly roots: LinkedStep[] = [];
  readonly #open = new Map<string, Problem & { readonly since: LinkedStep }>();
  /** The components that have failed. Their own problems do not block the cluster's recovery. */
  readonly #victims = new Set<string>();
  #recovery: LinkedStep | undefined;
  #repair: LinkedStep | undefined;
  /** The step that gave back the majority, or the only instance of a kind. */
  #decisive: LinkedStep | undefined;
  /** A later failure came after the recovery, which therefore no longer moves. */
  #isSettled = false;
  /** Until this time, other components may still notice the failure. */
  #noticedByMs = 0;
  #committedMs = 0;
  lastMs = 0;

  constructor(first: LinkedStep) {
    this.first = first;
  }

  get startMs(): number {
    return this.first.timeMs;
  }

  get earliestMs(): number {
    return Math.min(this.startMs, this.first.record.earliestMs ?? this.startMs);
  }

  /** Infinite while something is open. */
  get repairedMs(): number {
    return this.isOpen ? Number.POSITIVE_INFINITY : (this.#repair?.timeMs ?? this.lastMs);
  }

  /** Until this time, connections may fail because of it. A fault acts until it is healed. */
  get troubledUntilMs(): number {
    if (this.#isBlocked() || this.has('fault.injected')) return this.repairedMs;
    return this.#recovery?.timeMs ?? this.repairedMs;
  }

  get victims(): string[] {
    return [...this.#victims];
  }

  get problems(): (Problem & { readonly since: LinkedStep })[] {
    return [...this.#open.values()];
  }

  /** The pods of a node have ended together with its kubelet. */
  get killsPods(): boolean {
    const isWholeNode = ({ record }: LinkedStep) =>
      record.kind === 'command.given' && record.text.includes(' the pods');
    return this.has('machine.ended') || this.has('cluster.ended') || this.ownSteps.some(isWholeNode);
  }

  /** It is a fault that fails or delays single requests, and no component. */
  get hitsRequests(): boolean {
    const { kind, targets = [] } = this.first.record;
    return kind === 'fault.injected' && targets.length === 0 && !this.has('pod.deleted');
  }

  /** No component has failed. */
  get isOfApplication(): boolean {
    return /^(app|container)\./.test(this.first.record.kind);
  }

  get touchesTraffic(): boolean {
    return this.hitsRequests || this.#touches(['kubelet', 'kube-proxy']);
  }

  get touchesApi(): boolean {
    return (
      this.has('raft.leaderLost') || this.has('api.stalled') || this.#touches(['etcd-raft', 'apiserver'])
    );
  }

  #touches(kinds: readonly string[]): boolean {
    return [...this.#victims, ...(this.first.record.targets ?? [])].some((name) =>
      kinds.includes(kindOf(name) ?? ''),
    );
  }

  has(kind: StepKind): boolean {
    return this.#kinds.has(kind);
  }

  /** Returns the steps about a Service (`NAMESPACE/NAME`) and its endpoints. */
  stepsAbout(service: string): readonly LinkedStep[] {
    return this.#byService.get(service) ?? [];
  }

  /** Returns the start or the command of a person, if the recovery had to wait for it. */
  decisiveRepair(recoveredMs: number | undefined): LinkedStep | undefined {
    const isAutomatic = (['fault.injected', 'cluster.ended', 'component.failed'] as const).some((kind) =>
      this.has(kind),
    );
    if (recoveredMs === undefined || isAutomatic) return undefined;
    let repair: LinkedStep | undefined;
    for (let step = this.#decisive ?? this.#recovery; step !== undefined; ) {
      const { kind, subject } = step.record;
      if (kind === 'command.mended')
        return subject === 'command/restore' || step.timeMs > recoveredMs ? undefined : step;
      // The supervisor, or Docker after a command of kubelab, starts a component by itself.
      if (kind === 'component.restarted' || kind === 'command.given') return undefined;
      if (kind === 'component.started' && step.timeMs <= recoveredMs) repair ??= step;
      step = step.causes.at(kind === 'raft.majorityBack' ? -1 : 0)?.step;
    }
    return repair;
  }

  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Returns the step with which a problem began, if the problem is still open. */
  since(key: string): LinkedStep | undefined {
    return this.#open.get(key)?.since;
  }

  /** Returns the keys of the problems that begin with the step. */
  add(
    step: LinkedStep,
    causes: readonly Link[],
    { ended, outages, moot, latestFailureMs }: Effects,
  ): string[] {
    const { kind, subject, instance } = step.record;
    this.mention(step, causes);
    if (causes.length === 0) this.roots.push(step);
    if (kind === 'component.ended' || kind === 'component.silent') this.#victims.add(instance);
    const isQuiet = kind === 'component.silent' || kind === 'fault.injected' || subject === 'command/pause';
    if (isQuiet) this.#noticedByMs = step.timeMs + silenceNoticedMs;
    else if (kind === 'component.ended' || causes.length === 0)
      this.#noticedByMs = step.timeMs + endNoticedMs;
    const isRecurring = this.first.record.group !== undefined || this.has('machine.overloaded');
    if (
      !isRecurring &&
      !this.#isBlocked() &&
      latestFailureMs > (this.#recovery?.timeMs ?? latestFailureMs) + settleMs
    )
      this.#isSettled = true;
    const begun = [...this.#problemsFrom(step), ...outages]
      .filter(({ key }) => !moot.has(key))
      .map((problem) => (this.#isSettled ? { ...problem, blocks: false } : problem));
    if (begun.some(({ key }) => [noMajority, 'kind apiserver', 'kind endpoint'].includes(key)))
      this.stopsApi.add(step);
    this.#change(step, ended, begun);
    if (this.#extendsRecovery(step) && !this.#isSettled) this.#recovery = step;
    // A workload that crashes again has not recovered, even if it was ready for a moment.
    if (kind === 'container.crashed' && this.first.record.group !== undefined) this.#recovery = undefined;
    if (kind === 'raft.committed') this.#committedMs = step.timeMs;
    return begun.map(({ key }) => key);
  }

  /** Adds a step of another story, which ends a problem that began here with `since`. */
  relieve(step: LinkedStep, since: LinkedStep, ended: readonly string[]): void {
    this.steps.set(step, [{ step: since, inferred: true }]);
    this.lastMs = step.timeMs;
    this.#change(step, ended, []);
  }

  #change(step: LinkedStep, ended: readonly string[], begun: readonly Problem[]): void {
    const [wasBlocked, wasOpen] = [this.#isBlocked(), this.isOpen];
    if (ended.some((key) => this.#open.has(key) && (key === noMajority || key.startsWith('kind '))))
      this.#decisive = step;
    this.forget(ended);
    for (const problem of begun) this.#open.set(problem.key, { ...problem, since: step });
    if (wasBlocked && !this.#isBlocked()) this.#recovery = step;
    if (wasOpen && !this.isOpen) this.#repair = step;
  }

  /** Adds a step that begins and ends no problem. */
  mention(step: LinkedStep, causes: readonly Link[] = []): void {
    const { kind, subject } = step.record;
    this.steps.set(step, causes);
    this.ownSteps.push(step);
    this.#kinds.add(kind);
    this.lastMs = Math.max(this.lastMs, step.timeMs);
    if (!/^(endpoint|service)\//.test(subject)) return;
    const service = nameOf(subject).split('/', 2).join('/');
    if (!this.#byService.has(service)) this.#byService.set(service, []);
    this.#byService.get(service)?.push(step);
  }

  forget(keys: readonly string[]): void {
    for (const key of keys) this.#open.delete(key);
  }

  /** Returns the incident as of `nowMs`. */
  toIncident(nowMs: number, effect: Effect): Omit<Incident, 'id' | 'gaps'> {
    const all = [...this.steps.keys()].sort((a, b) => a.timeMs - b.timeMs);
    const outages = [
      ...effect.noWrites,
      ...effect.services.flatMap(({ noPod, failing }) => [...noPod, ...failing]),
    ];
    const state =
      outages.length > 0 && effect.servedMs === undefined ? 'ongoing' : this.#state(nowMs, effect);
    const steps = this.#numbered(
      all,
      new Set(this.#goals(all, effect).flatMap((goal) => [...this.#mainChain(goal)])),
    );
    // While pods are still missing, more connections may fail.
    const isServed = state !== 'ongoing' || (effect.services.length === 0 && !this.touchesTraffic);
    const servedMs =
      isServed && effect.servedMs !== undefined ? Math.max(this.startMs, effect.servedMs) : undefined;
    return {
      ...titleOf(this),
      state,
      startMs: this.startMs,
      recoveredMs: servedMs ?? (state === 'ongoing' ? undefined : this.#recovery?.timeMs),
      repairedMs: this.isOpen ? undefined : this.repairedMs,
      effect: {
        ...effect,
        servedMs,
        noticed:
          state === 'ongoing' && outages.length === 0
            ? effect.noticed.replace(/^./, (letter) => `So far, ${letter.toLowerCase()}`)
            : effect.noticed,
      },
      lastMs: this.lastMs,
      open: [...new Set([...this.#open.values()].map(({ text }) => text))].slice(0, 20),
      stepCount: all.length,
      steps,
      omitted: all.length - steps.length,
    };
  }

  /** Returns the last steps of the main chain. Clients of the API wait for the store, not for Leases. */
  #goals(
    all: readonly LinkedStep[],
    { noWrites, services, servedMs = Number.POSITIVE_INFINITY }: Effect,
  ): (LinkedStep | undefined)[] {
    const last = (kind: StepKind) =>
      all.findLast((step) => step.record.kind === kind && step.timeMs <= servedMs + settleMs);
    const ofApi = [
      last('raft.majorityLost'),
      last('raft.committed'),
      this.stopsApi.size > 0 ? this.#decisive : undefined,
    ];
    if (noWrites.length > 0 && services.length === 0 && ofApi.some((step) => step !== undefined))
      return ofApi;
    if (this.has('app.changed')) return [last('app.failing'), last('app.recovered')];
    const lastCrash = all.findLast(({ record }) => record.kind === 'container.crashed');
    return [this.#blocker()?.since ?? this.#recovery ?? lastCrash ?? this.#repair ?? all.at(-1)];
  }

  #problemsFrom({ record, timeMs, causes }: LinkedStep): Problem[] {
    const lateMs =
      timeMs - (causes[0]?.step.timeMs ?? timeMs) - (record.wait === undefined ? 0 : silentLinkMs);
    // A client that was idle or paused notices its loss late, and nothing has waited for that.
    if (record.kind === 'connection.lost' && lateMs > endNoticedMs) return [];
    const isOwnTrouble = ['connection.lost', 'raft.leaderLost', 'raft.steppedDown'].includes(record.kind);
    if (isOwnTrouble && this.#victims.has(record.instance)) return [];
    // After a fault, the steps of pods and proxies tell when the application is back.
    if (record.kind === 'app.failing' && this.first.record.kind !== 'app.failing' && !this.has('app.changed'))
      return problemsFrom(record).map((problem) => ({ ...problem, blocks: false }));
    const hasLeader = timeMs - this.#committedMs < successionMs;
    return problemsFrom(record).filter(({ key }) => key !== noLeader || !hasLeader);
  }

  #state(nowMs: number, { servedMs }: Effect): IncidentState {
    if (this.#isBlocked() || nowMs < (this.#recovery?.timeMs ?? 0) + settleMs) return 'ongoing';
    const { startMs } = this;
    if (this.first.record.kind.startsWith('raft.') && nowMs < startMs + causeKnownMs) return 'ongoing';
    if (!this.isOpen)
      return nowMs < Math.max(startMs + endNoticedMs, this.lastMs + settleMs) && this.#repair === undefined
        ? 'ongoing'
        : 'resolved';
    return (this.#recovery ?? servedMs) === undefined && nowMs < this.#noticedByMs ? 'ongoing' : 'recovered';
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

  #numbered(all: readonly LinkedStep[], main: ReadonlySet<LinkedStep>): IncidentStep[] {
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
      const { text, kind, subject, wait, trace, inferred = false } = step.record;
      const instance = step.record.actor ?? step.record.instance;
      const causes = (this.steps.get(step) ?? []).flatMap((cause) => {
        const number = numbers.get(cause.step);
        return number === undefined ? [] : [{ step: number, inferred: cause.inferred }];
      });
      const facts = { timeMs: step.timeMs, instance, text, kind, subject, causes, inferred, wait };
      return { number: at + 1, ...facts, traceId: traceIdOf(trace), isMain: main.has(step) };
    });
  }
}
