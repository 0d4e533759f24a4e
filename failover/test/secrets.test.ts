import type { Deployment, KubeObject } from '@kubelab/api';
import t from 'tap';
import { redactLines } from '../src/client/output.js';
import { EvidenceArchive } from '../src/evidence/archive.js';
import { toWorkloadRecord } from '../src/evidence/records.js';
import { reportFiles } from '../src/report/files.js';
import { CaseRun } from '../src/run/case.js';
import { ApplicationSecrets } from '../src/secrets.js';
import { makePod } from './evidence.js';
import { makeShopObjects, withFakeSession } from './session.js';
import { shopReport } from './shop-report.js';

const token = 'Zebra4-horse';
const makeSecret = (name: string, fields: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  ...fields,
});

t.test("a Secret is masked in the client's log, although the client does not use it", async (t) => {
  const lineAt = (tick: number) => (tick === 30 ? `fail GET /${token} as swordfish` : 'ok');
  await withFakeSession({ objects: makeShopObjects(), lineAt }, async (session) => {
    session.secrets.add(
      makeSecret('api', { data: { token: btoa(token) }, stringData: { user: 'swordfish' } }),
    );
    for (const row of session.test.cases) {
      const run = new CaseRun(session, row);
      const text = JSON.stringify([await run.run(), run.log]);
      t.match(text, 'kubelab fail GET /(not kept) as (not kept)');
      t.notMatch(text, /Zebra|swordfish/);
    }
  });
});

t.test('a Secret that becomes known later is masked in every file', async (t) => {
  const secrets = new ApplicationSecrets();
  const lines = [`2026-01-01T00:00:00Z GET /hook/${token} ${btoa(token)}`];
  const pods = [makePod('api-a', '0 ready', { logs: [{ container: 'api', run: 'current', lines }] })];
  const evidence = new EvidenceArchive();
  const lists = { workloads: [], services: [], budgets: [], endpoints: [], nodes: [], events: [], why: [] };
  evidence.entries.set('crash', { ...lists, pods, gaps: lines, busyPeriods: [] });
  const report = { ...shopReport, notes: lines, error: token };
  const attachments = { logs: new Map([['crash', lines]]), evidence, secrets };
  const render = () => [...reportFiles(secrets.mask(report), attachments)];
  const leakingFiles = () => render().flatMap(([name, text]) => (/Zebra|WmVicm/.test(text) ? name : []));
  t.ok(leakingFiles().length >= 7);
  secrets.add(makeSecret('worker', { stringData: { token } }));
  secrets.add(makeSecret('worker', { stringData: { token: 'rotated-9' } }));
  t.strictSame(leakingFiles(), []);
});

t.test("a Secret with a common word does not garble kubelab's own sentences", async (t) => {
  const secrets = new ApplicationSecrets();
  const stringData = { a: 'test', b: 'shop-db', c: '1', d: 'my-connection-password' };
  secrets.add(makeSecret('shop-db', { stringData }));
  const sentence = 'kubelab test --only crash.shop-db: 1 connection failed, and secret "shop-db" exists';
  t.equal(secrets.mask(sentence), sentence);
  t.equal(
    secrets.mask('the test saw "login test" with my-connection-password'),
    'the test saw "login (not kept)" with (not kept)',
  );
  t.equal(secrets.maskOutput('test: connection refused'), '(not kept): connection refused');
});

t.test('a short value or a script in a Secret leaves the errors of a probe readable', async (t) => {
  const secrets = new ApplicationSecrets();
  secrets.add(makeSecret('db', { stringData: { database: '0', script: 'wait for timeout status codes' } }));
  const lines = ['T kubelab fail ms=0 status 503', 'T kubelab fail ms=9 timeout', 'T port 8080'];
  t.strictSame(redactLines([...lines, 'T db=0'], secrets.maskOutput), [...lines, 'T db=(not kept)']);
});

t.test('a credential from a ConfigMap counts as a Secret', async (t) => {
  const secrets = new ApplicationSecrets();
  const env = [{ name: 'DB_PASSWORD', valueFrom: { configMapKeyRef: { name: 'db', key: 'a' } } }];
  secrets.add(makeSecret('web', { kind: 'Pod', spec: { containers: [{ name: 'web', env }] } }));
  secrets.add(makeSecret('db', { kind: 'ConfigMap', data: { a: token, b: 'blue' } }));
  t.equal(secrets.maskOutput(`${token} blue`), '(not kept) blue');
});

t.test('the evidence of a workload has no variables, commands, headers or queries', async (t) => {
  const preStop = { exec: { command: ['sleep', '5'] } };
  const container = {
    name: 'web',
    args: ['zebra'],
    env: [{ name: 'A', value: 'zebra' }],
    lifecycle: { preStop, postStart: { exec: { command: ['login', 'zebra'] } } },
    livenessProbe: { exec: { command: ['redis-cli', '-a', 'zebra'] } },
    readinessProbe: {
      httpGet: { port: 80, path: '/up?u=zebra', httpHeaders: [{ name: 'A', value: 'zebra' }] },
    },
  };
  const workload: Deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { selector: {}, template: { spec: { containers: [container] } } },
  };
  const record = toWorkloadRecord(workload);
  t.notMatch(JSON.stringify(record), 'zebra');
  t.strictSame(record.spec.containers[0]?.lifecycle?.preStop, preStop);
});
