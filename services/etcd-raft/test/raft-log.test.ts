// Tests the in-memory Raft log. `RaftLog` takes its base (the last compacted entry), entries, commit index
// and applied index. Generated entries start at index 1 and have two bytes of data each.

import t from 'tap';
import { RaftLog } from '../src/raft/log.js';
import { entriesWithTerms, makeEntry } from './raft-group.js';

const emptyBase = { index: 0, term: 0 };

t.test(
  'a conflict removes the rest of the log, and a late message removes nothing (Raft, figure 2)',
  async (t) => {
    // `firstNew` is the index of the first new entry, and `stable` is the last index that is on disk.
    for (const [receivedTerms, expected] of [
      [[1, 1], { terms: '1,1,2', firstNew: 4, stable: 3, bytes: 6 }],
      [[1, 1, 2, 2], { terms: '1,1,2,2', firstNew: 4, stable: 3, bytes: 8 }],
      [[1, 1, 3], { terms: '1,1,3', firstNew: 3, stable: 2, bytes: 6 }],
      [[1, 3], { terms: '1,3', firstNew: 2, stable: 1, bytes: 4 }],
    ] as const) {
      const log = new RaftLog(emptyBase, entriesWithTerms(1, 1, 2), 1);
      const firstNew = log.merge(entriesWithTerms(...receivedTerms));
      const terms = log
        .entriesBetween(1, log.lastIndex)
        .map(({ term }) => term)
        .join();
      t.strictSame({ terms, firstNew, stable: log.stable, bytes: log.bytes }, expected);
    }
  },
);

t.test('a log refuses gaps, and the loss of committed or unapplied entries', async (t) => {
  t.throws(() => new RaftLog(emptyBase, [makeEntry(2, 1, '')], 0), /invariant/);
  t.throws(
    () => new RaftLog(emptyBase, entriesWithTerms(1, 1), 2).merge(entriesWithTerms(1, 2)),
    /invariant/,
  );
  t.throws(() => new RaftLog(emptyBase, entriesWithTerms(1, 1), 2, 1).compact(2), /invariant/);
});

t.test('after a restart, the commit index is between the applied and the last entry', async (t) => {
  t.strictSame(
    [0, 3, 9].map(
      (savedCommit) => new RaftLog(emptyBase, entriesWithTerms(1, 1, 1, 1), savedCommit, 2).commit,
    ),
    [2, 3, 4],
  );
});

t.test('a slice respects the byte and entry limits, but has at least one entry', async (t) => {
  const log = new RaftLog(emptyBase, entriesWithTerms(1, 1, 1, 1, 1), 0);
  t.strictSame(
    [1, 3, 4, 99].map((bytesMax) => log.slice(2, { bytesMax, entriesMax: 3 }).length),
    [1, 1, 2, 3],
  );
});

t.test('compaction and a snapshot reset update the last term and the byte counts', async (t) => {
  const log = new RaftLog(emptyBase, entriesWithTerms(1, 2, 3, 3), 4, 4);
  // Each result is the index up to which the log must be compacted to retain at most that many bytes.
  t.strictSame(
    [0, 3, 4, 7, 8].map((bytes) => log.compactionIndexFor(bytes)),
    [4, 3, 2, 1, 0],
  );
  for (const index of [1, 2, 1]) log.compact(index);
  log.append([makeEntry(5, 3, 'x')]);
  log.compact(2);
  t.strictSame([log.snapshot, log.bytes, log.bytesSinceCompaction], [{ index: 2, term: 2 }, 5, 1]);
  t.strictSame(
    [1, 2, 3].map((term) => log.lastIndexWithTermAtMost(9, term)),
    [2, 2, 5],
  );
  log.reset({ index: 9, term: 4 });
  t.strictSame([log.lastIndex, log.commit, log.applied, log.stable], [9, 9, 9, 9]);
  t.strictSame([log.lastTerm, log.bytes, log.bytesSinceCompaction], [4, 0, 0]);
});
