import { describeHits, type FailoverReport, type FaultRecord, humanDuration } from '@kubelab/chaos';
import { incidentLines, isTakeoverStep, takeoverText } from '@kubelab/history/incident-handover';
import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { Incident, IncidentStep } from '@kubelab/history/incidents';
import type { FailureLog } from './failure-log.js';
import type { GapLog } from './gap-log.js';
import type { LeaderHistory } from './leader-history.js';
import type { OperationLog } from './operation-log.js';
import type { ReadinessLog } from './readiness-log.js';

/**
 * A failover report lists at most this many leader changes. The history service's incident report has the
 * full timeline.
 */
const leaderChangesMax = 5;
/** The steps in which a leader stops leading. */
const lossKinds = ['component.ended', 'component.exited', 'component.silent', 'raft.steppedDown'];

/** The logs that the chaos service fills while it observes the cluster. Times are monotonic. */
export interface Measurements {
  readonly operations: OperationLog;
  readonly leaderHistory: LeaderHistory;
  readonly watchGaps: GapLog;
  readonly readiness: ReadinessLog;
  readonly failures: FailureLog;
}

export interface ReportSpan {
  /**
   * The span starts at the injection, and ends when the cluster has recovered or the wait for recovery has
   * timed out.
   */
  readonly fromMs: number;
  readonly toMs: number;
  /** The end of the fault. */
  readonly healedAtMs: number;
  /**
   * The live verdict (the continuous correctness check) has verified etcd's responses up to this time.
   * Undefined if the verdict was off, in which case only etcd leadership was observed.
   */
  readonly verifiedUntilMs: number | undefined;
  /** The number of pods that each workload currently wants. */
  readonly desiredReplicas: ReadonlyMap<string, number>;
}

/**
 * Computes the effects of a fault on kubelab's test clients. The leader changes and the impact are those of
 * the fault's incident. `otherSteps` are those of overlapping incidents, which may own an election. Pure.
 */
export function buildFailoverReport(
  record: Pick<FaultRecord, 'id' | 'text'> & Partial<Pick<FaultRecord, 'fault' | 'hits'>>,
  measurements: Measurements,
  span: ReportSpan,
  incident?: Incident,
  otherSteps: readonly IncidentStep[] = [],
): FailoverReport {
  const { leaderHistory } = measurements;
  const { fromMs, toMs, verifiedUntilMs } = span;
  const steps = incident?.steps ?? [];
  const injectedAtMs = steps.find(({ subject }) => subject === `fault/${record.id}`)?.timeMs ?? Number.NaN;
  const untilMs = injectedAtMs + toMs - fromMs;
  const isInSpan = ({ timeMs }: IncidentStep) => timeMs >= injectedAtMs && timeMs <= untilMs;
  const leaders = [leaderHistory.leaderAt(fromMs), ...leaderHistory.leadersBetween(fromMs, toMs)].filter(
    (name, index, names) => index === 0 || name !== names[index - 1],
  );
  const allSteps = [...steps, ...otherSteps].filter(isInSpan).sort((a, b) => a.timeMs - b.timeMs);
  const leaderlessMs = measureLeaderlessMs(allSteps, {
    leaders,
    isImmediate: ['kill', 'pause', 'partition'].includes(record.fault?.kind ?? ''),
    vacantUntilMs: leaderHistory.leader === undefined ? untilMs : undefined,
  });
  const { text: clientLines, ...metrics } =
    verifiedUntilMs === undefined ? unmeasuredMetrics : clientMetrics(measurements, span);
  const leaderlessText = leaderlessMs === null ? 'an unknown time' : formatTimeSpan(leaderlessMs);
  const text = [
    `${record.text}: observed for ${humanDuration(toMs - fromMs)}`,
    ...(record.hits === undefined ? [] : [`the fault had ${describeHits(record)}`]),
    `without a leader for ${leaderlessText}${leaderText(leaders)}`,
    ...steps
      .filter(isInSpan)
      .filter(isTakeoverStep)
      .slice(0, leaderChangesMax)
      .map((step) => takeoverText(step, injectedAtMs)),
    ...clientLines,
    ...(incident === undefined ? [] : incidentLines(incident)),
  ];
  const incidentReference = incident === undefined ? {} : { incidentId: incident.id };
  return { faultId: record.id, ...incidentReference, leaderlessMs, ...metrics, text };
}

interface Leadership {
  /** The leader before the fault, and its successors. */
  readonly leaders: readonly (string | undefined)[];
  /** The fault removes its target at once, so the loss of the first leader counts from the injection. */
  readonly isImmediate: boolean;
  /** The end of the report's span, if etcd has no leader then. */
  readonly vacantUntilMs: number | undefined;
}

/**
 * Adds up the times from each loss of the leader until the next election. `steps` begin with the injection.
 * Returns null without steps, or if they lack an election or a loss that has happened.
 */
