import t from 'tap';
import type { ActivityEntry } from '../page/src/model/activity-entry.js';
import { collapseRepeats, mergeActivity } from '../page/src/model/collapse-repeats.js';
import { computeTicks, endOfFirstBurst } from '../page/src/model/trace-axis.js';

t.test('the activity feed merges repeated changes and pins a recent failure above them', async (t) => {
  const changeAt = (atMs: number): ActivityEntry => ({
    atMs,
    name: 'You',
    text: 'changed tick',
    tone: 'accent',
  });
  const changes = collapseRepeats([changeAt(4_000), ...collapseRepeats([changeAt(3_000), changeAt(2_000)])]);
  t.strictSame(changes, [{ ...changeAt(4_000), count: 3 }]);
  const events: ActivityEntry[] = [{ atMs: 1_000, name: 'node-1', text: 'is down', tone: 'bad' }];
  const namesAt = (nowMs: number) => mergeActivity({ events, changes }, nowMs).map(({ name }) => name);
  t.strictSame(namesAt(5_000), ['node-1', 'You']);
  t.strictSame(namesAt(90_000), ['You', 'node-1']);
});

t.test("a trace's time axis excludes spans after a long pause and has ticks at round times", async (t) => {
  const spans = [
    { startMs: 0, endMs: 200 },
    { startMs: 2_000, endMs: 45_000 },
    { startMs: 420_000, endMs: 426_000 },
  ];
  t.equal(endOfFirstBurst(spans), 45_000);
  t.strictSame(
    computeTicks(45_000).map(({ text }) => text),
    ['0', '15 s', '30 s', '45 s'],
  );
});
