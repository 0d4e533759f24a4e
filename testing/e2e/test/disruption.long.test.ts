import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { listReadyPods } from '../src/echo.js';
import { until } from '../src/run.js';
import { expectNoFailures, type ServiceLoad, startServiceLoad } from '../src/service-load.js';

/** Scales and updates a Deployment, and drains and kills nodes, while clients send requests. */
const cluster = testCluster({ port: 17_043, nodes: 3 });
t.teardown(() => cluster.remove());

const nodePort = 30_280;
const replicas = 6;
const replicasMax = 30;
/**
 * How long requests may fail after a node is lost. Connections to its pods fail until the node is marked
 * unreachable, 5 to 7 s after its kubelet has exited. The limit is generous, because the machine may be busy.
 */
const outageMsMax = 15_000;
const waitOptions = { timeoutMs: 90_000 };

const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 15
      containers:
        - name: web
          image: kubelab/echo
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: web } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: ${replicas}, selector: { matchLabels: { app: web } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  type: NodePort
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080, nodePort: ${nodePort} }]
`;

let serviceUrls: readonly string[] = [];
let load: ServiceLoad;

async function listReadyPodNodes(): Promise<string[]> {
  return (await listReadyPods(cluster.kubectl(), 'web')).map(({ node }) => node);
}

t.before(async () => {
  await cluster.up();
  await cluster.untilReady();
  const kubectl = cluster.kubectl();
  await kubectl.applyText(manifest);
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=90s');
  const clusterIp = await kubectl('get', 'service', 'web', '-o=jsonpath={.spec.clusterIP}');
  serviceUrls = [`http://127.0.0.1:${nodePort}/`, `http://${clusterIp}/`];
});

async function scale(replicaCount: number): Promise<void> {
  const kubectl = cluster.kubectl();
  await kubectl('scale', 'deployment/web', `--replicas=${replicaCount}`);
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=90s');
}

t.test(
  `no request fails during a scale-up from 3 to ${replicasMax}, a rollout and a scale-down`,
  async (t) => {
    const kubectl = cluster.kubectl();
    await scale(3);
    load = startServiceLoad(serviceUrls, { clients: 100, pauseMs: 500 });
    await scale(replicasMax);
    expectNoFailures(t, load, 'during the scale-up');
    await kubectl('set', 'env', 'deployment/web', 'RELEASE=two');
    await kubectl('rollout', 'status', 'deployment/web', '--timeout=120s');
    expectNoFailures(t, load, 'during the rolling update');
    await scale(3);
    await load.stop();
    expectNoFailures(t, load, 'during the scale-down');
    t.ok(load.responseCount() > 1_000, `${load.responseCount()} requests`);
    await scale(replicas);
    load = startServiceLoad(serviceUrls, { clients: 2, pauseMs: 10 });
  },
);

t.test('a drain waits for the disruption budget, and continues when the budget allows it', async (t) => {
  const kubectl = cluster.kubectl();
  const disruptionsAllowedFlag = '-o=jsonpath={.status.disruptionsAllowed}';
  await until(
    'the budget allows no disruption',
    async () => (await kubectl('get', 'pdb', 'web', disruptionsAllowedFlag)) === '0',
    waitOptions,
  );
  const drainArgs = ['drain', 'node-2', '--ignore-daemonsets', '--delete-emptydir-data'];
  const blockedDrain = await kubectl.result([...drainArgs, '--timeout=8s']);
  t.not(blockedDrain.code, 0);
  t.match(blockedDrain.stderr, "Cannot evict pod as it would violate the pod's disruption budget");
  t.equal((await listReadyPodNodes()).length, replicas, 'nothing was evicted');

  const pendingDrain = kubectl.result([...drainArgs, '--timeout=90s']);
  await kubectl('patch', 'pdb', 'web', '--type=merge', '-p', `{"spec":{"minAvailable":${replicas - 1}}}`);
  const drainResult = await pendingDrain;
  t.equal(drainResult.code, 0, drainResult.stderr);
  t.match(drainResult.stdout, 'node/node-2 drained');
  t.notOk((await listReadyPodNodes()).includes('node-2'));
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
  expectNoFailures(t, load, 'while the node was drained');
  await kubectl('uncordon', 'node-2');
});

t.test('pods of a dead node start elsewhere, with a short interruption for clients', async (t) => {
  const kubectl = cluster.kubectl();
  await cluster.kubelab('kill', 'node-1', '--whole-node');
  const killedAtMs = performance.now();
  await until(
    'all pods are ready on the other nodes',
    async () => {
      const nodes = await listReadyPodNodes();
      return nodes.filter((node) => node !== 'node-1').length === replicas;
    },
    waitOptions,
  );
  await kubectl('wait', '--for=condition=Ready=Unknown', 'node/node-1', '--timeout=30s');
  const failures = load.failures();
  const msSinceKill = failures.map(({ endedMs }) => Math.round(endedMs - killedAtMs));
  const timeline = failures.map(({ what }, index) => `${msSinceKill[index]} ms: ${what}`).join('\n');
  t.ok(Math.max(0, ...msSinceKill) < outageMsMax, `failed after the kill:\n${timeline}`);
  t.ok(Math.max(0, ...msSinceKill) > 1_000, 'the dead pods get requests while they are endpoints');
  const failuresBefore = failures.length;

  await cluster.kubelab('start', 'node-1', '--whole-node');
  await kubectl('wait', '--for=condition=Ready', 'node/node-1', '--timeout=60s');
  await until(
    'the dead pods are gone',
    async () => (await kubectl.json('get', 'pods', '-l', 'app=web')).items().length === replicas,
    waitOptions,
  );
  await load.stop();
  t.equal(load.failures().length, failuresBefore, 'no request fails when the node returns');
});
