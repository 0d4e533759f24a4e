import type { StepKind, StepRecord } from '@kubelab/telemetry';
import { instanceNamed, machineOf } from '@kubelab/topology';
import { type Link, type LinkedStep, linkSteps } from './causes.js';
import { Outages } from './outages.js';
import { problemsEndedBy, problemsGoneWith, problemsOf, removedBy } from './problems.js';
import { Story } from './story.js';

/** Steps of these kinds begin an incident, unless they have a cause that belongs to one. */
const failures: ReadonlySet<StepKind> = new Set([
  'command.given',
  'fault.injected',
  'component.stopping',
  'component.failed',
  'component.ended',
  'component.exited',
  'component.silent',
  'container.unhealthy',
  'container.crashed',
] as const);
/**
 * Signs of a failure that was not observed directly, such as a real partition or a stalled machine. These
 * steps also begin an incident.
 */
const symptoms: ReadonlySet<StepKind> = new Set([
  'raft.leaderLost',
  'raft.steppedDown',
  'lease.holderLost',
  'node.missed',
  'node.lost',
] as const);

/** Symptoms are ignored this long after a component's start. They are left over from the last shutdown. */
const startingMs = 30_000;
/**
 * If `clusterStartCount` components have started within `clusterStartMs`, the cluster is starting, and an
 * election is no incident.
 */
const clusterStartCount = 4;
const clusterStartMs = 8_000;
/** A component that stops within this time of history-0's own stop counts as part of a cluster shutdown. */
const shutdownMs = 10_000;
/** Failures within `togetherMs` form one incident. On the same machine, the window is `sameMachineMs`. */
const togetherMs = 500;
const sameMachineMs = 3_000;
/** Crashes of one workload form one incident if they are this close. */
const groupMs = 600_000;

export function beginsIncident({ kind, endsHere }: StepRecord): boolean {
  return failures.has(kind) || (symptoms.has(kind) && endsHere !== true);
}

/** Joins steps to the stories of incidents, in the order of their beginnings. Pure. */
export function assembleStories(records: readonly StepRecord[], components: readonly string[]): Story[] {
  const assembly = new Assembly(new Outages([...components, ...records.flatMap(removedBy)]));
  const steps = linkSteps(records);
  const shutdowns = shutdownsIn(steps);
  for (const step of steps)
    if (shutdowns.has(step))
      for (const story of assembly.stories.filter(({ isOpen }) => isOpen)) story.mention(step);
    else assembly.take(step);
  // In a cluster shutdown, a component may exit before it has reported its stop request.
  const isShutdown = ({ record: { kind }, timeMs }: LinkedStep) => {
    const isEnd = kind === 'component.ended' || kind === 'component.exited' || symptoms.has(kind);
    const limitMs = kind === 'component.stopping' ? shutdownMs : isEnd ? togetherMs : 0;
    return [...shutdowns].some((stop) => Math.abs(stop.timeMs - timeMs) < limitMs);
  };
  return assembly.stories.filter(({ roots: [first] }) => first !== undefined && !isShutdown(first));
}

/** Returns the stops of history-0, except those after which it found that the cluster had kept running. */
function shutdownsIn(steps: readonly LinkedStep[]): Set<LinkedStep> {
  const marks = steps.filter(({ record }) => record.kind.startsWith('history.'));
  const isShutdown = ({ record }: LinkedStep, at: number) =>
    record.kind === 'history.stopped' && marks[at + 1]?.record.kind !== 'history.resumed';
  return new Set(marks.filter(isShutdown));
}

class Assembly {
  readonly stories: Story[] = [];
  readonly #outages: Outages;
  readonly #storiesOf = new Map<LinkedStep, readonly Story[]>();
  /** The stories in which a problem has begun, by its key. */
  readonly #waiting = new Map<string, Set<Story>>();
  readonly #byGroup = new Map<string, Story>();
  readonly #startedMs = new Map<string, number>();
  /**
   * The keys of the problems of removed components. They are never opened, because they could never be
   * resolved.
   */
  readonly #moot = new Set<string>();

  constructor(outages: Outages) {
    this.#outages = outages;
  }

