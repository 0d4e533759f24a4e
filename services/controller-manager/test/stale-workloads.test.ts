// Tests the workload controllers with lagging informers, lost responses and recreated objects.

import {
  type CronJob,
  type Deployment,
  deploymentKind,
  type KindInfo,
  type KubeObject,
  podKind,
  type ReplicaSet,
  replicaSetKind,
  type StatefulSet,
  statusErrors,
} from '@kubelab/api';
import t from 'tap';
import { replicaSetController } from '../src/controllers/workloads/replicaset.js';
import {
  controllerRevisionKind,
  cronJobKind,
  jobKind,
  persistentVolumeClaimKind,
  statefulSetKind,
} from '../src/kinds.js';
import { baseObject, ControllerFixture, ownedBy, podInState, workloadSpec } from './controller-fixture.js';
import { makePodTemplate, type PodBehavior, TestCluster } from './harness.js';

const labels = { app: 'web' };
const podSpec = { selector: { matchLabels: labels }, template: makePodTemplate(labels) };
const jobSpec = { template: makePodTemplate(labels, { restartPolicy: 'Never' }) };
const imagePatch = (image: string) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image }] } } },
});

function makeObject({ group, kind }: KindInfo, spec: object): KubeObject {
  return { apiVersion: `${group}/v1`, kind, metadata: { name: 'web', namespace: 'default' }, spec };
}

async function start(
  t: Parameters<typeof TestCluster.start>[0],
  controllers: string[],
  behavior: PodBehavior = { readyAfterMs: 200 },
) {
  const cluster = await TestCluster.start(t, { controllers, podBehavior: () => behavior });
  await cluster.advance(1_000);
  return cluster;
}

const podsEverCreated = ({ podHistory }: TestCluster) =>
  new Set(podHistory.map(({ metadata }) => metadata.uid)).size;
const setSizes = async (cluster: TestCluster) =>
  (await cluster.list<ReplicaSet>(replicaSetKind)).map(({ spec }) => spec?.replicas ?? 0).sort();

t.test('a Job runs one pod, however long the pod informer lags', async (t) => {
  const cluster = await start(t, ['job'], { readyAfterMs: 200, exitAfterMs: 1_000 });
  const resume = cluster.faults.stallWatch('pods');
  await cluster.create(jobKind, makeObject(jobKind, jobSpec));
  await cluster.advance(100_000);
  resume();
  await cluster.advance(1_000);
  t.equal(podsEverCreated(cluster), 1);
  t.match(await cluster.get(jobKind, 'web'), { status: { succeeded: 1 } });
});

t.test('a creation that fails with a server error is repeated only if it had no effect', async (t) => {
  const cluster = await start(t, ['replicaset']);
  cluster.faults.stallWatch('pods');
  cluster.faults.loseResponse(/POST .*pods/, statusErrors.serviceUnavailable('leader changed'));
  await cluster.create(replicaSetKind, makeObject(replicaSetKind, podSpec));
  await cluster.advance(10_000);
  t.equal(podsEverCreated(cluster), 1);

  const otherCluster = await start(t, ['replicaset']);
  otherCluster.faults.loseRequest(/POST .*pods/);
  await otherCluster.create(replicaSetKind, makeObject(replicaSetKind, podSpec));
  await otherCluster.advance(31_000);
  t.equal(podsEverCreated(otherCluster), 1);
});

t.test("a predecessor's pod does not satisfy the expectations of a ReplicaSet", async (t) => {
  const set = { ...baseObject('ReplicaSet', 'web'), spec: { ...workloadSpec, replicas: 1 } };
  const fixture = new ControllerFixture(replicaSetController, set);
  t.strictSame(await fixture.collectWrites(), ['POST pods']);
  t.strictSame(
    await fixture.put(podInState('Ready', 'old', ownedBy(set, { uid: 'old' }))).collectWrites(),
    [],
  );
});

t.test('a deleted ReplicaSet does not replace the pods that it cannot adopt', async (t) => {
  const cluster = await start(t, ['replicaset']);
  await cluster.create(replicaSetKind, makeObject(replicaSetKind, podSpec));
  await cluster.advance(1_000);
  cluster.faults.stallWatch('replicasets');
  await cluster.delete(replicaSetKind, 'web', { propagationPolicy: 'Orphan' });
  const [pod] = await cluster.listPods();
  await cluster.patch(podKind, pod?.metadata.name ?? '', { metadata: { ownerReferences: null } });
  await cluster.advance(5_000);
  t.equal(podsEverCreated(cluster), 1);
});

t.test('a rollout accounts for a ReplicaSet that the informer lacks', async (t) => {
  const cluster = await start(t, ['deployment']);
  cluster.faults.stallWatch('replicasets');
  await cluster.create(deploymentKind, makeObject(deploymentKind, { ...podSpec, replicas: 4 }));
  await cluster.advance(1_000);
  await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
  await cluster.advance(5_000);
  t.ok((await setSizes(cluster)).reduce((sum, size) => sum + size) <= 5, 'maxSurge holds');
});