function measureLeaderlessMs(
  steps: readonly IncidentStep[],
  { leaders, isImmediate, vacantUntilMs }: Leadership,
): number | null {
  const elections = steps.filter(({ kind }) => kind === 'raft.elected');
  if (steps.length === 0 || (leaders.length > 1 && elections.length === 0)) return null;
  const lengthsMs = [...elections, undefined].map((election, index) => {
    const endMs = election?.timeMs ?? vacantUntilMs;
    if (endMs === undefined) return 0;
    const { instance: leader = leaders[0], timeMs: sinceMs = 0 } = elections[index - 1] ?? {};
    // A member that loses its leader may be alone with that, unless it then wins the election.
    const isLoss = ({ kind, instance, subject }: IncidentStep) =>
      kind === 'raft.majorityLost' ||
      (lossKinds.includes(kind) && subject === `component/${leader}`) ||
      (['raft.leaderLost', 'raft.campaign'].includes(kind) && instance === (election?.instance ?? instance));
    const loss = steps.find((step) => sinceMs < step.timeMs && step.timeMs <= endMs && isLoss(step));
    return endMs - ((index === 0 && isImmediate ? steps[0] : loss)?.timeMs ?? Number.NaN);
  });
  const totalMs = Math.round(lengthsMs.reduce((sum, lengthMs) => sum + lengthMs));
  return Number.isNaN(totalMs) ? null : totalMs;
}

type ClientMetrics = Omit<FailoverReport, 'faultId' | 'leaderlessMs'>;

const unmeasuredMetrics: ClientMetrics = {
  lostWrites: null,
  ambiguousWrites: null,
  longestSilenceMs: null,
  watchResumeGapMs: null,
  rescheduleMs: null,
  failedRequests: null,
  text: ['the verdict was off: writes, watches and requests were not measured'],
};

function clientMetrics(measurements: Measurements, span: ReportSpan): ClientMetrics {
  const failedRequests = measurements.failures.count(span.fromMs, span.toMs);
  const parts = [
    storeMetrics(measurements, span),
    watchMetrics(measurements, span),
    podMetrics(measurements, span),
  ] as const;
  const [{ text: storeLines, ...store }, { text: watchLines, ...watch }, { text: podLines, ...pods }] = parts;
  const text = [
    ...storeLines,
    ...watchLines,
    ...podLines,
    `failed requests to kubelab's own test Service: ${failedRequests}`,
  ];
  return { ...store, ...watch, ...pods, failedRequests, text };
}

type Metrics<Name extends keyof FailoverReport> = Pick<FailoverReport, Name | 'text'>;

/**
 * Computes the etcd metrics. The write counts are null, not 0, until the verdict has checked all writes up to
 * the end of the fault.
 */
function storeMetrics(
  { operations }: Measurements,
  { fromMs, toMs, healedAtMs, verifiedUntilMs = fromMs }: ReportSpan,
): Metrics<'lostWrites' | 'ambiguousWrites' | 'longestSilenceMs'> {
  const longestSilenceMs = Math.round(operations.longestSilenceMs(fromMs, toMs));
  const silenceLine = `kubelab's own test clients: longest time without a response from etcd: ${humanDuration(longestSilenceMs)}`;
  if (verifiedUntilMs < healedAtMs) {
    const text = [silenceLine, 'the writes could not be checked up to the end of the fault'];
    return { lostWrites: null, ambiguousWrites: null, longestSilenceMs, text };
  }
  const untilMs = Math.min(toMs, verifiedUntilMs);
  const lostWrites = operations.lostWrites(fromMs, untilMs) ?? null;
  const ambiguousWrites = operations.ambiguousWrites(fromMs, untilMs);
  const lostText = lostWrites ?? 'unknown, because no watch has reported them yet';
  const writesLine = `kubelab's own test writes to etcd: acknowledged but lost: ${lostText}; outcome unknown: ${ambiguousWrites}`;
  return { lostWrites, ambiguousWrites, longestSilenceMs, text: [silenceLine, writesLine] };
}

function watchMetrics(
  { watchGaps }: Measurements,
  { fromMs, toMs }: ReportSpan,
): Metrics<'watchResumeGapMs'> {
  const gap = watchGaps.longestGap(fromMs, toMs);
  if (gap === undefined) return { watchResumeGapMs: 0, text: ['the test watch was not interrupted'] };
  if (gap.toMs > toMs) return { watchResumeGapMs: null, text: [`a ${gap.watchName} is still interrupted`] };
  const watchResumeGapMs = Math.round(gap.toMs - gap.fromMs);
  return {
    watchResumeGapMs,
    text: [`a ${gap.watchName} was interrupted for ${humanDuration(watchResumeGapMs)}`],
  };
}

function podMetrics(
  { readiness }: Measurements,
  { fromMs, toMs, desiredReplicas }: ReportSpan,
): Metrics<'rescheduleMs'> {
  const losses = readiness.findLosses(fromMs, desiredReplicas, toMs);
  if (losses.length === 0) return { rescheduleMs: 0, text: ['the number of ready pods did not drop'] };
  const unrecoveredLosses = losses.filter(({ recoveredAtMs }) => recoveredAtMs === Number.POSITIVE_INFINITY);
  if (unrecoveredLosses.length === 0) {
    const rescheduleMs = Math.round(Math.max(...losses.map(({ recoveredAtMs }) => recoveredAtMs)) - fromMs);
    return { rescheduleMs, text: [`all lost pods were replaced after ${humanDuration(rescheduleMs)}`] };
  }
  const text = unrecoveredLosses.map(
    ({ owner, readyBefore, readyMin }) =>
      `${owner} had ${readyBefore} ready pods, then only ${readyMin}, and still has too few`,
  );
  return { rescheduleMs: null, text: ['there are still fewer ready pods than before', ...text] };
}

function leaderText([before, ...newLeaders]: Leadership['leaders']): string {
  if (newLeaders.length === 0) return before === undefined ? '' : `; ${before} is still the leader`;
  return `; leaders: ${[before ?? 'none', ...newLeaders].join(', then ')}`;
}
