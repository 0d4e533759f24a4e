import type { Step, StepCause, StepRecord } from '@kubelab/telemetry';
import { limits } from '@kubelab/wire';
import { aborted, type Timer } from '@kubelab/world';
import type { KeeperContext, Source } from '../keeper.js';

/** A command or a fault that is older than this is not taken as the reason for an exit or a silence. */
const commandMs = 3_000;
/** Silence is recorded after this time, in which history-0 finds out whether it is cut off itself. */
const confirmMs = 2_000;
/**
 * A component that is still missing this long after the start of history-0 is taken to have failed before
 * that start.
 */
const missingMs = 60_000;
/** A component leaves the list of peers within this time after the command that removes it. */
const removalMs = 60_000;

interface WatcherParts {
  readonly store: (record: StepRecord) => Promise<void>;
  /** Whether the component has ever run. */
  readonly isKnown: (source: string) => boolean;
  /** The subjects of the incidents that are open at the start. */
  readonly awaited: readonly string[];
}

interface Watcher {
  /** Call it for a component that has run since before history-0 started. */
  ranOn(): void;
  /** Records that history-0 stops in an orderly way. */
  stop(): Promise<void>;
}

type RecordStep = (instance: string, step: Step) => Promise<void>;

/**
 * Records that a component exited or fell silent, which it cannot report itself. history-0 sees both on its
 * connections, whatever the cause.
 */
export async function watchSources(
  context: KeeperContext,
  { store, isKnown, awaited }: WatcherParts,
): Promise<Watcher> {
  const { world, telemetry, folder, sources } = context;
  const { instance: self, tracer } = telemetry;
  const record: RecordStep = (instance, step) =>
    store({ ...step, instance, timeMs: step.timeMs ?? tracer.nowMs() });
  const subject = `component/${self}`;
  const runningMarkerPath = `${folder.path}/running`;
  if (await world.disk.exists(runningMarkerPath)) {
    const text = 'had ended before this time without stopping; components have kept their records for it';
    const causes = signalsTo(self);
    const timeMs = telemetry.journal.run - 1;
    await record(self, { kind: 'component.ended', subject, text, causes, timeMs, inferred: true });
  }
  await folder.attempt(() => world.disk.writeFileAtomic(runningMarkerPath, ''));
  const present = sources.list().map(({ name }) => name);
  for (const [, name = ''] of [...new Set(awaited)].map((text) => /^component\/(.+)$/.exec(text) ?? []))
    if (name !== '' && !present.includes(name)) await record(name, removal(name));
  const watches = new Set<SourceWatch>();
  const watching = sources.each(async (source) => {
    if (source.name === self) return;
    const watch = new SourceWatch(context, source, record);
    watches.add(watch);
    await aborted(source.over);
    watch.stop();
    watches.delete(watch);
    if (!context.stopping.aborted) await record(source.name, removal(source.name));
  });
  const first = [...watches];
  const lookForMissing = () => {
    for (const watch of first) if (watches.has(watch) && isKnown(watch.name)) watch.recordIfMissing();
  };
  const looking = world.timers.setTimeout(lookForMissing, missingMs);
  let hasResumed = false;
  return {
    ranOn: () => {
      if (!hasResumed)
        void record(self, { kind: 'history.resumed', subject, text: 'finds the cluster running' });
      hasResumed = true;
    },
    stop: async () => {
      looking.cancel();
      await watching;
      await record(self, { kind: 'history.stopped', subject, text: 'stops together with the whole cluster' });
      await folder.attempt(() => world.disk.remove(runningMarkerPath));
    },
  };
}

function removal(name: string): Step {
  const subject = `component/${name}`;
  const causes = [guess('command.given', subject, removalMs)];
  return { kind: 'component.removed', subject, text: 'is no longer part of the cluster', causes };
}

function guess(kind: StepCause['kind'], subject: string, withinMs?: number): StepCause {
  return { kind, subject, withinMs, inferred: true, otherwise: true };
}

