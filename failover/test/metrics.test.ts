// Tests the metrics that a failover test computes from its client's log. In that log, `ok`, `fail` and
// `unknown` are operation outcomes, `write=a` names a written value, and `read a b` lists the values that the
// client read back.

import t from 'tap';
import { effectiveLimits, judgeLimits } from '../src/client/limits.js';
import { ClientLog } from '../src/client/log.js';
import { buildTimeline, computeClientMetrics, isHealthy } from '../src/client/metrics.js';
import { summarizeOperations } from '../src/client/observation-feed.js';
import { excerptOf } from '../src/client/output.js';
import type { TestReport } from '../src/contract.js';
import { htmlReport } from '../src/report/html.js';
import { junitReport } from '../src/report/junit.js';
import { judgeData } from '../src/rules/judge.js';
import { unexpectedValueNotes } from '../src/run/findings.js';
import { failure } from '../src/verdict.js';

const fault = { text: 'a fault', fromMs: 1_500, toMs: 6_000 };

/**
 * Each line begins with its time in seconds. The log arrives byte by byte, with CRLF and no trailing newline.
 */
function buildLog(...lines: string[]): ClientLog {
  const timestampedLines = lines.map((line) =>
    line.replace(/^\S+/, (seconds) => `${new Date(Number(seconds) * 1_000).toISOString()} kubelab`),
  );
  const log = new ClientLog();
  for (const byte of Buffer.from(timestampedLines.join('\r\n'))) log.append(Uint8Array.of(byte));
  log.end();
  return log;
}

t.test('all metrics are computed for a failover that loses one write', async (t) => {
  const log = buildLog(
    '0 fail starting',
    '1 ok write=a ms=900',
    '2 ok write=ä ms=5',
    '3 unknown write=c reset',
    '4 fail reset',
    '7 ok write=d ms=40',
    '8 read a',
    '8 read d',
  );
  const metrics = computeClientMetrics(log, [fault], 7_500);
  t.strictSame(metrics, {
    succeeded: 2,
    failed: 1,
    unknown: 1,
    errorRate: 0.5,
    outageMs: 5_000,
    latencyP99Ms: 40,
    recoveryMs: 5_500,
    acknowledgedWrites: 3,
    lostWrites: 1,
    lostValues: ['ä'],
    duplicateValues: 0,
    refusedValues: 0,
    unwrittenValues: 0,
    errors: [{ message: 'reset', count: 2, kind: 'closed', status: undefined }],
  });
  t.strictSame(
    judgeLimits(metrics, {
      outage: 5_000,
      errorRate: 0.5,
      latency: 40,
      recovery: 5_500,
      lostWrites: 1,
    }),
    [],
  );
  t.equal(
    judgeLimits(
      metrics,
      effectiveLimits(metrics, { outage: 4_999, errorRate: 0.4, latency: 39, recovery: 5_499 }),
    ).length,
    5,
  );
});

t.test('a client that hangs has an outage until the end, and meets no limit', async (t) => {
  const metrics = computeClientMetrics(buildLog('1 ok'), [fault], 61_000);
  t.equal(metrics.outageMs, 60_000);
  t.strictSame(
    judgeLimits(metrics, { errorRate: 1, latency: 1e9, recovery: 1e9, lostWrites: 9 }).map(
      ({ verdict }) => verdict,
    ),
    ['undecided', 'undecided', 'failed', 'undecided'],
  );
});

t.test('recovery time is measured separately for each fault', async (t) => {
  const log = buildLog('1 ok', '2 fail', '3 ok', '4 ok', '5 ok', '6 ok', '7 ok', '10 ok');
  t.equal(computeClientMetrics(log, [fault, { fromMs: 7_200, toMs: 8_000 }], 10_000).recoveryMs, 2_800);
});

t.test('lost writes are determined only from a read after the fault and after the last write', async (t) => {
  const lostWritesOf = (...lines: string[]) =>
    computeClientMetrics(buildLog('1 ok write=a', ...lines), [fault], 9_000).lostWrites;
  t.equal(lostWritesOf(), null);
  t.equal(lostWritesOf('2 read a'), null);
  t.equal(lostWritesOf('7 read a', '8 ok write=b'), null);
  t.equal(lostWritesOf('2 read a', '8 ok write=b', '9 read b'), 1);
  t.equal(lostWritesOf('9 read'), 1);
});

