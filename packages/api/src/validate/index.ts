import type { FieldError, KindInfo, KubeObject } from '../contract.js';
import type {
  APIService,
  CertificateSigningRequest,
  ClusterRole,
  ConfigMap,
  CronJob,
  CustomResourceDefinition,
  DaemonSet,
  Deployment,
  EndpointSlice,
  Endpoints,
  FlowSchema,
  HorizontalPodAutoscaler,
  Ingress,
  IPAddress,
  Job,
  Lease,
  LimitRange,
  NetworkPolicy,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  PriorityClass,
  PriorityLevelConfiguration,
  ReplicaSet,
  ReplicationController,
  ResourceQuota,
  RoleBinding,
  RuntimeClass,
  Secret,
  Service,
  ServiceCIDR,
  StatefulSet,
  ValidatingWebhookConfiguration,
  VolumeAttachment,
} from '../generated/types.js';
import { definitionErrors } from '../schema-structural/definition.js';
import {
  autoscalerErrors,
  cronJobErrors,
  daemonSetErrors,
  disruptionBudgetErrors,
  jobErrors,
  replicationControllerErrors,
  statefulSetErrors,
} from './batch.js';
import { leaseErrors, nodeErrors, runtimeClassErrors } from './cluster.js';
import { finalizerNameErrors, metadataErrors, type NameRule } from './common.js';
import { configMapErrors, secretErrors } from './config.js';
import { endpointSliceErrors, endpointsErrors } from './endpoints.js';
import { allErrors } from './error-lists.js';
import { eventErrors } from './events.js';
import { apiServiceErrors, certificateErrors, priorityClassErrors, webhookErrors } from './extension.js';
import { flowSchemaErrors, priorityLevelErrors } from './flow-control.js';
import { jobPolicyErrors } from './job-policies.js';
import { jobStatusErrors } from './job-status.js';
import { limitRangeErrors, resourceQuotaErrors } from './limits.js';
import { ingressErrors, ipAddressErrors, networkPolicyErrors, serviceCidrErrors } from './network.js';
import { podErrors } from './pod.js';
import { bindingErrors, roleErrors } from './rbac.js';
import { replicaCountErrors } from './replica-counts.js';
import { serviceErrors } from './service.js';
import { persistentVolumeClaimErrors, persistentVolumeErrors, volumeAttachmentErrors } from './storage.js';
import { structureErrors } from './structure.js';
import { deploymentErrors, replicaSetErrors } from './workload.js';

/**
 * Validates an object with Kubernetes' messages. `old` is the object that an update replaces.
 * Returns no errors if it is valid.
 *
 * An update may keep the faults of `old`, which an earlier release has accepted. Otherwise nobody could
 * change such an object, or remove its finalizers. If `isFree` is set, immutable fields may change.
 */
export function validate(
  kind: KindInfo,
  object: KubeObject,
  old?: KubeObject,
  { isFree = false }: { readonly isFree?: boolean } = {},
): FieldError[] {
  const errors = builtInErrors(kind, object, isFree ? undefined : old);
  const textOf = ({ field, message }: FieldError) => `${field}: ${message}`;
  const kept = new Set(
    errors.length > 0 && old !== undefined ? builtInErrors(kind, old, undefined).map(textOf) : [],
  );
  const added = errors.filter((error) => !kept.has(textOf(error)));
  return kind.custom === undefined ? added : allErrors(added, kind.custom.validate(object, old));
}

/** All errors except those from the schema of a custom resource. */
function builtInErrors(kind: KindInfo, object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const key = `${kind.group}/${kind.kind}`;
  const errors = allErrors(
    metadataErrors(object.metadata, nameRules[key] ?? 'subdomain'),
    finalizerNameErrors(object.metadata.finalizers, 'metadata.finalizers', {
      needsDomain: kind.custom === undefined && strictFinalizerGroups.includes(kind.group),
    }),
    replicatedKinds.includes(key) ? replicaCountErrors(object) : [],
  );
  if (kind.custom !== undefined) return errors;
  const own = validators[key];
  if (own !== undefined && kind.storedAs === undefined) return allErrors(errors, own(object, old));
  const across = further[`${kind.group}/${kind.version} ${kind.kind}`] ?? further[key];
  return allErrors(errors, structureErrors(kind, object, old), across?.(object, old) ?? []);
}

/** Other groups accept finalizers without a domain, with a warning. */
const strictFinalizerGroups = ['', 'apps', 'batch'];

const replicatedKinds = ['/ReplicationController', 'apps/Deployment', 'apps/ReplicaSet', 'apps/StatefulSet'];

/** Names that depend on other fields and are checked together with them. */
const namedByContent: NameRule = 'path';

const nameRules: Readonly<Record<string, NameRule>> = {
  '/Namespace': 'label',
  '/Service': 'dns1035',
  '/Event': 'path',
  'apps/StatefulSet': 'label',
  'policy/PodDisruptionBudget': 'path',
  'networking.k8s.io/IPAddress': namedByContent,
  'apiregistration.k8s.io/APIService': namedByContent,
  'rbac.authorization.k8s.io/Role': 'path',
  'rbac.authorization.k8s.io/RoleBinding': 'path',
  'rbac.authorization.k8s.io/ClusterRole': 'path',
  'rbac.authorization.k8s.io/ClusterRoleBinding': 'path',
};

