// The Kubernetes objects that the cluster simulation uses as its workload.

import { deploymentKind, findKind, type KindInfo, type KubeObject, serviceKind } from '@kubelab/api';

export const defaultNamespace = 'default';
/** The minAvailable of the PodDisruptionBudget that protects the Deployment `guarded`. */
export const guardedMinAvailable = 3;

function kindNamed(group: string, version: string, kind: string): KindInfo {
  const found = findKind({ group, version, kind });
  if (found === undefined) throw new Error(`the table of kinds has no ${kind}`);
  return found;
}

export const statefulSetKind = kindNamed('apps', 'v1', 'StatefulSet');
export const jobKind = kindNamed('batch', 'v1', 'Job');

/** Objects that exist before the faults start, in the order of their creation. */
export function initialObjects(): readonly (readonly [KindInfo, KubeObject])[] {
  const daemonSetSpec = { selector: { matchLabels: { app: 'agent' } }, template: podTemplate('agent') };
  const budgetSpec = { minAvailable: guardedMinAvailable, selector: { matchLabels: { app: 'guarded' } } };
  const hard = { pods: '200', services: '60', persistentvolumeclaims: '60', 'count/jobs.batch': '200' };
  return [
    [kindNamed('', 'v1', 'ResourceQuota'), { ...baseObject('v1', 'ResourceQuota', 'all'), spec: { hard } }],
    [kindNamed('storage.k8s.io', 'v1', 'StorageClass'), storageClass()],
    [deploymentKind, makeDeployment('web', 4, { maxSurge: 1, maxUnavailable: 0 })],
    [deploymentKind, makeDeployment('api', 6, { maxSurge: '50%', maxUnavailable: '25%' })],
    [deploymentKind, makeDeployment('guarded', 4, { maxSurge: 1, maxUnavailable: 0 })],
    [statefulSetKind, makeStatefulSet('db', 3, 'OrderedReady')],
    [statefulSetKind, makeStatefulSet('cache', 3, 'Parallel', { volumeClaimTemplates: [claimTemplate()] })],
    [
      kindNamed('apps', 'v1', 'DaemonSet'),
      { ...baseObject('apps/v1', 'DaemonSet', 'agent'), spec: daemonSetSpec },
    ],
    [
      kindNamed('policy', 'v1', 'PodDisruptionBudget'),
      { ...baseObject('policy/v1', 'PodDisruptionBudget', 'guarded'), spec: budgetSpec },
    ],
    [serviceKind, makeService('web', 'NodePort')],
    [serviceKind, makeService('api', 'ClusterIP')],
    [serviceKind, makeService('guarded', 'ClusterIP')],
    [serviceKind, makeService('db', 'ClusterIP', { clusterIP: 'None' })],
  ];
}

function baseObject(apiVersion: string, kind: string, name: string, namespace = defaultNamespace) {
  return { apiVersion, kind, metadata: { name, namespace } };
}

function storageClass(): KubeObject {
  const { metadata, ...typeMeta } = baseObject('storage.k8s.io/v1', 'StorageClass', 'local');
  const provisioningFields = { provisioner: 'kubelab.dev/local', volumeBindingMode: 'WaitForFirstConsumer' };
  return { ...typeMeta, ...provisioningFields, metadata: { name: metadata.name } };
}

function claimTemplate(): KubeObject {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } };
  return { ...claim, spec: { ...spec, storageClassName: 'local' } };
}

function podTemplate(app: string, extraSpec: object = {}, metadata: object = {}) {
  return {
    metadata: { labels: { app }, ...metadata },
    spec: { containers: [{ name: 'main', image: 'node:1' }], ...extraSpec },
  };
}

export function makeDeployment(
  name: string,
  replicas: number,
  rollingUpdate: object,
  namespace = defaultNamespace,
) {
  const strategy = { type: 'RollingUpdate', rollingUpdate };
  const spec = { replicas, selector: { matchLabels: { app: name } }, template: podTemplate(name), strategy };
  return { ...baseObject('apps/v1', 'Deployment', name, namespace), spec };
}

function makeStatefulSet(
  name: string,
  replicas: number,
  podManagementPolicy: string,
  extraSpec: object = {},
) {
  const selector = { matchLabels: { app: name } };
  const spec = { replicas, selector, serviceName: 'db', podManagementPolicy, template: podTemplate(name) };
  return { ...baseObject('apps/v1', 'StatefulSet', name), spec: { ...spec, ...extraSpec } };
}

export function makeService(
  name: string,
  type: string,
  extraSpec: object = {},
  namespace = defaultNamespace,
): KubeObject {
  const spec = { type, selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }], ...extraSpec };
  return { ...baseObject('v1', 'Service', name, namespace), spec };
}

export function makeJob(name: string, hasTtl: boolean, workSeconds: number): KubeObject {
  // The annotation makes the simulated container exit after this time.
  const annotations = { 'hollow.kubelab.dev/run-duration': `${workSeconds}s` };
  const baseSpec = {
    completions: 3,
    parallelism: 2,
    template: podTemplate(name, { restartPolicy: 'Never' }, { annotations }),
  };
  const spec = { ...baseSpec, ...(hasTtl ? { ttlSecondsAfterFinished: 20 } : {}) };
  return { ...baseObject('batch/v1', 'Job', name), spec };
}

/** A ConfigMap with several owners, which the garbage collector must keep until the last owner is deleted. */
export function sharedConfigMap(name: string, owners: readonly KubeObject[]): KubeObject {
  const { metadata, ...typeMeta } = baseObject('v1', 'ConfigMap', name);
  const ownerReferences = owners.map(({ apiVersion, kind, metadata: { name: owner, uid = '' } }) => ({
    apiVersion,
    kind,
    name: owner,
    uid,
    blockOwnerDeletion: true,
  }));
  return { ...typeMeta, metadata: { ...metadata, ownerReferences } };
}
