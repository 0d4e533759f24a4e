// Tests the search loop of `kubelab shake` with fake runs. A "plan" is one fault to inject into a run.

import type { Entry } from '@kubelab/checker/objects';
import t from 'tap';
import { formatJunitXml, formatReport } from '../src/actions/shake/report-text.js';
import { planKinds, type Run } from '../src/features/shake/contract.js';
import { parsePlan, planText } from '../src/features/shake/plan-text.js';
import { exitCodeOf } from '../src/features/shake/report.js';
import { type RunRequest, type SearchOptions, search } from '../src/features/shake/search.js';
import { configMapChange, makeRun, stages } from './shake-records.js';

/** A sample difference, whose text needs escaping in XML. */
const missingObject = {
  in: 'existence',
  object: 'b',
  path: '',
  text: 'b is <missing> & "\u0001\uffff',
} as const;

function entriesOf(step: number): Entry[] {
  if (step === 0) return [{ is: 'read', step, verb: 'list', resource: 'configmaps', allowsStale: true }];
  const creation = configMapChange(step, { name: `a${step}` });
  const { target } = creation;
  return [
    creation,
    { is: 'write', step, action: 'create', target, code: 201, hadEffect: true },
    { is: 'event', step, action: 'ADDED', target },
  ];
}

/**
 * Runs a search in which `outcomeFor` supplies the outcome of each run with a fault. Each fake run takes one
 * second.
 */
function searchWith(outcomeFor: (request: RunRequest) => Partial<Run>, options: Partial<SearchOptions> = {}) {
  let nowMs = 0;
  return search(
    {
      title: 'test',
      stages,
      ignores: [],
      kinds: planKinds,
      plans: undefined,
      budgetMs: 1e6,
      jobs: 1,
      shouldShrink: true,
      ...options,
    },
    {
      run: async (request) => {
        nowMs += 1_000;
        return makeRun(
          request.baseline.stages.flatMap(({ step }) => entriesOf(step)),
          { lastStep: 3, ...(request.plan && outcomeFor(request)) },
        );
      },
      signal: new AbortController().signal,
      nowMs: () => nowMs,
      progress: () => undefined,
      commandFor: (_, steps) => steps.join(),
    },
  );
}

t.test('a short budget covers each kind of plan, and the report lists the skipped plans', async (t) => {
  const report = await searchWith(() => ({}), { budgetMs: 10_000 });
  t.strictSame(
    report.plans.filter(({ outcome }) => outcome === 'passed').map(({ kind }) => kind),
    planKinds,
  );
  t.equal(report.plans.filter(({ outcome }) => outcome === 'notRun').length, 16);
  t.match(
    formatReport(report).join('\n'),
    /Not run, because the time budget was used up:\n {2}step \d: restart/,
  );
  t.equal(exitCodeOf(report), 0);
});

t.test('every plan name in a report can be parsed by --plan', async (t) => {
  const { plans } = await searchWith(() => ({}));
  for (const text of [...plans.map(({ plan }) => plan), 'step 1: miss ADDED roles/a:b #2 until step 3']) {
    const plan = parsePlan(text);
    t.equal(plan && planText(plan), text);
  }
  for (const text of ['', 'step 0: down', 'step 1: kill', 'step 2: miss ADDED a/b until step 1'])
    t.equal(parsePlan(text), undefined, text);
});

t.test('a plan passes only if its fault fired, and a difference counts only if it repeats', async (t) => {
  const cases: [string, (request: RunRequest) => Partial<Run>][] = [
    ['notFired', () => ({ hasFired: false })],
    ['inconclusive', () => ({ hasFired: false, differences: [missingObject] })],
    [
      'inconclusive',
      ({ timeoutFactor }) => ({ differences: timeoutFactor === undefined ? [missingObject] : [] }),
    ],
  ];
  for (const [outcome, outcomeFor] of cases) {
    const report = await searchWith(outcomeFor, { plans: [{ kind: 'restart', step: 1 }] });
    t.equal(report.plans[0]?.outcome, outcome);
    t.equal(exitCodeOf(report), 3);
    t.match(formatJunitXml(report), 'tests="1" failures="0" errors="0" skipped="1"');
  }
});

t.test(
  'plans with the same symptom form one finding, which shows the simplest fault and fewest steps',
  async (t) => {
    const report = await searchWith(
      ({ plan, baseline }) => {
        const fails = plan?.step === 3 && 'trigger' in plan && baseline.stages.some(({ step }) => step === 1);
        return { differences: fails ? [missingObject] : [] };
      },
      { jobs: 3 },
    );
    t.strictSame(
      report.findings.map(({ plan, plans, command }) => [plan, plans.length, command]),
      [['step 3: kill after create configmaps/default/a3', 4, '0,1,3']],
    );
    t.equal(exitCodeOf(report), 1);
    t.match(formatJunitXml(report), 'tests="24" failures="4"');
    t.match(formatJunitXml(report), '<failure message="b is &#60;missing&#62; &#38; &#34;\\u0001\ufffd">');
  },
);

t.test('symptoms that overlap are one finding, with only an excerpt of the output', async (t) => {
  const missingDifference = (object: string) => ({ ...missingObject, object, text: `${object} is missing` });
  const errorLine = (second: number) => `2026-01-02T03:04:0${second}Z\tERROR\t${'x'.repeat(400)} the cause`;
  const output = [errorLine(1), 'example.com/pkg.(*Controller).Start', '\t/go/controller.go:1', errorLine(2)];
  const symptoms = [[], ['b'], ['a', 'b'], ['c']];
  const report = await searchWith(
    ({ plan }) => ({ output, differences: symptoms[plan?.step ?? 0]?.map(missingDifference) ?? [] }),
    { kinds: ['down'] },
  );
  t.strictSame(
    report.findings.map(({ plans }) => plans),
    [['step 1: down', 'step 2: down'], ['step 3: down']],
  );
  t.match(
    formatReport(report).join('\n'),
    /all\):\n {2}ERROR x{69} \.\.\. x{65} the cause\nOther.*\n {2}step 2: down \(a is missing\)/,
  );
});
