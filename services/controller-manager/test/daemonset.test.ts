import { type ControllerRevision, type DaemonSet, nodeKind, type Pod, podKind } from '@kubelab/api';
import t from 'tap';
import { controllerRevisionKind, daemonSetKind } from '../src/kinds.js';
import { makePodTemplate, type PodBehavior, TestCluster } from './harness.js';

const labels = { app: 'agent' };
const makeDaemonSet = (overrides: object = {}, spec: Record<string, unknown> = {}): DaemonSet => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace: 'default' },
  spec: { selector: { matchLabels: labels }, template: makePodTemplate(labels, spec), ...overrides },
});
const nodes = ['node-1', 'node-2', 'node-3'];
const startCluster = (
  t: Parameters<typeof TestCluster.start>[0],
  podBehavior: (pod: Pod) => PodBehavior = () => ({ readyAfterMs: 1_000 }),
) => TestCluster.start(t, { controllers: ['daemonset', 'garbage-collector'], nodes, podBehavior });
const getStatus = async (cluster: TestCluster) =>
  (await cluster.get<DaemonSet>(daemonSetKind, 'agent')).status;
const imageOf = (pod: Pod) => pod.spec?.containers[0]?.image;
const imagePatch = (name: string) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image: name }] } } },
});
const listPodNodes = async (cluster: TestCluster) =>
  (await cluster.listPods()).map((pod) => pod.spec?.nodeName).sort();

t.test('a DaemonSet has one pod per node, with affinity and tolerations for node problems', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(daemonSetKind, makeDaemonSet());
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  t.strictSame(await listPodNodes(cluster), nodes);
  t.match(await getStatus(cluster), {
    desiredNumberScheduled: 3,
    currentNumberScheduled: 3,
    updatedNumberScheduled: 3,
    numberAvailable: 3,
    numberMisscheduled: 0,
  });
  const tolerations = (await cluster.listPods())[0]?.spec?.tolerations ?? [];
  for (const key of [
    'not-ready',
    'unreachable',
    'disk-pressure',
    'memory-pressure',
    'pid-pressure',
    'unschedulable',
  ])
    t.ok(
      tolerations.some(
        (toleration) => toleration.key === `node.kubernetes.io/${key}` && toleration.operator === 'Exists',
      ),
      key,
    );
  await cluster.addNode('node-4');
  await cluster.waitUntil('the new node has a pod', async () =>
    (await listPodNodes(cluster)).includes('node-4'),
  );
  t.strictSame(cluster.errors, []);
});

t.test('taints and selectors restrict nodes; NoExecute evicts pods, NoSchedule does not', async (t) => {
  const cluster = await startCluster(t);
  const taintPatch = (effect: string) => ({ spec: { taints: [{ key: 'dedicated', value: 'gpu', effect }] } });
  await cluster.patch(nodeKind, 'node-1', taintPatch('NoSchedule'));
  await cluster.patch(nodeKind, 'node-2', { spec: { unschedulable: true } });
  await cluster.create(daemonSetKind, makeDaemonSet());
  await cluster.waitUntil('two pods are ready', async () => (await getStatus(cluster))?.numberReady === 2);
  t.strictSame(await listPodNodes(cluster), ['node-2', 'node-3'], 'a cordoned node has its daemon');
  await cluster.patch(nodeKind, 'node-2', taintPatch('NoSchedule'));
  await cluster.waitUntil('misscheduled', async () => (await getStatus(cluster))?.numberMisscheduled === 1);
  t.strictSame(await listPodNodes(cluster), ['node-2', 'node-3']);
  await cluster.patch(nodeKind, 'node-2', taintPatch('NoExecute'));
  await cluster.waitUntil(
    'the pod on node-2 is evicted',
    async () => (await listPodNodes(cluster)).join() === 'node-3',
  );
  await cluster.patch(nodeKind, 'node-3', { metadata: { labels: { disk: 'ssd' } } });
  await cluster.patch(daemonSetKind, 'agent', {
    spec: { template: { spec: { nodeSelector: { disk: 'hdd' } } } },
  });
  await cluster.waitUntil(
    'no node matches the selector',
    async () => (await listPodNodes(cluster)).length === 0,
  );
  t.equal((await getStatus(cluster))?.desiredNumberScheduled, 0);
});

t.test('during a rolling update, never more than maxUnavailable pods are missing', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(daemonSetKind, makeDaemonSet());
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  await cluster.patch(daemonSetKind, 'agent', imagePatch('node:2'));
  let fewestReady = 3;
  await cluster.waitUntil('all new', async () => {
    const currentStatus = await getStatus(cluster);
    if (currentStatus?.observedGeneration === 2)
      fewestReady = Math.min(fewestReady, currentStatus.numberReady);
    return currentStatus?.updatedNumberScheduled === 3 && currentStatus.numberAvailable === 3;
  });
  t.equal(fewestReady, 2, 'only one pod is unavailable at a time');
  t.strictSame((await cluster.listPods()).map(imageOf), ['node:2', 'node:2', 'node:2']);
  const revisions = await cluster.list<ControllerRevision>(controllerRevisionKind);
  t.strictSame(revisions.map(({ revision }) => revision).sort(), [1, 2]);
});

