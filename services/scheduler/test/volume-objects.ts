// Builders of PVCs, PVs and other storage objects for the scheduler's volume tests.

import type { CSINode, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass } from '@kubelab/api';
import { listerOf, makePod, node, zoneLabel } from './support.js';

export const metadataFor = (name: string) => ({ name, namespace: 'default', uid: `uid-${name}` });
export const makePvc = (
  name: string,
  overrides: NonNullable<PersistentVolumeClaim['spec']> = {},
  objectOverrides: Partial<PersistentVolumeClaim> = {},
): PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: metadataFor(name),
  spec: {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'late',
    resources: { requests: { storage: '1Gi' } },
    ...overrides,
  },
  ...objectOverrides,
});
export const boundPvc = (
  name: string,
  volumeName: string,
  overrides: NonNullable<PersistentVolumeClaim['spec']> = {},
) => makePvc(name, { volumeName, ...overrides }, { status: { phase: 'Bound' } });
export const makePv = (
  name: string,
  overrides: NonNullable<PersistentVolume['spec']> = {},
  labels: Record<string, string> = {},
): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name, labels },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'late',
    ...overrides,
  },
  status: { phase: 'Available' },
});
export const pinnedToNode = (name: string) => ({
  nodeAffinity: {
    required: {
      nodeSelectorTerms: [
        { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] },
      ],
    },
  },
});
export const storageClass = (
  name: string,
  provisioner: string,
  overrides: Partial<StorageClass> = {},
): StorageClass => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner,
  volumeBindingMode: 'WaitForFirstConsumer',
  ...overrides,
});
/**
 * `late` binds existing PVs only, `made` provisions dynamically, and `zonal` provisions in zone b only. These
 * three use WaitForFirstConsumer; `now` uses Immediate binding.
 */
export const storageClasses = listerOf([
  storageClass('late', 'kubernetes.io/no-provisioner'),
  storageClass('made', 'kubelab.dev/local'),
  storageClass('zonal', 'kubelab.dev/local', {
    allowedTopologies: [{ matchLabelExpressions: [{ key: zoneLabel, values: ['b'] }] }],
  }),
  storageClass('now', 'kubelab.dev/local', { volumeBindingMode: 'Immediate' }),
]);
export const nodes = [
  node('a', { labels: { [zoneLabel]: 'a' } }),
  node('b', { labels: { [zoneLabel]: 'b' } }),
];
export const podWithPvcs = (...pvcNames: string[]) =>
  makePod('p', {
    volumes: pvcNames.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  });
export const boundPodWithPvcs = (name: string, nodeName: string, ...pvcNames: string[]): Pod => ({
  ...podWithPvcs(...pvcNames),
  metadata: metadataFor(name),
  spec: { ...podWithPvcs(...pvcNames).spec, containers: [], nodeName },
});
export const noNodesMessage = (reason: string, prefix = '0/2 nodes are available:') => `${prefix} ${reason}.`;
export const csiNode = (name: string, volumeLimit: number): CSINode => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'CSINode',
  metadata: { name },
  spec: { drivers: [{ name: 'd', nodeID: name, allocatable: { count: volumeLimit } }] },
});
export const csiSource = (volumeHandle: string) => ({ csi: { driver: 'd', volumeHandle } });
