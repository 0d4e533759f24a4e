import { isTimeout } from '../client/errors.js';
import type { Bucket, CaseResult, Observation, Period } from '../contract.js';
import { nearlyAll, overlaps } from '../diagnosis/row.js';

const slowResponseMs = 500;
const persistentMs = 20_000;

/**
 * Whether a row may have failed only because the machine was busy. A second attempt could hide a race, so an
 * observed cause, a patch or damaged data rules it out, as do errors that persist while other
 * requests are fast. Unless the diagnosis itself suspects overload, so do a saturated application, and errors
 * without slowness at a time when the machine was busy.
 */
export function mayBeOverload(row: CaseResult, busyPeriods: readonly Period[]): boolean {
  const { verdict, causes = [], problems, figures, tiers = [] } = row;
  const isObserved = causes
    .flatMap((cause) => cause.candidates ?? [cause])
    .some(({ certainty }) => certainty === 'observed');
  if (verdict === 'passed' || isObserved) return false;
  if (figures?.lostWrites || figures?.duplicateValues || problems.some(({ rule }) => rule === 'keeps-data'))
    return false;
  const observers = [row, ...tiers.flatMap(({ direct }) => direct ?? [])];
  if (causes.some(({ changes }) => changes.length > 0)) return false;
  if (observers.some(({ timeline }) => persistsBesideFastResponses(timeline))) return false;
  if (causes.some(({ id }) => id === 'overload')) return true;
  if (causes.some(({ id }) => id === 'saturated')) return false;
  const wasBusy = (period: Period): boolean => busyPeriods.some((busy) => overlaps(busy, period));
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
  const isSlow =
    errors.some(isTimeout) || timeline.some(({ latencyMaxMs }) => (latencyMaxMs ?? 0) >= slowResponseMs);
  return isSlow && timeline.some((bucket) => bucket.errors > 0 && wasBusy(bucket));
}
