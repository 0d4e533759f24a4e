import {
  type Node,
  nodeKind,
  type PersistentVolumeClaim,
  podKind,
  type VolumeAttachment,
} from '@kubelab/api';
import {
  attachmentName,
  controllerAttachesAnnotation,
  csiDriverKind,
  volumeAttachmentKind,
} from '@kubelab/api/csi-volumes';
import t from 'tap';
import { mayDetach } from '../src/controllers/volumes/attach-detach-state.js';
import { persistentVolumeClaimKind, persistentVolumeKind, storageClassKind } from '../src/kinds.js';
import { TestCluster } from './harness.js';

/**
 * The test volume's name in a Node's `volumesInUse` and `volumesAttached`: driver `disk.example`, handle `x`.
 */
const uniqueName = 'kubernetes.io/csi/disk.example^x';
const outOfServicePatch = {
  spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] },
};
const notReadyPatch = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
const oneGibibyte = { storage: '1Gi' };

const makeVolume = (spec: object = {}, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'v', ...metadata },
  spec: {
    capacity: oneGibibyte,
    accessModes: ['ReadWriteOnce'],
    csi: { driver: 'disk.example', volumeHandle: 'x' },
    ...spec,
  },
});
const makeClaim = (spec: object = {}, name = 'c') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name, namespace: 'default' },
  spec: {
    volumeName: 'v',
    storageClassName: '',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: oneGibibyte },
    ...spec,
  },
});

/** Starts a cluster with two nodes, the CSI PV `v`, and the PVC `c` that is bound to it. */
async function startCluster(t: Parameters<typeof TestCluster.start>[0], accessModes = ['ReadWriteOnce']) {
  const controllers = ['attachdetach', 'persistentvolume-binder', 'pod-garbage-collector'];
  const cluster = await TestCluster.start(t, { controllers, nodes: ['node-1', 'node-2'] });
  for (const name of ['node-1', 'node-2'])
    await cluster.patch(nodeKind, name, {
      metadata: { annotations: { [controllerAttachesAnnotation]: 'true' } },
    });
  await cluster.create(persistentVolumeKind, makeVolume({ accessModes }));
  await cluster.create(persistentVolumeClaimKind, makeClaim({ accessModes }));
  const listAttachments = async () => {
    await cluster.advance(1_000);
    return cluster.list<VolumeAttachment>(volumeAttachmentKind);
  };
  const createPod = (name: string, nodeName: string) => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'c' } }];
    const spec = { nodeName, volumes, containers: [{ name: 'main', image: 'node:1' }] };
    return cluster.create(podKind, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'default' },
      spec,
    });
  };
  /** Patches the status of the VolumeAttachment, as a CSI driver would. */
  const setAttachmentStatus = async (status: object) => {
    const [attachment] = await listAttachments();
    await cluster.patch(volumeAttachmentKind, attachment?.metadata.name ?? '', { status }, 'status');
    await cluster.advance(1_000);
  };
  /** Pod `a` runs on node-1 with the volume, and pod `b` on node-2 needs the same volume. */
  const createCompetingPods = async () => {
    await createPod('a', 'node-1');
    await setAttachmentStatus({ attached: true });
    await cluster.patch(nodeKind, 'node-1', { status: { volumesInUse: [uniqueName] } }, 'status');
    const containerStatuses = [
      { name: 'main', image: 'i', imageID: '', ready: true, restartCount: 0, state: { running: {} } },
    ];
    await cluster.patch(podKind, 'a', { status: { phase: 'Running', containerStatuses } }, 'status');
    await createPod('b', 'node-2');
  };
  /** Returns the names of the nodes that have a VolumeAttachment. */
  const attachedNodes = async () => (await listAttachments()).map(({ spec }) => spec.nodeName).sort();
  const volumesAttached = async () => (await cluster.get<Node>(nodeKind, 'node-1')).status?.volumesAttached;
  return {
    cluster,
    listAttachments,
    createPod,
    setAttachmentStatus,
    createCompetingPods,
    attachedNodes,
    volumesAttached,
  };
}

t.test(
  'a pod gets an attachment, and its node lists the volume once the driver has attached it',
  async (t) => {
    const { cluster, listAttachments, createPod, setAttachmentStatus, volumesAttached } =
      await startCluster(t);
    await createPod('a', 'node-1');
    t.match(await listAttachments(), [
      {
        metadata: { name: 'csi-d96f794373285fa3daadb9d1761a48d064749f4a112bf671be8bdbc12c820b3d' },
        spec: { attacher: 'disk.example', nodeName: 'node-1', source: { persistentVolumeName: 'v' } },
      },
    ]);
    // An attachment times out after two minutes.
    await cluster.advance(120_000);
    await setAttachmentStatus({ attachError: { message: 'no room' } });
    t.equal(await volumesAttached(), undefined);
    await setAttachmentStatus({ attached: true, attachError: null });
    t.strictSame(await volumesAttached(), [{ name: uniqueName, devicePath: '' }]);
    t.strictSame(await cluster.events(), [
      'FailedAttachVolume: AttachVolume.Attach failed for volume "v" : timed out waiting for external-attacher of disk.example CSI driver to attach volume x',
      'FailedAttachVolume: AttachVolume.Attach failed for volume "v" : no room',
      'SuccessfulAttachVolume: AttachVolume.Attach succeeded for volume "v" ',
    ]);
    await cluster.patch(podKind, 'a', { status: { phase: 'Succeeded' } }, 'status');
    t.strictSame([await listAttachments(), await volumesAttached(), cluster.errors], [[], undefined, []]);
  },
);