t.test('only the final read is checked for lost writes, and it may span several lines', async (t) => {
  const lostWritesOf = (...lines: string[]) =>
    computeClientMetrics(buildLog('1 ok write=a', '1 ok write=b', '1 ok write=c', ...lines), [fault], 9_000)
      .lostWrites;
  t.equal(lostWritesOf('7 read a b c', '7 read'), 3);
  t.equal(lostWritesOf('7 read a b c', '7 read c b'), 1);
  t.equal(lostWritesOf('7 read a b', '7 read c', '8 read'), 3);
  t.equal(lostWritesOf('7 read a b', '7 read c', '7 read a', '7 read b'), 1);
  t.equal(lostWritesOf('7 read a b', '8 read a c'), 1);
  t.equal(lostWritesOf('2 read a b c', '8 read a b c'), 0, 'a read during the fault is replaced');
  t.equal(lostWritesOf('7 read a', '7 read', '8 read b c', '8 read'), 0, 'empty pages');
  t.equal(
    lostWritesOf('7 read a', '7 read b', '7 read a', '7 read c', '7 read c'),
    0,
    'redelivered messages',
  );
});

t.test('duplicated, refused and unwritten values are counted', async (t) => {
  const writes = ['1 fail write=a', '1 ok write=a', '2 fail write=refused', '3 unknown write=maybe'];
  const notesFor = (...lines: string[]) =>
    unexpectedValueNotes(computeClientMetrics(buildLog(...writes, ...lines), [fault], 9_000));
  t.strictSame(notesFor('8 read a a a maybe refused phantom'), [
    'The final read has unexpected values: 2 duplicated, 1 whose write had failed, 1 that the client never wrote.',
  ]);
  t.strictSame(notesFor('4 unknown timeout', '8 read a maybe unnamed'), []);
});

t.test('an error line with ANSI codes is counted, and one with a log prefix is rejected', async (t) => {
  const parseOutcomes = (...lines: string[]) => {
    const log = new ClientLog();
    log.append(
      Buffer.from(['kubelab ok', ...lines].map((line) => `2026-01-01T00:00:00Z ${line}\n`).join('')),
    );
    log.end();
    return (
      log.defect ??
      log.operations
        .slice(1)
        .map(({ outcome, message }) => `${outcome}:${message}`)
        .join()
    );
  };
  for (const line of [
    '\x1b[31mkubelab fail late\x1b[0m',
    '\r\x1b[2Kkubelab \x1b[1;31mfail\x1b(B\x1b[m\tlate',
    '\x07kubelab fail late',
  ])
    t.equal(parseOutcomes(line), 'fail:late');
  t.equal(parseOutcomes('\x1b[32mkubelab ok ms=1 \x1b[0m', 'the kubelab failover client'), 'ok:');
  for (const line of ['ERROR:root:kubelab fail late', '{"msg":"kubelab unknown"}', 'KUBELAB FAIL'])
    t.match(parseOutcomes(line), /^line 2 .*starts with/);
  t.equal(parseOutcomes('+ echo kubelab fail late', 'kubelab fail late'), 'fail:late');
});

t.test('stalls are counted separately, so they can be subtracted from the failure count', async (t) => {
  const { operations } = buildLog('0.5 ok', '2.2 fail', '4.4 fail', '6.5 ok');
  const observations = summarizeOperations(operations, { fromMs: 0, toMs: 6_500 }, { service: 'a/b' });
  t.equal(
    observations.reduce((sum, { failed, stalled = 0 }) => sum + failed - stalled, 0),
    2,
  );
});

