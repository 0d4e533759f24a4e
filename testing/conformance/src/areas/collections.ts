import { type CheckOptions, type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { sampleFor } from '../samples.js';
import { checkDeleteCollection, checkEveryVerb } from '../verbs.js';

type CheckCase = readonly [area: string, plural: string, title: string, options?: CheckOptions];

const everyVerbCases: readonly CheckCase[] = [
  ['api-machinery', 'flowschemas', 'FlowSchemas support all verbs, and conditions at /status'],
  [
    'api-machinery',
    'prioritylevelconfigurations',
    'PriorityLevelConfigurations support all verbs, and conditions',
  ],
  [
    'api-machinery',
    'validatingadmissionpolicies',
    'ValidatingAdmissionPolicies support all verbs, and conditions',
  ],
  [
    'api-machinery',
    'validatingadmissionpolicybindings',
    'ValidatingAdmissionPolicyBindings support all verbs',
  ],
  [
    'api-machinery',
    'mutatingadmissionpolicies',
    'MutatingAdmissionPolicies support all verbs',
    { sinceMinorVersion: 36 },
  ],
  [
    'api-machinery',
    'mutatingadmissionpolicybindings',
    'MutatingAdmissionPolicyBindings support all verbs',
    { sinceMinorVersion: 36 },
  ],
  [
    'api-machinery',
    'storageversionmigrations',
    'StorageVersionMigrations support all verbs',
    { sinceMinorVersion: 37 },
  ],
  ['apps', 'cronjobs', 'CronJobs support all verbs, and lastScheduleTime at /status'],
  ['apps', 'poddisruptionbudgets', 'PodDisruptionBudgets change from a number to a percentage'],
  ['apps', 'daemonsets', 'DaemonSets take conditions at /status'],
  ['apps', 'deployments', 'Deployments take conditions at /status'],
  ['apps', 'replicasets', 'ReplicaSets take conditions at /status'],
  ['apps', 'statefulsets', 'StatefulSets take conditions at /status'],
  ['auth', 'serviceaccounts', 'ServiceAccounts support all verbs'],
  ['auth', 'clustertrustbundles', 'ClusterTrustBundles support all verbs', { sinceMinorVersion: 37 }],
  ['instrumentation', 'events.events.k8s.io', 'Events of events.k8s.io support all verbs'],
  ['instrumentation', 'events', 'core Events support all verbs'],
  ['network', 'endpointslices', 'EndpointSlices support all verbs'],
  ['network', 'endpoints', 'Endpoints support all verbs'],
  ['network', 'ingresses', 'Ingresses support all verbs, and a load balancer at /status'],
  ['network', 'ingressclasses', 'IngressClasses support all verbs'],
  ['network', 'ipaddresses', 'IPAddresses support all verbs, in IPv4 and IPv6', { sinceMinorVersion: 34 }],
  ['node', 'configmaps', 'ConfigMaps support all verbs'],
  ['node', 'secrets', 'Secrets support all verbs'],
  ['node', 'leases', 'Leases support all verbs'],
  ['node', 'nodes', 'Nodes can be made and deleted by clients'],
  ['node', 'podtemplates', 'PodTemplates support all verbs'],
  ['node', 'runtimeclasses', 'RuntimeClasses support all verbs'],
  ['node', 'deviceclasses', 'DeviceClasses support all verbs', { sinceMinorVersion: 35 }],
  ['node', 'devicetaintrules', 'DeviceTaintRules support all verbs', { sinceMinorVersion: 37 }],
  ['node', 'resourceclaims', 'ResourceClaims support all verbs', { sinceMinorVersion: 35 }],
  ['node', 'resourceclaimtemplates', 'ResourceClaimTemplates support all verbs', { sinceMinorVersion: 35 }],
  ['node', 'resourceslices', 'ResourceSlices support all verbs', { sinceMinorVersion: 35 }],
  ['scheduling', 'limitranges', 'LimitRanges support all verbs'],
  ['storage', 'csidrivers', 'CSIDrivers support all verbs'],
  ['storage', 'csinodes', 'CSINodes support all verbs'],
  ['storage', 'csistoragecapacities', 'CSIStorageCapacities support all verbs'],
  ['storage', 'storageclasses', 'StorageClasses support all verbs'],
  ['storage', 'volumeattachments', 'VolumeAttachments support all verbs'],
  [
    'storage',
    'volumeattributesclasses',
    'VolumeAttributesClasses support all verbs',
    { sinceMinorVersion: 35 },
  ],
  ['storage', 'persistentvolumes', 'PersistentVolumes support all verbs'],
  ['storage', 'persistentvolumeclaims', 'PersistentVolumeClaims support all verbs'],
];

const deleteCollectionCases: readonly CheckCase[] = [
  ['apps', 'daemonsets', 'DaemonSets are deleted together by label'],
  ['apps', 'poddisruptionbudgets', 'PodDisruptionBudgets are deleted together by label'],
  ['apps', 'replicasets', 'ReplicaSets are deleted together by label'],
  ['apps', 'statefulsets', 'StatefulSets are deleted together by label'],
  ['instrumentation', 'events.events.k8s.io', 'Events of events.k8s.io are deleted together by label'],
  ['instrumentation', 'events', 'core Events are deleted together by label'],
  ['network', 'services', 'Services are deleted together by label'],
  ['node', 'podtemplates', 'PodTemplates are deleted together by label'],
];

function buildChecks(cases: readonly CheckCase[], check: typeof checkEveryVerb): ConformanceCheck[] {
  return cases.map(([area, plural, title, options]) =>
    checkFactoryFor(area)(title, (lab) => check(lab, sampleFor(plural)), options),
  );
}

/** Table-driven conformance checks, which send the same sequence of API requests for each kind. */
export const collectionChecks: readonly ConformanceCheck[] = [
  ...buildChecks(everyVerbCases, checkEveryVerb),
  ...buildChecks(deleteCollectionCases, checkDeleteCollection),
];