t.test('Recreate waits for old pods that the informer lacks', async (t) => {
  const cluster = await start(t, ['deployment', 'replicaset']);
  const resume = cluster.faults.stallWatch('pods');
  await cluster.create(
    deploymentKind,
    makeObject(deploymentKind, { ...podSpec, strategy: { type: 'Recreate' } }),
  );
  await cluster.advance(1_000);
  await cluster.patch(deploymentKind, 'web', imagePatch('node:2'));
  await cluster.advance(10_000);
  t.equal(podsEverCreated(cluster), 1);
  resume();
  await cluster.advance(5_000);
  t.match((await cluster.get<Deployment>(deploymentKind, 'web')).status, { replicas: 1, updatedReplicas: 1 });
});

t.test('a Deployment does not scale the successor of its ReplicaSet', async (t) => {
  const cluster = await start(t, ['deployment']);
  await cluster.create(deploymentKind, makeObject(deploymentKind, podSpec));
  await cluster.advance(1_000);
  cluster.faults.stallWatch('replicasets');
  const name = (await cluster.list(replicaSetKind))[0]?.metadata.name ?? '';
  await cluster.delete(replicaSetKind, name);
  const foreignSpec = { selector: { matchLabels: { a: 'b' } }, template: makePodTemplate({ a: 'b' }) };
  const metadata = { name, namespace: 'default', annotations: { a: 'b' } };
  await cluster.create(replicaSetKind, { ...makeObject(replicaSetKind, foreignSpec), metadata });
  await cluster.patch(deploymentKind, 'web', { spec: { replicas: 3 } });
  await cluster.advance(1_000);
  t.strictSame(await setSizes(cluster), [1]);
});

t.test('a StatefulSet keeps its current revision while the revision informer lags', async (t) => {
  const cluster = await start(t, ['statefulset']);
  const resume = cluster.faults.stallWatch('controllerrevisions');
  const spec = { ...podSpec, replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } };
  await cluster.create(statefulSetKind, makeObject(statefulSetKind, spec));
  await cluster.advance(2_000);
  const currentRevision = async () =>
    (await cluster.get<StatefulSet>(statefulSetKind, 'web')).status?.currentRevision;
  const firstRevision = await currentRevision();
  await cluster.patch(statefulSetKind, 'web', imagePatch('node:2'));
  await cluster.advance(2_000);
  t.equal(await currentRevision(), firstRevision);
  const revisions = await cluster.list(controllerRevisionKind);
  t.strictSame(revisions.map(({ revision }) => revision).sort(), [1, 2]);
  resume();
  await cluster.advance(1_000);
  const name = revisions.find(({ revision }) => revision === 2)?.metadata.name ?? '';
  await cluster.delete(controllerRevisionKind, name);
  await cluster.advance(1_000);
  t.ok(await cluster.find(controllerRevisionKind, name), 'a deleted update revision is created again');
});

t.test('whenScaled: Delete holds while the PVC informer lags', async (t) => {
  const cluster = await start(t, ['statefulset']);
  const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const spec = {
    ...podSpec,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
  };
  await cluster.create(statefulSetKind, makeObject(statefulSetKind, spec));
  await cluster.advance(2_000);
  cluster.faults.stallWatch('persistentvolumeclaims');
  for (const replicas of [0, 1]) {
    await cluster.patch(statefulSetKind, 'web', { spec: { replicas } });
    await cluster.advance(2_000);
  }
  t.match((await cluster.list(persistentVolumeClaimKind))[0]?.metadata.ownerReferences, [{ kind: 'Pod' }]);
  t.equal(podsEverCreated(cluster), 1, 'no pod uses the PVC that is about to be collected');
});

const cronSpec = { schedule: '* * * * *', successfulJobsHistoryLimit: 0, jobTemplate: { spec: jobSpec } };

t.test('a CronJob does not repeat a pruned run while its informer lags', async (t) => {
  const cluster = await start(t, ['cronjob', 'job'], { readyAfterMs: 200, exitAfterMs: 1_000 });
  await cluster.create(cronJobKind, makeObject(cronJobKind, cronSpec));
  await cluster.advance(1_000);
  const resume = cluster.faults.stallWatch('cronjobs');
  await cluster.waitUntil('the first run', () => podsEverCreated(cluster) > 0);
  await cluster.advance(20_000);
  resume();
  await cluster.advance(5_000);
  t.strictSame([podsEverCreated(cluster), await cluster.list(jobKind)], [1, []]);
});

t.test('a CronJob records a success before it prunes the Job', async (t) => {
  const cluster = await start(t, ['cronjob', 'job'], { readyAfterMs: 200, exitAfterMs: 5_000 });
  await cluster.create(cronJobKind, makeObject(cronJobKind, cronSpec));
  await cluster.waitUntil('the first run', () => podsEverCreated(cluster) > 0);
  await cluster.advance(1_000);
  cluster.faults.loseResponse(/DELETE .*jobs/);
  await cluster.advance(10_000);
  t.ok((await cluster.get<CronJob>(cronJobKind, 'web')).status?.lastSuccessfulTime);
});
