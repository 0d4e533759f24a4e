import { setTimeout as sleep } from 'node:timers/promises';
import type { PersistentVolume, PersistentVolumeClaim, VolumeAttachment } from '@kubelab/api';
import { attachmentName, volumeAttachmentKind } from '@kubelab/api/csi-volumes';
import { diskDriver as driver } from '@kubelab/api/machine-disks';
import { controllerCalls } from '@kubelab/wire/csi';
import { createDispatcher, createGrpcClient } from '@kubelab/wire/grpc';
import t from 'tap';
import { createDiskController, type DiskStore } from '../src/machine/disks/controller-plugin.js';
import type { DiskRecord } from '../src/machine/disks/folder.adapter.js';
import { claimKind, storageClassKind, volumeKind } from '../src/volumes/kinds.js';
import { CloudCluster } from './harness.js';

/** An in-memory backend for the CSI disk driver. */
class MemoryDisks implements DiskStore {
  readonly records = new Map<string, DiskRecord>();
  /** The node to which each disk is attached. */
  readonly attachedNodes = new Map<string, string>();
  /** Makes every detach fail, as on a paused node. */
  isFrozen = false;
  list = async () => [...this.records.keys()].sort();
  find = async (id: string) => this.records.get(id);
  saveRecord = async (id: string, record: DiskRecord) => void this.records.set(id, record);
  create = this.saveRecord;
  remove = async (id: string) => void this.records.delete(id);
  attachedNodeOf = async (id: string) => this.attachedNodes.get(id);
  attach = async (id: string, node: string) =>
    this.attachedNodes.set(id, this.attachedNodes.get(id) ?? node).get(id) === node;
  detach = async (id: string) => !this.isFrozen && this.attachedNodes.delete(id);
}

async function startWithDriver(t: Parameters<typeof CloudCluster.start>[0]) {
  const cluster = await CloudCluster.start(t);
  const disks = new MemoryDisks();
  let connectCalls = 0;
  const connect = async ({ hasNode }: { readonly hasNode: (name: string) => boolean }) => {
    connectCalls += 1;
    return createGrpcClient(
      controllerCalls,
      createDispatcher(controllerCalls, createDiskController(disks, hasNode)),
    );
  };
  await cluster.addNode('node-1');
  cluster.startControllers({ name: 'test', disks: { driver, storageClassName: 'disk', connect } });
  await cluster.advance(1_000);
  /**
   * Creates a PVC, and stands in for the controller-manager's binder. Returns the name of the volume and of
   * its disk.
   */
  const createClaim = async (name: string, overrides: object = {}) => {
    const annotations = { 'volume.kubernetes.io/storage-provisioner': driver };
    const resources = { requests: { storage: '1Gi' } };
    const { metadata } = await cluster.create<PersistentVolumeClaim>(claimKind, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace: 'default', annotations },
      spec: { storageClassName: 'disk', accessModes: ['ReadWriteOnce'], resources, ...overrides },
    });
    const volumeName = `pvc-${metadata.uid}`;
    await cluster.advance(1_000);
    // The controllers are imported lazily, which takes real time, not virtual time.
    while (connectCalls === 0 && cluster.errors.length === 0) await sleep(5).then(() => cluster.advance(10));
    await cluster.advance(1_000);
    if (!disks.records.has(volumeName)) return volumeName;
    await cluster.patch(claimKind, name, { spec: { volumeName } });
    await cluster.patch(
      claimKind,
      name,
      { status: { phase: 'Bound', capacity: resources.requests } },
      'status',
    );
    return volumeName;
  };
  const attach = async (volumeHandle: string, nodeName = 'node-1') => {
    const name = attachmentName({ driver, volumeHandle }, nodeName);
    const spec = { attacher: driver, nodeName, source: { persistentVolumeName: volumeHandle } };
    await cluster.create(volumeAttachmentKind, {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'VolumeAttachment',
      metadata: { name },
      spec,
    });
    await cluster.advance(1_000);
    return name;
  };
  return { cluster, disks, createClaim, attach, connectionCount: () => connectCalls };
}

