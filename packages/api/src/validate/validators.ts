import type { KindInfo, KubeObject } from '../contract.js';
import { certificateValidator } from './cluster/certificates.js';
import { priorityClassValidator, runtimeClassValidator } from './cluster/classes.js';
import { configMapValidator, secretValidator } from './cluster/config.js';
import { coreEventValidator, eventValidator } from './cluster/events.js';
import { limitRangeValidator } from './cluster/limit-range.js';
import { namespaceValidator } from './cluster/namespace.js';
import { leaseValidator, nodeValidator } from './cluster/node.js';
import { quotaValidator } from './cluster/quota.js';
import { roleBindingValidator, roleValidator } from './cluster/rbac.js';
import type { Validator } from './contract.js';
import { claimTemplateValidator, resourceClaimValidator } from './devices/claims.js';
import { deviceClassValidator, resourceSliceValidator } from './devices/slices.js';
import { apiServiceValidator } from './extension/api-service.js';
import { definitionValidator } from './extension/definition-fields.js';
import { flowSchemaValidator, priorityLevelValidator } from './extension/flow-control.js';
import {
  mutatingBindingValidator,
  mutatingPolicyValidator,
  validatingBindingValidator,
  validatingPolicyValidator,
} from './extension/policies.js';
import { webhooksValidator } from './extension/webhooks.js';
import { endpointsValidator, sliceValidator } from './network/endpoints.js';
import { ingressClassValidator, ingressValidator } from './network/ingress.js';
import { networkPolicyValidator } from './network/policy.js';
import { ipAddressValidator, serviceCidrValidator } from './network/ranges.js';
import { serviceValidator } from './network/service.js';
import { podTemplateValidator, podValidator } from './pod/pod.js';
import { claimValidator } from './storage/claim.js';
import {
  attachmentValidator,
  attributesClassValidator,
  capacityValidator,
  csiNodeValidator,
  driverValidator,
  storageClassValidator,
} from './storage/drivers.js';
import { volumeValidator } from './storage/volume.js';
import { autoscalerValidator } from './workloads/autoscaler.js';
import { cronJobValidator, jobValidator } from './workloads/job.js';
import {
  deploymentValidator,
  replicaSetValidator,
  replicationControllerValidator,
} from './workloads/replicas.js';
import {
  budgetValidator,
  daemonSetValidator,
  revisionValidator,
  statefulSetValidator,
} from './workloads/sets.js';

/** The validators of the built-in kinds, by kind name. Only Event exists in two groups. */
const validators: Readonly<Record<string, Validator<KubeObject>>> = {
  APIService: apiServiceValidator,
  CertificateSigningRequest: certificateValidator,
  ClusterRole: roleValidator,
  ClusterRoleBinding: roleBindingValidator,
  ConfigMap: configMapValidator,
  ControllerRevision: revisionValidator,
  CronJob: cronJobValidator,
  CSIDriver: driverValidator,
  CSINode: csiNodeValidator,
  CSIStorageCapacity: capacityValidator,
  CustomResourceDefinition: definitionValidator,
  DaemonSet: daemonSetValidator,
  Deployment: deploymentValidator,
  DeviceClass: deviceClassValidator,
  Endpoints: endpointsValidator,
  EndpointSlice: sliceValidator,
  Event: coreEventValidator,
  FlowSchema: flowSchemaValidator,
  HorizontalPodAutoscaler: autoscalerValidator,
  Ingress: ingressValidator,
  IngressClass: ingressClassValidator,
  IPAddress: ipAddressValidator,
  Job: jobValidator,
  Lease: leaseValidator,
  LimitRange: limitRangeValidator,
  MutatingAdmissionPolicy: mutatingPolicyValidator,
  MutatingAdmissionPolicyBinding: mutatingBindingValidator,
  MutatingWebhookConfiguration: webhooksValidator,
  Namespace: namespaceValidator,
  NetworkPolicy: networkPolicyValidator,
  Node: nodeValidator,
  PersistentVolume: volumeValidator,
  PersistentVolumeClaim: claimValidator,
  Pod: podValidator,
  PodDisruptionBudget: budgetValidator,
  PodTemplate: podTemplateValidator,
  PriorityClass: priorityClassValidator,
  PriorityLevelConfiguration: priorityLevelValidator,
  ReplicaSet: replicaSetValidator,
  ReplicationController: replicationControllerValidator,
  ResourceClaim: resourceClaimValidator,
  ResourceClaimTemplate: claimTemplateValidator,
  ResourceQuota: quotaValidator,
  ResourceSlice: resourceSliceValidator,
  Role: roleValidator,
  RoleBinding: roleBindingValidator,
  RuntimeClass: runtimeClassValidator,
  Secret: secretValidator,
  Service: serviceValidator,
  ServiceAccount: { strictFinalizers: true },
  ServiceCIDR: serviceCidrValidator,
  StatefulSet: statefulSetValidator,
  StorageClass: storageClassValidator,
  ValidatingAdmissionPolicy: validatingPolicyValidator,
  ValidatingAdmissionPolicyBinding: validatingBindingValidator,
  ValidatingWebhookConfiguration: webhooksValidator,
  VolumeAttachment: attachmentValidator,
  VolumeAttributesClass: attributesClassValidator,
};

export function validatorOf({ group, kind, custom }: KindInfo): Validator<KubeObject> {
  if (custom !== undefined) return {};
  return group === 'events.k8s.io' ? eventValidator : (validators[kind] ?? {});
}
