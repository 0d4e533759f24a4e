// Tests the volume controllers with deleted nodes and lagging informers.

import {
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  podKind,
} from '@kubelab/api';
import { controllerAttachesAnnotation, volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import t from 'tap';
import { selectedNodeAnnotation } from '../src/controllers/volumes/volume-match.js';
import {
  attributesClassKind,
  persistentVolumeClaimKind,
  persistentVolumeKind,
  storageClassKind,
} from '../src/kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const makeClaim = (spec: object, annotations: Record<string, string> = {}): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', namespace: 'default', annotations },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
});
const claimOnNode = (node: string) =>
  makeClaim({ storageClassName: 'late' }, { [selectedNodeAnnotation]: node });
const getClaim = (cluster: TestCluster) =>
  cluster.get<PersistentVolumeClaim>(persistentVolumeClaimKind, 'data');

async function start(t: Parameters<typeof TestCluster.start>[0], ...controllers: string[]) {
  const cluster = await TestCluster.start(t, {
    controllers: [
      'persistentvolume-binder',
      'persistentvolumeclaim-protection',
      'persistentvolume-protection',
      ...controllers,
    ],
    nodes: ['node-1', 'node-2'],
  });
  await cluster.create(storageClassKind, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'late' },
    provisioner: 'kubelab.dev/local',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  await cluster.advance(1_000);
  return cluster;
}

t.test('the provisioner gives up a selected node that was deleted, even if it is still cached', async (t) => {
  const cluster = await start(t);
  cluster.faults.stallWatch('nodes');
  await cluster.delete(nodeKind, 'node-2');
  await cluster.create(persistentVolumeClaimKind, claimOnNode('node-2'));
  await cluster.advance(1_000);
  t.equal((await getClaim(cluster)).metadata.annotations?.[selectedNodeAnnotation], undefined);
  t.strictSame(await cluster.events('ProvisioningFailed'), [
    'ProvisioningFailed: failed to get target node: node "node-2" not found; the scheduler will select another node',
  ]);
  await cluster.addNode('node-3');
  const annotations = { [selectedNodeAnnotation]: 'node-3' };
  await cluster.patch(persistentVolumeClaimKind, 'data', { metadata: { annotations } });
  await cluster.advance(1_000);
  t.equal((await getClaim(cluster)).status?.phase, 'Bound', 'a node that is not cached yet gets its volume');
  t.match(JSON.stringify(await cluster.list<PersistentVolume>(persistentVolumeKind)), '["node-3"]');
  t.strictSame(cluster.errors, []);
});

t.test('a selected node stays selected if its volume exists, but is not cached yet', async (t) => {
  const cluster = await start(t);
  const resumeVolumes = cluster.faults.stallWatch('persistentvolumes');
  await cluster.create(persistentVolumeClaimKind, claimOnNode('node-2'));
  await cluster.advance(1_000);
  await cluster.delete(nodeKind, 'node-2');
  await cluster.advance(20_000);
  resumeVolumes();
  await cluster.advance(1_000);
  const { metadata, status } = await getClaim(cluster);
  t.strictSame([metadata.annotations?.[selectedNodeAnnotation], status?.phase], ['node-2', 'Bound']);
});

const makeVolume = (spec: object = { hostPath: { path: '/data' } }): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'static' },
  spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], ...spec },
});

