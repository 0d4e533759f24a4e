import { type Deployment, deploymentKind, type Pod, type ReplicaSet, replicaSetKind } from '@kubelab/api';
import t from 'tap';
import { makePodTemplate, type PodBehavior, TestCluster } from './harness.js';

const labels = { app: 'web' };
const makeDeployment = (replicas: number, overrides: object = {}): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: { replicas, selector: { matchLabels: labels }, template: makePodTemplate(labels), ...overrides },
});
const imageOf = (pod: Pod) => pod.spec?.containers[0]?.image;
const imagePatch = (name: string) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image: name }] } } },
});
/** By default, pods become ready after a second, except those with the image `bad`. */
const startCluster = (
  t: Parameters<typeof TestCluster.start>[0],
  podBehavior: (pod: Pod) => PodBehavior = (pod) => (imageOf(pod) === 'bad' ? {} : { readyAfterMs: 1_000 }),
) =>
  TestCluster.start(t, {
    controllers: ['deployment', 'replicaset', 'garbage-collector'],
    nodes: ['node-1', 'node-2'],
    podBehavior,
  });
const getDeployment = (cluster: TestCluster) => cluster.get<Deployment>(deploymentKind, 'web');
const getStatus = async (cluster: TestCluster) => (await getDeployment(cluster)).status;
const getProgressing = async (cluster: TestCluster) =>
  (await getStatus(cluster))?.conditions?.find((condition) => condition.type === 'Progressing');
const listReplicaSets = (cluster: TestCluster) => cluster.list<ReplicaSet>(replicaSetKind);
const isRolledOut = async (cluster: TestCluster) => {
  const { metadata, spec, status: currentStatus } = await getDeployment(cluster);
  const desiredReplicas = spec?.replicas ?? 1;
  return (
    currentStatus?.observedGeneration === metadata.generation &&
    currentStatus?.updatedReplicas === desiredReplicas &&
    currentStatus.replicas === desiredReplicas &&
    currentStatus.availableReplicas === desiredReplicas
  );
};

t.test('a rollout respects maxSurge and maxUnavailable, and reports its progress', async (t) => {
  const cluster = await startCluster(t);
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } };
  await cluster.create(deploymentKind, makeDeployment(5, { strategy }));
  await cluster.waitUntil('5 available', () => isRolledOut(cluster));
  t.match(await getProgressing(cluster), {
    status: 'True',
    reason: 'NewReplicaSetAvailable',
    message: /^ReplicaSet "web-\w+" has successfully progressed\.$/,
  });
  await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
  let [fewestAvailable, mostPods] = [5, 5];
  await cluster.waitUntil('rolled', async () => {
    const currentStatus = await getStatus(cluster);
    fewestAvailable = Math.min(fewestAvailable, currentStatus?.availableReplicas ?? 0);
    const runningCount = (await cluster.listPods()).filter(
      (pod) => pod.metadata.deletionTimestamp === undefined,
    ).length;
    mostPods = Math.max(mostPods, runningCount);
    return isRolledOut(cluster);
  });
  t.ok(fewestAvailable >= 4 && mostPods <= 6, `between ${fewestAvailable} available and ${mostPods} pods`);
  t.ok((await cluster.listPods()).every((pod) => imageOf(pod) === 'node:2'));
  t.match((await cluster.events('ScalingReplicaSet'))[0], /Scaled up replica set web-\w+ from 0 to 5/);
  t.equal((await getDeployment(cluster)).metadata.annotations?.['deployment.kubernetes.io/revision'], '2');
  t.strictSame(cluster.errors, []);
});

t.test('the status of a new Deployment is written exactly once', async (t) => {
  const writtenPaths: string[] = [];
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment'],
    rejectRequest: ({ method, path }) => {
      if (method === 'PUT') writtenPaths.push(path);
      return undefined;
    },
  });
  await cluster.create(deploymentKind, makeDeployment(1));
  await cluster.advance(10_000);
  t.strictSame(writtenPaths, ['/apis/apps/v1/namespaces/default/deployments/web/status']);
  t.strictSame(cluster.errors, []);
});

t.test('the first ReplicaSet is created with all replicas, without a separate scaling request', async (t) => {
  const patchedPaths: string[] = [];
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment'],
    rejectRequest: ({ method, path }) => {
      if (method === 'PATCH' && path.includes('/replicasets/')) patchedPaths.push(path);
      return undefined;
    },
  });
  await cluster.create(deploymentKind, makeDeployment(3));
  await cluster.advance(10_000);
  const [set] = await listReplicaSets(cluster);
  t.equal(set?.spec?.replicas, 3);
  t.strictSame(patchedPaths, []);
  t.match(await cluster.events('ScalingReplicaSet'), [/: Scaled up replica set web-\w+ from 0 to 3$/]);
  t.strictSame(cluster.errors, []);
});

