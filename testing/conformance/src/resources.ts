import type { Resource } from '@kubelab/e2e/connection';

/**
 * The built-in resources that conformance checks use. Each API version has two space-separated lists of
 * `plural:Kind`: the namespaced kinds, then the cluster-scoped kinds.
 */
const kindsByApiVersion: Readonly<Record<string, readonly [string, string]>> = {
  v1: [
    'configmaps:ConfigMap endpoints:Endpoints events:Event limitranges:LimitRange persistentvolumeclaims:PersistentVolumeClaim ' +
      'pods:Pod podtemplates:PodTemplate replicationcontrollers:ReplicationController resourcequotas:ResourceQuota ' +
      'secrets:Secret serviceaccounts:ServiceAccount services:Service',
    'namespaces:Namespace nodes:Node persistentvolumes:PersistentVolume',
  ],
  'apps/v1': [
    'controllerrevisions:ControllerRevision daemonsets:DaemonSet deployments:Deployment replicasets:ReplicaSet ' +
      'statefulsets:StatefulSet',
    '',
  ],
  'batch/v1': ['cronjobs:CronJob jobs:Job', ''],
  'policy/v1': ['poddisruptionbudgets:PodDisruptionBudget', ''],
  'coordination.k8s.io/v1': ['leases:Lease', ''],
  'discovery.k8s.io/v1': ['endpointslices:EndpointSlice', ''],
  'events.k8s.io/v1': ['events.events.k8s.io:Event', ''],
  'networking.k8s.io/v1': [
    'ingresses:Ingress networkpolicies:NetworkPolicy',
    'ingressclasses:IngressClass ipaddresses:IPAddress servicecidrs:ServiceCIDR',
  ],
  'node.k8s.io/v1': ['', 'runtimeclasses:RuntimeClass'],
  'scheduling.k8s.io/v1': ['', 'priorityclasses:PriorityClass'],
  'rbac.authorization.k8s.io/v1': [
    'rolebindings:RoleBinding roles:Role',
    'clusterrolebindings:ClusterRoleBinding clusterroles:ClusterRole',
  ],
  'storage.k8s.io/v1': [
    'csistoragecapacities:CSIStorageCapacity',
    'csidrivers:CSIDriver csinodes:CSINode storageclasses:StorageClass volumeattachments:VolumeAttachment ' +
      'volumeattributesclasses:VolumeAttributesClass',
  ],
  'resource.k8s.io/v1': [
    'resourceclaims:ResourceClaim resourceclaimtemplates:ResourceClaimTemplate',
    'deviceclasses:DeviceClass devicetaintrules:DeviceTaintRule resourceslices:ResourceSlice',
  ],
  'certificates.k8s.io/v1': [
    'podcertificaterequests:PodCertificateRequest',
    'certificatesigningrequests:CertificateSigningRequest clustertrustbundles:ClusterTrustBundle',
  ],
  'storagemigration.k8s.io/v1': ['', 'storageversionmigrations:StorageVersionMigration'],
  'flowcontrol.apiserver.k8s.io/v1': [
    '',
    'flowschemas:FlowSchema prioritylevelconfigurations:PriorityLevelConfiguration',
  ],
  'apiextensions.k8s.io/v1': ['', 'customresourcedefinitions:CustomResourceDefinition'],
  'apiregistration.k8s.io/v1': ['', 'apiservices:APIService'],
  'admissionregistration.k8s.io/v1': [
    '',
    'mutatingwebhookconfigurations:MutatingWebhookConfiguration ' +
      'validatingwebhookconfigurations:ValidatingWebhookConfiguration ' +
      'validatingadmissionpolicies:ValidatingAdmissionPolicy ' +
      'validatingadmissionpolicybindings:ValidatingAdmissionPolicyBinding ' +
      'mutatingadmissionpolicies:MutatingAdmissionPolicy mutatingadmissionpolicybindings:MutatingAdmissionPolicyBinding',
  ],
};

const resourcesByName = new Map<string, Resource>();
for (const [apiVersion, listsByScope] of Object.entries(kindsByApiVersion))
  listsByScope.forEach((entryList, scopeIndex) => {
    for (const entry of entryList.split(' ').filter((part) => part !== '')) {
      const [name = '', kind = ''] = entry.split(':');
      const [plural = ''] = name.split('.');
      resourcesByName.set(name, { apiVersion, kind, plural, namespaced: scopeIndex === 0 });
    }
  });

/** Finds a built-in resource by its plural; events of events.k8s.io are `events.events.k8s.io`. */
export function resourceOf(plural: string): Resource {
  const found = resourcesByName.get(plural);
  if (found === undefined) throw new Error(`no resource '${plural}' in resources.ts`);
  return found;
}
