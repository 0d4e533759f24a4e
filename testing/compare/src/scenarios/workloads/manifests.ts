/** Manifests of workloads named `web`. `spec` replaces fields of the workload's spec. */

export const labels = { app: 'web' };
const selector = { matchLabels: labels };

export function makeTemplate(image = 'web:1', spec: object = {}) {
  return { metadata: { labels }, spec: { containers: [{ name: 'main', image }], ...spec } };
}

export function makeJobTemplate(image = 'web:1', spec: object = {}) {
  return makeTemplate(image, { restartPolicy: 'Never', ...spec });
}

function manifestBuilder(apiVersion: string, kind: string, defaults: object) {
  return (spec: object = {}, metadata: object = {}) => ({
    apiVersion,
    kind,
    metadata: { name: 'web', ...metadata },
    spec: { ...defaults, ...spec },
  });
}

const selectorAndTemplate = { selector, template: makeTemplate() };
export const makeDeployment = manifestBuilder('apps/v1', 'Deployment', selectorAndTemplate);
export const makeReplicaSet = manifestBuilder('apps/v1', 'ReplicaSet', selectorAndTemplate);
export const makeReplicationController = manifestBuilder('v1', 'ReplicationController', {
  template: makeTemplate(),
});
export const makeStatefulSet = manifestBuilder('apps/v1', 'StatefulSet', {
  ...selectorAndTemplate,
  serviceName: 'web',
});
export const makeDaemonSet = manifestBuilder('apps/v1', 'DaemonSet', selectorAndTemplate);
export const makeJob = manifestBuilder('batch/v1', 'Job', { template: makeJobTemplate() });
export const makeBudget = manifestBuilder('policy/v1', 'PodDisruptionBudget', { selector });
/** The schedule is yearly, so the CronJob creates a Job only when a scenario backdates its last run. */
export const makeCronJob = manifestBuilder('batch/v1', 'CronJob', {
  schedule: '0 0 1 1 *',
  jobTemplate: { spec: { backoffLimit: 0, template: makeJobTemplate() } },
});
export const makeAutoscaler = manifestBuilder('autoscaling/v2', 'HorizontalPodAutoscaler', {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web' },
  maxReplicas: 3,
});

export function makePod(name: string, image = 'web:1', metadata: object = {}) {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels, ...metadata },
    spec: makeTemplate(image).spec,
  };
}

export function makeConfigMap(name: string, metadata: object = {}) {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...metadata } };
}

export function serviceAccount(name: string) {
  return { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } };
}
