// Valid pod volumes and storage objects. Validation tests mutate their fields one at a time (see sample.ts).
// `onlyPaths` limits which fields are mutated, `extraValues` lists more values to try, and `createOnly` skips
// updates.

import { conditions, containers, nodeSelector, selector } from './parts.js';
import { podSample } from './pods.js';
import type { Sample } from './sample.js';

const itemsField = 'items: [{key: a, path: a, mode: 256}]';
const pvcFields = 'accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}';
const pvFields = 'accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}';
const secretRef = '{name: a, namespace: b}';

/** Sources that pods and PersistentVolumes have in common. */
const sharedSources = [
  'hostPath: {path: /a, type: Directory}',
  'nfs: {server: a, path: /a}',
  'gcePersistentDisk: {pdName: a, partition: 1}',
  'awsElasticBlockStore: {volumeID: a, partition: 1}',
  "iscsi: {targetPortal: a, iqn: 'iqn.2001-04.a.b:c', lun: 1, initiatorName: 'iqn.2001-04.a.b:d', chapAuthSession: true, secretRef: {name: a}}",
  'glusterfs: {endpoints: a, path: a}',
  'rbd: {monitors: [a], image: a}',
  'flexVolume: {driver: a, options: {a: b}}',
  'cinder: {volumeID: a}',
  'cephfs: {monitors: [a]}',
  'flocker: {datasetName: a}',
  'fc: {targetWWNs: [a], lun: 1}',
  'azureFile: {secretName: a, shareName: a}',
  'vsphereVolume: {volumePath: a}',
  "quobyte: {registry: 'a:1', volume: a, tenant: a}",
  'azureDisk: {diskName: a, diskURI: /subscriptions/a, kind: Managed, cachingMode: None}',
  'photonPersistentDisk: {pdID: a}',
  'portworxVolume: {volumeID: a}',
  'scaleIO: {gateway: a, system: a, volumeName: a, secretRef: {name: a}}',
  'storageos: {volumeName: a, volumeNamespace: a}',
];
const podSources = [
  'emptyDir: {medium: Memory, sizeLimit: 1Gi}',
  'gitRepo: {repository: a, directory: a}',
  `secret: {secretName: a, defaultMode: 256, ${itemsField}}`,
  `configMap: {name: a, defaultMode: 256, ${itemsField}}`,
  'persistentVolumeClaim: {claimName: a}',
  `downwardAPI: {defaultMode: 256, items: [{path: a, mode: 256, fieldRef: {fieldPath: metadata.labels}},
    {path: b, resourceFieldRef: {containerName: c, resource: limits.memory}}]}`,
  `projected: {defaultMode: 256, sources: [{secret: {name: a, ${itemsField}}}, {configMap: {name: a, items: [{key: a, path: a2}]}},
    {downwardAPI: {items: [{path: c, fieldRef: {fieldPath: metadata.name}}]}}, {serviceAccountToken: {path: c2, expirationSeconds: 600}}]}`,
  'csi: {driver: a.io, nodePublishSecretRef: {name: a}}',
  `ephemeral: {volumeClaimTemplate: {metadata: {labels: {a: b}}, spec: {${pvcFields}}}}`,
];
const pvSources = [
  'local: {path: /a}',
  `csi: {driver: a.io, volumeHandle: a, controllerPublishSecretRef: ${secretRef}, nodeExpandSecretRef: ${secretRef}}`,
];
const sourceTypeOf = (source: string) => source.slice(0, source.indexOf(':'));

export const podVolumeSamples: readonly Sample[] = [
  podSample(
    'containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /v}]}], volumes: [{name: v, nfs: {server: a, path: /a}}]',
    ['volumes'],
  ),
  ...[...podSources, ...sharedSources].map((source) =>
    podSample(`${containers}, volumes: [{name: v, ${source}}]`, [`volumes.0.${sourceTypeOf(source)}`]),
  ),
];

