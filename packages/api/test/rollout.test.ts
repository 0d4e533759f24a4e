import t from 'tap';
import { isDeploymentSettled, type KubeObject, rolloutStage } from '../src/index.js';

const workload = (kind: string, spec: object, status: object): KubeObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'web', generation: 2 },
  spec,
  status: { observedGeneration: 2, ...status },
});
const one = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
const oldDaemon = { desiredNumberScheduled: 1, numberReady: 1, numberAvailable: 1 };
const onDelete = { updateStrategy: { type: 'OnDelete' } };

t.test('ready pods of an old template do not complete a rollout', async (t) => {
  for (const [kind, spec, status, stage] of [
    ['Deployment', {}, one, 'complete'],
    ['Deployment', {}, { ...one, observedGeneration: 1 }, 'unobserved'],
    ['Deployment', {}, { ...one, updatedReplicas: 0 }, 'updating'],
    ['Deployment', {}, { ...one, replicas: 2 }, 'terminating'],
    ['Deployment', {}, { ...one, availableReplicas: 0 }, 'unavailable'],
    ['DaemonSet', {}, oldDaemon, 'updating'],
    ['DaemonSet', onDelete, oldDaemon, 'complete'],
    ['StatefulSet', {}, { ...one, currentRevision: 'a', updateRevision: 'b' }, 'updating'],
    [
      'StatefulSet',
      { updateStrategy: { rollingUpdate: { partition: 1 } } },
      { readyReplicas: 1 },
      'complete',
    ],
    ['StatefulSet', onDelete, {}, 'unavailable'],
  ] as const) {
    t.equal(rolloutStage(workload(kind, spec, status)), stage, `${kind} ${JSON.stringify(status)}`);
  }
});

t.test('a Deployment with surplus pods is not settled', async (t) => {
  t.ok(isDeploymentSettled(workload('Deployment', {}, one)));
  t.notOk(isDeploymentSettled(workload('Deployment', { replicas: 0 }, one)));
});
