// The built-in kinds that the admission plugins and other parts of the apiserver refer to.

import { knownKind } from '@kubelab/api';

export const limitRangeKind = knownKind('', 'v1', 'LimitRange');
export const resourceQuotaKind = knownKind('', 'v1', 'ResourceQuota');
export const persistentVolumeKind = knownKind('', 'v1', 'PersistentVolume');
export const persistentVolumeClaimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
export const ingressKind = knownKind('networking.k8s.io', 'v1', 'Ingress');
export const ingressClassKind = knownKind('networking.k8s.io', 'v1', 'IngressClass');
export const serviceCidrKind = knownKind('networking.k8s.io', 'v1', 'ServiceCIDR');
export const storageClassKind = knownKind('storage.k8s.io', 'v1', 'StorageClass');
export const priorityClassKind = knownKind('scheduling.k8s.io', 'v1', 'PriorityClass');
export const runtimeClassKind = knownKind('node.k8s.io', 'v1', 'RuntimeClass');
export const certificateKind = knownKind('certificates.k8s.io', 'v1', 'CertificateSigningRequest');
export const trustBundleKind = knownKind('certificates.k8s.io', 'v1', 'ClusterTrustBundle');
export const podCertificateKind = knownKind('certificates.k8s.io', 'v1', 'PodCertificateRequest');
export const disruptionBudgetKind = knownKind('policy', 'v1', 'PodDisruptionBudget');
export const apiServiceKind = knownKind('apiregistration.k8s.io', 'v1', 'APIService');
const admissionGroup = 'admissionregistration.k8s.io';
export const validatingWebhookKind = knownKind(admissionGroup, 'v1', 'ValidatingWebhookConfiguration');
export const mutatingWebhookKind = knownKind(admissionGroup, 'v1', 'MutatingWebhookConfiguration');
export const admissionPolicyKind = knownKind(admissionGroup, 'v1', 'ValidatingAdmissionPolicy');
export const admissionPolicyBindingKind = knownKind(admissionGroup, 'v1', 'ValidatingAdmissionPolicyBinding');
export const mutatingPolicyKind = knownKind(admissionGroup, 'v1', 'MutatingAdmissionPolicy');
export const mutatingPolicyBindingKind = knownKind(admissionGroup, 'v1', 'MutatingAdmissionPolicyBinding');
export const flowSchemaKind = knownKind('flowcontrol.apiserver.k8s.io', 'v1', 'FlowSchema');
export const priorityLevelKind = knownKind(
  'flowcontrol.apiserver.k8s.io',
  'v1',
  'PriorityLevelConfiguration',
);
export const ipAddressKind = knownKind('networking.k8s.io', 'v1', 'IPAddress');