export const volumeSamples: readonly Sample[] = [
  {
    kind: 'v1 PersistentVolume',
    body: `{spec: {${pvFields}, hostPath: {path: /}, storageClassName: fields, volumeMode: Block,
        persistentVolumeReclaimPolicy: Retain, nodeAffinity: {required: ${nodeSelector}}},
      status: {phase: Released}}`,
    extraValues: {
      'spec.accessModes': [['ReadWriteOncePod', 'ReadWriteOnce']],
      'spec.persistentVolumeReclaimPolicy': ['Recycle'],
      'metadata.annotations': [{ 'volume.beta.kubernetes.io/storage-class': 'a' }],
    },
  },
  ...[...pvSources, ...sharedSources].map((source) => ({
    kind: 'v1 PersistentVolume',
    body: `{spec: {${pvFields}, ${source}, nodeAffinity: {required: ${nodeSelector}}}}`,
    onlyPaths: [`spec.${sourceTypeOf(source)}`],
    extraValues: { 'spec.nodeAffinity': [undefined], 'spec.persistentVolumeReclaimPolicy': ['Recycle'] },
    createOnly: true,
  })),
];

export const storageSamples: readonly Sample[] = [
  {
    kind: 'v1 PersistentVolumeClaim',
    body: `{spec: {${pvcFields}, storageClassName: none, volumeMode: Block, selector: ${selector}, volumeAttributesClassName: a,
        dataSource: {kind: PersistentVolumeClaim, name: a}},
      status: {phase: Bound, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, allocatedResources: {storage: 1Gi},
        allocatedResourceStatuses: {storage: NodeResizePending}, conditions: ${conditions}}}`,

    extraValues: { 'metadata.annotations': [{ 'volume.beta.kubernetes.io/storage-class': 'a' }] },
  },
  {
    kind: 'v1 PersistentVolumeClaim',
    body: `{spec: {${pvcFields}, storageClassName: none, dataSourceRef: {apiGroup: a.io, kind: Backup, name: a}}}`,
    onlyPaths: ['spec.dataSource', 'spec.dataSourceRef'],
  },
  {
    kind: 'storage.k8s.io/v1 StorageClass',
    body: `{provisioner: a.io/b, parameters: {a: b}, reclaimPolicy: Retain, volumeBindingMode: WaitForFirstConsumer,
      allowedTopologies: [{matchLabelExpressions: [{key: a, values: [b]}]}]}`,
    extraValues: { 'allowedTopologies.0.matchLabelExpressions.0.key': ['beta.kubernetes.io/os'] },
  },
  { kind: 'storage.k8s.io/v1 VolumeAttributesClass', body: '{driverName: a.io, parameters: {a: b}}' },
  {
    kind: 'storage.k8s.io/v1 CSIDriver',
    body: `{spec: {attachRequired: false, fsGroupPolicy: File, volumeLifecycleModes: [Ephemeral],
      tokenRequests: [{audience: a, expirationSeconds: 600}]}}`,
  },
  {
    kind: 'storage.k8s.io/v1 CSINode',
    body: '{spec: {drivers: [{name: a.io, nodeID: a, topologyKeys: [a], allocatable: {count: 1}}]}}',
  },
  {
    kind: 'storage.k8s.io/v1 CSIStorageCapacity',
    body: '{storageClassName: a, capacity: 1Gi, maximumVolumeSize: 1Gi, nodeTopology: {matchLabels: {a: b}}}',
  },
  {
    kind: 'storage.k8s.io/v1 VolumeAttachment',
    body: `{spec: {attacher: a.io, nodeName: a, source: {persistentVolumeName: a}},
      status: {attached: true, attachmentMetadata: {a: b}, attachError: {message: a}}}`,
  },
  {
    kind: 'storage.k8s.io/v1 VolumeAttachment',
    body: `{spec: {attacher: a.io, nodeName: a,
      source: {inlineVolumeSpec: {accessModes: [ReadWriteOnce], csi: {driver: a.io, volumeHandle: a}}}}}`,
    onlyPaths: ['spec.source'],
    createOnly: true,
  },
];
