// Tests the volume controllers with deleted nodes and lagging informers.

import { nodeKind, type PersistentVolume, type PersistentVolumeClaim } from '@kubelab/api';
import t from 'tap';
import { selectedNodeAnnotation } from '../src/controllers/volumes/volume-match.js';
import { persistentVolumeClaimKind, persistentVolumeKind, storageClassKind } from '../src/kinds.js';
import { TestCluster } from './harness.js';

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
