// Tests the addresses that are derived from manifests: entry points, direct probes and suggestions.

import { type KubeObject, parseYaml } from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { classifyError } from '../src/client/errors.js';
import { readFailoverTest } from '../src/file/read.js';
import { ofKind, withDefaultNamespace } from '../src/install/objects.js';
import { probeObstacle } from '../src/install/probe-check.js';
import { createRenderer } from '../src/install/renderer.js';
import { derivePlanSource } from '../src/plan/app.js';
import { planDirectProbe } from '../src/plan/direct.js';
import { suggestEntries } from '../src/plan/suggest.js';
import { createHost, makeManifest, makeTier } from './applications.js';

const podName = { 'statefulset.kubernetes.io/pod-name': 'db-0' };
const readinessProbe = {
  httpGet: { port: 3000, path: '/ready', httpHeaders: [{ name: 'Host', value: 'a' }] },
};
const db = makeManifest('apps/v1/StatefulSet/db', {
  selector: { matchLabels: { app: 'db' } },
  template: {
    metadata: { labels: { app: 'db' } },
    spec: { containers: [{ name: 'db', image: 'db', readinessProbe }] },
  },
});
const makeService = (name: string, ports: Record<string, number>, spec = {}) =>
  makeManifest(`v1/Service/${name}`, {
    selector: { app: 'db' },
    ports: Object.entries(ports).map(([name, port]) => ({ name, port })),
    ...spec,
  });
const headless = { clusterIP: 'None' };
const brokerServices = [
  makeService('nodes', { epmd: 4369, dist: 25672 }, headless),
  makeService('db', { management: 15672, amqp: 5672 }),
];
const shop = [...makeTier('web', { calls: 'location /api/ { proxy_pass http://api; }' }), ...makeTier('api')];

async function derive(t: Test, objects: readonly object[], entry: string[] = []) {
  const host = createHost(t, { 'a.yaml': objects });
  const source = await derivePlanSource(host, { entry }, createRenderer(host));
  const test = await readFailoverTest(host.world.disk, source);
  return {
    test,
    plan: propertiesOf(parseYaml(source.text)),
    urls: test.client?.entries?.map(({ url }) => url),
  };
}

t.test('every route that reads is probed, with its rewrite and headers', async (t) => {
  const backendRefs = [{ name: 'api', port: 80 }];
  const route = makeManifest('gateway.networking.k8s.io/v1/HTTPRoute/shop', {
    hostnames: ['shop.invalid'],
    rules: [
      { backendRefs, matches: [{ path: { value: '/order' }, method: 'POST' }] },
      {
        backendRefs,
        matches: [{ path: { value: '/api' }, headers: [{ name: 'version', value: '2' }] }],
        filters: [{ urlRewrite: { path: { replacePrefixMatch: '/v2' } } }],
      },
      { backendRefs: [{ name: 'web', port: 80 }] },
    ],
  });
  const objects = [...shop, route, makeManifest('networking.k8s.io/v1/NetworkPolicy/deny', {})];
  const { urls, test } = await derive(t, objects);
  t.strictSame(urls, ['http://web/', 'http://api/v2']);
  t.has(JSON.parse(test.client?.template.spec?.containers[0]?.args?.[0] ?? ''), {
    routes: [{ host: 'shop.invalid', path: '/', backend: 'http://web:80', backendPath: '/' }],
    also: [{ method: 'GET', headers: { host: 'shop.invalid', version: '2' }, allowClientErrors: true }],
  });
  t.equal(ofKind(test.objects, 'NetworkPolicy').length, 3);
  t.strictSame((await derive(t, objects, ['/api/items'])).urls, ['http://api/v2/items']);
});

t.test('a broker is probed at its client port', async (t) => {
  for (const entry of [[], ['amqp://db']])
    t.strictSame((await derive(t, [db, ...brokerServices], entry)).urls, ['amqp://db:5672']);
});

