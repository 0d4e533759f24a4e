// Tests which rows `--try-fixes` runs, and which status each patch gets.
import { deploymentKind } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import t from 'tap';
import type { CaseResult, SuiteCase } from '../src/contract.js';
import type { Cause } from '../src/diagnosis/contract.js';
import { tryFixes } from '../src/fixes/trial.js';
import { markdownReport } from '../src/report/markdown.js';
import { describeScope } from '../src/scope/statements.js';
import { failure } from '../src/verdict.js';
import { withFakeSession } from './session.js';
import { faultOf, makeRow, shopReport } from './shop-report.js';

const namespace = 'default';
const objects = ['web', 'db'].map((name) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: { template: { spec: { containers: [{ name }] } } },
}));

function makeCause(name: string, fields: Partial<Cause> = {}): Cause {
  const workload = { kind: 'Deployment', namespace, name };
  const changes = [{ target: workload, spec: { template: { spec: { terminationGracePeriodSeconds: 60 } } } }];
  const texts = { symptom: '', evidence: '', advice: '' };
  return { id: 'grace-period-too-short', certainty: 'observed', workload, changes, ...texts, ...fields };
}

function makeCase(id: string): SuiteCase {
  const workload = { kind: deploymentKind, namespace, name: id.split('.')[1] ?? 'web' };
  const limits = { limits: {}, allowsErrors: false, observationMs: 0, durationMs: 0, replicasMax: 1 };
  return { id, name: faultOf(id), workloads: [workload], target: undefined, leader: undefined, ...limits };
}

const web = makeCause('web');
const db = makeCause('db');
const unknown = makeCause('web', { id: 'unknown', certainty: 'unknown', changes: [] });
const unlessPatched = (patched: string, ...causes: Cause[]): Cause[] =>
  causes.filter(({ workload }) => !patched.includes(workload?.name ?? ''));

/** `rows` return the causes of their failure, given the names of the patched workloads, such as `web+db`. */
async function runTrial(
  rows: Record<string, (patched: string) => Cause[]>,
  omitted: string[] = [],
  broken?: string,
) {
  let patched = '';
  const runs: string[] = [];
  const resultOf = (id: string): CaseResult => {
    const causes = rows[id]?.(patched) ?? [];
    const verdict = causes.some(({ workload }) => workload?.name === 'web') ? 'failed' : 'passed';
    return makeRow(id, causes.length > 0, {
      ...(causes[0]?.id === 'undecided' && { verdict: 'undecided' }),
      ...(causes.some((cause) => cause.id === 'budget-blocks-drain') && {
        problems: [failure('blocked', 'completes')],
      }),
      causes,
      tiers: [{ workload: 'deployment/web', decidedBy: 'client', verdict }],
    });
  };
  const ids = Object.keys(rows).filter((id) => !omitted.includes(id));
  const cases = ids.map(resultOf);
  const test = { namespace, objects, cases: ids.map(makeCase), omittedCases: omitted.map(makeCase) };
  const fixes = await tryFixes(test, cases, {
    progress: () => {},
    install: async (installed) => {
      const changed = installed.filter((object, index) => object !== objects[index]);
      patched = changed.map(({ metadata }) => metadata.name).join('+');
      if (broken === undefined || !patched.includes(broken)) return;
      runs.push(`setup(${patched})`);
      throw new UsageError(`Deployment ${broken}: status 404`);
    },
    runCase: async (id) => {
      runs.push(`${id}(${patched})`);
      return resultOf(id);
    },
  });
  const summary = `${runs.join(' ')}: ${fixes.patches.map(({ trial }) => trial?.status).join(' ')}`;
  return { summary, patched, text: markdownReport({ ...shopReport, cases, fixes }) };
}

const needsWeb = (patched: string): Cause[] => unlessPatched(patched, web);

t.test('independent patches need one run each, and unrelated rows get no credit', async (t) => {
  const { summary, text } = await runTrial({
    'pod-deletion.web': needsWeb,
    'pod-deletion.db': (patched) => unlessPatched(patched, db),
    'freeze.db': (patched) => (patched ? [] : [unknown]),
  });
  t.equal(summary, 'pod-deletion.web(web+db) pod-deletion.db(web+db): verified verified');
  t.match(text, /web.yaml \(verified\).*2 of 3.*FAILED -> passed/s);
});

t.test('an irrelevant patch is not verified together with the real fix', async (t) => {
  const { summary, patched } = await runTrial({ drain: (names) => (names.includes('web') ? [] : [web, db]) });
  t.equal(summary, 'drain(web+db) drain(db) drain(web): verified unneeded');
  t.equal(patched, 'web+db', 'all patches stay installed');
});

t.test('a failure with a likely cause must repeat without the patch', async (t) => {
  const causes = [makeCause('web', { certainty: 'likely' })];
  t.equal((await runTrial({ drain: () => causes.splice(0) })).summary, 'drain(web) drain(): unneeded');
});

t.test('a masked problem adds a patch, and its run is reused', async (t) => {
  const { summary, text } = await runTrial({
    drain: (patched) => unlessPatched(patched, web, db).slice(0, 1),
  });
  t.equal(summary, 'drain(web) drain(web+db) drain(db): verified verified');
  t.match(text, 'only after patching');
});

