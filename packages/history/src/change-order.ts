import type { Change } from './changes.js';

/** Writes that were sent at least this far apart are assumed to have been stored in that order. */
const overlapMs = 15_000;

/**
 * Sorts changes by revision where their times are close, and by time otherwise. Concurrent writes are not
 * stored in the order in which they were sent, and revisions repeat after the store was restored.
 */
export function sortChanges<T extends Pick<Change, 'timeMs' | 'revision'>>(changes: readonly T[]): T[] {
  const sorted: T[] = [];
  for (const change of changes.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const before = sorted.findLastIndex(
      ({ revision, timeMs }) => revision <= change.revision || change.timeMs - timeMs > overlapMs,
    );
    sorted.splice(before + 1, 0, change);
  }
  return sorted;
}
