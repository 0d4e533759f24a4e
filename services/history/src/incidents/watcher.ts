import type { Step, StepCause, StepRecord, StepWithout, Subject } from '@kubelab/telemetry';
import { limits } from '@kubelab/wire';
import { type Timer, waitForAbort } from '@kubelab/world';
import type { RecorderContext, Source } from '../recorder.js';
import { DowntimeDetector, type ExitStep, type RecordStep } from './downtime.js';
import { IsolationRecorder } from './isolation-recorder.js';
import { startRunTracking } from './last-run.js';
import { fallbackCause, signalCausesOf } from './model/fallback-causes.js';
import { recordReconfigurations } from './reconfigurations.js';

/**
 * An unresponsive component is recorded after this delay, during which history-0 determines whether it is
 * isolated itself.
 */
const confirmDelayMs = 2_000;
/**
 * How long a restarted history-0 waits for a component before it records the component as failed. If the
 * cluster kept running, `refusing` applies to components that refuse connections, and `running` to all
 * others. If the whole cluster is starting, `starting` applies.
 */
const missingAfterMs = { refusing: 3_000, running: 15_000, starting: 60_000 };

type ComponentStep = Extract<Step, { subject: Subject<'component'> }>;

interface WatcherDependencies {
  readonly store: (record: StepRecord) => Promise<void>;
  /**
   * Returns the run ID (the process start time) that was last stored for a component before history-0
   * restarted, if any.
   */
  readonly previousRunIdOf: (source: string) => number | string | undefined;
  /** The subjects of the incidents that are open at the start. */
  readonly openSubjects: readonly string[];
  /** Whether an incident already records the exit of the component's previous process. */
  readonly isExitKnown: (source: string) => boolean;
}

interface Watcher {
  /**
   * Call this when a component's process starts streaming its journal (its telemetry records). `run` is the
   * process start time.
   */
  onJournalOpened(source: string, run: number): void;
  /** Records that history-0 stops gracefully. */
  stop(): Promise<void>;
}

/**
 * Records that a component exited or stopped responding, which it cannot report itself. The history service
 * (history-0) detects both from the state of its connection to the component.
 */
export async function watchSources(
  context: RecorderContext,
  { store, previousRunIdOf, openSubjects, isExitKnown }: WatcherDependencies,
): Promise<Watcher> {
  const { world, telemetry, sources } = context;
  const { instance: ownName, tracer } = telemetry;
  const record: RecordStep = (instance, step) =>
    store({ ...step, instance, timeMs: step.timeMs ?? tracer.nowMs() });
  const subject = `component/${ownName}` as const;
  const run = await startRunTracking(context);
  const downtime = new DowntimeDetector(context, run.lastRun, record);
  await downtime.recordOwnExit();
  const recordReconfiguration = await recordReconfigurations(context, record, openSubjects);
  const isolation = new IsolationRecorder(ownName, record);
  const watches = new Set<SourceWatch>();
  const watchTask = sources.runForEach(async (source) => {
    if (source.name === ownName) return;
    const watch = new SourceWatch(context, source, { record, isolation });
    watches.add(watch);
    const additionRecorded = recordReconfiguration(source.name, 'added');
    await waitForAbort(source.stopSignal);
    watch.stop();
    watches.delete(watch);
    if (!context.stopping.aborted) await recordReconfiguration(source.name, 'removed');
    await additionRecorded;
  });
  const initialWatches = [...watches].filter(({ name }) => !isExitKnown(name));
  const missingChecks = Object.values(missingAfterMs).map((afterMs) =>
    world.timers.setTimeout(() => {
      if (!downtime.hasClusterKeptRunning && afterMs < missingAfterMs.starting) return;
      for (const watch of initialWatches) {
        if (!watches.has(watch) || previousRunIdOf(watch.name) === undefined || !watch.isMissing) continue;
        if (watch.isRefusing && downtime.hasClusterKeptRunning)
          watch.recordUnobservedExit(downtime.inferExit(watch.name));
        else if (afterMs > missingAfterMs.refusing) watch.recordMissing();
      }
    }, afterMs),
  );
  const runBySource = new Map<string, number>();
  return {
    onJournalOpened: (name, startedAtMs) => {
      const isAlreadyKnown = downtime.hasClusterKeptRunning && isExitKnown(name);
      if (!runBySource.has(name) && name !== ownName && !isAlreadyKnown)
        downtime.onJournalOpened(name, startedAtMs, previousRunIdOf(name));
      if (runBySource.has(name) && runBySource.get(name) !== startedAtMs)
        for (const watch of watches) if (watch.name === name) watch.onRestarted(startedAtMs);
      runBySource.set(name, startedAtMs);
    },
    stop: async () => {
      for (const timer of missingChecks) timer.cancel();
      await watchTask;
      await record(ownName, {
        kind: 'history.stopped',
        subject,
        text: 'stops as part of a cluster shutdown',
      });
      await run.stop();
    },
  };
}

/**
 * Watches the connection to one component. The connection can be lost in three ways: `cut` (closed abruptly),
 * `leaving` (graceful shutdown) and `silent` (ping timeout).
 */
class SourceWatch {
  readonly #context: RecorderContext;
  readonly #source: Source;
  readonly #recordStep: (step: StepWithout<'subject', ComponentStep>) => void;
  readonly #isolation: IsolationRecorder;
  readonly #subject: Subject<'component'>;
  #state: 'unknown' | 'connected' | 'cut' | 'leaving' | 'silent' | 'ended' = 'unknown';
  #lostAtMs = 0;
  #isExitRecorded = true;
  /** An exit was recorded for the process whose journal was read last. */
  #hasLastKnownProcessExited = false;
  #deadMachine: string | undefined;
  isRefusing = false;
  #isUnresponsiveRecorded = false;
  #confirmTimer: Timer | undefined;
  readonly stop: () => void;

