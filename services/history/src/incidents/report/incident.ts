import type { IncidentImpact, OutageInterval } from '@kubelab/history/availability';
import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { Incident } from '@kubelab/history/incidents';
import { spansWithState, type TargetStates, toTimeline, withFailedRequests } from '../availability/states.js';
import type { Assessment } from '../inference/assessment.js';
import type { IncidentGraph } from '../inference/graph.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, roleOf } from '../model/events.js';
import { downtimeOf } from '../model/failures.js';
import { type BoundedSpan, clipSpans, forever, intervalOf } from '../model/spans.js';
import { detectionMs, reactionMs, simultaneousMs } from '../model/tolerances.js';
import { type ApiErrorSource, apiErrorText, countApiErrors } from './api-errors.js';
import { notableServerStalls, unknownApiImpact } from './api-line.js';
import { headlineOf } from './headline.js';
import { describeImpact, hasBacklog } from './impact.js';
import { notesOf } from './notes.js';
import { openProblemsOf } from './open-problems.js';
import { remediesOf } from './remedies.js';
import { buildTimelineSteps } from './steps.js';

/**
 * The maximum lengths of the lists in a stored incident. Totals in the report's text are computed before the
 * lists are truncated.
 */
const servicesMax = 20;
const intervalsMax = 50;
const timelinesMax = 10;
const timelineIntervalsMax = 20;
const openConditionsMax = 20;
const delaysMax = 5;
const subjectsMax = 100;

export type Report = Omit<Incident, 'id' | 'gaps'>;

/** Converts the assessment of an incident to the report that is archived and shown to users. */
export function buildReport(assessment: Assessment, model: ClusterModel): Report {
  const { graph, progress, state, servedMs, throttling } = assessment;
  const { title, failure } = headlineOf(assessment);
  const steps = buildTimelineSteps(assessment);
  const stepCount = graph.links.size + (graph.omission?.stepCount ?? 0);
  const failoverAtMs = progress.recovery && Math.max(graph.startMs, progress.recovery.timeMs);
  // Requests stay slow for as long as a CPU limit applies, even between stalls.
  const recoveredMs =
    throttling === undefined
      ? (servedMs ?? (state === 'ongoing' ? undefined : failoverAtMs))
      : intervalOf({ ...throttling, toMs: Math.max(throttling.toMs, servedMs ?? 0, graph.startMs) }).toMs;
  const repairedMs = Math.max(progress.repairedMs, throttling?.toMs ?? 0);
  return {
    title,
    subjects: subjectsOf(graph),
    state,
    startMs: graph.startMs,
    recoveredMs,
    repairedMs: repairedMs === forever ? undefined : repairedMs,
    effect: { failure, ...effectOf(assessment, model) },
    lastMs: graph.lastMs,
    open: openProblemsOf(assessment, model).slice(0, openConditionsMax),
    down: progress.open.filter(({ type }) => type === 'down').map(({ name }) => name),
    downtimes: downtimesOf(assessment, model),
    faultPeriods: faultPeriodsOf(graph),
    isStale: assessment.isStale || undefined,
    stepCount,
    steps,
    omitted: stepCount - steps.length,
    notes: notesOf(assessment, model, recoveredMs),
    delays: delaysOf(assessment, recoveredMs),
    remedies: remediesOf(assessment, model),
  };
}

/**
 * Adds the failed and abandoned API requests to a report and its timeline. Their line follows that of the
 * worst impact, unless that impact was unknown. Errors after the measured recovery postpone it.
 */
export async function withApiErrors(report: Report, source: ApiErrorSource): Promise<Report> {
  const counted = await countApiErrors(report, source);
  if (counted === undefined) return report;
  const { apiErrors, failing, lastErrorMs } = counted;
  const { state, startMs, recoveredMs = startMs, repairedMs = source.nowMs } = report;
  const withLine = (text: string) => ({
    ...report.effect,
    apiErrors,
    timelines: report.effect.timelines.map((timeline) =>
      timeline.target === 'api' ? withFailedRequests(timeline, failing, timelineIntervalsMax) : timeline,
    ),
    impact: report.effect.impact.toSpliced(1, 0, text).filter((line) => line !== `${unknownApiImpact}.`),
  });
  const countText = apiErrorText(apiErrors);
  const endMs = Math.min(lastErrorMs, repairedMs);
  if (endMs <= recoveredMs + reactionMs) return { ...report, effect: withLine(countText) };
  if (state !== 'resolved' && source.nowMs < endMs + detectionMs) {
    const effect = { ...withLine(countText), servedMs: undefined };
    return { ...report, state: 'ongoing', recoveredMs: undefined, effect };
  }
  const effect = withLine(`${countText} The last error occurred after ${formatTimeSpan(endMs - startMs)}.`);
  // The model may still wait for another outage to end.
  if (state === 'ongoing' && report.recoveredMs === undefined) return { ...report, effect };
  return { ...report, recoveredMs: endMs, effect: { ...effect, servedMs: endMs } };
}

