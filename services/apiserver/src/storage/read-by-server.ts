import {
  clusterRoleBindingKind,
  clusterRoleKind,
  crdKind,
  endpointSliceKind,
  eventKind,
  findKind,
  type KindInfo,
  namespaceKind,
  nodeKind,
  podKind,
  roleBindingKind,
  roleKind,
  serviceKind,
} from '@kubelab/api';

/**
 * Kinds that the apiserver itself depends on. The apiserver becomes ready once their watch caches are loaded.
 * Other caches load afterwards or when first used.
 */
export const kindsReadByServer: readonly KindInfo[] = [
  clusterRoleBindingKind,
  clusterRoleKind,
  crdKind,
  endpointSliceKind,
  eventKind,
  namespaceKind,
  nodeKind,
  podKind,
  roleBindingKind,
  roleKind,
  serviceKind,
  // APIServices decide which server handles a request. The Node authorizer needs the storage kinds to find
  // the objects that a node's pods use, and ResourceSlices to find their node.
  ...[
    { group: '', kind: 'PersistentVolume' },
    { group: '', kind: 'PersistentVolumeClaim' },
    { group: 'apiregistration.k8s.io', kind: 'APIService' },
    { group: 'storage.k8s.io', kind: 'CSIDriver' },
    { group: 'storage.k8s.io', kind: 'VolumeAttachment' },
    { group: 'resource.k8s.io', kind: 'ResourceSlice' },
  ].flatMap(({ group, kind }) => findKind({ group, version: 'v1', kind }) ?? []),
];
