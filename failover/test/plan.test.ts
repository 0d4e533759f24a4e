// Tests `--app`, which generates a failover test (the "plan") from an application's manifests.

import { readFileSync } from 'node:fs';
import { parseYaml } from '@kubelab/api';
import { messageOf, propertiesOf } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { classifyError } from '../src/client/errors.js';
import { readFailoverTest } from '../src/file/read.js';
import { probeObstacle } from '../src/install/probe-check.js';
import { createRenderer } from '../src/install/renderer.js';
import { requireKnownKinds } from '../src/install/unknown-kinds.js';
import { type AppFlags, appArguments, derivePlanSource, writePlan } from '../src/plan/app.js';
import { createHost, type Files, makeManifest, makeTier, toYamlDocuments } from './applications.js';

/**
 * A three-tier application in which web calls api, and api calls db. Each tier is a Deployment followed by
 * its Service.
 */
const shopObjects = [
  ...makeTier('db', { port: 6379 }),
  ...makeTier('api', { calls: 'db:6379' }),
  ...makeTier('web', { calls: 'http://api/' }),
];
const backend = { service: { name: 'api', port: { number: 80 } } };
const ingress = makeManifest('networking.k8s.io/v1/Ingress/shop', {
  rules: [{ host: 'shop.example.com', http: { paths: [{ path: '/v1', pathType: 'Prefix', backend }] } }],
});
const scriptPrinting = (text: string): string => `#!/bin/sh\necho "$*" >>calls\nprintf %s '${text}'`;

async function planAndReadTest(t: Test, files: Files, flags: AppFlags = {}) {
  const host = { ...createHost(t, files), readStdin: async () => Buffer.from(toYamlDocuments(shopObjects)) };
  const renderer = createRenderer(host);
  const source = await derivePlanSource(host, flags, renderer);
  const test = await readFailoverTest(host.world.disk, source, { renderer, isNewCluster: true });
  return { host, test, plan: propertiesOf(parseYaml(source.text)) };
}

t.test('the plan of a repository lists the entry point first, and ignores unrelated files', async (t) => {
  const patch = makeManifest('apps/v1/Deployment/web', { replicas: 2 });
  const { plan } = await planAndReadTest(t, {
    'k8s/front.yaml': shopObjects.slice(4),
    'k8s/api.yaml': shopObjects.slice(2, 4),
    'k8s/failover.yaml': 'manifests: [{ apiVersion: v1, kind: Secret }]',
    'k8s/data/db.yml': shopObjects.slice(0, 2),
    'k8s/data/patch.yaml': [patch],
    'mkdocs.yml': 'emoji: !!python/name:emoji',
    'skaffold.yaml': [makeManifest('skaffold/v4/Config/shop')],
    'node_modules/a/a.yaml': makeTier('a'),
    'out/report.json': '{}',
    'out/junit.xml': '',
    'out/fixes/budget.yaml': [makeManifest('policy/v1/PodDisruptionBudget/web')],
  });
  t.strictSame(plan, {
    title: 'web',
    strict: true,
    manifests: ['k8s', 'k8s/data/db.yml'],
    workload: ['deployment/web', 'deployment/api', 'deployment/db'],
    client: { http: 'http://web:80/', followRedirects: true, rate: 'auto', timeout: 'auto' },
  });
  t.strictSame((await planAndReadTest(t, {}, { app: '-' })).plan, { ...plan, manifests: ['-'] });
  t.strictSame(
    (await planAndReadTest(t, { 'a.yaml': shopObjects, 'old/a.yaml': makeTier('web') })).plan.manifests,
    ['a.yaml'],
  );
});

t.test('--images adds image archives to the plan, and to the command that repeats it', async (t) => {
  const flags = { images: ['web.tar'] };
  const { plan } = await planAndReadTest(t, { 'a.yaml': shopObjects, 'web.tar': 'tar' }, flags);
  t.strictSame(plan.images, ['web.tar']);
  t.strictSame(appArguments(flags), ['--images', 'web.tar']);
  await t.rejects(
    planAndReadTest(t, { 'a.yaml': shopObjects }, flags),
    /web.tar: there is no such image archive/,
  );
});

