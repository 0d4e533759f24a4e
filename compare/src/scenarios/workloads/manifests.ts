/** Manifests of workloads named `web`. `spec` replaces fields of the workload's spec. */

export const labels = { app: 'web' };
const selector = { matchLabels: labels };

export function template(image = 'web:1', spec: object = {}) {
  return { metadata: { labels }, spec: { containers: [{ name: 'main', image }], ...spec } };
}

export function jobTemplate(image = 'web:1', spec: object = {}) {
  return template(image, { restartPolicy: 'Never', ...spec });
}

function manifest(apiVersion: string, kind: string, defaults: object) {
  return (spec: object = {}, metadata: object = {}) => ({
    apiVersion,
    kind,
    metadata: { name: 'web', ...metadata },
    spec: { ...defaults, ...spec },
  });
}

const replicated = { selector, template: template() };
export const makeDeployment = manifest('apps/v1', 'Deployment', replicated);
export const replicaSet = manifest('apps/v1', 'ReplicaSet', replicated);
export const replicationController = manifest('v1', 'ReplicationController', { template: template() });
export const statefulSet = manifest('apps/v1', 'StatefulSet', { ...replicated, serviceName: 'web' });
export const makeDaemonSet = manifest('apps/v1', 'DaemonSet', replicated);
export const job = manifest('batch/v1', 'Job', { template: jobTemplate() });
export const makeBudget = manifest('policy/v1', 'PodDisruptionBudget', { selector });
/** The schedule is yearly, so the CronJob creates a Job only when a scenario backdates its last run. */
export const makeCronJob = manifest('batch/v1', 'CronJob', {
  schedule: '0 0 1 1 *',
  jobTemplate: { spec: { backoffLimit: 0, template: jobTemplate() } },
});
export const makeAutoscaler = manifest('autoscaling/v2', 'HorizontalPodAutoscaler', {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web' },
  maxReplicas: 3,
});

export function makePod(name: string, image = 'web:1', metadata: object = {}) {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels, ...metadata },
    spec: template(image).spec,
  };
}

export function makeConfigMap(name: string, metadata: object = {}) {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...metadata } };
}

export function serviceAccount(name: string) {
  return { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } };
}
