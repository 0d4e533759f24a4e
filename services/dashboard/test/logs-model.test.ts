import type { LogQuery, LogResponse } from '@kubelab/history/logs';
import t from 'tap';
import { addToHistogram, periodOf } from '../page/src/logs/model/histogram.js';
import { LogReader } from '../page/src/logs/model/log-reader.js';
import { formatLogLine, LogRows } from '../page/src/logs/model/rows.js';
import {
  applyViewChanges,
  fromSearchPattern,
  logsLink,
  parseLogViewState,
  toSearchPattern,
} from '../page/src/logs/model/view-state.js';

/** A marker for five log lines that were lost at the given time. */
const gapAt = (timeMs: number) => ({ source: 'node-1', lane: 'logs', count: 5, timeMs });
const buildResponse = (timesMs: readonly number[], overrides: Partial<LogResponse> = {}): LogResponse => ({
  lines: timesMs.map((timeMs) => ({ timeMs, text: '' })),
  position: 'end',
  gaps: [],
  ...overrides,
});
const summarizeRows = ({ rows }: LogRows) => rows.map((row) => ('gap' in row ? 'gap' : row.line.timeMs));

t.test('the filter is stored in the URL; pod and component filters are mutually exclusive', async (t) => {
  const state = parseLogViewState(
    new URLSearchParams('namespace=a&pod=b&grep=x%3F%26&sinceMs=5&untilMs=soon&of=x'),
  );
  t.equal(logsLink(state), '#/logs?namespace=a&pod=b&grep=x%3F%26&sinceMs=5');
  const componentState = applyViewChanges(state, { component: 'dns-0' });
  t.equal(logsLink(componentState), '#/logs?component=dns-0&grep=x%3F%26&sinceMs=5');
  t.equal(logsLink(applyViewChanges(componentState, { pod: 'c', grep: '' })), '#/logs?pod=c&sinceMs=5');
  t.equal(logsLink(applyViewChanges(state, { of: undefined })), '#/logs?grep=x%3F%26&sinceMs=5');
});

t.test('search text is escaped, and not treated as a regular expression', async (t) => {
  const text = '[error] a.b\\(';
  t.equal(toSearchPattern(text), '(?i)\\[error\\] a\\.b\\\\\\(');
  t.equal(fromSearchPattern(toSearchPattern(text)), text);
  t.strictSame(['', 'a', '(?i)a|b', '(?i)\\d'].map(fromSearchPattern), ['', undefined, undefined, undefined]);
});

t.test('rows grow at both ends, show each gap once, and stay within their limit', async (t) => {
  const gaps = [gapAt(2), gapAt(6)];
  const log = new LogRows(8, buildResponse([5, 6], { gaps, older: 'x' }));
  t.strictSame([summarizeRows(log), log.olderCursor], [[5, 'gap', 6], 'x']);
  const { firstRowNumber } = log;
  log.addOlder(buildResponse([1, 2], { gaps }));
  t.strictSame(
    [summarizeRows(log), log.firstRowNumber, log.hasOlder],
    [[1, 'gap', 2, 5, 'gap', 6], firstRowNumber - 3, false],
  );
  t.equal(log.addNewer(buildResponse([], { gaps })), false);
  log.addNewer(buildResponse([7, 8, 9], { gaps }));
  t.strictSame(summarizeRows(log), ['gap', 2, 5, 'gap', 6, 7, 8, 9]);
  t.strictSame(
    [log.firstRowNumber, log.hasOlder, log.olderCursor, log.firstLineMs],
    [firstRowNumber - 2, true, undefined, 2],
  );
});

t.test("a component's JSON log line is formatted as text; a pod's line is unchanged", async (t) => {
  const fields = {
    level: 'error',
    instance: 'dns-0',
    msg: 'failed',
    to: 'a b',
    error: { stack: 'E\n at f' },
  };
  const line = { timeMs: 0, text: JSON.stringify(fields) };
  t.strictSame(formatLogLine({ ...line, component: 'dns-0' }), {
    level: 'error',
    text: 'failed to="a b"\nE\n at f',
  });
  t.strictSame(formatLogLine(line), { text: line.text });
  t.strictSame(formatLogLine({ ...line, component: 'dns-0', text: '\u001b[31mred' }), { text: 'red' });
});

t.test('adding lines to a full histogram widens its buckets', async (t) => {
  const histogram = { fromMs: 100, bucketMs: 10, counts: [1, 2, 3] };
  t.strictSame(addToHistogram(histogram, [125, 140]).counts, [1, 2, 4, 0, 1]);
  // The new line would need 501 buckets of 10 ms, so the bucket width doubles twice, which leaves 126
  // buckets.
  const widenedHistogram = addToHistogram(histogram, [100 + 5_000]);
  t.strictSame(
    [
      widenedHistogram.bucketMs,
      widenedHistogram.counts[0],
      widenedHistogram.counts.at(-1),
      widenedHistogram.counts.length,
    ],
    [40, 6, 1, 126],
  );
  t.strictSame(periodOf(histogram, [2, 1]), { sinceMs: 110, untilMs: 130 });
});

t.test('follow mode fetches only new lines and adds them to the histogram locally', async (t) => {
  const queries: LogQuery[] = [];
  const responses = [
    buildResponse([1_000]),
    buildResponse([], { histogram: { fromMs: 1_000, bucketMs: 500, counts: [1, 1] } }),
    buildResponse([1_900, 2_100], { position: 'later' }),
    buildResponse([]),
  ];
  const reader = new LogReader(async (query) => responses[queries.push(query) - 1] ?? buildResponse([]), {
    pod: 'a',
  });
  await reader.readFirst();
  await reader.readHistogram(2_000);
  t.strictSame([await reader.readNewer(), await reader.readNewer()], [true, false]);
  t.match(queries, [{ pod: 'a' }, { sinceMs: 1_000, untilMs: 2_000 }, { after: 'end' }, { after: 'later' }]);
  t.strictSame(reader.histogram?.counts, [1, 1, 1]);
});
