// Merges the key ranges that an etcd user's roles grant, and checks requests against them.

import { compareKeys, isUnbounded, type Key, type KeyRange } from '@kubelab/store';
import type { Permission } from '../etcd-server.js';

/** The range [begin, end). It is unbounded if `end` is undefined. */
interface Interval {
  readonly begin: Key;
  readonly end: Key | undefined;
}

/**
 * The ranges that a user may read and write, combined from all roles. They are sorted by `begin`,
 * and neither overlap nor touch.
 */
export interface RangePermissions {
  readonly read: readonly Interval[];
  readonly write: readonly Interval[];
}

export function mergePermissions(permissions: readonly Permission[]): RangePermissions {
  const intervalsFor = (access: 'read' | 'write') =>
    mergeIntervals(permissions.filter(({ type }) => type === access || type === 'readWrite').map(intervalOf));
  return { read: intervalsFor('read'), write: intervalsFor('write') };
}

/**
 * Whether the range is permitted. Adjacent intervals were merged, so a single interval must contain the whole
 * range.
 */
export function coversRange(intervals: readonly Interval[], range: KeyRange): boolean {
  const { begin, end } = intervalOf(range);
  return intervals.some(
    (interval) => compareKeys(interval.begin, begin) <= 0 && compareEnds(interval.end, end) >= 0,
  );
}

/** Like etcd, refuses a permission whose range is empty. */
export function isValidRange(range: KeyRange): boolean {
  const { begin, end } = intervalOf(range);
  if (range.key.byteLength === 0 && range.rangeEnd === undefined) return false;
  return end === undefined || compareKeys(begin, end) < 0;
}

/** A single key is the range up to its successor, which is the key followed by a zero byte. */
function intervalOf({ key, rangeEnd }: KeyRange): Interval {
  if (rangeEnd === undefined || rangeEnd.byteLength === 0) {
    const end = new Uint8Array(key.byteLength + 1);
    end.set(key);
    return { begin: key, end };
  }
  return { begin: key, end: isUnbounded(rangeEnd) ? undefined : rangeEnd };
}

function mergeIntervals(intervals: readonly Interval[]): readonly Interval[] {
  const mergedIntervals: { begin: Key; end: Key | undefined }[] = [];
  for (const { begin, end } of [...intervals].sort((a, b) => compareKeys(a.begin, b.begin))) {
    const lastInterval = mergedIntervals.at(-1);
    if (lastInterval === undefined || compareEnds(lastInterval.end, begin) < 0)
      mergedIntervals.push({ begin, end });
    else if (compareEnds(lastInterval.end, end) < 0) lastInterval.end = end;
  }
  return mergedIntervals;
}

function compareEnds(a: Key | undefined, b: Key | undefined): number {
  if (a === undefined || b === undefined) return a === b ? 0 : a === undefined ? 1 : -1;
  return compareKeys(a, b);
}
