// Counts and dates the API requests of clients that failed or were abandoned in an incident. The figures come
// from the traffic counts, so they agree with `kubelab trace --summary --incident`.

import type { ApiErrors, Interval } from '@kubelab/history/availability';
import { incidentPhases } from '@kubelab/history/count-comparison';
import { stepMsFor } from '@kubelab/history/counts';
import type { Incident } from '@kubelab/history/incidents';
import { outlineIncident } from '@kubelab/history/traffic';
import { isClient } from '@kubelab/history/traffic-summary';
import { isRejection } from '@kubelab/telemetry/contents';
import { type CountRow, secondOf } from '@kubelab/telemetry/counts';
import { pluralize } from '@kubelab/world/helpers';
import type { ReadCounts } from '../../recorder.js';
import { isComponentKind, servesApi } from '../model/names.js';
import { forever, intersectSpans, mergeSpans, type Span, subtractSpans, widenSpan } from '../model/spans.js';
import { detectionMs, lateReportMs, sampleGapMs } from '../model/tolerances.js';

type Summary = Pick<Incident, 'startMs' | 'effect' | 'downtimes' | 'faultPeriods'>;

export interface ApiErrorSource {
  /** All incidents, among which the errors are divided. */
  readonly incidents: readonly Summary[];
  readonly readCounts: ReadCounts;
  readonly nowMs: number;
}

interface CountedErrors {
  readonly apiErrors: ApiErrors;
  /** The periods with errors, outside the stalls of the whole API. */
  readonly failing: readonly Span[];
  /** The end of the last second with an error that delays the recovery, or 0. */
  readonly lastErrorMs: number;
}

/** Returns undefined if no error belongs to the incident, which must be one of `source.incidents`. */
export async function countApiErrors(
  incident: Omit<Incident, 'id' | 'gaps'>,
  { incidents, readCounts, nowMs }: ApiErrorSource,
): Promise<CountedErrors | undefined> {
  if (!canAffectApi(incident)) return undefined;
  const { during, after } = incidentPhases(outlineIncident({ id: 0, gaps: [], ...incident }, nowMs));
  // An apiserver counts an abandoned request only when it has finished it, which can be after the outage.
  const { effect, faultPeriods = [] } = incident;
  const stalls = inSeconds([...effect.noWrites, ...effect.servers, ...faultPeriods]);
  const endMs = Math.max(after.untilMs, ...stalls.map(({ toMs }) => toMs + detectionMs));
  const period = { fromMs: during.sinceMs, toMs: Math.min(endMs, secondOf(nowMs) + 1_000) };
  const errors = { failed: 0, abandoned: 0 };
  const parts = ownParts(period, incident, incidents.filter(canAffectApi));
  for (const { fromMs, toMs } of parts) {
    for (const row of await readCounts({ sinceMs: fromMs, untilMs: toMs })) {
      const type = errorTypeOf(row, incident);
      if (type !== undefined) errors[type] += row.errors;
    }
  }
  if (errors.failed + errors.abandoned === 0) return undefined;
  const seconds = await errorSecondsIn(parts, incident, readCounts);
  return {
    apiErrors: errors,
    failing: mergeSpans(subtractSpans(seconds, stallSecondsOf(incident)), sampleGapMs),
    lastErrorMs: intersectSpans([exposureOf(incident), seconds]).at(-1)?.toMs ?? 0,
  };
}

/** An error is counted when its request ends, so those of a stall trail it. */
const stallSecondsOf = ({ effect }: Summary): Span[] =>
  inSeconds(effect.noWrites).map((span) => widenSpan(span, 0, 2_000));

/**
 * Stalls of the whole API are measured exactly. While one apiserver stalls, or a fault slows down or rejects
 * requests, only the errors show for how long clients were affected.
 */
function exposureOf({ effect, faultPeriods = [] }: Summary): Span[] {
  const stalls = inSeconds(effect.noWrites).map((span) => widenSpan(span, 0, lateReportMs));
  return [
    ...inSeconds([...effect.servers, ...effect.unmeasured]).map((span) => widenSpan(span, 0, 1_000)),
    ...subtractSpans(inSeconds(faultPeriods), stalls),
  ];
}

