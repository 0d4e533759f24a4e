import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { detectClusterIpHttpPort } from '../src/low-ports.js';
import { until } from '../src/run.js';
import { expectNoFailures, type ServiceLoad, startServiceLoad } from '../src/service-load.js';

/** With a readiness probe and a preStop hook, a rollout must not make any request to the Service fail. */
const cluster = embeddedCluster({ nodes: 2 });
t.teardown(() => cluster.remove());

const nodePort = 30_180;
const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 8
  strategy: { rollingUpdate: { maxSurge: 2, maxUnavailable: 0 } }
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 20
      containers:
        - name: web
          image: kubelab/echo
          env: [{ name: RELEASE, value: one }]
          ports: [{ containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1 }
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  type: NodePort
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080, nodePort: ${nodePort} }]
`;

let load: ServiceLoad;

t.before(async () => {
  await cluster.up();
});

t.test('eight replicas come up and start receiving load at the NodePort and the ClusterIP', async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl.applyText(manifest);
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=90s');
  t.equal((await kubectl.json('get', 'deployment', 'web')).at('status.readyReplicas'), 8);
  const clusterIp = await kubectl('get', 'service', 'web', '-o=jsonpath={.spec.clusterIP}');
  const urls = [`http://127.0.0.1:${nodePort}/`, `http://${clusterIp}:${await detectClusterIpHttpPort()}/`];
  load = startServiceLoad(urls, { clients: 2, pauseMs: 30 });
});

t.test('no request fails during a rolling update and its rollback', async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl('set', 'env', 'deployment/web', 'RELEASE=two');
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=120s');
  expectNoFailures(t, load, 'during the rolling update');
  await kubectl('rollout', 'undo', 'deployment/web');
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=120s');
  expectNoFailures(t, load, 'during the undo');
});

t.test('no request fails while scaling down to two replicas and up again', async (t) => {
  const kubectl = cluster.kubectl();
  for (const replicas of ['2', '8']) {
    await kubectl('scale', 'deployment/web', `--replicas=${replicas}`);
    await kubectl('rollout', 'status', 'deployment/web', '--timeout=120s');
  }
  expectNoFailures(t, load, 'during scaling');
});

t.test('a rollout with a missing image exceeds its progress deadline, and can be rolled back', async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl('patch', 'deployment', 'web', '-p={"spec":{"progressDeadlineSeconds":10}}');
  await kubectl('set', 'image', 'deployment/web', 'web=no-such-image:1');
  const status = await kubectl.result(['rollout', 'status', 'deployment/web', '--timeout=60s']);
  t.not(status.code, 0);
  t.match(status.stderr, 'deployment "web" exceeded its progress deadline');
  const progressReasonFlag = '-o=jsonpath={.status.conditions[?(@.type=="Progressing")].reason}';
  t.equal(await kubectl('get', 'deployment', 'web', progressReasonFlag), 'ProgressDeadlineExceeded');
  const availableReplicas = await kubectl(
    'get',
    'deployment',
    'web',
    '-o=jsonpath={.status.availableReplicas}',
  );
  t.equal(availableReplicas, '8', 'the old pods stay available');
  await kubectl('patch', 'deployment', 'web', '-p={"spec":{"progressDeadlineSeconds":600}}');
  await kubectl('rollout', 'undo', 'deployment/web');
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
  const imagesFlag = '-o=jsonpath={.items[*].spec.containers[0].image}';
  const listPodImages = async () => (await kubectl('get', 'pods', '-l', 'app=web', imagesFlag)).split(' ');
  // `rollout status` does not wait for pods that are being deleted.
  await until('the broken pods are gone', async () => !(await listPodImages()).includes('no-such-image:1'), {
    timeoutMs: 60_000,
  });
  await load.stop();
  expectNoFailures(t, load, 'while the rollout was stuck and undone');
  t.ok(load.responseCount() > 300, `${load.responseCount()} requests`);
});
