import type { ContainerState } from '@kubelab/topology';
import { waitForAbort } from '@kubelab/world';
import type { RecorderContext } from '../recorder.js';
import { absenceOf, ownExitOf, type RecordStep } from './downtime.js';
import { startRunTracking } from './last-run.js';
import type { EvidenceRecord } from './model/evidence.js';
import { componentKindOf } from './model/names.js';
import { recordReconfigurations } from './reconfigurations.js';
import { SourceWatch } from './source-watch.js';

/**
 * How long a restarted history-0 waits for a component before it records the component as failed. If the
 * cluster kept running, `refusing` applies to components that refuse connections, and `running` to all
 * others, or `outlier` if most components have connected, which shows that history-0 itself is not slow. If
 * the whole cluster is starting, `starting` applies.
 */
const missingAfterMs = { refusing: 3_000, outlier: 6_000, running: 15_000, starting: 60_000 };

interface WatcherDependencies {
  readonly store: (record: EvidenceRecord) => Promise<void>;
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

export interface Watcher {
  /**
   * Call this when a component's process starts streaming its journal (its telemetry records). `run` is the
   * process start time.
   */
  onJournalOpened(source: string, run: number): void;
  /** Returns the containers of the components to which history-0 has no connection. */
  containers(): Record<string, ContainerState>;
  /** Records that history-0 stops gracefully. */
  stop(): Promise<void>;
}

/**
 * Records what the history service (history-0) observes of its connections. A component cannot report that it
 * has exited or stopped responding.
 */
export async function watchSources(
  context: RecorderContext,
  { store, previousRunIdOf, openSubjects, isExitKnown }: WatcherDependencies,
): Promise<Watcher> {
  const { world, telemetry, sources } = context;
  const { instance: ownName, tracer } = telemetry;
  const record: RecordStep = (instance, step) => {
    const fields = { instance, timeMs: step.timeMs ?? tracer.nowMs() };
    if ('kind' in step) return store({ ...step, ...fields });
    return store({ kind: 'component.observed', subject: `component/${instance}`, ...step, ...fields });
  };
  const subject = `component/${ownName}` as const;
  const run = await startRunTracking(context);
  const wasRunning = (name: string) => previousRunIdOf(name) !== undefined && !isExitKnown(name);
  const ownExit = ownExitOf(context, run.lastRun, wasRunning);
  if (ownExit !== undefined) await record(ownName, ownExit);
  /** Whether a process from before history-0's downtime has responded. */
  let hasSurvivor = false;
  const compareWithLastRun = (name: string, startedAtMs: number) => {
    const { lastHeartbeatAtMs } = run.lastRun;
    const earlierRun = previousRunIdOf(name);
    if (startedAtMs === earlierRun || startedAtMs < (lastHeartbeatAtMs ?? 0)) {
      const step = { kind: 'history.resumed', subject, text: 'finds the cluster running' } as const;
      if (!hasSurvivor) void record(ownName, { ...step, earliestMs: ownExit?.loss?.earliestMs });
      hasSurvivor = true;
    } else if (earlierRun !== undefined && lastHeartbeatAtMs !== undefined && componentKindOf(name))
      void record(name, absenceOf(run.lastRun, Math.min(startedAtMs, telemetry.journal.run)));
  };
  const recordReconfiguration = await recordReconfigurations(context, record, openSubjects);
  const isolation = { isRecorded: false };
  const watches = new Map<string, SourceWatch>();
  const watchTask = sources.runForEach(async (source) => {
    if (source.name === ownName) return;
    const watch = new SourceWatch(context, source, { record, isolation });
    watches.set(source.name, watch);
    const additionRecorded = recordReconfiguration(source.name, 'added');
    await waitForAbort(source.stopSignal);
    watch.stop();
    if (watches.get(source.name) === watch) watches.delete(source.name);
    if (!context.stopping.aborted) await recordReconfiguration(source.name, 'removed');
    await additionRecorded;
  });
  const awaited = new Set([...watches.values()].filter(({ name }) => wasRunning(name)));
  const missingChecks = Object.values(missingAfterMs).map((afterMs) =>
    world.timers.setTimeout(() => {
      if (!hasSurvivor && afterMs < missingAfterMs.starting) return;
      const connectedCount = sources.list().filter(({ client }) => client.connected).length;
      const timeoutMs = missingAfterMs[connectedCount > sources.list().length / 2 ? 'outlier' : 'running'];
      for (const watch of awaited) {
        const isAbsent = watch.isRefusing && hasSurvivor;
        if (watches.get(watch.name) !== watch || watch.connectedAtMs !== undefined) continue;
        if (!isAbsent && afterMs < timeoutMs) continue;
        awaited.delete(watch);
        if (isAbsent) void record(watch.name, absenceOf(run.lastRun, telemetry.journal.run));
        else watch.recordMissing(hasSurvivor ? run.lastRun.lastHeartbeatAtMs : undefined);
      }
    }, afterMs),
  );
  const runBySource = new Map<string, number>();
  return {
    onJournalOpened: (name, startedAtMs) => {
      const isAlreadyKnown = hasSurvivor && isExitKnown(name);
      if (!runBySource.has(name) && name !== ownName && !isAlreadyKnown)
        compareWithLastRun(name, startedAtMs);
      watches.get(name)?.onJournalOpened(startedAtMs, runBySource.get(name));
      runBySource.set(name, startedAtMs);
    },
    containers: () =>
      Object.fromEntries(
        [...watches].flatMap(([name, { container }]) => (container ? [[name, container]] : [])),
      ),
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
