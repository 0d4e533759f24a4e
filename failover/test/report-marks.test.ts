import t from 'tap';
import type { CaseResult, TestReport } from '../src/contract.js';
import type { CauseId } from '../src/diagnosis/contract.js';
import { acceptanceSummary } from '../src/report/acceptance.js';
import { htmlReport } from '../src/report/html.js';
import { junitReport } from '../src/report/junit.js';
import { markdownReport } from '../src/report/markdown.js';
import { rowProgressLines } from '../src/report/progress.js';
import { reportLines } from '../src/report/text.js';
import { failure } from '../src/verdict.js';
import { makeRow, makeTier, shopReport, shopScope } from './shop-report.js';

const tier = makeTier('db', 'client');
const failedBy = (id: CauseId, fields: Partial<CaseResult> = {}) =>
  makeRow('pod-deletion.db', true, {
    causes: [
      { id, certainty: 'observed', workload: tier.id, symptom: '', evidence: '', advice: '', changes: [] },
    ],
    ...fields,
  });

t.test('the terminal names the broken rule of recovery, even if the cause is known', async (t) => {
  const problems = [failure('the client recovered only after the queue was full', 'recovers')];
  const terminal = { print: () => {}, write: () => {}, progress: () => {}, colour: false };
  const report = { ...shopReport, cases: [failedBy('probe-misses-hang', { problems })] };
  t.match(
    reportLines(terminal, report, { isSaved: true }).join('\n'),
    'db failed: the client recovered only after',
  );
});

t.test('a failed row says how to accept it, only where that is reasonable', async (t) => {
  const print = (id: CauseId, fields?: Partial<CaseResult>) => rowProgressLines(failedBy(id, fields)).join();
  t.match(print('single-replica'), /only one replica.*--allow-downtime deployment\/db$/);
  t.match(print('single-replica', { rerun: 'kubelab test --scenario a' }), 'allowDowntime: [deployment/db]');
  t.match(print('no-leader-handover'), 'expect: { pod-deletion.db: { outage: 61s } }');
  t.notMatch(print('no-shutdown-delay'), 'accept');
  t.notMatch(print('single-replica', { problems: [failure('', 'keeps-data')] }), 'accept');
  const cases = [failedBy('single-replica'), failedBy('single-replica')];
  const scope = { ...shopScope, allowedDowntime: ['deployment/redis'] };
  t.match(
    acceptanceSummary({ ...shopReport, cases, scope }).join(),
    /: --allow-downtime deployment\/redis --allow-downtime deployment\/db$/,
  );
});

t.test('every report shows what qualifies its verdicts', async (t) => {
  const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' } };
  const report: TestReport = {
    ...shopReport,
    incomplete: true,
    shard: { index: 1, count: 4, fingerprint: '', rows: [] },
    scope: { ...shopScope, allowedDowntime: [tier.workload], unobserved: ['deployment/api'] },
    fixes: {
      patches: [{ file: 'a', target: tier.id, object, isNew: true, advice: 'Edit db.yaml.' }],
      reruns: [],
      masked: [],
    },
    cases: [
      makeRow('freeze.db', false, { accepted: [tier.workload] }),
      makeRow('crash.db', false, {
        firstAttempt: failedBy('overload', { evidence: 'evidence/first' }),
      }),
      makeRow('drain', false, { verdict: 'skipped' }),
    ],
  };
  const texts = [
    'INCOMPLETE, 2 of 3 rows',
    'shard 1 of 4',
    'accepted',
    'while deployment/db is down',
    'traffic from api is unknown',
    'passed (second attempt)',
    'was overloaded',
    'evidence/first',
    'Edit db.yaml.',
  ];
  for (const render of [htmlReport, markdownReport, junitReport])
    t.strictSame(
      texts.filter((text) => !render(report).includes(text)),
      [],
      render.name,
    );
  t.match(junitReport(report), /errors="1".*<flakyFailure/s);
});
