import { knownKind } from '@kubelab/api';

export const replicationControllerKind = knownKind('', 'v1', 'ReplicationController');
export const statefulSetKind = knownKind('apps', 'v1', 'StatefulSet');
export const daemonSetKind = knownKind('apps', 'v1', 'DaemonSet');
export const controllerRevisionKind = knownKind('apps', 'v1', 'ControllerRevision');
export const jobKind = knownKind('batch', 'v1', 'Job');
export const cronJobKind = knownKind('batch', 'v1', 'CronJob');
export const persistentVolumeKind = knownKind('', 'v1', 'PersistentVolume');
export const persistentVolumeClaimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
export const storageClassKind = knownKind('storage.k8s.io', 'v1', 'StorageClass');
export const disruptionBudgetKind = knownKind('policy', 'v1', 'PodDisruptionBudget');
export const autoscalerKind = knownKind('autoscaling', 'v2', 'HorizontalPodAutoscaler');
export const certificateRequestKind = knownKind('certificates.k8s.io', 'v1', 'CertificateSigningRequest');
export const attributesClassKind = knownKind('storage.k8s.io', 'v1', 'VolumeAttributesClass');
export const resourceClaimKind = knownKind('resource.k8s.io', 'v1', 'ResourceClaim');
export const claimTemplateKind = knownKind('resource.k8s.io', 'v1', 'ResourceClaimTemplate');
export const apiServiceKind = knownKind('apiregistration.k8s.io', 'v1', 'APIService');
