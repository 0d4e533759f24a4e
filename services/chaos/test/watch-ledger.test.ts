// `WatchLedger` compares the events of several watches, and counts missing events (gaps), duplicates and
// events out of order (backwards).

import t from 'tap';
import { type SeenEvent, WatchLedger } from '../src/verdict/watch-ledger.js';

const makeEvent = (resourceVersion: number, content = `v${resourceVersion}`): SeenEvent => ({
  type: 'MODIFIED',
  name: 'watched-0',
  resourceVersion,
  content,
});

/**
 * Watch `a` delivers the resourceVersions 11 to 15 correctly. Each case defines what watch `b` delivers, and
 * the problems that the ledger should count.
 */
const cases: readonly {
  readonly name: string;
  readonly feedWatchB: (ledger: WatchLedger) => void;
  readonly counts: readonly [gaps: number, duplicates: number, backwards: number];
  readonly example?: RegExp;
}[] = [
  {
    name: 'all in order',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 13, 14, 15]) ledger.recordEvent('b', makeEvent(version));
    },
    counts: [0, 0, 0],
  },
  {
    name: 'an event is missing',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 14, 15]) ledger.recordEvent('b', makeEvent(version));
    },
    counts: [1, 0, 0],
    example: /b skipped MODIFIED watched-0 = v13 at 13, which a saw, and continued to 15/,
  },
  {
    name: 'the last events are missing, and a bookmark passes them',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 13]) ledger.recordEvent('b', makeEvent(version));
      ledger.recordBookmark('b', 20);
    },
    counts: [2, 0, 0],
  },
  {
    name: 'a watch that lags has no gap',
    feedWatchB: (ledger) => {
      for (const version of [11, 12]) ledger.recordEvent('b', makeEvent(version));
    },
    counts: [0, 0, 0],
  },
  {
    name: 'an event arrives twice',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 12, 13, 14, 15]) ledger.recordEvent('b', makeEvent(version));
    },
    counts: [0, 1, 0],
    example: /b delivered .* at 12 twice/,
  },
  {
    name: 'an event arrives out of order',
    feedWatchB: (ledger) => {
      for (const version of [11, 13, 12, 14, 15]) ledger.recordEvent('b', makeEvent(version));
    },
    counts: [0, 0, 1],
    example: /b delivered .* at 12 after it had delivered everything up to 13/,
  },
  {
    name: 'an event has different content',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 13, 14, 15])
        ledger.recordEvent('b', makeEvent(version, version === 13 ? 'old' : undefined));
    },
    counts: [1, 0, 0],
    example: /b delivered .* = old at 13; a saw it as .* = v13 at 13/,
  },
  {
    name: 'a bookmark is older than the last event',
    feedWatchB: (ledger) => {
      for (const version of [11, 12, 13, 14, 15]) ledger.recordEvent('b', makeEvent(version));
      ledger.recordBookmark('b', 12);
    },
    counts: [0, 0, 1],
  },
];

for (const { name, feedWatchB, counts, example } of cases)
  t.test(`a watch is checked against another watch: ${name}`, (t) => {
    const ledger = new WatchLedger();
    ledger.addWatch('a', 10);
    ledger.addWatch('b', 10);
    for (const version of [11, 12, 13, 14, 15]) ledger.recordEvent('a', makeEvent(version));
    feedWatchB(ledger);
    ledger.finish();
    const actualCounts = ledger.counts();
    t.strictSame([actualCounts.gaps, actualCounts.duplicates, actualCounts.backwards], counts);
    if (example !== undefined) t.match(actualCounts.example, example);
    t.end();
  });

t.test('an acknowledged write that no watch reported is a gap in each of them', (t) => {
  const ledger = new WatchLedger();
  ledger.addWatch('a', 10);
  ledger.addWatch('b', 10);
  ledger.recordWrite(makeEvent(12));
  for (const watch of ['a', 'b']) ledger.recordEvent(watch, makeEvent(13));
  ledger.finish();
  t.equal(ledger.counts().gaps, 2);
  t.match(ledger.counts().example, /which its writer saw/);
  t.end();
});

t.test('a watch need not report events from before its start', (t) => {
  const ledger = new WatchLedger();
  ledger.addWatch('a', 10);
  for (const version of [11, 12, 13]) ledger.recordEvent('a', makeEvent(version));
  ledger.addWatch('b', 12);
  ledger.recordEvent('b', makeEvent(13));
  ledger.finish();
  t.equal(ledger.counts().gaps, 0);
  t.end();
});

t.test('memory is bounded: a watch that lags far behind is checked only against recent events', (t) => {
  const ledger = new WatchLedger();
  ledger.addWatch('a', 0);
  ledger.addWatch('b', 0);
  for (let version = 1; version <= 30_000; version += 1) ledger.recordEvent('a', makeEvent(version));
  t.ok(ledger.counts().laggingWatches > 0, 'the lagging watch is counted as incompletely checked');
  for (let version = 1; version <= 30_000; version += 1)
    if (version !== 29_000) ledger.recordEvent('b', makeEvent(version));
  ledger.finish();
  t.equal(ledger.counts().gaps, 1, 'a gap among the retained events is found');
  t.equal(ledger.resumeVersionOf('b'), 30_000);
  t.end();
});