  /** A step belongs to the stories of its causes, and to those in which it ends a problem. */
  take(step: LinkedStep): void {
    const { record } = step;
    if (record.kind === 'component.started') {
      this.#startedMs.set(record.instance, step.timeMs);
      // A new component that reuses the name of a removed one is not part of that one's story.
      if (this.#moot.has(record.subject)) step.causes = [];
      for (const key of problemsOf(record.instance)) this.#moot.delete(key);
    }
    const moot = removedBy(record).flatMap(problemsOf);
    for (const key of moot) this.#moot.add(key);
    const joined = new Map<Story, Link[]>();
    for (const cause of step.causes)
      for (const story of this.#storiesOf.get(cause.step) ?? [])
        joined.set(story, [...(joined.get(story) ?? []), cause]);
    const home = joined.size === 0 ? this.#storyForRoot(step) : undefined;
    if (home !== undefined) joined.set(home, []);
    const outages = this.#outages.take(record);
    const ended = [...problemsEndedBy(record), ...outages.ended, ...moot];
    for (const [story, since] of this.#end(ended))
      if (!joined.has(story)) joined.set(story, [{ step: since, inferred: true }]);
    const gone = problemsGoneWith(record);
    for (const [story] of this.#end(gone)) story.forget(gone);
    for (const [story, causes] of joined) {
      if (record.group !== undefined) this.#byGroup.set(record.group, story);
      for (const key of story.add(step, causes, { ended, outages: outages.begun, moot: this.#moot }))
        this.#waiting.set(key, (this.#waiting.get(key) ?? new Set()).add(story));
    }
    if (joined.size > 0) this.#storiesOf.set(step, [...joined.keys()]);
  }

  /**
   * Removes these problems from `#waiting`. Returns the stories that waited for their end, each with the
   * problem's first step.
   */
  #end(keys: readonly string[]): (readonly [Story, LinkedStep])[] {
    return keys.flatMap((key) => {
      const stories = [...(this.#waiting.get(key) ?? [])];
      this.#waiting.delete(key);
      return stories.flatMap((story) => {
        const since = story.since(key);
        return since === undefined ? [] : [[story, since] as const];
      });
    });
  }

  /**
   * Returns the story for a step whose causes are in no story, or undefined if the step begins no incident.
   */
  #storyForRoot(step: LinkedStep): Story | undefined {
    const { record, timeMs } = step;
    if (!beginsIncident(record)) return undefined;
    if (symptoms.has(record.kind) && this.#isStarting(step)) return undefined;
    const ofGroup = this.#byGroup.get(record.group ?? '');
    if (ofGroup !== undefined && timeMs - ofGroup.lastMs < groupMs) return ofGroup;
    const known = this.stories
      .slice(-10)
      .findLast(({ roots }) => roots.some((root) => cameTogether(root, step)));
    if (known !== undefined) return known;
    const story = new Story();
    this.stories.push(story);
    return story;
  }

  #isStarting({ record, timeMs }: LinkedStep): boolean {
    if (record.kind.startsWith('raft.'))
      return (
        [...this.#startedMs.values()].filter((startedMs) => timeMs - startedMs < clusterStartMs).length >=
        clusterStartCount
      );
    return timeMs - (this.#startedMs.get(record.instance) ?? Number.NEGATIVE_INFINITY) < startingMs;
  }
}

function cameTogether(earlier: LinkedStep, later: LinkedStep): boolean {
  const [first, second] = [earlier.record, later.record];
  const apartMs = later.timeMs - earlier.timeMs;
  if (symptoms.has(first.kind) && symptoms.has(second.kind)) return apartMs < sameMachineMs;
  if (!first.kind.startsWith('component.') || !second.kind.startsWith('component.')) return false;
  const [machine, other] = [first, second].map(({ subject }) => {
    const instance = instanceNamed(subject.slice('component/'.length));
    return instance && machineOf(instance);
  });
  const areBothSilent = first.kind === 'component.silent' && second.kind === 'component.silent';
  return (
    apartMs < (areBothSilent || (machine !== undefined && machine === other) ? sameMachineMs : togetherMs)
  );
}