t.test('with maxSurge, the old daemon pod is deleted only when the new pod is ready', async (t) => {
  const cluster = await startCluster(t);
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  await cluster.create(daemonSetKind, makeDaemonSet({ updateStrategy }));
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  await cluster.patch(daemonSetKind, 'agent', imagePatch('node:2'));
  let fewestReady = 3;
  let mostPods = 0;
  await cluster.waitUntil('all new', async () => {
    const currentStatus = await getStatus(cluster);
    fewestReady = Math.min(fewestReady, currentStatus?.numberAvailable ?? 0);
    const pods = await cluster.listPods();
    mostPods = Math.max(mostPods, pods.length);
    return pods.length === 3 && pods.every((pod) => imageOf(pod) === 'node:2');
  });
  t.equal(fewestReady, 3, 'three pods are available throughout');
  t.ok(mostPods >= 4 && mostPods <= 5, `${mostPods} at once`);
});

t.test('OnDelete replaces no pods; a rolling update to a broken image stops at maxUnavailable', async (t) => {
  const cluster = await startCluster(t, (pod) => (imageOf(pod) === 'bad' ? {} : { readyAfterMs: 500 }));
  await cluster.create(daemonSetKind, makeDaemonSet({ updateStrategy: { type: 'OnDelete' } }));
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  await cluster.patch(daemonSetKind, 'agent', imagePatch('bad'));
  await cluster.advance(10_000);
  t.strictSame((await cluster.listPods()).map(imageOf), ['node:1', 'node:1', 'node:1']);
  await cluster.patch(daemonSetKind, 'agent', { spec: { updateStrategy: { type: 'RollingUpdate' } } });
  await cluster.advance(30_000);
  t.equal((await cluster.listPods()).filter((pod) => imageOf(pod) === 'bad').length, 1);
  t.equal((await getStatus(cluster))?.numberReady, 2);
});

t.test('a daemon pod that terminated is replaced, with growing delays', async (t) => {
  const cluster = await startCluster(t, () => ({ readyAfterMs: 100, exitAfterMs: 200, exitCode: 1 }));
  await cluster.create(daemonSetKind, makeDaemonSet());
  await cluster.advance(60_000);
  const createdCount = new Set(cluster.podHistory.map((pod) => pod.metadata.uid)).size;
  t.ok(createdCount >= 9 && createdCount <= 24, `${createdCount} pods in a minute on three nodes`);
  t.match(
    (await cluster.events('FailedDaemonPod'))[0],
    /Found failed daemon pod default\/agent-.* on node node-\d, will try to kill it/,
  );
});

t.test('if a node has two daemon pods, the newer pod is deleted', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(daemonSetKind, makeDaemonSet());
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  await cluster.advance(2_000);
  const spec = { containers: [{ name: 'main', image: 'node:1' }], nodeName: 'node-1' };
  await cluster.create(podKind, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'second', namespace: 'default', labels },
    spec,
  });
  await cluster.waitUntil(
    'the duplicate pod is deleted',
    async () => !(await cluster.listPods()).some(({ metadata }) => metadata.name === 'second'),
  );
  t.equal((await cluster.listPods()).length, 3);
});

t.test('during a surge, a node counts as updated only after its old pod is gone', async (t) => {
  const cluster = await startCluster(t, (pod) => (imageOf(pod) === 'bad' ? {} : { readyAfterMs: 10 }));
  const updateStrategy = { rollingUpdate: { maxSurge: 2, maxUnavailable: 0 } };
  await cluster.create(daemonSetKind, makeDaemonSet({ updateStrategy }));
  await cluster.waitUntil('3 ready', async () => (await getStatus(cluster))?.numberReady === 3);
  // Of two pods that were created in the same second, the random name decides which is the older one.
  await cluster.advance(1_000);
  await cluster.patch(daemonSetKind, 'agent', imagePatch('bad'));
  await cluster.advance(5_000);
  const { updatedNumberScheduled = 0, numberReady } = (await getStatus(cluster)) ?? {};
  t.strictSame([(await cluster.listPods()).length, updatedNumberScheduled, numberReady], [5, 0, 3]);
});

t.test('a revision and a pod stored by an earlier kubelab release trigger no rollout', async (t) => {
  const env = [{ name: 'CPU', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } }];
  const containers = [{ name: 'main', image: 'node:1', env }];
  const beforeControllers = async (cluster: TestCluster) => {
    const { spec } = await cluster.create(daemonSetKind, makeDaemonSet({}, { containers }));
    const legacyTemplateJson = JSON.stringify(spec?.template, (key, value) =>
      key === 'divisor' ? undefined : value,
    );
    const metadata = {
      name: 'agent-old',
      namespace: 'default',
      labels: { ...labels, 'controller-revision-hash': 'old' },
    };
    const data = { spec: { template: { ...JSON.parse(legacyTemplateJson), $patch: 'replace' } } };
    await cluster.create(controllerRevisionKind, {
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata,
      data,
      revision: 1,
    });
    await cluster.create(podKind, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers, nodeName: 'node-1' },
    });
  };
  const cluster = await TestCluster.start(t, { controllers: ['daemonset'], beforeControllers });
  await cluster.advance(2_000);
  t.equal((await getStatus(cluster))?.updatedNumberScheduled, 1);
  t.equal((await cluster.list(controllerRevisionKind)).length, 1);
  t.strictSame(await cluster.events(), []);
});
