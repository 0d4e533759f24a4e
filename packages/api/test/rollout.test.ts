import t from 'tap';
import { isDeploymentSettled, type KubeObject, rolloutProgress, rolloutStage } from '../src/index.js';

const buildWorkload = (kind: string, spec: object, status: object): KubeObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'web', generation: 2 },
  spec,
  status: { observedGeneration: 2, ...status },
});
const readyStatus = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
const outdatedDaemonSetStatus = { desiredNumberScheduled: 1, numberReady: 1, numberAvailable: 1 };
const onDeleteSpec = { updateStrategy: { type: 'OnDelete' } };

t.test('the rollout stage depends on the workload kind, its update strategy and its status', async (t) => {
  for (const [kind, spec, status, stage] of [
    ['Deployment', {}, readyStatus, 'complete'],
    ['Deployment', {}, { ...readyStatus, observedGeneration: 1 }, 'unobserved'],
    ['Deployment', {}, { ...readyStatus, updatedReplicas: 0 }, 'updating'],
    ['Deployment', {}, { ...readyStatus, replicas: 2 }, 'terminating'],
    ['Deployment', {}, { ...readyStatus, availableReplicas: 0 }, 'unavailable'],
    ['DaemonSet', {}, outdatedDaemonSetStatus, 'updating'],
    ['DaemonSet', onDeleteSpec, outdatedDaemonSetStatus, 'complete'],
    ['StatefulSet', {}, { ...readyStatus, currentRevision: 'a', updateRevision: 'b' }, 'updating'],
    [
      'StatefulSet',
      { updateStrategy: { rollingUpdate: { partition: 1 } } },
      { readyReplicas: 1 },
      'complete',
    ],
    ['StatefulSet', onDeleteSpec, {}, 'unavailable'],
  ] as const) {
    t.equal(rolloutStage(buildWorkload(kind, spec, status)), stage, `${kind} ${JSON.stringify(status)}`);
  }
});

t.test('the pod counts have the same names for every workload kind', async (t) => {
  const expectedCounts = { isObserved: true, desired: 4, updated: 1, ready: 3, available: 2 };
  const replicaStatus = { replicas: 5, updatedReplicas: 1, readyReplicas: 3, availableReplicas: 2 };
  const daemonSetStatus = {
    desiredNumberScheduled: 4,
    updatedNumberScheduled: 1,
    numberReady: 3,
    numberAvailable: 2,
  };
  for (const kind of ['Deployment', 'StatefulSet'])
    t.strictSame(rolloutProgress(buildWorkload(kind, { replicas: 4 }, replicaStatus)), {
      ...expectedCounts,
      old: 4,
    });
  t.strictSame(rolloutProgress(buildWorkload('DaemonSet', {}, daemonSetStatus)), {
    ...expectedCounts,
    old: 0,
  });
});

t.test('a Deployment with surplus pods is not settled', async (t) => {
  t.ok(isDeploymentSettled(buildWorkload('Deployment', {}, readyStatus)));
  t.notOk(isDeploymentSettled(buildWorkload('Deployment', { replicas: 0 }, readyStatus)));
});