t.test('a client is healthy only if its last three seconds were successful', async (t) => {
  const { operations } = buildLog('0 fail', '1 ok', '2 ok', '3 ok', '4 ok');
  t.equal(isHealthy(operations, { fromMs: 0, toMs: 4_100 }), true);
  t.equal(isHealthy(operations, { fromMs: 2_000, toMs: 4_100 }), false);
  t.equal(isHealthy(operations, { fromMs: 0, toMs: 6_000 }), false);
  t.equal(isHealthy(operations.slice(0, -1), { fromMs: 0, toMs: 3_100 }), false);
  t.equal(isHealthy([], { fromMs: 0, toMs: 9_000 }), false);
});

t.test('malformed or oversized client output is reported as a defect of the log', async (t) => {
  for (const line of ['failed', 'ok wrote=b', 'ok write=', 'ok write=a', 'ok ms=fast', 'ok ms=']) {
    t.match(buildLog('1 ok write=a', `2 ${line}`).defect, /^line 2 /, line);
  }
  const log = new ClientLog();
  log.append(new Uint8Array(21 * 2 ** 20));
  t.match(log.defect, /more than 20 MiB/);
  t.ok(
    excerptOf(Array.from({ length: 1_000 }, (_, index) => `${index}`.repeat(900))).join('').length < 7_000,
  );
});

t.test('a stall is recorded as a failure in each second that it overlaps', async (t) => {
  const observations = summarizeOperations(
    buildLog('0.5 ok', '2.5 ok', '3.5 ok').operations,
    { fromMs: 0, toMs: 3_500 },
    { service: 'a/b' },
  );
  t.strictSame(
    observations.map(({ succeeded, failed, failedFromMs, failedToMs }) => [
      succeeded,
      failed,
      failedFromMs,
      failedToMs,
    ]),
    [
      [1, 1, 500, 1_000],
      [0, 1, 1_000, 2_000],
      [1, 1, 2_000, 2_500],
      [1, 0, undefined, undefined],
    ],
  );
});

t.test("the client's output is escaped in HTML and XML", async (t) => {
  const text = '"><script>]]>\u0001\uffff';
  const log = buildLog('1 ok ms=1', `2 fail ${text}`, '7 ok');
  const textFields = {
    problems: [failure(text)],
    notes: [text],
    output: [text],
    rerun: text,
    faults: [{ ...fault, text }],
  };
  const measurements = {
    figures: computeClientMetrics(log, [fault], 7_000),
    timeline: buildTimeline(log.operations, 7_000),
  };
  const report: TestReport = {
    format: 1,
    strict: false,
    title: text,
    verdict: 'setup-failed',
    error: text,
    notes: [text],
    cases: [
      {
        name: 'crash',
        id: 'crash',
        replicas: [],
        verdict: 'failed',
        fromMs: 0,
        toMs: 7_000,
        limits: {},
        incidents: [],
        ...textFields,
        ...measurements,
      },
    ],
  };
  t.notMatch(htmlReport(report), /<script|NaN/);
  t.match(htmlReport(report), '&#60;script&#62;');
  t.notMatch(junitReport(report), /<script|]]>|\uffff/);
  t.match(
    junitReport({ ...report, notes: ['shorter timeouts'] }),
    /name="crash".*shorter timeouts.*<\/testcase>/s,
  );
  t.match(htmlReport(report), /<th>Max gap<.*Max gap is the longest time/s);
  t.notOk(junitReport(report).includes('\u0001'));
  t.match(junitReport(report), 'tests="2" failures="1" errors="1" skipped="0" time="7.000"');
});

t.test('the rules reject lost, refused and unwritten values, but allow duplicates', async (t) => {
  const violatedRules = (...reads: string[]) => {
    const log = buildLog('1 ok write=a', '2 fail write=b', '3 unknown write=c', ...reads);
    const metrics = computeClientMetrics(log, [fault], 99_000);
    return [...judgeLimits(metrics, effectiveLimits(metrics, {})), ...judgeData(metrics)].map(
      ({ rule, verdict }) => rule ?? verdict,
    );
  };
  t.strictSame(violatedRules('59 read a a c'), []);
  for (const values of ['c', 'a b', 'a d'])
    t.strictSame(violatedRules(`59 read ${values}`), ['keeps-data'], values);
  t.strictSame(violatedRules(), ['undecided'], 'without a final read');
});
