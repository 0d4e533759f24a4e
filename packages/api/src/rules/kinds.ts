/** Rules for whole kinds, by group and kind. */
export interface KindRules {
  /** Status of a new object, with counters that are always present. */
  readonly status?: Readonly<Record<string, unknown>>;
  /** Fields that cannot change, with a message if Kubernetes has a special one (Forbidden). */
  readonly immutable?: readonly (string | readonly [field: string, forbidden: string])[];
}

const forbidden = (name: string): readonly [string, string] => [name, `updates to ${name} are forbidden.`];

export const kindRules: Readonly<Record<string, KindRules>> = {
  '/ReplicationController': { status: { replicas: 0 } },
  '/PersistentVolume': { status: { phase: 'Pending' }, immutable: ['spec.volumeMode'] },
  '/PersistentVolumeClaim': { status: { phase: 'Pending' } },
  '/ResourceQuota': { status: {}, immutable: ['spec.scopes', 'spec.scopeSelector'] },
  'apps/DaemonSet': {
    status: { currentNumberScheduled: 0, numberMisscheduled: 0, desiredNumberScheduled: 0, numberReady: 0 },
    immutable: ['spec.selector'],
  },
  'apps/StatefulSet': { status: { replicas: 0, availableReplicas: 0 } },
  'apps/ControllerRevision': { immutable: ['data'] },
  'batch/Job': {
    status: {},
    immutable: [
      'spec.completionMode',
      'spec.selector',
      'spec.podFailurePolicy',
      'spec.backoffLimitPerIndex',
      'spec.successPolicy',
      'spec.managedBy',
    ],
  },
  'batch/CronJob': { status: {} },
  'autoscaling/HorizontalPodAutoscaler': { status: { desiredReplicas: 0 } },
  'policy/PodDisruptionBudget': {
    status: { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 },
  },
  'networking.k8s.io/Ingress': { status: { loadBalancer: {} } },
  'networking.k8s.io/IngressClass': { immutable: ['spec.controller'] },
  'networking.k8s.io/IPAddress': { immutable: ['spec.parentRef'] },
  'networking.k8s.io/ServiceCIDR': { status: {} },
  'storage.k8s.io/StorageClass': {
    immutable: [
      forbidden('parameters'),
      forbidden('provisioner'),
      forbidden('reclaimPolicy'),
      'volumeBindingMode',
    ],
  },
  'storage.k8s.io/CSIDriver': { immutable: ['spec.attachRequired', 'spec.volumeLifecycleModes'] },
  'storage.k8s.io/CSIStorageCapacity': { immutable: ['nodeTopology', 'storageClassName'] },
  'storage.k8s.io/VolumeAttachment': { status: { attached: false }, immutable: ['spec'] },
  'storage.k8s.io/VolumeAttributesClass': {
    immutable: [forbidden('driverName'), forbidden('parameters')],
  },
  'scheduling.k8s.io/PriorityClass': {
    immutable: [['value', 'may not be changed in an update.'], 'preemptionPolicy'],
  },
  'node.k8s.io/RuntimeClass': { immutable: ['handler'] },
  'certificates.k8s.io/CertificateSigningRequest': { status: {} },
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy': { status: {} },
  'apiextensions.k8s.io/CustomResourceDefinition': {
    status: {},
    immutable: ['spec.group', 'spec.names.plural'],
  },
  'apiregistration.k8s.io/APIService': { status: {} },
  'resource.k8s.io/ResourceClaim': { status: {}, immutable: ['spec'] },
  'resource.k8s.io/ResourceClaimTemplate': { immutable: ['spec'] },
  'flowcontrol.apiserver.k8s.io/FlowSchema': { status: {} },
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': { status: {} },
};
