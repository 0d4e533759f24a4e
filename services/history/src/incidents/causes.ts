import type { StepCause, StepKind, StepRecord } from '@kubelab/telemetry';

/** The clocks of two processes on one machine differ by a few milliseconds. */
const clockErrorMs = 20;
/** history-0 may notice an exit or a silence this much later than other components do. */
const noticeMs = 2_000;
/** A component may notice a failure this long after it is over, for example because it was paused itself. */
const aftermathMs = 5_000;

/** The last messages of a failed component are handled within this time. */
const inFlightMs = 250;

/** A step with the steps that its causes name. */
export interface LinkedStep {
  readonly record: StepRecord;
  /** The order of arrival. Steps of one component arrive in the order in which it recorded them. */
  readonly arrival: number;
  /** The recorded time, moved as little as needed for causes to come before their effects. */
  timeMs: number;
  causes: readonly Link[];
}

export interface Link {
  readonly step: LinkedStep;
  readonly inferred: boolean;
}

/** Steps that show a component's own failure. */
const failureKinds = [
  'component.ended',
  'component.failed',
  'component.stopping',
  'component.silent',
  'component.exited',
] as const;
/** Steps of these kinds are observed from outside, possibly after other components have reacted. */
const lateKinds: ReadonlySet<string> = new Set(['component.ended', 'component.silent', 'component.exited']);
/** Maps a kind of step to the kind that supersedes it. A superseded step is not the cause of later steps. */
const sequels: Readonly<Partial<Record<StepKind, StepKind>>> = {
  'command.given': 'component.started',
  'command.mended': 'component.started',
  'component.restarted': 'component.started',
  'component.stopping': 'component.started',
  'component.failed': 'component.started',
  'connection.lost': 'connection.moved',
};

/** Finds the causes of all steps. Returns the steps by time, each after its causes. Pure. */
export function linkSteps(records: readonly StepRecord[]): LinkedStep[] {
  const steps = withoutRepeats(records)
    .map((record, arrival): LinkedStep => ({ record, arrival, timeMs: record.timeMs, causes: [] }))
    .sort((a, b) => a.timeMs - b.timeMs);
  const index = new StepIndex(steps);
  for (const step of steps) step.causes = index.causesOf(step);
  // Date an exit back to its earliest effect, because the process must have exited before anybody noticed.
  for (const { causes, timeMs } of steps)
    for (const { step: cause } of causes)
      if (isNoticedLate(cause)) cause.timeMs = Math.min(cause.timeMs, timeMs);
  return inCausalOrder(steps);
}

function isNoticedLate({ record: { kind } }: LinkedStep): boolean {
  return lateKinds.has(kind);
}

/**
 * Removes duplicates: a restarted kubelet reports old crashes again, and each store client of chaos-0 reports
 * the loss of a member.
 */
function withoutRepeats(records: readonly StepRecord[]): StepRecord[] {
  const lastMs = new Map<string, number>();
  return records.filter(({ kind, subject, text, timeMs }) => {
    if (kind === 'app.changed') {
      const change = `${subject} ${timeMs} ${text}`;
      const isNew = !lastMs.has(change);
      lastMs.set(change, timeMs);
      return isNew;
    }
    const isFromChaosClient = subject === 'link/chaos-0/etcd-raft';
    if (kind !== 'container.crashed' && !isFromChaosClient) return true;
    const isRepeat =
      Math.abs(timeMs - (lastMs.get(text) ?? 0)) < (isFromChaosClient ? noticeMs : clockErrorMs);
    lastMs.set(text, timeMs);
    return !isRepeat;
  });
}

/** Chains of causes can be as long as the history, so this uses no recursion. */
function inCausalOrder(steps: readonly LinkedStep[]): LinkedStep[] {
  const ordered: LinkedStep[] = [];
  const [entered, done] = [new Set<LinkedStep>(), new Set<LinkedStep>()];
  for (const first of steps) {
    const path = done.has(first) ? [] : [first];
    for (let step = path.at(-1); step !== undefined; step = path.at(-1)) {
      entered.add(step);
      const next = step.causes.find((cause) => !entered.has(cause.step));
      if (next !== undefined) {
        path.push(next.step);
        continue;
      }
      // Drop causes that are still on the search path, because they would form a cycle.
      step.causes = step.causes.filter((cause) => done.has(cause.step));
      step.timeMs = Math.max(step.timeMs, ...step.causes.map((cause) => cause.step.timeMs));
      done.add(step);
      ordered.push(step);
      path.pop();
    }
  }
  // The sort is stable, so steps with equal times keep their causal order.
  return ordered.sort((a, b) => a.timeMs - b.timeMs);
}

class StepIndex {
  /** By kind and subject, sorted by time. */
  readonly #steps = new Map<string, LinkedStep[]>();

  constructor(steps: readonly LinkedStep[]) {
    for (const step of steps) {
      const { kind } = step.record;
      for (const about of new Set(namesOf(step.record))) {
        const known = this.#steps.get(`${kind} ${about}`);
        if (known === undefined) this.#steps.set(`${kind} ${about}`, [step]);
        else known.push(step);
      }
    }
  }

