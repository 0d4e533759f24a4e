// Tests how the reports show the scope, and the verdicts of tiers.
import t from 'tap';
import type { CaseResult } from '../src/contract.js';
import { htmlReport } from '../src/report/html.js';
import { junitReport } from '../src/report/junit.js';
import { markdownReport } from '../src/report/markdown.js';
import { reachLines } from '../src/report/scope.js';
import { failure } from '../src/verdict.js';
import { makeCalls, makeRow, makeTier, shopReport, shopScope } from './shop-report.js';

const formats = [htmlReport, markdownReport, junitReport];

t.test('reports have the scope, and show the side effects of a passed row', async (t) => {
  for (const render of formats) {
    const text = render(shopReport);
    t.match(text, /Probed.*Reached.*Not reached.*Assumed.*Not tested/s);
    t.match(text, 'Side effect of crash.redis: worker restarted');
  }
  t.strictSame(reachLines(shopScope).slice(0, 4), [
    'Requests:    client -> frontend; frontend -> api',
    'Background:  api -> postgres, redis; worker -> redis, postgres',
    'Reached:     frontend, api: the client decides',
    'Not reached: postgres: a direct probe decides (postgres://postgres:5432)',
  ]);
});

t.test('a report leads with its result, and a cause shows its worst row', async (t) => {
  const rowWith = (id: string, outageMs: number): CaseResult => {
    const { figures, ...row } = makeRow(id, true);
    const texts = { symptom: `Seen in ${id}.`, evidence: '', advice: '' };
    const cause = { id: 'replicas-on-one-node', certainty: 'observed', changes: [], ...texts } as const;
    return { ...row, figures: figures && { ...figures, outageMs }, causes: [cause] };
  };
  const report = { ...shopReport, cases: [rowWith('drain', 14_000), rowWith('power-off', 133_000)] };
  t.match(htmlReport(report), /<strong>Failed<.*Worst row: power-off \(max gap 2m13s.*<table.*>Scope</s);
  t.match(
    markdownReport(report),
    /^## shop: 0 passed, 2 failed\n.*Worst:.* power-off .*Seen in power-off.*Probed/s,
  );
});

t.test("a row leads with the application's state", async (t) => {
  const problems = [failure('the client exited with code 1'), failure('not recovered', 'recovers')];
  const row = makeRow('crash', true, { problems, finalState: ['0 of 3 replicas of db came back'] });
  for (const render of formats)
    t.match(render({ ...shopReport, cases: [row] }), /0 of 3 replicas.*not recovered.*client exited/s);
});

t.test('a row shows the figures of the observer that decided it', async (t) => {
  const text = markdownReport(shopReport);
  t.match(text, /freeze.postgres .* 300\/600 .* FAILED \(direct probe\)/);
  t.match(text, /drain .* 300\/600 .* FAILED \(direct probe: postgres\)/);
  t.match(text, /freeze.worker .* UNDECIDED/);
  t.match(text, /freeze.api .* passed \|/);
  t.match(htmlReport(shopReport), /href="#freeze.redis"[^>]*>FAILED.*Direct probe of deployment\/redis/s);
});

t.test('every tier has its own place in a graph with cycles and unconnected parts', async (t) => {
  const tiers = [...'abcdefg'].map((name) => makeTier(name, 'client'));
  const calls = makeCalls('client>a a>b b>c c>a c~c d~e e~d');
  const html = htmlReport({ ...shopReport, scope: { ...shopScope, tiers, calls } });
  t.equal(new Set(html.match(/transform="translate\(\d+ \d+\)"/g)).size, tiers.length + 1);
});

t.test("the application's text stays text", async (t) => {
  const text = '<img>\n# [a](b)|';
  const scope = { ...shopScope, probed: [text], tiers: [makeTier(text, 'direct', text)] };
  const cases = shopReport.cases.map((row) => ({ ...row, sideEffects: [text] }));
  const report = { ...shopReport, scope, cases, notes: [text] };
  for (const render of formats) t.notMatch(render(report), /(?<!\\)<img/);
  t.match(markdownReport(report), String.raw`- \<img> \# \[a\](b)\|`);
});

t.test('JUnit shows a row that does not apply as skipped', async (t) => {
  const cases = [makeRow('crash', false), makeRow('drain', false, { notApplicable: 'no query' })];
  const xml = junitReport({ ...shopReport, cases });
  t.match(xml, /<testsuite [^>]*tests="2" failures="0" errors="0" skipped="1"/);
  t.match(xml, /name="drain"[^>]*><skipped message="does not apply: no query"/);
  t.equal(xml.match(/<skipped/g)?.length, 1);
});
