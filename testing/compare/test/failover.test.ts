// Tests the table that compares the failover results of kubelab and Kubernetes. A row is one fault on one
// application.

import t from 'tap';
import type { FaultName, Row, Run, SideName } from '../src/failover/contract.js';
import { compareRuns } from '../src/failover/table.js';

/**
 * Builds a run whose client sends ten requests per second. The fault lasts from 10 s to 45 s, and its first
 * `errorCount` requests fail.
 */
function makeRun(side: SideName, fault: FaultName, errorCount: number, overrides: Partial<Row> = {}): Run {
  const logLines = Array.from({ length: 800 }, (_, index) => {
    // Requests after `endMs` (index 700) also fail. They belong to the next fault and must not be counted.
    const fails = (index >= 100 && index < 100 + errorCount) || index > 700;
    return `${new Date(index * 100).toISOString()} kubelab ${fails ? 'fail' : 'ok'}`;
  });
  const rounds = [{ fromMs: 10_000, toMs: 45_000 }];
  const row = { application: 'web', fault, rounds, readyMs: 50_000, endMs: 70_000, isStable: true, load: 1 };
  return { side, rows: [{ ...row, ...overrides }], logs: { web: logLines.join('\n') } };
}

// Skips the two header lines. The columns are the fault, the application, each cluster's verdict, failed
// requests and recovery time in seconds, and finally the differences.
const renderFirstRow = (...runs: Run[]) => compareRuns(runs).lines[2];

await t.test("the error count may be outside Kubernetes' range by 25% or by three requests", async (t) => {
  const differs = (referenceCounts: number[], errorCount: number) =>
    compareRuns([
      ...referenceCounts.map((count) => makeRun('kubernetes', 'crash', count)),
      makeRun('kubelab', 'crash', errorCount),
    ]).differs;
  t.strictSame(
    [29, 30, 100, 101].map((errorCount) => differs([40, 80], errorCount)),
    [true, false, false, true],
  );
  t.strictSame(
    [0, 1, 7, 8].map((errorCount) => differs([4], errorCount)),
    [true, false, false, true],
  );
});

await t.test('a different pass/fail verdict is reported even if the metrics match', async (t) => {
  t.equal(
    renderFirstRow(makeRun('kubernetes', 'drain', 2), makeRun('kubelab', 'drain', 0)),
    '| drain | web | failed | 2 | 0.2 | passed | 0 | 0 | verdict |',
  );
});

await t.test(
  'the verdict is "failed" if requests do not recover during the fault, or a replica is unstable',
  async (t) => {
    t.match(renderFirstRow(makeRun('kubelab', 'freeze', 50)), '| passed | 50 | 5 | not compared |');
    t.match(renderFirstRow(makeRun('kubelab', 'freeze', 350)), '| failed | 350 | 35 |');
    t.match(renderFirstRow(makeRun('kubelab', 'freeze', 50, { isStable: false })), '| failed | 50 | 5 |');
  },
);

await t.test('a row without requests is an error', async (t) => {
  t.throws(() => renderFirstRow({ ...makeRun('kubelab', 'drain', 0), logs: {} }), /has no requests/);
});