t.test('a Service for one pod makes a workload a target, but a Service for metrics does not', async (t) => {
  const worker = makeTier('worker', { service: { ports: [{ name: 'http-metrics', port: 9000 }] } });
  const { plan } = await derive(t, [...worker, db, makeService('db', { sql: 5432 }, { selector: podName })]);
  t.strictSame(plan.workload, ['statefulset/db']);
});

t.test('the setup error names the entry point that failed', async (t) => {
  const { test } = await derive(t, shop, ['web', 'api/a']);
  const message = 'ECONNRESET at http://api/a';
  const failure = { message, error: classifyError(message), outcome: 'fail', latencyMs: 1 } as const;
  const operations = [0, 60_000].map((timeMs) => ({ timeMs, ...failure }));
  t.throws(
    () => probeObstacle(test, 'http://web/', operations, 60_000),
    /to http:..api.a fails.*--entry tcp:..api:80.*targetPort/,
  );
});

t.test('a suggestion keeps the current entry points', async (t) => {
  const { test } = await derive(t, shop, ['web/?a=1']);
  const unreached = [{ kind: 'Deployment', namespace: 'default', name: 'api' }];
  t.match(suggestEntries(test, unreached), [": --entry 'web:80/?a=1' --entry web:80/api/PATH"]);
  t.match(suggestEntries({ ...test, isDerived: false }, unreached), [
    'client.also: { http: http://web:80/api/PATH }',
  ]);
  t.strictSame(suggestEntries(test, []), []);
});

t.test("a direct probe uses the address of the tier's callers", async (t) => {
  const peers = makeService('peers', { sql: 3306, galera: 4567 }, headless);
  const cases: [KubeObject[], object | string][] = [
    [brokerServices, { urls: ['amqp://db.a:5672'] }],
    [[peers], { urls: ['mysql://peers.a:3306'], anyAddress: true }],
    [
      [peers, makeService('db', { sql: 3306 }), ...makeTier('api', { calls: 'db-0.peers:3306' })],
      { urls: ['mysql://db-0.peers.a:3306'] },
    ],
    [[makeService('db', { api: 3000 })], { urls: ['http://db.a:3000/ready'], headers: { Host: 'a' } }],
    [[makeService('db', { a: 1, called: 2 }, { selector: podName })], { urls: ['auto://db.a:2'] }],
    [[makeService('db', { metrics: 2 })], 'its Services expose only metrics'],
    [[], 'no Service selects its pods'],
  ];
  for (const [manifests, expected] of cases) {
    const objects = manifests.map((object) => withDefaultNamespace(object, 'a'));
    const target = planDirectProbe({
      name: 'db',
      workload: withDefaultNamespace(db, 'a'),
      pods: [
        {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: 'db-0', labels: { app: 'db', ...podName } },
          spec: { containers: [] },
        },
      ],
      services: ofKind(objects, 'Service'),
      objects,
      calledPorts: [2],
    });
    t.strictSame(target, typeof expected === 'string' ? expected : { name: 'db', ...expected });
  }
});

t.test('fields that do not fit together are rejected', async (t) => {
  const { disk } = createHost(t, {}).world;
  const cases = [
    ['client: { tcp: "a:1", protocol: redis, send: a }', /either protocol or send/],
    ['client: { tcp: "a:1", also: [b] }', /either http or tcp/],
    [`client: { tcp: "a:1", also: [${'{ tcp: "b:1" },'.repeat(8)}] }`, /at most 7/],
  ] as const;
  for (const [text, error] of cases) await t.rejects(readFailoverTest(disk, { path: 'a.yaml', text }), error);
});

t.test("an operator's metrics Service is not taken for the entry point", async (t) => {
  const objects = [
    ...makeTier('controller-manager-metrics-service', { port: 8443 }),
    makeManifest('apiextensions.k8s.io/v1/CustomResourceDefinition/databases.example.com', {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Database', plural: 'databases' },
      versions: [{ name: 'v1', served: true, storage: true }],
    }),
    { ...makeManifest('v1/Database/pg', {}), apiVersion: 'example.com/v1' },
  ];
  await t.rejects(derive(t, objects), /operator creates for Database pg: --entry SERVICE:PORT/);
  await t.resolves(derive(t, objects, ['pg:5432']));
});