const outageIntervalOf = (span: BoundedSpan): OutageInterval => ({
  ...intervalOf(span),
  ...(span.isLowerBound && { isLowerBound: true }),
});

/** Returns the periods in which the incident's components did not serve. */
function downtimesOf({ graph, throttling }: Assessment, model: ClusterModel): Report['downtimes'] {
  if (throttling !== undefined)
    return throttling.components.map((component) => ({
      component,
      isThrottled: true,
      ...outageIntervalOf({ ...throttling, isLowerBound: true }),
    }));
  // Without Docker's record, a silence is dated by a ping, which can be over a second late.
  const isEstimate = ({ timeMs, earliestMs }: Event) => timeMs - earliestMs > 2 * simultaneousMs;
  return model.failures
    .flatMap(downtimeOf)
    .filter(({ onset }) => graph.events(onset.kind).includes(onset))
    .slice(0, intervalsMax)
    .map((span) => ({
      component: span.onset.name,
      ...outageIntervalOf({
        ...span,
        isLowerBound: isEstimate(span.onset) || hasBacklog(span, model) || undefined,
      }),
    }));
}

function faultPeriodsOf({ conditions }: IncidentGraph): Report['faultPeriods'] {
  const periods = conditions.filter(({ type }) => type === 'faultActive').map(intervalOf);
  return periods.length === 0 ? undefined : periods.slice(-intervalsMax);
}

function delaysOf({ delays }: Assessment, recoveredMs = forever): Report['delays'] {
  const reportedDelays = clipSpans(delays, { fromMs: 0, toMs: recoveredMs })
    .slice(-delaysMax)
    .map(({ missingKind, cause, ...span }) => {
      const [be, have] = span.toMs === forever ? ['is', 'has'] : ['was', 'had'];
      const reason =
        missingKind === 'etcd-raft' ? `etcd ${have} no quorum` : `no ${missingKind} ${be} working`;
      return { ...intervalOf(span), reason, incidentStartMs: cause.startMs, subject: cause.root.subject };
    });
  return reportedDelays.length === 0 ? undefined : reportedDelays;
}

function subjectsOf({ root, roots, links }: IncidentGraph): string[] {
  const failures = [root, ...roots, ...[...links.keys()].filter((event) => roleOf(event) === 'failure')];
  const subjects = failures.flatMap((event) =>
    is(event, 'command.given') ? event.targets.map((name) => `component/${name}`) : event.subject,
  );
  return [...new Set(subjects)].slice(0, subjectsMax);
}

function effectOf(assessment: Assessment, model: ClusterModel): Omit<IncidentImpact, 'failure'> {
  const { api, services, unexplainedServices, observed, servedMs } = assessment;
  // A truncated list retains its last interval, which shows whether the outage has ended.
  const limit = <T>(spans: readonly T[]) => [
    ...spans.slice(0, -1).slice(0, intervalsMax),
    ...spans.slice(-1),
  ];
  const limitIntervals = (spans: readonly BoundedSpan[]) => limit(spans).map(outageIntervalOf);
  const slow = limit(api.slowAfterwards).map(({ lastSeenMs, ...span }) => ({
    ...outageIntervalOf(span),
    ...(lastSeenMs !== undefined && { lastSeenMs }),
  }));
  const affectedServices = new Set(services.map(({ measured }) => `service/${measured.service}`));
  // Rank the Services that this incident affected first, then others that were down, then those observed to
  // be up.
  const priorityOf = (port: TargetStates) =>
    affectedServices.has(port.target)
      ? 4
      : 2 * Math.sign(spansWithState(port, 'down').length) + Math.sign(spansWithState(port, 'up').length);
  const ports = observed.services
    .flatMap((service) => service.ports)
    .sort((a, b) => priorityOf(b) - priorityOf(a));
  return {
    ...describeImpact(assessment, model),
    noWrites: limitIntervals(api.writes),
    noReads: limitIntervals(api.reads),
    slow: slow.length > 0 ? slow : undefined,
    unmeasured: limitIntervals(spansWithState(observed.api, 'not-observed')),
    servers: notableServerStalls(assessment, model)
      .slice(0, intervalsMax)
      .map((span) => ({ server: span.server, ...intervalOf(span) })),
    services: services.slice(0, servicesMax).map((impact) => ({
      service: impact.measured.service,
      down: limitIntervals(impact.down),
      degraded: limitIntervals(impact.degraded),
      noPod: limitIntervals(impact.noPod),
      failing: limitIntervals(impact.failing),
      possiblyDown: impact.possiblyDown.length > 0 ? limitIntervals(impact.possiblyDown) : undefined,
      failed: impact.failed,
      succeeded: impact.succeeded,
      isRecoveryObserved: impact.isRecoveryObserved,
    })),
    unexplainedServices:
      unexplainedServices.length > 0 ? unexplainedServices.slice(0, servicesMax) : undefined,
    timelines: [observed.api, ...observed.gateways, ...ports]
      .slice(0, timelinesMax)
      .map((states) => toTimeline(states, timelineIntervalsMax)),
    servedMs,
  };
}