t.test("the probe's address and protocol are derived from the manifests and --entry", async (t) => {
  const webhook = {
    ...makeManifest('admissionregistration.k8s.io/v1/MutatingWebhookConfiguration/a'),
    webhooks: [{ clientConfig: { service: { name: 'injector' } } }],
  };
  const headlessSpec = {
    clusterIP: 'None',
    ports: [
      { name: 'metrics', port: 80 },
      { name: 'main', port: 81, targetPort: 3000 },
    ],
  };
  /** Each case has the manifests, the value of --entry, and the expected client. */
  const cases: readonly (readonly [object[], string | undefined, object])[] = [
    [shopObjects, '/cart?a=b', { http: 'http://web:80/cart?a=b' }],
    [shopObjects, 'https://api:80', { http: 'https://api:80/' }],
    [shopObjects, 'service/db', { tcp: 'db:6379', protocol: 'redis' }],
    [shopObjects, 'tcp://db', { tcp: 'db:6379' }],
    [
      [...shopObjects, ingress],
      undefined,
      { http: 'http://api:80/v1', headers: { Host: 'shop.example.com' }, allowClientErrors: true },
    ],
    [
      [...shopObjects, ingress],
      'ingress/shop',
      { http: 'http://shop.example.com/v1', ingress: true, service: 'api:80', allowClientErrors: true },
    ],
    [
      [...shopObjects, ...makeTier('lb', { service: { type: 'LoadBalancer' } })],
      undefined,
      { http: 'http://lb:80/' },
    ],
    [
      [...shopObjects, ...makeTier('injector', { calls: 'web' }), webhook],
      undefined,
      { http: 'http://web:80/' },
    ],
    [makeTier('a', { service: headlessSpec }), undefined, { http: 'http://a:3000/' }],
  ];
  for (const [objects, entry, client] of cases)
    t.strictSame(
      (await planAndReadTest(t, { 'a.yaml': objects }, { entry: entry ? [entry] : [] })).plan.client,
      {
        ...client,
        ...('http' in client && { followRedirects: true }),
        rate: 'auto',
        timeout: 'auto',
      },
    );
});

t.test('an error names the flag or the file to change', async (t) => {
  const overlay = 'resources: [../base/]';
  const baseFiles = { 'base/a.yaml': shopObjects, 'base/kustomization.yaml': 'resources: [a.yaml]' };
  const cases: readonly (readonly [Files, AppFlags, RegExp])[] = [
    [
      { 'a.yaml': [...makeTier('a'), ...makeTier('b')] },
      {},
      /several entry points.*--entry a:80.*--entry b:80/s,
    ],
    [{ 'a.yaml': shopObjects }, { entry: ['web:81'] }, /matches nothing.*--entry web:80/s],
    [{ 'a.yaml': shopObjects }, { values: ['a.yaml'] }, /need a Helm chart/],
    [{ 'a.yaml': shopObjects, 'b.yaml': 'kind: Pod\nspec: [' }, {}, /b.yaml, line/],
    [{ 'a/a.yaml': shopObjects, 'b/a.yaml': makeTier('web') }, {}, /--app a\/a.yaml\n.*--app b\/a.yaml/],
    [
      { ...baseFiles, 'dev/kustomization.yaml': overlay, 'prod/Kustomization': overlay },
      {},
      /:\n +--app dev\n +--app prod$/,
    ],
    [{ 'Chart.yaml': 'name: shop' }, {}, /helm is not on your PATH/],
    [{ 'Chart.yaml': 'name: shop', 'bin/helm': '#!/bin/sh\necho no tag >&2; exit 1' }, {}, /failed: no tag/],
    [{}, {}, /there is no manifest/],
  ];
  for (const [files, flags, error] of cases)
    t.match(await planAndReadTest(t, files, flags).catch(messageOf), error);
});

t.test('a chart is rendered once, and the saved plan yields the same test', async (t) => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a' }] } };
  const makeHookJob = (phase: string) =>
    makeManifest(
      'batch/v1/Job/',
      { template },
      { generateName: 'migrate-', annotations: { 'helm.sh/hook': phase } },
    );
  const objects = [...shopObjects, makeHookJob('pre-install'), { ...makeHookJob('pre-upgrade'), unknown: 1 }];
  const files = {
    'chart/Chart.yaml': 'name: My_Shop',
    'v.yaml': '',
    'bin/helm': scriptPrinting(`Pulled: a\nDigest: b\n${toYamlDocuments(objects)}`),
  };
  const flags = { app: 'chart', values: ['v.yaml'], set: ['db.password=$1'], namespace: 'shop' };
  const { host, test } = await planAndReadTest(t, files, flags);
  t.match(
    readFileSync(host.resolvePath('calls'), 'utf8'),
    /^.*=shop --values=\S+v.yaml --set=db.password=\$1 .* my-shop \S+chart\n$/,
  );
  t.match(
    test.objects
      .slice(shopObjects.length)
      .map(({ metadata }) => metadata.name)
      .join(),
    /^migrate-\w{5}$/,
  );
  const path = host.resolvePath('tests/plan.yaml');
  await writePlan(host, { ...flags, plan: path }, '');
  const source = { path, text: readFileSync(path, 'utf8'), isDerived: true };
  t.strictSame(await readFailoverTest(host.world.disk, source, { renderer: createRenderer(host) }), test);
  await t.rejects(writePlan(host, { ...flags, plan: path }, ''), /already exists/);
  t.equal(
    appArguments({ set: ['replicas=3,debug=true', 'smtp.login=hunter2', 'a=1,b=hunter2'] }).join(' '),
    '--set replicas=3,debug=true --set smtp.login=(not kept) --set a=(not kept)',
  );
});