t.test('a late request of a former leader does not resize a set that its successor resized', async (t) => {
  const scalePatches: unknown[] = [];
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment'],
    rejectRequest: ({ method, path, body }) => {
      if (method === 'PATCH' && path.includes('/replicasets/'))
        scalePatches.push(JSON.parse(new TextDecoder().decode(body)));
      return undefined;
    },
  });
  await cluster.create(deploymentKind, makeDeployment(3));
  for (const replicas of [5, 7]) {
    await cluster.advance(1_000);
    await cluster.patch(deploymentKind, 'web', { spec: { replicas } });
  }
  await cluster.advance(1_000);
  const [firstPatch] = scalePatches;
  const [set] = await cluster.list<ReplicaSet>(replicaSetKind);
  t.equal(set?.spec?.replicas, 7);
  const target = { namespace: 'default', name: set?.metadata.name ?? '' };
  const replayedRequest = cluster.client.for<ReplicaSet>(replicaSetKind).patch(target, 'json', firstPatch);
  await t.rejects(replayedRequest, /rejected our request/);
});

t.test('a broken image leads to ProgressDeadlineExceeded, and a rollback recovers', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(4, { progressDeadlineSeconds: 20 }));
  await cluster.waitUntil('4 available', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', imagePatch('bad'));
  await cluster.advance(10_000);
  t.ok(((await getStatus(cluster))?.availableReplicas ?? 0) >= 3, 'working pods keep running');
  t.equal((await getProgressing(cluster))?.status, 'True');
  await cluster.waitUntil(
    'the progress deadline is exceeded',
    async () => (await getProgressing(cluster))?.reason === 'ProgressDeadlineExceeded',
    120_000,
  );
  t.match(await getProgressing(cluster), { status: 'False', message: /has timed out progressing\.$/ });
  await cluster.patch(deploymentKind, 'web', imagePatch('node:1'));
  await cluster.waitUntil('the rollback is complete', () => isRolledOut(cluster));
  t.equal((await listReplicaSets(cluster)).length, 2, 'the old set is reused');
  const oldSet = (await listReplicaSets(cluster)).find((set) => set.spec?.replicas === 4);
  t.match(oldSet?.metadata.annotations, {
    'deployment.kubernetes.io/revision': '3',
    'deployment.kubernetes.io/revision-history': '1',
  });
  t.match(await getProgressing(cluster), { status: 'True', reason: 'NewReplicaSetAvailable' });
});

t.test('revisions are exact 64-bit integers; an invalid one counts as 0', async (t) => {
  for (const [oldRevision, expectedRevision] of [
    ['9007199254740993', '9007199254740994'],
    ['1234567890123456789', '1234567890123456790'],
    ['many', '1'],
    ['99999999999999999999', '1'],
  ] as const) {
    const cluster = await startCluster(t);
    await cluster.create(deploymentKind, makeDeployment(1));
    await cluster.waitUntil('available', () => isRolledOut(cluster));
    const [oldSet] = await listReplicaSets(cluster);
    await cluster.patch(deploymentKind, 'web', { spec: { paused: true } });
    await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
    const annotations = { 'deployment.kubernetes.io/revision': oldRevision };
    await cluster.patch(replicaSetKind, oldSet?.metadata.name ?? '', { metadata: { annotations } });
    await cluster.patch(deploymentKind, 'web', { spec: { paused: false } });
    await cluster.waitUntil('rolled', () => isRolledOut(cluster));
    t.equal(
      (await getDeployment(cluster)).metadata.annotations?.['deployment.kubernetes.io/revision'],
      expectedRevision,
      oldRevision,
    );
  }
});

t.test('Recreate never runs old and new pods at the same time', async (t) => {
  const cluster = await startCluster(t, () => ({ readyAfterMs: 500, stopAfterMs: 3_000 }));
  await cluster.create(deploymentKind, makeDeployment(3, { strategy: { type: 'Recreate' } }));
  await cluster.waitUntil('3', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
  await cluster.advance(1_000);
  const metadataAtRevision = (text: string) => ({
    generation: 2,
    annotations: { 'deployment.kubernetes.io/revision': text },
  });
  t.equal((await listReplicaSets(cluster)).length, 1, 'no new set while old pods terminate');
  t.has((await getDeployment(cluster)).metadata, metadataAtRevision('1'));
  await cluster.waitUntil('all pods have the new image', async () => {
    const images = new Set((await cluster.listPods()).map(imageOf));
    t.ok(images.size <= 1, 'only one image runs at a time');
    return images.has('node:2') && isRolledOut(cluster);
  });
  t.has((await getDeployment(cluster)).metadata, metadataAtRevision('2'));
});

t.test('a paused rollout accepts changes and scaling; after resume it rolls out once', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(2));
  await cluster.waitUntil('2', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', { spec: { paused: true } });
  await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
  await cluster.patch(deploymentKind, 'web', { spec: { replicas: 3 } });
  await cluster.advance(20_000);
  t.strictSame((await cluster.listPods()).map(imageOf), ['node:1', 'node:1', 'node:1']);
  t.match(await getProgressing(cluster), {
    status: 'Unknown',
    reason: 'DeploymentPaused',
    message: 'Deployment is paused',
  });
  await cluster.patch(deploymentKind, 'web', { spec: { paused: false } });
  await cluster.waitUntil('rolled', () => isRolledOut(cluster));
  t.equal((await listReplicaSets(cluster)).length, 2);
});

