import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import { waitTimeoutMs, writeClusterIpEcho } from '../src/echo.js';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { fetchHelmAndKubectl, fetchPrometheus, requirePythonClient } from '../src/foreign-clients.js';
import { curl } from '../src/http.js';
import { mustRun, runInBackground, until } from '../src/run.js';

/**
 * Tests the API with clients that share no code with kubelab: Helm, Kubernetes' Python client, and
 * Prometheus.
 */
const cluster = embeddedCluster({ nodes: 1 });
const folder = mkdtempSync(join(tmpdir(), 'kubelab-clients-'));

t.before(() => cluster.up());
t.teardown(async () => {
  await cluster.remove();
  rmSync(folder, { recursive: true, force: true });
});

function writeTempFile(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const chartFiles = {
  'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 0.1.0\nappVersion: "1"\n',
  'values.yaml': 'replicas: 1\ngreeting: hello\n',
  'templates/deployment.yaml': `
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ .Release.Name }}, labels: { release: {{ .Release.Name }} } }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app: {{ .Release.Name }} } }
  template:
    metadata: { labels: { app: {{ .Release.Name }} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: kubelab/echo
          envFrom: [{ configMapRef: { name: {{ .Release.Name }} } }]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 1 }
`,
  'templates/config.yaml': `
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ .Release.Name }} }
data: { GREETING: {{ .Values.greeting | quote }}, VERSION: {{ .Capabilities.KubeVersion.Version | quote }} }
`,
  'templates/service.yaml': `
apiVersion: v1
kind: Service
metadata: { name: {{ .Release.Name }} }
spec: { selector: { app: {{ .Release.Name }} }, ports: [{ port: 80, targetPort: http }] }
`,
  'templates/test.yaml': `
apiVersion: v1
kind: Pod
metadata: { name: {{ .Release.Name }}-test, annotations: { helm.sh/hook: test } }
spec:
  restartPolicy: Never
  containers: [{ name: test, image: busybox, command: [sh, -c, 'test -n "$KUBERNETES_SERVICE_HOST"'] }]
`,
};

t.test('Helm installs, upgrades, rolls back, tests and uninstalls a chart', async (t) => {
  const helmPath = join(await fetchHelmAndKubectl(), 'helm/helm');
  const env = { KUBECONFIG: cluster.kubeconfig, HOME: folder };
  const helm = (...args: readonly string[]) => mustRun(helmPath, args, { env, timeoutMs: 120_000 });
  for (const [name, text] of Object.entries(chartFiles)) writeTempFile(`shop/${name}`, text);
  const chartDirectory = join(folder, 'shop');
  const kubectl = cluster.kubectl();
  const getReadyReplicas = () => kubectl('get', 'deployment', 'shop', '-o=jsonpath={.status.readyReplicas}');
  const getGreeting = () => kubectl('get', 'configmap', 'shop', '-o=jsonpath={.data.GREETING}');

  t.match(await helm('install', 'shop', chartDirectory, '--wait', '--timeout=60s'), /STATUS: deployed/);
  t.equal(await getReadyReplicas(), '1');
  t.match(await helm('test', 'shop', '--timeout=60s'), /Phase: +Succeeded/);
  await helm('upgrade', 'shop', chartDirectory, '--set=replicas=2,greeting=bye', '--wait', '--timeout=60s');
  t.strictSame([await getReadyReplicas(), await getGreeting()], ['2', 'bye']);
  await helm('rollback', 'shop', '1', '--wait', '--timeout=60s');
  t.equal(await getGreeting(), 'hello');
  const history: unknown = JSON.parse(await helm('history', 'shop', '-o', 'json'));
  t.match(history, [{ status: 'superseded' }, { status: 'superseded' }, { status: 'deployed' }]);
  await helm('uninstall', 'shop', '--wait', '--timeout=60s');
  t.match((await kubectl.result(['get', 'deployment', 'shop'])).stderr, /NotFound/);
  t.equal((await helm('list', '-q')).trim(), '');
});

t.test('Kubernetes’ Python client lists, watches, runs commands, reads logs and applies', async (t) => {
  const python = await requirePythonClient();
  const scriptPath = writeTempFile(
    'client.py',
    `
import json
from kubernetes import client, config, utils, watch
from kubernetes.stream import stream

config.load_kube_config()
core = client.CoreV1Api()
utils.create_from_yaml(client.ApiClient(), '${writeClusterIpEcho(folder)}')
seen = set()
for event in watch.Watch().stream(core.list_namespaced_pod, 'default', label_selector='app=echo', timeout_seconds=60):
    pod = event['object']
    if pod.status.phase == 'Running' and pod.status.pod_ip:
        seen.add(pod.metadata.name)
    if len(seen) == 3:
        break
print('watched', len(seen))
pods = core.list_namespaced_pod('default', label_selector='app=echo', limit=2)
print('listed', len(pods.items), 'and more' if pods.metadata._continue else '')
name = pods.items[0].metadata.name
print('exec', stream(core.connect_get_namespaced_pod_exec, name, 'default', command=['sh', '-c', 'echo $((6 * 7))'],
                     stderr=True, stdin=False, stdout=True, tty=False).strip())
print('logs', 'listens' in core.read_namespaced_pod_log(name, 'default'))
body = {'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': {'name': 'applied'}, 'data': {'a': 'b'}}
api = client.ApiClient()
applied = api.call_api('/api/v1/namespaces/default/configmaps/applied', 'PATCH', body=json.dumps(body), response_type='V1ConfigMap',
                       header_params={'Content-Type': 'application/apply-patch+yaml', 'Accept': 'application/json'},
                       query_params=[('fieldManager', 'python')], auth_settings=['BearerToken'])[0]
print('applied', applied.data, applied.metadata.managed_fields[0].manager)
try:
    core.read_namespaced_config_map('nothing', 'default')
except client.ApiException as error:
    print('error', error.status, error.reason)
`,
  );
  const output = await mustRun(python, [scriptPath], {
    env: { KUBECONFIG: cluster.kubeconfig },
    timeoutMs: 120_000,
  });
  t.strictSame(output.trim().split('\n'), [
    'watched 3',
    'listed 2 and more',
    'exec 42',
    'logs True',
    "applied {'a': 'b'} python",
    'error 404 Not Found',
  ]);
});

t.test(
  'Prometheus discovers nodes, Services, endpoints, pods and Ingresses, and follows changes',
  async (t) => {
    const kubectl = cluster.kubectl();
    const kubectlInNamespace = (...args: readonly string[]) => kubectl('-n', 'watched', ...args);
    await kubectl('create', 'namespace', 'watched');
    await kubectlInNamespace('apply', '-f', writeClusterIpEcho(folder));
    await kubectlInNamespace('create', 'ingress', 'echo', '--rule=echo.localhost/=echo:80');
    // For the role `endpointslice`, Prometheus 2.34 needs an API version that Kubernetes 1.25 has removed, so
    // that role is not tested.
    const roles = ['endpoints', 'ingress', 'node', 'pod', 'service'];
    const scrapeJobs = roles.map((role) => ({
      job_name: role,
      kubernetes_sd_configs: [
        { role, kubeconfig_file: cluster.kubeconfig, namespaces: { names: ['watched'] } },
      ],
      // Dropped targets are listed, but not scraped.
      relabel_configs: [{ source_labels: ['__address__'], regex: '.*', action: 'drop' }],
    }));
    const address = '127.0.0.1:19090';
    const prometheus = runInBackground(await fetchPrometheus(), [
      `--config.file=${writeTempFile('prometheus.yml', JSON.stringify({ scrape_configs: scrapeJobs }))}`,
      `--storage.tsdb.path=${join(folder, 'series')}`,
      `--web.listen-address=${address}`,
    ]);
    t.teardown(() => prometheus.stop());
    const untilTargetsDiscovered = (expectedCounts: Readonly<Record<string, number>>) =>
      until(
        `Prometheus has found ${JSON.stringify(expectedCounts)}`,
        async () => {
          const { data } = JSON.parse((await curl(`http://${address}/api/v1/targets`)).body);
          const targets: Record<string, string>[] = data.droppedTargets.map(
            (target: { discoveredLabels: object }) => target.discoveredLabels,
          );
          const hasExpectedCount = (role: string) =>
            targets.filter(({ job }) => job === role).length === expectedCounts[role];
          if (roles.every(hasExpectedCount)) return targets;
          throw new Error(`it has ${targets.map(({ job }) => job).sort()}; ${prometheus.output().stderr}`);
        },
        { timeoutMs: waitTimeoutMs, everyMs: 500 },
      );
    await kubectlInNamespace('rollout', 'status', 'deployment/echo', '--timeout=60s');
    const constantCounts = { ingress: 1, node: 1, service: 1 };
    const targets = await untilTargetsDiscovered({ ...constantCounts, endpoints: 3, pod: 3 });
    const podIps = await kubectlInNamespace('get', 'pods', '-o=jsonpath={.items[*].status.podIP}');
    t.strictSame(
      targets.flatMap((target) => (target.job === 'pod' ? [target.__address__] : [])).sort(),
      podIps
        .split(' ')
        .map((ip) => `${ip}:8080`)
        .sort(),
    );
    t.match(
      targets.find(({ job }) => job === 'endpoints'),
      { __meta_kubernetes_service_name: 'echo', __meta_kubernetes_pod_node_name: 'node-1' },
    );
    await kubectlInNamespace('scale', 'deployment/echo', '--replicas=1');
    await untilTargetsDiscovered({ ...constantCounts, endpoints: 1, pod: 1 });
    t.notMatch(prometheus.output().stderr, /level=error/);
  },
);
