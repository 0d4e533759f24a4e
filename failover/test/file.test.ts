// Tests the parsing and validation of failover test files.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { isFailoverTest, readFailoverTest } from '../src/file/read.js';
import { scenarioSchema } from '../src/file/schema.js';
import { faultsOf } from '../src/row-table.js';

const { disk } = createRealWorld({ host: 'test' });
const examplesFolder = fileURLToPath(new URL('../../../examples/failover', import.meta.url));
const path = join(examplesFolder, 'web/test.yaml');
const applicationYaml = 'manifests: [naive-app.yaml]\nworkload: deploy/web\n';
const probeYaml = 'client: { http: "http://web/" }\n';
const readTest = (text: string) => readFailoverTest(disk, { path, text }, { isNewCluster: true });
const catchError = (pendingRead: Promise<unknown>) => pendingRead.catch((error: unknown) => error);

t.test('a minimal file runs all suite faults, with the same rows as a strict one', async (t) => {
  const { cases } = await readTest(`${applicationYaml}${probeYaml}expect: { freeze: { outage: 2m } }`);
  t.strictSame(
    cases.map(({ name }) => name),
    faultsOf('standard'),
  );
  t.strictSame(
    cases,
    (await readTest(`strict: true\n${applicationYaml}${probeYaml}expect: { freeze: { outage: 2m } }`)).cases,
  );
  t.equal(await isFailoverTest({ path, text: 'steps: [{ sleep: 1s }]' }), false);
});

t.test('a TCP probe without an expected response comes with a warning', async (t) => {
  const warningFor = async (fields: string) =>
    (await readTest(`${applicationYaml}client: { tcp: "db:1", ${fields} }`)).client?.warning;
  for (const fields of ['rate: 1', 'send: PING', 'response: ""'])
    t.match(await warningFor(fields), /client.response/);
  t.equal(await warningFor('response: PONG'), undefined);
});

t.test('a mistake is reported with its line and cause', async (t) => {
  const mistakes: readonly (readonly [string, RegExp])[] = [
    ['clients: {}', /no field 'clients'/],
    ['client: { http: web }', /http must be an address/],
    ['client: { http: "http://web", status: 42 }', /from 200 to 599/],
    ['client: { http: "http://web", method: "GET /" }', /an HTTP method/],
    ['client: { http: "http://web", headers: { "a b": c } }', /HTTP does not allow/],
    ['client: { tcp: db }', /db:5432/],
    ['client: { tcp: "db:1", keepAlive: true }', /needs send and response/],
    ['client: { tcp: "db:1", rate: 0 }', /from 0.1 to 200/],
    ['client: { tcp: "db:1", image: a }', /exactly one of/],
    ['client: { image: a, rate: 5 }', /no field 'rate'/],
    ['client: { image: a, files: [gone.py] }', /gone.py does not exist/],
    ['client: { job: naive-app.yaml }', /a single Job/],
    ['expect: { outage: 1s }\nclient: { image: a, operations: false }', /prints its operations/],
    [`expect: { outage: 5 }\n${probeYaml}`, /must be a duration/],
    [`expect: { errorRate: 1 }\n${probeYaml}`, /percentage/],
    [`suite: { faults: [fire] }\n${probeYaml}`, /rolling-restart, pod-deletion/],
    [`suite: { target: "a in" }\n${probeYaml}`, /label selector/],
    [`cluster: { nodes: 99 }\n${probeYaml}`, /nodes must be/],
    [`cluster: { proxyMode: ipvs }\n${probeYaml}`, /userspace, nftables/],
    [`steps: [{ sleep: 1s }]\n${probeYaml}`, /no step disrupts/],
    [`steps: [{ apply: naive-app.yaml }, { wait: ready }]\n${probeYaml}`, /could be undone/],
    [`steps: [{ outOfService: a }, { inService: a }, { sleep: 5s }]\n${probeYaml}`, /could be undone/],
    [`steps: [{ patch: { object: svc/web, merge: {}, temporary: true } }]\n${probeYaml}`, /could be undone/],
    [`steps: [{ fault: { kind: stop, target: apiserver } }]\n${probeYaml}`, /healed at once/],
    [`steps: [${'{ sleep: 1s },'.repeat(501)}]`, /at most 500/],
  ];
  for (const [text, reason] of mistakes)
    t.match(
      await catchError(readTest(`${applicationYaml}${text}`)),
      { file: path, line: 3, reason },
      reason.source,
    );
  t.match(await catchError(readTest(`workload: sts/web\n${probeYaml}`)), {
    line: 1,
    reason: /have no StatefulSet default\/web/,
  });
});

t.test('Helm output that PowerShell saved as UTF-16 is read, and test hooks are skipped', async (t) => {
  const hookPodYaml = (name: string, hook: string) =>
    `---\r\napiVersion: v1\r\nkind: Pod\r\nmetadata: { name: ${name}, annotations: { helm.sh/hook: "${hook}" } }\r\n`;
  const folder = t.testdir({
    chart: {
      'all.yaml': Buffer.from(
        `\ufeff---\r\n# Source: empty\r\n${hookPodYaml('check', 'test')}${hookPodYaml('migrate', 'pre-upgrade,pre-install')}`,
        'utf16le',
      ),
    },
    'wrong.yaml': `${hookPodYaml('a', '')}spec:\n  nodeNam: a\n`,
  });
  const readWithManifests = (name: string) =>
    readFailoverTest(disk, {
      path: join(folder, 'test.yaml'),
      text: `manifests: [${name}]\nsteps: [{ sleep: 1s }]`,
    });
  t.strictSame(
    (await readWithManifests('chart')).objects.map(({ metadata }) => metadata.name),
    ['migrate'],
  );
  t.match(await catchError(readWithManifests('wrong.yaml')), {
    file: /wrong.yaml$/,
    line: 6,
    reason: /unknown field "spec.nodeNam"/,
  });
});

t.test('the examples are valid, and the published schema is current', async (t) => {
  for (const name of [
    'web/naive',
    'web/hardened',
    'postgres/naive',
    'postgres/hardened',
    'key-value/redis',
    'key-value/etcd',
  ]) {
    const file = join(examplesFolder, `${name}.yaml`);
    const text = readFileSync(file, 'utf8').replace(/^images: .*/m, '');
    await t.resolves(readFailoverTest(disk, { path: file, text }, { isNewCluster: true }), name);
  }
  t.equal(
    readFileSync(join(examplesFolder, 'scenario.schema.json'), 'utf8'),
    scenarioSchema(),
    'npm run generate',
  );
});

t.test('the parser accepts exactly the integer ranges that the schema publishes', async (t) => {
  const { properties } = JSON.parse(scenarioSchema());
  for (const [parent, name] of [
    ['suite', 'replicas'],
    ['expect', 'lostWrites'],
    ['expect', 'duplicates'],
  ] as const) {
    const { minimum, maximum } = properties[parent].properties[name];
    const readWith = (value: number) =>
      readTest(`${applicationYaml}${probeYaml}${parent}:\n  ${name}: ${value}`);
    for (const value of [minimum, maximum]) await t.resolves(readWith(value), `${name}: ${value}`);
    for (const value of [minimum - 1, maximum + 1])
      t.match(await catchError(readWith(value)), { line: 5, reason: `${name} must be a whole number` });
  }
});
