// The Deployment controller. Each scenario runs on Kubernetes and on kubelab, and the results are compared.
// The fake kubelet keeps a pod with the image `unready` or `pending` in that state. `session.snapshot(label)`
// records the scenario's objects and Events.

import type { Scenario, Session } from '../../contract.js';
import { labels, makeDeployment, makeReplicaSet, makeTemplate, serviceAccount } from './manifests.js';
import {
  markPodsReady,
  setImage,
  setSpec,
  untilCondition,
  untilCount,
  untilStatus,
  waitForRunningPod,
} from './steps.js';

const webDeployment = 'deployments/web';
const rollingUpdateSpec = (maxSurge: number | string, maxUnavailable: number | string) => ({
  strategy: { rollingUpdate: { maxSurge, maxUnavailable } },
});

async function startDeployment(session: Session, replicas: number, spec: object = {}): Promise<void> {
  await session.create(makeDeployment({ replicas, template: makeTemplate('unready:1'), ...spec }));
  await markPodsReady(session, replicas);
  await untilStatus(session, webDeployment, { availableReplicas: replicas });
}

export const deploymentScenarios: readonly Scenario[] = [
  {
    name: 'deployment-create',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(makeDeployment({ replicas: 2, template: makeTemplate('unready') }));
      await untilStatus(session, webDeployment, { replicas: 2 });
      await session.snapshot('unready');
      await markPodsReady(session, 2);
      await session.snapshot('ready');
      await session.kubectl('get deployments,replicasets -o wide');
      await session.kubectl('describe deployment web');
      await session.kubectl('rollout status deployment/web');
    },
  },
  {
    name: 'deployment-scale',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 1);
      await session.kubectl('scale deployment web --replicas=3');
      await session.snapshot('scaled up');
      await markPodsReady(session, 2);
      await session.snapshot('ready');
      await setSpec(session, webDeployment, { replicas: 0 });
      await session.snapshot('empty');
      await setImage(session, webDeployment, 'web:2');
      await session.snapshot('a new revision without pods');
    },
  },
  {
    name: 'deployment-rollout',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 3);
      await setImage(session, webDeployment, 'unready:2');
      // Under load, Kubernetes sometimes keeps the reason NewReplicaSetCreated until the rollout progresses
      // further.
      await session.snapshot('begun', {
        nondeterministic: ['Deployment.status.conditions.reason', 'Deployment.status.conditions.message'],
      });
      await markPodsReady(session);
      await session.snapshot('one replaced');
      await session.kubectl('rollout status deployment/web --watch=false');
      await markPodsReady(session, 2);
      await session.snapshot('complete');
    },
  },
  {
    name: 'deployment-no-surge',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 2, rollingUpdateSpec(0, 1));
      await setImage(session, webDeployment, 'unready:2');
      await session.snapshot('begun');
      await markPodsReady(session, 2);
      await session.snapshot('complete');
    },
  },
  {
    name: 'deployment-percentages',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 4, rollingUpdateSpec('30%', '30%'));
      await setImage(session, webDeployment, 'unready:2');
      await session.snapshot('begun');
      await setSpec(session, webDeployment, rollingUpdateSpec('100%', 0));
      await session.snapshot('more surge');
      await markPodsReady(session, 4);
      await session.snapshot('complete');
    },
  },
  {
    name: 'deployment-rollover',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 2);
      await setImage(session, webDeployment, 'pending');
      await setImage(session, webDeployment, 'unready:3');
      await session.snapshot('three sets');
      await markPodsReady(session, 2);
      await session.snapshot('complete');
    },
  },
  {
    name: 'deployment-recreate',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 2, { strategy: { type: 'Recreate' } });
      await session.kubelet.holdTermination(true);
      await setImage(session, webDeployment, 'unready:2');
      await session.snapshot('old pods terminate');
      await session.kubelet.holdTermination(false);
      await markPodsReady(session, 2);
      await session.snapshot('complete');
      await session.kubectl('rollout undo deployment/web');
      await markPodsReady(session, 2);
      await session.snapshot('undone');
    },
  },
  {
    name: 'deployment-pause',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 1);
      await session.kubectl('rollout pause deployment/web');
      await setImage(session, webDeployment, 'unready:2');
      await session.snapshot('paused');
      await setSpec(session, webDeployment, { replicas: 2 });
      await markPodsReady(session);
      await session.snapshot('scaled');
      await session.kubectl('rollout resume deployment/web');
      await session.snapshot('resumed');
    },
  },
  {
    name: 'deployment-born-paused',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(makeDeployment({ paused: true, template: makeTemplate('unready') }));
      await session.snapshot('paused');
      await setSpec(session, webDeployment, { paused: false });
      await session.snapshot('resumed');
      await setSpec(session, webDeployment, { paused: true });
      await setSpec(session, webDeployment, { paused: false });
      await session.snapshot('resumed without progress');
    },
  },
  {
    name: 'deployment-undo',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 2);
      await session.kubectl('annotate deployment web kubernetes.io/change-cause=first');
      await session.snapshot('annotated');
      await setImage(session, webDeployment, 'unready:2');
      await markPodsReady(session, 2);
      await session.kubectl('annotate deployment web kubernetes.io/change-cause=second');
      await session.settle();
      await session.kubectl('rollout undo deployment/web');
      // Replace a pod before the snapshot. Until then, the reason of the Progressing condition depends on a
      // race between status updates.
      await markPodsReady(session);
      await session.snapshot('undoing');
      await markPodsReady(session);
      await session.kubectl('rollout history deployment/web');
      await session.kubectl('rollout history deployment/web --revision=2');
      await session.snapshot('undone');
    },
  },
  {
    name: 'deployment-proportional',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 5, rollingUpdateSpec(2, 1));
      await setImage(session, webDeployment, 'pending');
      await session.snapshot('stuck');
      await setSpec(session, webDeployment, { replicas: 8 });
      await session.snapshot('scaled up');
      await setSpec(session, webDeployment, { replicas: 3 });
      await session.snapshot('scaled down');
    },
  },
  {
    name: 'deployment-deadline',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(makeDeployment({ progressDeadlineSeconds: 3, template: makeTemplate('unready') }));
      await untilCondition(session, webDeployment, 'ProgressDeadlineExceeded');
      await session.snapshot('late');
      await session.kubectl('rollout status deployment/web');
      await setSpec(session, webDeployment, { paused: true });
      await session.snapshot('paused');
      await setSpec(session, webDeployment, { paused: false });
      await markPodsReady(session);
      await session.snapshot('complete');
      await setSpec(session, webDeployment, { progressDeadlineSeconds: 2 ** 31 - 1 });
      await session.snapshot('without a deadline');
    },
  },
  {
    name: 'deployment-history',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 0, { revisionHistoryLimit: 1 });
      for (const image of ['web:2', 'web:3', 'web:2']) await setImage(session, webDeployment, image);
      await session.snapshot('one old set');
      await setSpec(session, webDeployment, { paused: true, revisionHistoryLimit: 0 });
      await session.snapshot('none');
    },
  },
  {
    name: 'deployment-min-ready',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 1);
      await setSpec(session, webDeployment, { minReadySeconds: 500 });
      await session.snapshot('ready, but not available');
      await setSpec(session, webDeployment, { minReadySeconds: 2 });
      await untilStatus(session, webDeployment, { availableReplicas: 1 });
      await session.snapshot('available');
    },
  },
  {
    name: 'deployment-no-account',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(
        makeDeployment({ template: makeTemplate('unready', { serviceAccountName: 'late' }) }),
      );
      await untilCondition(session, webDeployment, 'ReplicaFailure');
      await session.snapshot('refused');
      await session.create(serviceAccount('late'));
      await markPodsReady(session);
      await session.snapshot('created');
    },
  },
  {
    name: 'deployment-adoption',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(makeReplicaSet({}, { name: 'manual', labels }));
      await untilStatus(session, 'replicasets/manual', { availableReplicas: 1 });
      await session.create(makeDeployment());
      await session.snapshot('adopted as the current set');
      await session.create(
        makeReplicaSet({ replicas: 0, template: makeTemplate('web:0') }, { name: 'older', labels }),
      );
      await session.snapshot('adopted as an old set');
      await session.patch('replicasets/older', { metadata: { labels: null } });
      await session.snapshot('released');
    },
  },
  {
    name: 'deployment-set-changed',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await startDeployment(session, 1);
      const replicaSetTarget = `replicasets/${(await session.list('replicasets'))[0]?.metadata.name}`;
      await session.kubelet.setPod(await waitForRunningPod(session), 'unready');
      await session.snapshot('a pod is unready');
      await session.delete(replicaSetTarget);
      await markPodsReady(session);
      await session.snapshot('the set was deleted');
    },
  },
  {
    name: 'deployment-long-name',
    covers: ['deployment', 'replicaset'],
    run: async (session) => {
      await session.create(makeDeployment({ replicas: 0 }, { name: 'w'.repeat(250) }));
      await untilCount(session, 'replicasets', 1);
      await session.settle();
      session.record('Events', (await session.list('events')).length);
      // A name has at most 253 characters, and the ReplicaSet's hash suffix takes up to 11 of them.
      session.record(
        'prefix',
        (await session.list('replicasets'))[0]?.metadata.name.startsWith('w'.repeat(242)),
      );
    },
  },
];