async function errorSecondsIn(
  parts: readonly Span[],
  incident: Summary,
  readCounts: ReadCounts,
): Promise<Span[]> {
  const { downtimes } = incident;
  const seconds: Span[] = [];
  for (const { fromMs: sinceMs, toMs: untilMs } of parts) {
    const stepMs = stepMsFor({ sinceMs, untilMs }, 1_000, 1_000);
    for (const row of await readCounts({ sinceMs, untilMs, stepMs })) {
      if (errorTypeOf(row, incident) === undefined) continue;
      // A component that resumes counts the errors of requests whose clients left long ago.
      const backlogs = inSeconds(
        downtimes.filter(({ component }) => [row.from, row.to].includes(component)),
      ).map(({ toMs }) => ({ fromMs: toMs, toMs: toMs + detectionMs }));
      const steps = (row.steps ?? []).filter(({ errors }) => errors > 0);
      const spans = steps.map(({ timeMs }) => ({ fromMs: timeMs, toMs: timeMs + stepMs }));
      seconds.push(...subtractSpans(spans, backlogs));
    }
  }
  return seconds;
}

/** The figures are lower bounds, because a component that is killed or paused counts nothing. */
export function apiErrorText({ failed, abandoned }: ApiErrors): string {
  if (failed === 0) return `Clients gave up on at least ${pluralize(abandoned, 'API request')}.`;
  const more = abandoned === 0 ? '' : `, and clients gave up on ${abandoned} more`;
  return `At least ${pluralize(failed, 'API request')} failed${more}.`;
}

function canAffectApi({ effect, downtimes }: Summary): boolean {
  return (
    effect.noWrites.length + effect.servers.length + effect.unmeasured.length > 0 ||
    downtimes.some(({ component }) => servesApi(component))
  );
}

/** Counts have a resolution of one second. */
function inSeconds(intervals: readonly Interval[]): Span[] {
  return intervals.map(({ fromMs, toMs }) => ({
    fromMs: secondOf(fromMs),
    toMs: toMs === undefined ? forever : secondOf(toMs),
  }));
}

/**
 * Each second belongs to the incident that has most recently begun or stalled the API. An incident that
 * begins during the outage of another therefore takes none of that outage's errors. The stall of one
 * apiserver counts too, except while another incident stalls the whole API or may reject requests.
 */
function ownParts(period: Span, incident: Summary, incidents: readonly Summary[]): Span[] {
  const wideFailuresOf = (other: Summary): Span[] => [
    ...stallSecondsOf(other),
    ...inSeconds(other.effect.unmeasured.length > 0 ? (other.faultPeriods ?? []) : []),
  ];
  const claims = incidents.map((owner) => ({
    owner,
    spans: [
      ...inSeconds([{ fromMs: owner.startMs, toMs: owner.startMs }, ...owner.effect.noWrites]),
      ...inSeconds(owner.effect.servers).flatMap((stall) =>
        subtractSpans([stall], incidents.filter((other) => other !== owner).flatMap(wideFailuresOf)),
      ),
    ],
  }));
  const ownerAt = (timeMs: number) =>
    claims
      .map(({ owner, spans }) => {
        const begun = spans.filter(({ fromMs }) => fromMs <= timeMs);
        return { owner, endMs: Math.max(0, ...begun.map(({ toMs }) => toMs)) };
      })
      .reduce((best, next) =>
        (next.endMs - best.endMs || next.owner.startMs - best.owner.startMs) > 0 ? next : best,
      ).owner;
  const cutsMs = claims
    .flatMap(({ spans }) => spans.map(({ fromMs }) => fromMs))
    .filter((timeMs) => period.fromMs < timeMs && timeMs < period.toMs);
  const startsMs = [...new Set([period.fromMs, ...cutsMs])].sort((a, b) => a - b);
  return mergeSpans(
    startsMs.flatMap((fromMs, index) =>
      ownerAt(fromMs) === incident ? { fromMs, toMs: startsMs[index + 1] ?? period.toMs } : [],
    ),
  );
}

function errorTypeOf(
  { scope, from, to, outcome }: CountRow,
  { faultPeriods, effect }: Summary,
): keyof ApiErrors | undefined {
  // A connection that reaches no apiserver is a failed request. One that is reset later may have been idle.
  if (scope === 'service')
    return isComponentKind(from, 'endpoint') && ['refused', 'timeout'].includes(outcome)
      ? 'failed'
      : undefined;
  const ends = [from, to];
  if (!ends.some(isClient) || !ends.some((name) => isComponentKind(name, 'apiserver'))) return undefined;
  if (outcome === 'unanswered') return 'abandoned';
  // A broken watch is opened again. A conflict is a regular response, except during a fault on requests.
  if (outcome === '409' && faultPeriods !== undefined && effect.unmeasured.length > 0) return 'failed';
  return outcome === 'broken' || isRejection(outcome) ? undefined : 'failed';
}
