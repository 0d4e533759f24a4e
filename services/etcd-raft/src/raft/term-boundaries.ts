/*
 * A snapshot does not show which terms its entries had. So a member remembers the committed entries on both
 * sides of each change of term, and a leader sends them with its snapshot. Terms never decrease along a log,
 * so these boundaries determine the terms in between. A missing boundary only hides a contradiction.
 *
 * Example: the boundaries 4@1 and 5@2 contradict a follower that has committed 7@1.
 */

import type { LogBase, RaftLog } from './log.js';

/** Older boundaries are forgotten. Each term has at most two. */
const boundariesMax = 2_000;

/** Returns the boundaries up to `lastIndex`. The log's base may be one, since its predecessor is unknown. */
export function boundariesOf(log: RaftLog, lastIndex: number): LogBase[] {
  const boundaries: LogBase[] = [log.snapshot];
  let previousTerm = log.snapshot.term;
  for (let index = log.firstIndex; index <= lastIndex; index += 1) {
    const term = log.termAt(index) ?? previousTerm;
    if (term !== previousTerm) boundaries.push({ index: index - 1, term: previousTerm }, { index, term });
    previousTerm = term;
  }
  return boundaries;
}

/** Returns the first and the last of the entries of each term, in the order of the log. */
export function mergeBoundaries(entries: readonly LogBase[]): LogBase[] {
  const sorted = [...new Map(entries.map((entry) => [entry.index, entry])).values()].sort(
    (a, b) => a.index - b.index,
  );
  return sorted
    .filter(
      ({ term }, position) => sorted[position - 1]?.term !== term || sorted[position + 1]?.term !== term,
    )
    .slice(-boundariesMax);
}

/** Whether a history with these entries lacks an entry that is committed in `log`. */
export function contradictsBoundaries(log: RaftLog, boundaries: readonly LogBase[]): boolean {
  const committedTerm = log.termAt(log.commit) ?? 0;
  return boundaries.some(({ index, term }) =>
    index > log.commit ? term < committedTerm : log.contradictsCommitted(index, term),
  );
}

/** Converts to and from pairs of index and term, the form on disk and in a snapshot's offer. */
export const encodeBoundaries = (boundaries: readonly LogBase[]): number[][] =>
  boundaries.map(({ index, term }) => [index, term]);

export function decodeBoundaries(pairs: unknown): LogBase[] {
  return (Array.isArray(pairs) ? pairs : []).flatMap((pair: unknown) => {
    const [index, term]: unknown[] = Array.isArray(pair) ? pair : [];
    return typeof index === 'number' && typeof term === 'number' ? [{ index, term }] : [];
  });
}