  causesOf(effect: LinkedStep): Link[] {
    const links: Link[] = [];
    for (const cause of effect.record.causes ?? []) {
      if (cause.otherwise === true && links.length > 0) continue;
      const link =
        cause.kind === 'failure' ? this.#failure(cause, effect) : this.#named(cause.kind, cause, effect);
      if (link !== undefined && !links.some(({ step }) => step === link.step)) links.push(link);
    }
    return this.#areStale(links, effect) ? [] : links;
  }

  /**
   * A failure does not explain the loss of a leader that the member has found after it, or of a majority that
   * has answered long after it. An active fault can act at any time.
   */
  #areStale(links: readonly Link[], effect: LinkedStep): boolean {
    const { kind, instance, subject } = effect.record;
    if (kind !== 'raft.leaderLost' && kind !== 'raft.steppedDown') return false;
    const found = (['raft.followed', 'raft.committed'] as const).map(
      (sort) => this.#latest(sort, `by/${instance}`, effect, 0)?.timeMs ?? 0,
    );
    return links.every(({ step }) => {
      const { record, timeMs } = step;
      if (record.kind === 'fault.injected') return false;
      // A member that was paused follows a leader whose old messages it finds, even if that has failed since.
      if (
        kind === 'raft.leaderLost' &&
        record.kind !== 'command.given' &&
        !this.#isOver(step, record.subject, effect.timeMs - inFlightMs)
      )
        return false;
      const isOld =
        kind === 'raft.steppedDown' && record.subject !== subject && effect.timeMs - timeMs > 2 * aftermathMs;
      return isOld || (record.latestMs ?? timeMs) + inFlightMs < Math.max(...found);
    });
  }

  #named(kind: StepKind, { subject, withinMs, inferred }: StepCause, effect: LinkedStep): Link | undefined {
    const step = this.#latest(kind, subject, effect);
    if (step === undefined || effect.timeMs - step.timeMs > (withinMs ?? Number.POSITIVE_INFINITY))
      return undefined;
    if (step.record.subject === 'command/pause') {
      const isResumed = this.#isOver(step, subject, effect.timeMs - clockErrorMs);
      if (isResumed || effect.record.kind === 'component.ended') return undefined;
    }
    const sequel = sequels[kind];
    const next = sequel === undefined ? undefined : this.#latest(sequel, subject, effect, 0);
    return next !== undefined && next.timeMs > step.timeMs
      ? undefined
      : { step, inferred: inferred === true };
  }

  /**
   * Finds out why an observer could not reach a component. Prefers that component's own failure, then
   * commands and faults, then a failure of the observer.
   */
  #failure({ subject, inferred }: StepCause, effect: LinkedStep): Link | undefined {
    const observer = `component/${effect.record.instance}`;
    const own = this.#ownFailure(subject, effect);
    // The link is certain only if the observer saw the connection close.
    const ownLink = own && {
      step: own,
      inferred: inferred === true || own.record.kind === 'component.silent',
    };
    if (own !== undefined && !this.#isOver(own, own.record.subject, effect.timeMs)) return ownLink;
    const step =
      this.#command(subject, effect) ??
      this.#fault(subject, effect) ??
      (inferred === true ? this.#observerFailure(observer, effect) : undefined);
    // A failure that is over yields to a later one.
    return step !== undefined && step.timeMs > (own?.timeMs ?? 0) ? { step, inferred: true } : ownLink;
  }

  /**
   * Finds a failure of the observer itself. To a partitioned or paused component, the others appear silent.
   */
  #observerFailure(observer: string, effect: LinkedStep): LinkedStep | undefined {
    const command = this.#command(observer, effect);
    const pause = command?.record.subject === 'command/pause' ? command : undefined;
    return this.#fault(observer, effect) ?? this.#ownFailure(observer, effect) ?? pause;
  }

  #ownFailure(subject: string, effect: LinkedStep): LinkedStep | undefined {
    const isSelf = subject === `component/${effect.record.instance}`;
    const ownStartMs = isSelf ? (this.#latest('component.started', subject, effect, 0)?.timeMs ?? 0) : 0;
    const found = failureKinds.flatMap((kind) => {
      const aheadMs = lateKinds.has(kind) ? noticeMs : 0;
      const step = this.#latest(kind, subject, effect, aheadMs);
      // Ignore failures from before the component's own latest start.
      if (
        step === undefined ||
        step.timeMs < ownStartMs ||
        !this.#isStillInEffect(step, step.record.subject, effect)
      )
        return [];
      if (step.timeMs <= effect.timeMs) return [step];
      // A component that only waited in vain knows nothing of a failure that certainly came later.
      const isGuess =
        !effect.record.kind.startsWith('component.') && effect.record.causes?.[0]?.inferred === true;
      if (isGuess && (step.record.earliestMs ?? step.timeMs) > effect.timeMs + inFlightMs) return [];
      // An exit that was recorded later is not the cause if it is the observer's own, or followed an orderly
      // stop.
      const isOwnEnd = isSelf && effect.record.kind !== 'component.started';
      return isOwnEnd || this.#wasStopping(step, effect) ? [] : [step];
    });
    found.sort((a, b) => b.timeMs - a.timeMs);
    // Use the supervisor's report of an exit only if history-0 did not observe the exit itself.
    const isEcho = ({ record, timeMs }: LinkedStep) =>
      record.kind === 'component.exited' &&
      found.some((other) => other.record.kind !== record.kind && Math.abs(other.timeMs - timeMs) < noticeMs);
    const failures = found.filter((step) => !isEcho(step));
    return failures.find((step) => !this.#isOver(step, step.record.subject, effect.timeMs)) ?? failures[0];
  }

  #wasStopping({ record }: LinkedStep, effect: LinkedStep): boolean {
    const cause = { kind: 'component.stopping', subject: record.subject } as const;
    return effect.record.kind !== 'component.exited' && this.#named(cause.kind, cause, effect) !== undefined;
  }

  /** Finds the command that hit the subject. A short pause leaves no other record. */
  #command(subject: string, effect: LinkedStep): LinkedStep | undefined {
    const step = this.#latest('command.given', subject, effect);
    return step !== undefined && this.#isStillInEffect(step, subject, effect) ? step : undefined;
  }

  #fault(subject: string, effect: LinkedStep): LinkedStep | undefined {
    // Several faults of one component can be active. Each fault is listed once, so this list is short.
    return this.#steps.get(`fault.injected ${subject}`)?.findLast(({ timeMs, record }) => {
      const healed = this.#steps.get(`fault.healed ${record.subject}`)?.find((step) => step.timeMs >= timeMs);
      const untilMs = (healed?.timeMs ?? Number.POSITIVE_INFINITY) + aftermathMs;
      return timeMs <= effect.timeMs + clockErrorMs && effect.timeMs <= untilMs;
    });
  }

  #isStillInEffect(failure: LinkedStep, subject: string, effect: LinkedStep): boolean {
    // Starts, exits and commands are never delayed reactions, so they get no grace period.
    const graceMs = /^(component|command)\./.test(effect.record.kind) ? 0 : aftermathMs;
    return !this.#isOver(failure, subject, effect.timeMs - graceMs);
  }

  #isOver(failure: LinkedStep, subject: string, atMs: number): boolean {
    const ends: StepKind[] = ['component.ready'];
    if (failure.record.subject === 'command/pause') ends.push('command.mended');
    if (failure.record.kind === 'component.silent') ends.push('component.answering');
    return ends.some((kind) => {
      const steps = this.#steps.get(`${kind} ${subject}`) ?? [];
      return (steps[lastUntil(steps, atMs)]?.timeMs ?? 0) > failure.timeMs;
    });
  }

  /**
   * Returns the last step of this kind and subject before the effect. A step of another component may be
   * dated up to `aheadMs` later than the effect.
   */
  #latest(
    kind: StepKind,
    subject: string,
    effect: LinkedStep,
    aheadMs = clockErrorMs,
  ): LinkedStep | undefined {
    const steps = this.#steps.get(`${kind} ${subject}`) ?? [];
    for (let at = lastUntil(steps, effect.timeMs + aheadMs); at >= 0; at -= 1) {
      const step = steps[at];
      if (step === undefined || step === effect) continue;
      const isOwn = step.record.instance === effect.record.instance && !isNoticedLate(step);
      if (isOwn && step.arrival > effect.arrival && step.timeMs >= effect.timeMs) continue;
      const isLaterRun =
        step.timeMs > effect.timeMs && isNoticedLate(step) && this.#startsBetween(effect, step);
      if (!isLaterRun) return step;
    }
    return undefined;
  }

  #startsBetween(effect: LinkedStep, failure: LinkedStep): boolean {
    const starts = this.#steps.get(`component.started ${failure.record.subject}`) ?? [];
    return (starts[lastUntil(starts, failure.timeMs)]?.timeMs ?? 0) >= effect.timeMs;
  }
}

/** Returns the subjects by which causes can name a step. `component/kube-proxy` stands for any instance. */
function namesOf({ kind, instance, subject, targets = [], sendsSignals }: StepRecord): string[] {
  const prefixes = sendsSignals === true ? ['component', 'process'] : ['component'];
  const anyInstance = subject.startsWith('component/') ? [subject.replace(/-\d+$/, '')] : [];
  return [
    subject,
    ...anyInstance,
    ...(kind.startsWith('raft.') ? [`by/${instance}`] : []),
    ...prefixes.flatMap((prefix) => targets.map((name) => `${prefix}/${name}`)),
  ];
}

/** Returns the position of the last step at or before the time, or -1. */
function lastUntil(steps: readonly LinkedStep[], timeMs: number): number {
  let [low, high] = [0, steps.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((steps[middle]?.timeMs ?? 0) <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