t.test('the built-in kustomize runs only if kubectl is not installed', async (t) => {
  const files = { 'a.yaml': shopObjects, 'kustomization.yaml': 'resources: [a.yaml]\nnamespace: shop' };
  const kubectl = scriptPrinting(toYamlDocuments(makeTier('other')));
  t.has((await planAndReadTest(t, files)).plan, { title: 'web', namespace: 'shop' });
  t.has((await planAndReadTest(t, { ...files, 'bin/kubectl': kubectl })).plan, { title: 'other' });
});

t.test('an unknown custom kind can be skipped, but a removed built-in API version is an error', async (t) => {
  const testWith = async (id: string) =>
    (await planAndReadTest(t, { 'a.yaml': [...shopObjects, makeManifest(id)] })).test;
  const testWithMonitor = await testWith('monitoring.coreos.com/v1/ServiceMonitor/web');
  t.doesNotThrow(() => requireKnownKinds(testWithMonitor));
  t.throws(
    () => requireKnownKinds({ ...testWithMonitor, skipsUnknownKinds: false }),
    /add its CRD to manifests/,
  );
  await t.rejects(
    testWith('policy/v1beta1/PodDisruptionBudget/web').then(requireKnownKinds),
    /use policy\/v1$/,
  );
});

t.test('NetworkPolicies for the probe are added only if existing policies would block it', async (t) => {
  const addedPolicies = async (spec: object) => {
    const { test } = await planAndReadTest(t, {
      'a.yaml': [...shopObjects, makeManifest('networking.k8s.io/v1/NetworkPolicy/a', spec)],
    });
    return test.objects.slice(shopObjects.length + 1).map(({ metadata }) => metadata.name);
  };
  t.strictSame(await addedPolicies({ podSelector: { matchLabels: { app: 'db' } } }), []);
  t.strictSame(await addedPolicies({ policyTypes: ['Ingress', 'Egress'] }), [
    'kubelab-client-to-web',
    'kubelab-client',
  ]);
});

t.test('the host of an Ingress is probed through the ingress controller', async (t) => {
  const host = createHost(t, { 'a.yaml': [...shopObjects, ingress] });
  const text =
    'manifests: [.]\nworkload: deploy/api\nclient: { http: "http://shop.example.com/v1", body: [1] }';
  const { client } = await readFailoverTest(host.world.disk, { path: host.resolvePath('t.yaml'), text });
  t.equal(client?.service, 'api:80');
  t.has(JSON.parse(client?.template.spec?.containers[0]?.args?.[0] ?? ''), {
    via: 'kubelab-ingress.kube-system',
    method: 'POST',
    body: '[1]',
  });
});

t.test('--rate replaces the automatic rate, also in the command for a rerun', async (t) => {
  const { plan, test } = await planAndReadTest(t, { 'a.yaml': shopObjects }, { rate: 0.5 });
  t.hasStrict(plan.client, { rate: 0.5, timeout: 'auto' });
  t.strictSame(test.client?.timing, { rate: 0.5, timeoutMs: 'auto' });
  t.strictSame(appArguments({ app: 'k8s', rate: 0.5 }), ['--app', 'k8s', '--rate', '0.5']);
});

t.test('a wrong path fails in seconds, but a server may take time to start', async (t) => {
  const { test } = await planAndReadTest(t, { 'a.yaml': shopObjects });
  const problemAfter = (ms: number, message: string) =>
    probeObstacle(
      test,
      'http://web/',
      [0, ms].map((timeMs) => ({
        timeMs,
        message,
        error: classifyError(message),
        outcome: 'fail',
        latencyMs: 1,
      })),
      ms,
    );
  t.throws(() => problemAfter(5_000, 'status 404'), /--entry web:80\/PATH/);
  t.throws(() => problemAfter(5_000, 'HPE_INVALID_CONSTANT'), /--entry tcp:\/\/web:80/);
  t.match(problemAfter(30_000, 'ECONNREFUSED'), /every request/);
  t.throws(() => problemAfter(60_000, 'ECONNREFUSED'), /\(in total, 2 x refused\).*targetPort/);
});