t.test('a volume is kept if its reclaim policy has changed since the informer saw it', async (t) => {
  const cluster = await start(t);
  const { metadata } = await cluster.create(persistentVolumeClaimKind, claimOnNode('node-1'));
  await cluster.advance(1_000);
  const name = `pvc-${metadata.uid}`;
  const resumeClaims = cluster.faults.stallWatch('persistentvolumeclaims');
  await cluster.patch(persistentVolumeClaimKind, 'data', { metadata: { finalizers: null } });
  await cluster.delete(persistentVolumeClaimKind, 'data');
  cluster.faults.loseResponse(/PUT .*persistentvolumes.*status/);
  const resumeVolumes = cluster.faults.stallWatch('persistentvolumes');
  resumeClaims();
  await cluster.advance(1_000);
  await cluster.patch(persistentVolumeKind, name, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  // The informer reports the phase Released, but not the new policy.
  resumeVolumes();
  cluster.faults.stallWatch('persistentvolumes');
  await cluster.advance(5_000);
  const volume = await cluster.get<PersistentVolume>(persistentVolumeKind, name);
  t.strictSame([volume.status?.phase, volume.metadata.deletionTimestamp], ['Released', undefined]);
});

t.test('a volume is not bound to a PVC that was deleted', async (t) => {
  const cluster = await start(t);
  await cluster.create(persistentVolumeClaimKind, makeClaim({ storageClassName: '' }));
  await cluster.advance(1_000);
  cluster.faults.stallWatch('persistentvolumeclaims');
  await cluster.delete(persistentVolumeClaimKind, 'data');
  await cluster.create(persistentVolumeKind, makeVolume());
  await cluster.advance(1_000);
  t.equal((await cluster.get<PersistentVolume>(persistentVolumeKind, 'static')).spec?.claimRef, undefined);
});

t.test('a restored PVC is not lost while the informer lacks its volume', async (t) => {
  const cluster = await start(t);
  cluster.faults.stallWatch('persistentvolumes');
  await cluster.create(persistentVolumeKind, makeVolume());
  const spec = { storageClassName: '', volumeName: 'static' };
  await cluster.create(
    persistentVolumeClaimKind,
    makeClaim(spec, { 'pv.kubernetes.io/bind-completed': 'yes' }),
  );
  await cluster.advance(1_000);
  t.strictSame([(await getClaim(cluster)).status?.phase, await cluster.events('ClaimLost')], ['Bound', []]);
});

t.test('a VolumeAttributesClass stays while a PVC that the informer lacks uses it', async (t) => {
  const cluster = await start(t, 'volumeattributesclass-protection');
  await cluster.create(attributesClassKind, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttributesClass',
    metadata: { name: 'fast' },
    driverName: 'example.com',
    parameters: { iops: '9' },
  });
  await cluster.advance(1_000);
  cluster.faults.stallWatch('persistentvolumeclaims');
  await cluster.create(persistentVolumeClaimKind, makeClaim({ volumeAttributesClassName: 'fast' }));
  await cluster.delete(attributesClassKind, 'fast');
  await cluster.advance(1_000);
  t.ok(await cluster.find(attributesClassKind, 'fast'));
  await cluster.patch(persistentVolumeClaimKind, 'data', { metadata: { finalizers: null } });
  await cluster.delete(persistentVolumeClaimKind, 'data');
  await cluster.advance(31_000);
  t.notOk(await cluster.find(attributesClassKind, 'fast'), 'no event is needed to release the class');
});

t.test('a detached volume is not reported as attached while the attachment informer lags', async (t) => {
  const cluster = await start(t, 'attachdetach');
  await cluster.patch(nodeKind, 'node-1', {
    metadata: { annotations: { [controllerAttachesAnnotation]: 'true' } },
  });
  await cluster.create(
    persistentVolumeKind,
    makeVolume({ csi: { driver: 'example.com', volumeHandle: 'a' } }),
  );
  await cluster.create(persistentVolumeClaimKind, makeClaim({ storageClassName: '' }));
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const { spec } = makePodTemplate({}, { nodeName: 'node-1', volumes });
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace: 'default' }, spec };
  const attachedCount = async () => {
    await cluster.advance(1_000);
    return (await cluster.get<Node>(nodeKind, 'node-1')).status?.volumesAttached?.length ?? 0;
  };
  await cluster.create(podKind, pod);
  await cluster.advance(1_000);
  const name = (await cluster.list(volumeAttachmentKind))[0]?.metadata.name ?? '';
  await cluster.patch(volumeAttachmentKind, name, { status: { attached: true } }, 'status');
  t.equal(await attachedCount(), 1);
  cluster.faults.stallWatch('volumeattachments');
  await cluster.delete(podKind, 'web', { gracePeriodSeconds: 0 });
  t.equal(await attachedCount(), 0);
  await cluster.create(podKind, pod);
  t.equal(await attachedCount(), 0);
});
