import { isTimeout } from '../client/errors.js';
import type { Bucket, CaseResult, Observation, Period } from '../contract.js';
import { nearlyAll, overlaps } from '../diagnosis/row.js';

const slowResponseMs = 500;
const persistentMs = 20_000;

/**
 * Whether a row may have failed only because the machine was busy. A second attempt could hide a race, so an
 * observed cause or damaged data rules it out. Unless the diagnosis itself suspects overload, so do a cause
 * with a patch, a saturated application, errors without slowness at a time when the machine was busy, and
 * errors that persist while other requests are fast.
 */
export function mayBeOverload(row: CaseResult, busyPeriods: readonly Period[]): boolean {
  const { verdict, causes = [], problems, figures, tiers = [] } = row;
  const isObserved = causes
    .flatMap((cause) => cause.candidates ?? [cause])
    .some(({ certainty }) => certainty === 'observed');
  if (verdict === 'passed' || isObserved) return false;
  if (figures?.lostWrites || figures?.duplicateValues || problems.some(({ rule }) => rule === 'keeps-data'))
    return false;
  if (causes.some(({ id }) => id === 'overload')) return true;
  if (causes.some(({ id, changes }) => id === 'saturated' || changes.length > 0)) return false;
  const wasBusy = (period: Period): boolean => busyPeriods.some((busy) => overlaps(busy, period));
  const observers = [row, ...tiers.flatMap(({ direct }) => direct ?? [])];
  return wasBusy(row) && observers.every((observer) => fitsSlowness(observer, wasBusy));
}

function persistsBesideFastResponses(timeline: readonly Bucket[]): boolean {
  const endMs = timeline.findLast(({ errors }) => errors > 0)?.toMs ?? 0;
  const mixedMs = timeline
    .filter(({ fromMs, errors }) => fromMs >= endMs - persistentMs && errors > 0)
    .filter(({ latencyMaxMs }) => latencyMaxMs !== null && latencyMaxMs < slowResponseMs)
    .reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  return mixedMs >= nearlyAll * persistentMs;
}

function fitsSlowness({ figures, timeline }: Observation, wasBusy: (period: Period) => boolean): boolean {
  const errors = figures?.errors ?? [];
  if (errors.length === 0) return true;
  if (persistsBesideFastResponses(timeline)) return false;
  const isSlow =
    errors.some(isTimeout) || timeline.some(({ latencyMaxMs }) => (latencyMaxMs ?? 0) >= slowResponseMs);
  return isSlow && timeline.some((bucket) => bucket.errors > 0 && wasBusy(bucket));
}
