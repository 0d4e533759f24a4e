import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { buildAddonImages } from '../src/addon-images.js';
import { root, testCluster, unreplicatedConfig } from '../src/cluster.js';
import { curl } from '../src/http.js';
import { until } from '../src/run.js';

/**
 * Tests `kubelab addons` with real pods. conda-forge's builds of Prometheus and Traefik replace the official
 * images.
 */
// The cluster has a single apiserver, because Prometheus scrapes only one (docs/tasks/addons.md), and that
// apiserver must serve watches, so that the watch metrics have values.
const cluster = testCluster({ port: 27_843, nodes: 1, config: unreplicatedConfig });
const kubectl = cluster.kubectl();
const waitOptions = { timeoutMs: 60_000, everyMs: 500 };
const group = 'gateway.networking.k8s.io';

t.before(async () => {
  const imageLayout = await buildAddonImages();
  await cluster.up('--runtime', 'namespace');
  await cluster.kubelab('image', 'load', imageLayout);
});
t.teardown(() => cluster.remove());

function writeListFile(name: string, items: readonly object[]): string {
  const path = join(cluster.dataDirectory, name);
  writeFileSync(path, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  return path;
}

/** Stands in for a Gateway API CRD. It has no schema, and so no defaults. */
function stubCrd(kind: string) {
  const plural = kind.toLowerCase().replace(/s$/, 'se').replace(/cy$/, 'cie').concat('s');
  const version = {
    name: kind === 'ReferenceGrant' ? 'v1beta1' : 'v1',
    served: true,
    storage: true,
    subresources: { status: {} },
    schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  };
  const scope = kind === 'GatewayClass' ? 'Cluster' : 'Namespaced';
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
    spec: { group, scope, names: { kind, plural }, versions: [version] },
  };
}

const gatewayKinds =
  'GatewayClass Gateway HTTPRoute GRPCRoute TLSRoute ReferenceGrant BackendTLSPolicy'.split(' ');
const route = {
  apiVersion: `${group}/v1`,
  kind: 'HTTPRoute',
  metadata: { name: 'shop' },
  spec: {
    parentRefs: [{ group, kind: 'Gateway', name: 'traefik', namespace: 'kube-system' }],
    rules: [
      {
        matches: [{ path: { type: 'PathPrefix', value: '/shop' } }],
        backendRefs: [{ group: '', kind: 'Service', name: 'web', port: 8080, weight: 1 }],
      },
    ],
  },
};

/** Enables an add-on and returns its URL. */
const enableAddon = async (...args: readonly string[]) =>
  /is ready: (http\S+)/.exec(await cluster.kubelab('addons', 'enable', ...args, '--timeout=2m'))?.[1];
const listAddons = async () => JSON.parse(await cluster.kubelab('addons', 'list', '-o', 'json'));
const objectNames = async (...args: readonly string[]) => (await kubectl('get', ...args, '-o=name')).trim();

t.test("`addons enable` and `addons disable` leave a user's object with the same name alone", async (t) => {
  await kubectl('create', 'configmap', 'prometheus', '-n', 'kube-system');
  const { code, stderr } = await cluster.kubelabResult('addons', 'enable', 'prometheus');
  t.equal(code, 1);
  t.match(stderr, 'ConfigMap kube-system/prometheus already exists and is not part of the add-on');
  t.match(await cluster.kubelab('addons', 'disable', 'prometheus'), 'already disabled');
  await kubectl('delete', 'configmap', 'prometheus', '-n', 'kube-system');
});

t.test('Traefik serves an HTTPRoute, and Prometheus scrapes it and the cluster', async (t) => {
  await kubectl('create', 'deployment', 'web', '--image=kubelab/echo');
  await kubectl('expose', 'deployment', 'web', '--port=8080');
  await kubectl('apply', '-f', join(root, 'deploy/addons/prometheus.yaml'));
  const gatewayUrl = await enableAddon(
    'traefik',
    '--definitions',
    writeListFile('gateway.json', gatewayKinds.map(stubCrd)),
  );
  // Earlier releases published Prometheus.
  await kubectl('patch', 'service', 'prometheus', '-n', 'kube-system', '-p={"spec":{"type":"NodePort"}}');
  t.match(
    await cluster.kubelab('addons', 'enable', 'prometheus', '--timeout=2m'),
    'while you run: kubectl port-forward -n kube-system service/prometheus 9090\n',
  );
  const service = await kubectl.json('get', 'service', 'prometheus', '-n', 'kube-system');
  t.strictSame([service.at('spec.type'), service.at('spec.ports.0.nodePort')], ['ClusterIP', undefined]);
  const prometheusPath = '/api/v1/namespaces/kube-system/services/prometheus:http/proxy';
  await kubectl('apply', '-f', writeListFile('route.json', [route]));
  await until(
    'the route works',
    async () => (await curl(`${gatewayUrl}/shop`)).body.includes('web-'),
    waitOptions,
  );
  t.equal((await curl(`${gatewayUrl}/other`)).code, 404);

  const query = async (expression: string): Promise<unknown[]> =>
    JSON.parse(
      await kubectl('get', '--raw', `${prometheusPath}/api/v1/query?query=${encodeURIComponent(expression)}`),
    ).data.result;
  const dashboards = ['apiserver', 'nodes'].map((name) =>
    readFileSync(join(root, `deploy/monitoring/grafana/boards/kubelab-${name}.json`), 'utf8'),
  );
  const panelQueries = [...dashboards.join().matchAll(/"expr": (".*")/g)].map(([, expression = '']) =>
    JSON.parse(expression),
  );
  t.ok(panelQueries.length > 10);
  for (const expression of [
    ...panelQueries,
    'traefik_config_reloads_total{job="pods"}',
    'up{job="kubelet-cadvisor"}',
  ])
    await until(`${expression} has a result`, async () => (await query(expression)).length > 0, waitOptions);
  await until('no target is down', async () => (await query('up == 0')).length === 0, waitOptions);
});

t.test('`addons enable` says why an add-on is not ready', async (t) => {
  await cluster.kubelab('addons', 'enable', 'grafana', '--no-wait');
  await until(
    'the pull has failed',
    async () => /failed to pull/.test((await listAddons())[1].reasons),
    waitOptions,
  );
  const { code, stderr } = await cluster.kubelabResult('addons', 'enable', 'grafana', '--timeout=0s');
  t.equal(code, 1);
  t.match(stderr, /grafana is not ready .* 0 of 1 pods ready: grafana-.*failed to pull.*grafana\/grafana/);
  t.match(await listAddons(), [
    { name: 'prometheus', state: 'ready', everRun: true },
    { name: 'grafana', state: 'not ready', everRun: false },
    { name: 'logs', state: 'disabled' },
    { name: 'traefik', state: 'ready', images: ['traefik:v3.7.1'] },
  ]);
});

t.test("`addons disable` removes the add-ons, and a user's routes only on request", async (t) => {
  const disableAddon = (name: string) => cluster.kubelab('addons', 'disable', name);
  const [traefikOutput] = await Promise.all(['traefik', 'prometheus', 'grafana'].map(disableAddon));
  t.match(traefikOutput, 'CRDs were kept for HTTPRoute default/shop');
  t.equal(await objectNames('httproutes,gateways,gatewayclasses', '-A'), `httproute.${group}/shop`);
  await cluster.kubelab('addons', 'disable', 'traefik', '--delete-routes');
  const resourceTypes =
    'all,configmaps,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings,crds';
  t.equal(await objectNames(resourceTypes, '-A', '-l', 'kubelab.dev/addon'), '');
});