t.test('revisionHistoryLimit is the number of old sets that are kept', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(1, { revisionHistoryLimit: 1 }));
  await cluster.waitUntil('1', () => isRolledOut(cluster));
  for (const name of ['node:2', 'node:3', 'node:4']) {
    await cluster.patch(deploymentKind, 'web', imagePatch(name));
    await cluster.waitUntil(name, () => isRolledOut(cluster));
  }
  await cluster.advance(2_000);
  t.equal((await listReplicaSets(cluster)).length, 2);
});

t.test('old sets are kept during a rollout, because an undo may need them', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(2, { revisionHistoryLimit: 0 }));
  await cluster.waitUntil('2', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', imagePatch('bad'));
  await cluster.advance(5_000);
  const templatePatch = { spec: { template: { metadata: { annotations: { try: 'again' } } } } };
  await cluster.patch(deploymentKind, 'web', templatePatch);
  await cluster.advance(20_000);
  t.equal((await listReplicaSets(cluster)).length, 3, 'the first set, and two that never become ready');
  await cluster.patch(deploymentKind, 'web', imagePatch('node:3'));
  await cluster.waitUntil('the rollout is complete', () => isRolledOut(cluster));
  await cluster.waitUntil(
    'no old set is kept',
    async () => (await listReplicaSets(cluster)).length === 1,
    10_000,
  );
});

t.test('scaling during a stuck rollout changes both sets in proportion', async (t) => {
  const cluster = await startCluster(t);
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 2, maxUnavailable: 2 } };
  await cluster.create(deploymentKind, makeDeployment(10, { strategy }));
  await cluster.waitUntil('10 pods are available', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', imagePatch('bad'));
  await cluster.advance(20_000);
  const listSetSizes = async () =>
    (await listReplicaSets(cluster)).map((set) => set.spec?.replicas ?? 0).sort((a, b) => b - a);
  t.strictSame(await listSetSizes(), [8, 4]);
  await cluster.patch(deploymentKind, 'web', { spec: { replicas: 20 } });
  await cluster.advance(20_000);
  const scaledSizes = await listSetSizes();
  // The total of 20 + 2 is distributed 8 : 4, then the rollout continues as far as availability allows.
  t.equal(scaledSizes.reduce((sum, size) => sum + size, 0) <= 22, true, String(scaledSizes));
  t.ok((scaledSizes[0] ?? 0) >= 14 && (scaledSizes[1] ?? 0) >= 4, String(scaledSizes));
});

t.test('a Deployment adopts matching ReplicaSets without an owner', async (t) => {
  const cluster = await startCluster(t);
  const orphan: ReplicaSet = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web-manual', namespace: 'default', labels },
    spec: {
      replicas: 1,
      selector: { matchLabels: { ...labels, x: 'y' } },
      template: makePodTemplate({ ...labels, x: 'y' }),
    },
  };
  await cluster.create(replicaSetKind, orphan);
  await cluster.create(deploymentKind, makeDeployment(2));
  await cluster.waitUntil('2', () => isRolledOut(cluster));
  const adoptedSet = await cluster.get<ReplicaSet>(replicaSetKind, 'web-manual');
  t.match(adoptedSet.metadata.ownerReferences, [{ kind: 'Deployment', name: 'web', controller: true }]);
  t.equal(adoptedSet.spec?.replicas, 0, 'the adopted ReplicaSet is scaled down as an old revision');
});

t.test('a ReplicaSet name collision increments collisionCount', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(1));
  await cluster.waitUntil('1', () => isRolledOut(cluster));
  const [originalSet] = await listReplicaSets(cluster);
  await cluster.delete(deploymentKind, 'web', { propagationPolicy: 'Foreground' });
  await cluster.waitUntil(
    'the ReplicaSet is deleted',
    async () => (await listReplicaSets(cluster)).length === 0,
  );
  const otherLabels = { 'not-web': 'x' };
  await cluster.create(replicaSetKind, {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: originalSet?.metadata.name ?? '', namespace: 'default' },
    spec: { replicas: 0, selector: { matchLabels: otherLabels }, template: makePodTemplate(otherLabels) },
  });
  await cluster.create(deploymentKind, makeDeployment(1));
  await cluster.waitUntil('the recreated Deployment is available', () => isRolledOut(cluster));
  t.equal((await getStatus(cluster))?.collisionCount, 1);
});

t.test('a changed minReadySeconds is copied to the existing ReplicaSet', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(deploymentKind, makeDeployment(2));
  await cluster.waitUntil('2', () => isRolledOut(cluster));
  await cluster.patch(deploymentKind, 'web', { spec: { minReadySeconds: 10 } });
  await cluster.waitUntil(
    'the set is updated',
    async () => (await listReplicaSets(cluster))[0]?.spec?.minReadySeconds === 10,
  );
  t.equal((await listReplicaSets(cluster)).length, 1);
});
