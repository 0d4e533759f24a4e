import type { KindInfo } from '../contract.js';
import { groupVersionOf } from '../kinds.js';
import {
  certificateSigningRequest,
  clusterRole,
  clusterRoleBinding,
  clusterTrustBundle,
  podCertificateRequest,
  role,
  roleBinding,
  serviceAccount,
} from './access.js';
import {
  mutatingAdmissionPolicy,
  mutatingAdmissionPolicyBinding,
  mutatingWebhookConfiguration,
  validatingAdmissionPolicy,
  validatingAdmissionPolicyBinding,
  validatingWebhookConfiguration,
} from './admission.js';
import { priorityClass, runtimeClass } from './classes.js';
import { configMap, secret } from './config.js';
import type { BuiltInKind } from './contract.js';
import { csiDriver, csiNode, csiStorageCapacity, volumeAttachment } from './csi.js';
import {
  deviceClass,
  deviceTaintRule,
  resourceClaim,
  resourceClaimTemplate,
  resourceSlice,
} from './devices.js';
import { event, eventsApiEvent } from './events.js';
import { apiService, customResourceDefinition, storageVersionMigration } from './extensions.js';
import { flowSchema, priorityLevelConfiguration } from './flow-control.js';
import { cronJob, job } from './jobs.js';
import { limitRange, namespace, resourceQuota } from './namespace.js';
import { ingress, ingressClass, ipAddress, networkPolicy, serviceCidr } from './network.js';
import { lease, node } from './node.js';
import { pod, podTemplate } from './pod.js';
import { deployment, replicaSet, replicationController } from './replicas.js';
import { horizontalPodAutoscaler, horizontalPodAutoscalerV1, podDisruptionBudget } from './scaling.js';
import { endpointSlice, endpoints, service } from './service.js';
import { controllerRevision, daemonSet, statefulSet } from './sets.js';
import { persistentVolume, persistentVolumeClaim, storageClass, volumeAttributesClass } from './volumes.js';

/** The list of built-in kinds that have stored objects. Run `npm run generate` after a change. */
export const builtInKinds: readonly BuiltInKind[] = [
  configMap,
  endpoints,
  event,
  namespace,
  node,
  pod,
  secret,
  serviceAccount,
  service,
  deployment,
  replicaSet,
  lease,
  endpointSlice,
  clusterRole,
  clusterRoleBinding,
  role,
  roleBinding,
  limitRange,
  persistentVolumeClaim,
  persistentVolume,
  podTemplate,
  replicationController,
  resourceQuota,
  controllerRevision,
  daemonSet,
  statefulSet,
  horizontalPodAutoscaler,
  cronJob,
  job,
  certificateSigningRequest,
  ingress,
  ingressClass,
  ipAddress,
  networkPolicy,
  serviceCidr,
  podDisruptionBudget,
  csiDriver,
  csiNode,
  csiStorageCapacity,
  storageClass,
  volumeAttachment,
  volumeAttributesClass,
  mutatingAdmissionPolicy,
  mutatingAdmissionPolicyBinding,
  mutatingWebhookConfiguration,
  validatingAdmissionPolicy,
  validatingAdmissionPolicyBinding,
  validatingWebhookConfiguration,
  customResourceDefinition,
  apiService,
  priorityClass,
  runtimeClass,
  deviceClass,
  resourceClaim,
  resourceClaimTemplate,
  resourceSlice,
  flowSchema,
  priorityLevelConfiguration,
  clusterTrustBundle,
  podCertificateRequest,
  deviceTaintRule,
  storageVersionMigration,
  horizontalPodAutoscalerV1,
  eventsApiEvent,
];

const kindsByName = new Map(builtInKinds.map((entry) => [`${entry.apiVersion} ${entry.kind}`, entry]));

/** Returns undefined for custom resources, and for kinds without stored objects, such as reviews. */
export function builtInOf(kind: KindInfo): BuiltInKind | undefined {
  return kind.custom === undefined ? kindsByName.get(`${groupVersionOf(kind)} ${kind.kind}`) : undefined;
}
