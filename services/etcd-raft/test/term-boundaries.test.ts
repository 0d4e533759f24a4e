import t from 'tap';
import { RaftLog } from '../src/raft/log.js';
import { boundariesOf, contradictsBoundaries, mergeBoundaries } from '../src/raft/term-boundaries.js';

/** A log whose entries, from index 1 on, have these terms and are committed. */
function logOf(terms: readonly number[]): RaftLog {
  const entry = { type: 'normal', data: new Uint8Array(0), headBytes: 0 } as const;
  const entries = terms.map((term, offset) => ({ index: offset + 1, term, ...entry }));
  return new RaftLog({ index: 0, term: 0 }, entries, terms.length, terms.length);
}

/** All sequences of this length whose terms, from `termMin` to 3, never decrease. */
function histories(length: number, termMin = 1): number[][] {
  if (length === 0) return [[]];
  return [1, 2, 3]
    .filter((term) => term >= termMin)
    .flatMap((term) => histories(length - 1, term).map((rest) => [term, ...rest]));
}

t.test(
  "a leader's boundaries confirm each prefix of its history, and contradict any other last entry",
  async (t) => {
    const mistakes: string[] = [];
    for (const history of histories(5)) {
      const lastEntry = { index: 5, term: history[4] ?? 0 };
      const boundaries = mergeBoundaries([lastEntry, ...boundariesOf(logOf(history), 5)]);
      for (const terms of [1, 2, 3, 4, 5].flatMap((length) => histories(length)))
        for (const compactIndex of [0, terms.length]) {
          const log = logOf(terms);
          log.compact(compactIndex);
          const isContradicted = contradictsBoundaries(log, boundaries);
          const isPrefix = terms.every((term, offset) => term === history[offset]);
          if (isContradicted ? isPrefix : terms.at(-1) !== history[terms.length - 1])
            mistakes.push(`${terms} against ${history}`);
        }
    }
    t.strictSame(mistakes, []);
  },
);
