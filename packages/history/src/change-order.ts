import type { Change } from './changes.js';

/** Writes that were sent at least this far apart are assumed to have been stored in that order. */
const reorderWindowMs = 15_000;

/**
 * Sorts recorded object writes by etcd revision if their times are close, and otherwise by time. Neither key
 * is enough alone: concurrent writes can be stored out of time order, and revisions repeat after etcd is
 * restored from a backup.
 */
export function sortChanges<T extends Pick<Change, 'timeMs' | 'revision'>>(changes: readonly T[]): T[] {
  const sortedChanges: T[] = [];
  for (const change of changes.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const predecessorIndex = sortedChanges.findLastIndex(
      ({ revision, timeMs }) => revision <= change.revision || change.timeMs - timeMs > reorderWindowMs,
    );
    sortedChanges.splice(predecessorIndex + 1, 0, change);
  }
  return sortedChanges;
}