/** Returns the commands and faults that may have killed or paused a process. */
function signalsTo(name: string, withinMs?: number): StepCause[] {
  return [
    guess('command.given', `component/${name}`, withinMs),
    guess('fault.injected', `process/${name}`, withinMs),
  ];
}

class SourceWatch {
  readonly #context: KeeperContext;
  readonly #source: Source;
  readonly #record: (step: Omit<Step, 'subject'>) => void;
  readonly #subject: string;
  #state: 'unknown' | 'connected' | 'cut' | 'leaving' | 'silent' | 'ended' = 'unknown';
  #lostMs = 0;
  #isSilenceRecorded = false;
  #confirming: Timer | undefined;
  readonly stop: () => void;

  constructor(context: KeeperContext, source: Source, record: RecordStep) {
    this.#context = context;
    this.#source = source;
    this.#subject = `component/${source.name}`;
    this.#record = (step) => void record(source.name, { ...step, subject: this.#subject });
    if (source.client.connected) this.#opened();
    const unfollow = source.follow((event) => {
      if (event === 'opened') this.#opened();
      else if (event === 'refused') this.#refused();
      else this.#lost(event);
    });
    this.stop = () => {
      unfollow();
      this.#confirming?.cancel();
    };
  }

  get name(): string {
    return this.#source.name;
  }

  recordIfMissing(): void {
    if (this.#state !== 'unknown') return;
    const text = 'is missing: history-0 has not reached it since its own start';
    const causes = [guess('failure', this.#subject)];
    const timeMs = this.#context.telemetry.journal.run;
    this.#record({ kind: 'component.silent', text, causes, timeMs, inferred: true });
  }

  #opened(): void {
    this.#confirming?.cancel();
    // An earlier run of history-0 may have recorded a silence.
    if (this.#state === 'unknown') this.#record({ kind: 'component.answering', text: 'answers history-0' });
    if (this.#isSilenceRecorded) {
      const causes = [
        guess('command.mended', this.#subject, 10_000),
        guess('component.silent', this.#subject),
      ];
      this.#record({ kind: 'component.answering', text: 'answers history-0 again', causes });
    }
    this.#isSilenceRecorded = false;
    this.#state = 'connected';
  }

  #lost(how: 'cut' | 'leaving' | 'silent'): void {
    const { world, telemetry } = this.#context;
    this.#state = how;
    this.#lostMs = telemetry.tracer.nowMs();
    if (how === 'silent') this.#confirming = world.timers.setTimeout(() => this.#silent(), confirmMs);
  }

  #silent(): void {
    const { sources, telemetry } = this.#context;
    const others = sources
      .list()
      .filter(({ name }) => name !== telemetry.instance && name !== this.#source.name);
    if (others.length > 0 && !others.some(({ client }) => client.connected)) return;
    this.#isSilenceRecorded = true;
    this.#record({
      kind: 'component.silent',
      text: 'stops answering: it is paused, cut off or overloaded',
      causes: signalsTo(this.name, commandMs),
      // The time when the unanswered ping was sent.
      timeMs: this.#lostMs - limits.silenceMaxMs,
      inferred: true,
    });
  }

  #refused(): void {
    const state = this.#state;
    if (state === 'unknown' || state === 'connected' || state === 'ended') return;
    this.#confirming?.cancel();
    this.#state = 'ended';
    this.#isSilenceRecorded = false;
    const own = (['component.failed', 'component.stopping'] as const).map(
      (kind): StepCause => ({ kind, subject: this.#subject, otherwise: true }),
    );
    this.#record({
      kind: 'component.ended',
      text:
        state === 'leaving' ? 'has stopped serving' : 'ends: its connections close, and new ones are refused',
      causes: [...own, ...signalsTo(this.name, commandMs)],
      timeMs: state === 'cut' ? this.#lostMs : undefined,
    });
  }
}