const rbac = 'rbac.authorization.k8s.io';
const inNamespace = { namespaced: true };
const inCluster = { namespaced: false };

/** Validators of whole kinds. The casts are safe, because decodeObject has checked the types. */
const validators: Readonly<
  Record<string, (object: KubeObject, old: KubeObject | undefined) => FieldError[]>
> = {
  '/Pod': (object, old) => podErrors(object as Pod, old as Pod | undefined),
  '/Node': (object, old) => nodeErrors(object as Node, old as Node | undefined),
  '/Service': (object, old) => serviceErrors(object as Service, old as Service | undefined),
  '/Endpoints': (object, old) => endpointsErrors(object as Endpoints, old as Endpoints | undefined),
  '/ConfigMap': (object, old) => configMapErrors(object as ConfigMap, old as ConfigMap | undefined),
  '/Secret': (object, old) => secretErrors(object as Secret, old as Secret | undefined),
  'apps/Deployment': (object, old) => deploymentErrors(object as Deployment, old as Deployment | undefined),
  'apps/ReplicaSet': (object, old) => replicaSetErrors(object as ReplicaSet, old as ReplicaSet | undefined),
  'coordination.k8s.io/Lease': (object) => leaseErrors(object as Lease),
  'discovery.k8s.io/EndpointSlice': (object, old) =>
    endpointSliceErrors(object as EndpointSlice, old as EndpointSlice | undefined),
  [`${rbac}/Role`]: (object) => roleErrors(object as ClusterRole, inNamespace),
  [`${rbac}/ClusterRole`]: (object) => roleErrors(object as ClusterRole, inCluster),
  [`${rbac}/RoleBinding`]: (object, old) =>
    bindingErrors(object as RoleBinding, old as RoleBinding | undefined, inNamespace),
  [`${rbac}/ClusterRoleBinding`]: (object, old) =>
    bindingErrors(object as RoleBinding, old as RoleBinding | undefined, inCluster),
};

/** Checks that involve several fields, for kinds that `rules/` describes. */
const further: Readonly<Record<string, (object: KubeObject, old: KubeObject | undefined) => FieldError[]>> = {
  '/ReplicationController': (object) => replicationControllerErrors(object as ReplicationController),
  '/LimitRange': (object) => limitRangeErrors(object as LimitRange),
  '/ResourceQuota': (object) => resourceQuotaErrors(object as ResourceQuota),
  '/PersistentVolume': (object, old) =>
    persistentVolumeErrors(object as PersistentVolume, old as PersistentVolume | undefined),
  '/PersistentVolumeClaim': (object, old) =>
    persistentVolumeClaimErrors(object as PersistentVolumeClaim, old as PersistentVolumeClaim | undefined),
  'apps/DaemonSet': (object) => daemonSetErrors(object as DaemonSet),
  'apps/StatefulSet': (object, old) =>
    statefulSetErrors(object as StatefulSet, old as StatefulSet | undefined),
  'batch/Job': (object, old) =>
    allErrors(
      jobErrors(object as Job, old as Job | undefined),
      jobPolicyErrors((object as Job).spec, 'spec'),
      old === undefined ? [] : jobStatusErrors(object as Job, old as Job),
    ),
  'batch/CronJob': (object) =>
    allErrors(
      cronJobErrors(object as CronJob),
      jobPolicyErrors((object as CronJob).spec?.jobTemplate?.spec, 'spec.jobTemplate.spec'),
    ),
  'autoscaling/HorizontalPodAutoscaler': (object) => autoscalerErrors(object as HorizontalPodAutoscaler),
  'policy/PodDisruptionBudget': (object) => disruptionBudgetErrors(object as PodDisruptionBudget),
  'networking.k8s.io/Ingress': (object, old) => ingressErrors(object as Ingress, old as Ingress | undefined),
  'networking.k8s.io/NetworkPolicy': (object) => networkPolicyErrors(object as NetworkPolicy),
  'networking.k8s.io/IPAddress': (object) => ipAddressErrors(object as IPAddress),
  'networking.k8s.io/ServiceCIDR': (object, old) =>
    serviceCidrErrors(object as ServiceCIDR, old as ServiceCIDR | undefined),
  'storage.k8s.io/VolumeAttachment': (object) => volumeAttachmentErrors(object as VolumeAttachment),
  'scheduling.k8s.io/PriorityClass': (object) => priorityClassErrors(object as PriorityClass),
  'certificates.k8s.io/CertificateSigningRequest': (object) =>
    certificateErrors(object as CertificateSigningRequest),
  'admissionregistration.k8s.io/MutatingWebhookConfiguration': (object) =>
    webhookErrors(object as ValidatingWebhookConfiguration),
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration': (object) =>
    webhookErrors(object as ValidatingWebhookConfiguration),
  'apiextensions.k8s.io/CustomResourceDefinition': (object, old) =>
    definitionErrors(object as CustomResourceDefinition, old as CustomResourceDefinition | undefined),
  'apiregistration.k8s.io/APIService': (object) => apiServiceErrors(object as APIService),
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': (object) =>
    priorityLevelErrors(object as PriorityLevelConfiguration),
  'flowcontrol.apiserver.k8s.io/FlowSchema': (object) => flowSchemaErrors(object as FlowSchema),
  'node.k8s.io/RuntimeClass': (object) => runtimeClassErrors(object as RuntimeClass),
  'events.k8s.io/v1 Event': eventErrors,
};