t.test('a disk is provisioned, attached, expanded, cloned, detached and deleted', async (t) => {
  const { cluster, disks, createClaim, attach, connectionCount } = await startWithDriver(t);
  t.match(await cluster.get(storageClassKind, 'disk'), { provisioner: driver, allowVolumeExpansion: true });
  t.equal(connectionCount(), 0, 'the driver is not loaded before the first PVC');
  const id = await createClaim('data');
  t.match(await cluster.get(volumeKind, id), {
    spec: { csi: { driver, volumeHandle: id }, claimRef: { name: 'data' } },
  });
  const attachmentKey = await attach(id);
  t.match(await cluster.get(volumeAttachmentKind, attachmentKey), { status: { attached: true } });

  const dataSource = { kind: 'PersistentVolumeClaim', name: 'data' };
  const largerRequest = { resources: { requests: { storage: '2Gi' } } };
  await cluster.patch(claimKind, 'data', { spec: largerRequest });
  const cloneId = await createClaim('clone', { dataSource, ...largerRequest });
  t.match(await cluster.get(claimKind, 'data'), { status: { capacity: { storage: '2Gi' } } });
  t.match(await cluster.events('ProvisioningFailed'), [
    /attached to node-1; it is cloned when no pod uses it/,
  ]);

  disks.isFrozen = true;
  await cluster.delete(volumeAttachmentKind, attachmentKey);
  await cluster.advance(1_000);
  const stuckAttachment = await cluster.get<VolumeAttachment>(volumeAttachmentKind, attachmentKey);
  t.match(stuckAttachment.status, { attached: true, detachError: { message: /cannot be stopped/ } });
  disks.isFrozen = false;
  // The detach and then the clone are each retried after 5 seconds.
  await cluster.advance(11_000);
  t.strictSame(await cluster.list(volumeAttachmentKind), []);
  t.strictSame(disks.records.get(cloneId), { capacityBytes: 2 ** 31, source: id });

  await cluster.patch(volumeKind, cloneId, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  for (const name of [id, cloneId])
    await cluster.patch(volumeKind, name, { status: { phase: 'Released' } }, 'status');
  await cluster.advance(1_000);
  t.strictSame([...disks.records.keys()], [cloneId]);
  const { metadata } = await cluster.get<PersistentVolume>(volumeKind, id);
  t.strictSame(
    [typeof metadata.deletionTimestamp, metadata.finalizers],
    ['string', ['kubernetes.io/pv-protection']],
  );
  t.strictSame(cluster.errors, []);
});

t.test('the parameters of a class reach the node as volume attributes', async (t) => {
  const { cluster, createClaim } = await startWithDriver(t);
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'tracked' },
    provisioner: driver,
    parameters: { powerLoss: 'true', 'csi.storage.k8s.io/fstype': 'ext4' },
  };
  await cluster.create(storageClassKind, storageClass);
  const name = await createClaim('data', { storageClassName: 'tracked' });
  const { spec } = await cluster.get<PersistentVolume>(volumeKind, name);
  t.strictSame({ ...spec?.csi?.volumeAttributes }, { powerLoss: 'true' });
  t.match(await cluster.events('NotEnforced'), [/fstype" has no effect/]);
});

t.test('a PVC with an unsupported request gets an Event with the reason, and no disk', async (t) => {
  const { cluster, disks, createClaim } = await startWithDriver(t);
  await createClaim('small');
  for (const [name, overrides] of Object.entries({
    fast: { parameters: { iops: '9' } },
    sync: { mountOptions: ['sync'] },
  }))
    await cluster.create(storageClassKind, {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name },
      provisioner: driver,
      ...overrides,
    });
  const cloneSpecFor = (name: string) => ({ dataSource: { kind: 'PersistentVolumeClaim', name } });
  const specsByExpectedError = {
    'use ReadWriteOnce': { accessModes: ['ReadWriteMany'] },
    'volumeMode Block': { volumeMode: 'Block' },
    'claim Selector': { selector: { matchLabels: { a: 'b' } } },
    'parameter "iops"': { storageClassName: 'fast' },
    mountOptions: { storageClassName: 'sync' },
    'of kind VolumeSnapshot': {
      dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 's' },
    },
    'default/absent, does not exist': cloneSpecFor('absent'),
    'at least as large': { ...cloneSpecFor('small'), resources: { requests: { storage: '1Mi' } } },
  };
  for (const [index, [reason, spec]] of Object.entries(specsByExpectedError).entries()) {
    await createClaim(`c${index}`, spec);
    t.match((await cluster.events('ProvisioningFailed')).join('\n'), reason);
  }
  t.equal(disks.records.size, 1);
});

t.test('a disk whose real attachment differs from its VolumeAttachment is reattached', async (t) => {
  const { cluster, disks, createClaim, attach } = await startWithDriver(t);
  const id = await createClaim('data');
  disks.attachedNodes.set(id, 'node-7');
  await attach(id);
  t.equal(disks.attachedNodes.get(id), 'node-1');
  disks.attachedNodes.clear();
  // Attachments are rechecked every 15 seconds.
  await cluster.advance(16_000);
  t.equal(disks.attachedNodes.get(id), 'node-1');
  await cluster.addNode('node-2');
  const secondAttachment = await cluster.get<VolumeAttachment>(
    volumeAttachmentKind,
    await attach(id, 'node-2'),
  );
  t.match(secondAttachment.status, {
    attached: false,
    attachError: { message: /FailedPrecondition.*attached to node-1/ },
  });
});

t.test('a disk is kept if its reclaim policy has changed since the informer saw the PV', async (t) => {
  const { cluster, disks, createClaim, attach } = await startWithDriver(t);
  const id = await createClaim('data');
  const attachment = await attach(id);
  await cluster.patch(volumeKind, id, { status: { phase: 'Released' } }, 'status');
  await cluster.advance(1_000);
  cluster.faults.stallWatch('persistentvolumes');
  await cluster.patch(volumeKind, id, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  await cluster.delete(volumeAttachmentKind, attachment);
  await cluster.advance(5_000);
  t.strictSame([[...disks.records.keys()], cluster.errors], [[id], []]);
});

t.test('a PVC that was expanded before the informer reported its PV gets its size', async (t) => {
  const { cluster, createClaim } = await startWithDriver(t);
  await createClaim('first');
  const resume = cluster.faults.stallWatch('persistentvolumes');
  await createClaim('data');
  await cluster.patch(claimKind, 'data', { spec: { resources: { requests: { storage: '2Gi' } } } });
  await cluster.advance(1_000);
  resume();
  await cluster.advance(1_000);
  t.match(await cluster.get(claimKind, 'data'), { status: { capacity: { storage: '2Gi' } } });
});
