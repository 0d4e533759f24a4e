import { isTimeout } from '../client/errors.js';
import type { CaseResult, Observation, Period } from '../contract.js';
import { overlaps } from '../diagnosis/row.js';

const slowResponseMs = 500;

/**
 * Whether a row may have failed only because the machine was busy. A second attempt could hide a race, so an
 * observed cause or damaged data rules it out. Unless the diagnosis itself suspects overload, so do a cause
 * with a patch, a saturated application, and errors without slowness at a time when the machine was busy.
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

function fitsSlowness({ figures, timeline }: Observation, wasBusy: (period: Period) => boolean): boolean {
  const errors = figures?.errors ?? [];
  if (errors.length === 0) return true;
  const isSlow =
    errors.some(isTimeout) || timeline.some(({ latencyMaxMs }) => (latencyMaxMs ?? 0) >= slowResponseMs);
  return isSlow && timeline.some((bucket) => bucket.errors > 0 && wasBusy(bucket));
}