  constructor(
    context: RecorderContext,
    source: Source,
    { record, isolation }: { record: RecordStep; isolation: IsolationRecorder },
  ) {
    this.#context = context;
    this.#isolation = isolation;
    this.#source = source;
    this.#subject = `component/${source.name}`;
    this.#recordStep = (step) => void record(source.name, { ...step, subject: this.#subject });
    if (source.client.connected) this.#onOpened();
    const unsubscribe = source.onConnectionChange((event, machine) => {
      if (event === 'opened') this.#onOpened();
      else if (event === 'refused') this.#onRefused(machine);
      else this.#onLost(event);
    });
    this.stop = () => {
      unsubscribe();
      this.#confirmTimer?.cancel();
    };
  }

  get name(): string {
    return this.#source.name;
  }

  get isMissing(): boolean {
    return this.#state === 'unknown' && !this.#isUnresponsiveRecorded;
  }

  recordUnobservedExit(step: ExitStep): void {
    this.#state = 'ended';
    this.#recordStep({ ...step, machine: this.#deadMachine });
  }

  /**
   * Records the exit of the previous process if the component restarted so quickly that no connection was
   * refused.
   */
  onRestarted(startedAtMs: number): void {
    // An etcd member without data reopens its port while it starts. That is not a second exit.
    const wasStarting = this.#hasLastKnownProcessExited && this.#lostAtMs > startedAtMs;
    if (!this.#isExitRecorded && !wasStarting)
      this.#recordExit('goes down: its connection is lost, and it has restarted', this.#lostAtMs);
    this.#hasLastKnownProcessExited = false;
  }

  recordMissing(): void {
    this.#isUnresponsiveRecorded = true;
    const text = 'is unreachable: history-0 has not connected to it since history-0 started';
    const causes = [fallbackCause('failure', this.#subject)];
    const timeMs = this.#context.telemetry.journal.run;
    this.#recordStep({ kind: 'component.silent', text, causes, timeMs, inferred: true });
  }

  #onOpened(): void {
    this.#confirmTimer?.cancel();
    this.#isolation.end();
    // An earlier run of history-0 may have recorded the component as unresponsive.
    if (this.#state === 'unknown')
      this.#recordStep({ kind: 'component.answering', text: 'responds to history-0' });
    else if (this.#isUnresponsiveRecorded) {
      const causes = [
        fallbackCause('command.mended', this.#subject, 10_000),
        fallbackCause('component.silent', this.#subject),
      ];
      this.#recordStep({ kind: 'component.answering', text: 'responds to history-0 again', causes });
    }
    this.#isUnresponsiveRecorded = false;
    this.#state = 'connected';
  }

  #onLost(reason: 'cut' | 'leaving' | 'silent'): void {
    const { world, telemetry } = this.#context;
    this.#state = reason;
    // The unresponsive period begins with the ping that gets no response.
    this.#lostAtMs = telemetry.tracer.nowMs() - (reason === 'silent' ? limits.silenceMaxMs : 0);
    this.#isExitRecorded = false;
    this.#deadMachine = undefined;
    if (reason === 'silent')
      this.#confirmTimer = world.timers.setTimeout(() => this.#onUnresponsive(), confirmDelayMs);
  }

  #onUnresponsive(): void {
    const { sources, telemetry } = this.#context;
    const otherSources = sources
      .list()
      .filter(({ name }) => name !== telemetry.instance && name !== this.#source.name);
    if (otherSources.length > 0 && !otherSources.some(({ client }) => client.connected)) {
      this.#isolation.begin(this.#lostAtMs);
      return;
    }
    this.#isUnresponsiveRecorded = true;
    this.#recordStep({
      kind: 'component.silent',
      text: 'stops responding, and does not close its connections',
      causes: signalCausesOf(this.name),
      timeMs: this.#lostAtMs,
      earliestMs: this.#lostAtMs - limits.pingAfterMs,
      inferred: true,
    });
  }

  #onRefused(machine: string | undefined): void {
    const state = this.#state;
    this.isRefusing = true;
    this.#deadMachine = machine;
    if (state === 'unknown' || state === 'connected' || state === 'ended') return;
    this.#confirmTimer?.cancel();
    this.#state = 'ended';
    if (state === 'leaving') this.#recordExit('has stopped serving', undefined);
    else if (state === 'cut')
      this.#recordExit('goes down: its connections close, and new ones are refused', this.#lostAtMs);
    else
      this.#recordExit(
        'is down: new connections are refused',
        this.#isUnresponsiveRecorded ? undefined : this.#lostAtMs,
      );
    this.#isUnresponsiveRecorded = false;
  }

  #recordExit(text: string, timeMs: number | undefined): void {
    this.#isExitRecorded = true;
    this.#hasLastKnownProcessExited = true;
    // With `otherwise`, a cause counts only if none of the causes before it is found.
    const reportedCauses = (['component.failed', 'component.stopping'] as const).map(
      (kind): StepCause => ({ kind, subject: this.#subject, otherwise: true }),
    );
    const causes = [...reportedCauses, ...signalCausesOf(this.name)];
    this.#recordStep({ kind: 'component.ended', text, causes, timeMs, machine: this.#deadMachine });
  }
}