t.test('rows at risk run, even if --only left them out', async (t) => {
  const summarize = async (
    row: (patched: string) => Cause[],
    omitted = ['pod-deletion', 'pod-deletion.db', 'freeze'],
  ) => (await runTrial({ drain: needsWeb, 'pod-deletion': row }, omitted)).summary.replace('drain(web) ', '');
  const regresses = (patched: string): Cause[] => (patched ? [unknown] : []);
  t.equal(await summarize(() => []), 'pod-deletion(web): verified');
  t.equal(await summarize(regresses, []), 'pod-deletion(web): harmful');
  t.equal(await summarize(regresses), 'pod-deletion(web) pod-deletion(): harmful');
  t.equal(await summarize(() => [unknown]), 'pod-deletion(web) pod-deletion(): verified');
  t.equal(await summarize(() => [{ ...unknown, id: 'undecided' }]), 'pod-deletion(web): unverified');
});

t.test('a patch is unverified if a row at risk fails with it, and is undecided without it', async (t) => {
  for (const id of ['undecided', 'overload'] as const) {
    for (const omitted of [['pod-deletion'], []]) {
      const rows = {
        drain: needsWeb,
        'pod-deletion': (patched: string) => [patched ? unknown : { ...unknown, id }],
      };
      const { summary, text } = await runTrial(rows, omitted);
      t.match(summary, /: unverified$/);
      t.match(text, 'pod-deletion fails with the patches, and is undecided without them');
    }
  }
});

t.test('a harmful patch is reported as such, even after an undecided row', async (t) => {
  const { summary } = await runTrial({
    drain: needsWeb,
    'rolling-restart': (patched) => (patched ? [{ ...unknown, id: 'undecided' }] : []),
    'pod-deletion': (patched) => (patched ? [unknown] : []),
  });
  t.equal(summary, 'drain(web) rolling-restart(web) pod-deletion(web): harmful');
});

t.test("a row that will fail again runs only if its tier's verdict is needed", async (t) => {
  const drain = (patched: string): Cause[] => [...needsWeb(patched), { ...db, changes: [] }];
  t.equal((await runTrial({ drain, crash: needsWeb })).summary, 'crash(web): verified');
  t.match((await runTrial({ drain })).text, /is verified: in drain, web fails without.*0 of 1/s);
});

t.test('a patch is unverified if its row still fails, or cannot run', async (t) => {
  t.equal((await runTrial({ drain: () => [web] })).summary, 'drain(web): unverified');
  const { text } = await runTrial({
    drain: (patched) => {
      if (patched) throw new UsageError('exceeded quota');
      return [web];
    },
  });
  t.match(text, /\(unverified\).*did not finish: exceeded quota/s);
});

t.test('a patch with which the application does not start fails alone', async (t) => {
  const budget = makeCause('db', { id: 'budget-blocks-drain' });
  const rows = { crash: needsWeb, drain: (patched: string) => unlessPatched(patched, web, budget) };
  const { summary, patched, text } = await runTrial(rows, [], 'web');
  t.equal(summary, 'setup(web+db) drain(db) drain(): verified unverified');
  t.equal(patched, 'db');
  t.match(text, 'web.yaml is unverified: with it, the setup failed: Deployment web: status 404');
  const alone = await runTrial({ crash: needsWeb }, [], 'web');
  t.equal(alone.summary, 'setup(web): unverified');
  t.match(alone.text, 'status 404');
});

t.test('the scope names the omitted rows that ran to verify a patch', (t) =>
  withFakeSession({ objects: [] }, async ({ test }) => {
    const selection = { ...test, cases: [makeCase('crash.web')], omittedCases: [makeCase('drain')] };
    const reach = { tiers: [], calls: [], suggestions: [] };
    const omissions = (...ids: string[]) => {
      const otherRuns = ids.map((id) => ({ patches: [], result: makeRow(id, false) }));
      const fixes = { patches: [], reruns: [], masked: [], otherRuns };
      const facts = { reach, results: [], fixes, isTemporary: true, reinstalls: true };
      return describeScope(selection, facts).notTested.find((text) => text.startsWith('These rows:'));
    };
    t.match(omissions('crash.web', 'drain'), /drain.*\. drain ran only to verify the patches\.$/);
    t.notMatch(omissions('crash.web'), /verify/);
  }),
);

t.test('the scope says that a deletion without a rollout can miss a race', (t) =>
  withFakeSession({ objects: [] }, async ({ test }) => {
    const mentionsRace = (...ids: string[]) => {
      const results = ids.map((id) => makeRow(id, false));
      const facts = {
        reach: { tiers: [], calls: [], suggestions: [] },
        results,
        isTemporary: true,
        reinstalls: true,
      };
      return describeScope(test, facts).notTested.some((text) =>
        text.includes('pass pod-deletion by chance'),
      );
    };
    t.ok(mentionsRace('pod-deletion'));
    t.notOk(mentionsRace('pod-deletion', 'rolling-restart'));
  }),
);
