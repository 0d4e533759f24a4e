import { type Pod, podKind, type ReplicaSet, type ReplicationController, replicaSetKind } from '@kubelab/api';
import t from 'tap';
import { replicationControllerKind } from '../src/kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const labels = { app: 'web' };
const makeReplicaSet = (name: string, replicas: number, overrides: object = {}): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name, namespace: 'default' },
  spec: { replicas, selector: { matchLabels: labels }, template: makePodTemplate(labels), ...overrides },
});
const makeBarePod = (name: string, overrides: Partial<Pod['metadata']> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', labels, ...overrides },
  spec: { containers: [{ name: 'main', image: 'node:1' }] },
});
const startCluster = (t: Parameters<typeof TestCluster.start>[0]) =>
  TestCluster.start(t, {
    controllers: ['replicaset', 'replicationcontroller'],
    podBehavior: () => ({ readyAfterMs: 500 }),
  });

t.test('a ReplicaSet creates its pods once, counts them, and reports them in its status', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(replicaSetKind, makeReplicaSet('web', 3));
  await cluster.waitUntil('3 available', async () => {
    const { status } = await cluster.get<ReplicaSet>(replicaSetKind, 'web');
    return status?.availableReplicas === 3;
  });
  const { status } = await cluster.get<ReplicaSet>(replicaSetKind, 'web');
  t.match(status, { replicas: 3, readyReplicas: 3, fullyLabeledReplicas: 3, observedGeneration: 1 });
  const uids = new Set(cluster.podHistory.map((pod) => pod.metadata.uid));
  t.equal(uids.size, 3, 'no extra pod was created');
  const [pod] = await cluster.listPods();
  t.match(pod?.metadata.ownerReferences, [
    { kind: 'ReplicaSet', name: 'web', controller: true, blockOwnerDeletion: true },
  ]);
  t.match((await cluster.events('SuccessfulCreate'))[0], /^SuccessfulCreate: Created pod: web-/);
  await cluster.patch(replicaSetKind, 'web', { spec: { replicas: 1 } });
  await cluster.waitUntil('1 left', async () => (await cluster.listPods()).length === 1);
  t.match((await cluster.events('SuccessfulDelete'))[0], /^SuccessfulDelete: Deleted pod: web-/);
  t.strictSame(cluster.errors, []);
});

t.test('matching pods are adopted; pods that no longer match are released and replaced', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(podKind, makeBarePod('orphan'));
  await cluster.create(replicaSetKind, makeReplicaSet('web', 2));
  await cluster.waitUntil('2 pods', async () => (await cluster.listPods()).length === 2);
  const adoptedPod = await cluster.get<Pod>(podKind, 'orphan');
  t.match(adoptedPod.metadata.ownerReferences, [{ kind: 'ReplicaSet', name: 'web', controller: true }]);
  await cluster.patch(podKind, 'orphan', { metadata: { labels: { app: 'debug' } } });
  await cluster.waitUntil('a third pod', async () => (await cluster.listPods()).length === 3);
  await cluster.advance(1_000);
  t.strictSame((await cluster.get<Pod>(podKind, 'orphan')).metadata.ownerReferences ?? [], []);
  t.equal((await cluster.listPods()).length, 3);
});

t.test('a failed pod is replaced; pods of other owners are ignored', async (t) => {
  const cluster = await startCluster(t);
  const otherOwner = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'd', uid: 'u', controller: true };
  await cluster.create(podKind, makeBarePod('theirs', { ownerReferences: [otherOwner] }));
  await cluster.create(replicaSetKind, makeReplicaSet('web', 1));
  await cluster.waitUntil(
    'the ReplicaSet creates a pod',
    async () => (await cluster.listPods()).length === 2,
  );
  const ownedPod = (await cluster.listPods()).find(({ metadata }) => metadata.name !== 'theirs');
  await cluster.patch(podKind, ownedPod?.metadata.name ?? '', { status: { phase: 'Failed' } }, 'status');
  await cluster.waitUntil('replaced', async () => (await cluster.listPods()).length === 3);
  t.match((await cluster.get<Pod>(podKind, 'theirs')).metadata.ownerReferences, [{ uid: 'u' }]);
});

t.test('failed pod creation sets ReplicaFailure, records an Event and backs off', async (t) => {
  let attempts = 0;
  let isQuotaFull = true;
  const rejectRequest = ({ method, path }: { method: string; path: string }) => {
    if (method !== 'POST' || !path.endsWith('/pods')) return undefined;
    attempts += 1;
    return isQuotaFull ? `pods "web-${attempts}" is forbidden: exceeded quota` : undefined;
  };
  const cluster = await TestCluster.start(t, { controllers: ['replicaset'], rejectRequest });
  await cluster.create(replicaSetKind, makeReplicaSet('web', 100));
  const readConditions = async () =>
    (await cluster.get<ReplicaSet>(replicaSetKind, 'web')).status?.conditions;
  await cluster.waitUntil('the set has a condition', async () => (await readConditions()) !== undefined);
  t.match(await readConditions(), [
    { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: /exceeded quota/ },
  ]);
  await cluster.advance(10_000);
  t.ok(attempts < 30, `${attempts} attempts, not 100 each time`);
  t.match((await cluster.events('FailedCreate'))[0], /^FailedCreate: Error creating: pods "web-1" is/);
  isQuotaFull = false;
  await cluster.waitUntil('all pods are created', async () => (await cluster.listPods()).length === 100);
  await cluster.waitUntil('the condition is gone', async () => (await readConditions()) === undefined);
});

t.test('minReadySeconds: a ready pod is not available yet', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(replicaSetKind, makeReplicaSet('web', 1, { minReadySeconds: 30 }));
  const readStatus = async () => (await cluster.get<ReplicaSet>(replicaSetKind, 'web')).status;
  await cluster.waitUntil('ready', async () => (await readStatus())?.readyReplicas === 1);
  t.not((await readStatus())?.availableReplicas, 1);
  await cluster.advance(29_000);
  t.not((await readStatus())?.availableReplicas, 1);
  await cluster.advance(3_000);
  t.equal((await readStatus())?.availableReplicas, 1);
});

t.test('a ReplicationController works like a ReplicaSet, with a simple selector', async (t) => {
  const cluster = await startCluster(t);
  const replicationController: ReplicationController = {
    apiVersion: 'v1',
    kind: 'ReplicationController',
    metadata: { name: 'old', namespace: 'default' },
    spec: { replicas: 2, selector: labels, template: makePodTemplate(labels) },
  };
  await cluster.create(replicationControllerKind, replicationController);
  await cluster.waitUntil('2 ready', async () => {
    const { status } = await cluster.get<ReplicationController>(replicationControllerKind, 'old');
    return status?.readyReplicas === 2;
  });
  t.match(
    (await cluster.listPods()).map(({ metadata }) => metadata.ownerReferences?.[0]?.kind),
    ['ReplicationController', 'ReplicationController'],
  );
  t.strictSame(cluster.errors, []);
});