t.test('a volume that a healthy node uses is never detached', async (t) => {
  const { cluster, createPod, createCompetingPods, attachedNodes } = await startCluster(t);
  await createCompetingPods();
  t.strictSame(await attachedNodes(), ['node-1']);
  await cluster.delete(podKind, 'a', { gracePeriodSeconds: 0 });
  await cluster.advance(5_000);
  const name = attachmentName({ driver: 'disk.example', volumeHandle: 'x' }, 'node-1');
  t.notOk(
    mayDetach(name, await cluster.get(nodeKind, 'node-1'), 3_600_000),
    'the volume is not detached even after an hour',
  );
  await createPod('late', 'node-2');
  t.strictSame(await attachedNodes(), ['node-1']);
  t.strictSame(
    [...new Set(await cluster.events('FailedAttachVolume'))],
    [
      'FailedAttachVolume: Multi-Attach error for volume "v" Volume is already used by pod(s) a',
      `FailedAttachVolume: Multi-Attach error for volume "v" Volume is already exclusively attached to one node and can't be attached to another`,
    ],
  );
  await cluster.patch(nodeKind, 'node-1', { status: { volumesInUse: null } }, 'status');
  t.strictSame(await attachedNodes(), ['node-2']);
});

t.test("a terminating pod's volume stays on a lost node until the out-of-service taint", async (t) => {
  const { cluster, createCompetingPods, attachedNodes, volumesAttached } = await startCluster(t);
  await createCompetingPods();
  await cluster.patch(nodeKind, 'node-1', notReadyPatch, 'status');
  await cluster.delete(podKind, 'a');
  await cluster.advance(5_000);
  t.strictSame(await attachedNodes(), ['node-1']);
  await cluster.patch(nodeKind, 'node-1', outOfServicePatch);
  t.strictSame([await attachedNodes(), await volumesAttached()], [['node-2'], undefined]);
});

t.test('a volume is force-detached from a lost node six minutes after its pod is deleted', async (t) => {
  const { cluster, createCompetingPods, attachedNodes } = await startCluster(t);
  await createCompetingPods();
  await cluster.patch(nodeKind, 'node-1', notReadyPatch, 'status');
  await cluster.delete(podKind, 'a', { gracePeriodSeconds: 0 });
  await cluster.advance(355_000);
  t.strictSame(await attachedNodes(), ['node-1']);
  await cluster.advance(5_000);
  t.strictSame(await attachedNodes(), ['node-2']);
});

t.test('the attachments of a deleted node are released', async (t) => {
  const { cluster, createCompetingPods, attachedNodes } = await startCluster(t);
  await createCompetingPods();
  await cluster.delete(nodeKind, 'node-1');
  await cluster.advance(6_000);
  t.strictSame(await attachedNodes(), ['node-2']);
});

t.test('if two nodes need a volume, ReadWriteOnce attaches once and ReadWriteMany twice', async (t) => {
  for (const [mode, count] of [
    ['ReadWriteOnce', 1],
    ['ReadWriteMany', 2],
  ] as const) {
    const { cluster, createPod, attachedNodes } = await startCluster(t, [mode]);
    const spec = { attachRequired: false };
    const driver = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: 'disk.example' },
      spec,
    };
    await cluster.create(csiDriverKind, driver);
    await createPod('a', 'node-1');
    await createPod('b', 'node-2');
    t.strictSame(await attachedNodes(), [], 'this driver needs no attachments');
    await cluster.delete(csiDriverKind, 'disk.example');
    t.equal((await attachedNodes()).length, count, mode);
  }
});

t.test(
  'the binder rejects mismatched volumes and unsupported dataSources, and leaves released volumes to their driver',
  async (t) => {
    const cluster = await TestCluster.start(t, { controllers: ['persistentvolume-binder'] });
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'disk.example' };
    await cluster.create(
      persistentVolumeKind,
      makeVolume({ persistentVolumeReclaimPolicy: 'Delete' }, { annotations }),
    );
    const localClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'local' },
      provisioner: 'kubelab.dev/local',
    };
    await cluster.create(storageClassKind, localClass);
    const specsByError = {
      'requested PV is too small': { resources: { requests: { storage: '5Gi' } } },
      'storageClassName does not match': { storageClassName: 'b' },
      'incompatible volumeMode': { volumeMode: 'Block' },
      'incompatible accessMode': { accessModes: ['ReadWriteMany'] },
      'does not support a dataSource': {
        volumeName: undefined,
        storageClassName: 'local',
        dataSource: { kind: 'PersistentVolumeClaim', name: 'c' },
      },
    };
    for (const [index, [reason, spec]] of Object.entries(specsByError).entries()) {
      await cluster.create(persistentVolumeClaimKind, makeClaim(spec, `c${index}`));
      await cluster.advance(1_000);
      t.match((await cluster.events()).join('\n'), reason);
      t.equal(
        (await cluster.get<PersistentVolumeClaim>(persistentVolumeClaimKind, `c${index}`)).status?.phase,
        'Pending',
      );
    }
    await cluster.create(persistentVolumeClaimKind, makeClaim());
    await cluster.advance(1_000);
    await cluster.patch(persistentVolumeKind, 'v', { spec: { capacity: { storage: '2Gi' } } });
    await cluster.advance(1_000);
    t.match(
      await cluster.get(persistentVolumeClaimKind, 'c'),
      { status: { capacity: oneGibibyte } },
      'the binder does not expand the claim',
    );
    await cluster.patch(persistentVolumeClaimKind, 'c', { metadata: { finalizers: null } });
    await cluster.delete(persistentVolumeClaimKind, 'c');
    await cluster.advance(1_000);
    t.match(await cluster.get(persistentVolumeKind, 'v'), { status: { phase: 'Released' } });
  },
);
