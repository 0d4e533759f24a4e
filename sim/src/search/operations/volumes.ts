import type { Pod, VolumeAttachment } from '@kubelab/api';
import type { Operation } from '../contract.js';
import type { OperationUser } from '../user.js';
import { all, count, exists, has, hasCondition, isGone, isOn, isSet, readyPods } from './goals.js';
import {
  claim,
  claimSpec,
  clusterObject,
  mounting,
  node,
  onNode,
  pod,
  preferring,
  workload,
} from './manifests.js';

const data = claim('data');
const writer = pod('writer', { spec: { ...mounting('data'), ...onNode('node-1') } });
const mobileWriter = workload(
  'ReplicaSet',
  'writer',
  {},
  { spec: { ...mounting('data'), ...preferring('node-2') } },
);
const scratch = pod('scratch', {
  spec: {
    ...onNode('node-1'),
    volumes: [{ name: 'tmp', ephemeral: { volumeClaimTemplate: { spec: claimSpec() } } }],
  },
});
const volume = (source: object) =>
  clusterObject('v1', 'PersistentVolume', 'disk', {
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'manual',
      ...source,
    },
  });
const disk = volume({
  csi: { driver: 'csi.example.com', volumeHandle: 'disk' },
  volumeAttributesClassName: 'gold',
});
const manualClaim = claim('data', { storageClassName: 'manual', volumeAttributesClassName: 'gold' });
const gold = clusterObject('storage.k8s.io/v1', 'VolumeAttributesClass', 'gold', {
  driverName: 'csi.example.com',
  parameters: { speed: 'high' },
});
const csiObjects = [
  clusterObject('storage.k8s.io/v1', 'CSIDriver', 'csi.example.com', { spec: { attachRequired: true } }),
  clusterObject('storage.k8s.io/v1', 'StorageClass', 'manual', {
    provisioner: 'csi.example.com',
    allowVolumeExpansion: true,
  }),
  volume({ csi: { driver: 'csi.example.com', volumeHandle: 'disk' } }),
  claim('data', { storageClassName: 'manual' }),
];
const csiPod = (nodeName: string) => pod(`on-${nodeName}`, { spec: { ...mounting('data'), nodeName } });

async function removeNode(user: OperationUser, name: string): Promise<void> {
  await user.stopNode(name);
  await user.delete(node(name));
}

/** Reports a volume as attached, as a CSI driver does. */
async function attach(user: OperationUser, nodeName: string): Promise<void> {
  const attachment = await user.waitFor((objects) =>
    objects.list<VolumeAttachment>('VolumeAttachment').find(({ spec }) => spec.nodeName === nodeName),
  );
  await user.patch(attachment, { status: { attached: true } }, 'status');
}

export const volumeOperations: readonly Operation[] = [
  {
    name: 'provisioning',
    controllers: [
      'persistentvolume-binder',
      'persistentvolumeclaim-protection',
      'persistentvolumeclaim-unused',
    ],
    minor: 37,
    stages: [
      {
        text: 'create a pod with a new PVC',
        act: (user) => user.create(data, writer),
        isDone: all(readyPods(1), hasCondition(data, 'Unused', 'False')),
      },
      {
        text: 'delete the PVC while it is in use',
        act: (user) => user.delete(data),
        isDone: has(data, 'metadata.deletionTimestamp', isSet),
      },
      {
        text: 'delete the pod',
        act: (user) => user.delete(writer),
        isDone: all(isGone(data), count('PersistentVolume', 0)),
      },
    ],
  },
  {
    name: 'claim-protection',
    controllers: ['persistentvolume-binder'],
    setUp: {
      act: (user) =>
        user.create(volume({ hostPath: { path: '/disk' } }), claim('data', { storageClassName: 'manual' })),
      isDone: has(data, 'status.phase', 'Bound'),
    },
    stages: [
      {
        text: 'start a pod, and delete its PVC',
        act: async (user) => {
          await user.create(writer);
          await user.waitFor(readyPods(1));
          await user.delete(data);
        },
        isDone: all(readyPods(1), exists(data)),
      },
    ],
  },
  {
    name: 'static-binding',
    controllers: [
      'persistentvolume-binder',
      'persistentvolume-protection',
      'volumeattributesclass-protection',
    ],
    stages: [
      {
        text: 'bind a PVC to an existing PV, and delete the PV and its attributes class',
        act: async (user) => {
          await user.create(gold, disk, manualClaim);
          await user.waitFor(all(has(data, 'status.phase', 'Bound'), has(disk, 'status.phase', 'Bound')));
          await user.delete(disk);
          await user.delete(gold);
        },
        isDone: all(exists(disk), exists(gold)),
      },
      { text: 'delete the PVC', act: (user) => user.delete(data), isDone: isGone(data, disk, gold) },
    ],
  },
  {
    name: 'ephemeral-volume',
    controllers: ['ephemeral-volume'],
    stages: [
      {
        text: 'create a pod with an ephemeral volume',
        act: (user) => user.create(scratch),
        isDone: readyPods(1),
      },
    ],
  },
  {
    name: 'selected-node',
    controllers: ['persistentvolume-binder'],
    stages: [
      {
        text: 'remove the node that was selected for a PVC',
        act: async (user) => {
          await user.create(data, mobileWriter);
          await user.waitFor(has(data, 'metadata.annotations', isSet));
          await user.sleep(5_000);
          await removeNode(user, 'node-2');
        },
        // The volume is lost with its node, so the replacement of the pod cannot be scheduled.
        isDone: all(
          has(data, 'status.phase', 'Bound'),
          (objects) =>
            objects
              .list<Pod>('Pod')
              .map(({ spec }) => spec?.nodeName ?? 'none')
              .join() === 'none',
        ),
        otherOrder: {
          act: async (user) => {
            await removeNode(user, 'node-2');
            await user.sleep(1_000);
            await user.create(data, mobileWriter);
          },
          isDone: readyPods(1, isOn('node-1')),
        },
      },
    ],
  },
  {
    name: 'attachment',
    controllers: ['attachdetach', 'persistentvolume-expander'],
    setUp: {
      act: async (user) => {
        const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' };
        for (const name of ['node-1', 'node-2']) await user.patch(node(name), { metadata: { annotations } });
        await user.create(...csiObjects, csiPod('node-1'));
        await attach(user, 'node-1');
      },
      isDone: has(node('node-1'), 'status.volumesAttached.0', isSet),
    },
    stages: [
      {
        text: 'move a CSI volume to another node, and expand it',
        act: async (user) => {
          await user.create(csiPod('node-2'));
          await user.delete(csiPod('node-1'));
          await attach(user, 'node-2');
          await user.patch(data, { spec: { resources: { requests: { storage: '2Gi' } } } });
        },
        isDone: all(
          has(node('node-2'), 'status.volumesAttached.0', isSet),
          has(node('node-1'), 'status.volumesAttached.0', undefined),
          (objects) => objects.list('Event').some(({ reason }) => reason === 'ExternalExpanding'),
        ),
      },
    ],
  },
];
