// ReplicaSets and ReplicationControllers. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. The fake kubelet puts a pod with the image `unready`, `pending` or `succeeded` in that state.
// `session.snapshot(label)` records the scenario's objects and Events.

import type { Scenario } from '../../contract.js';
import { labels, makePod, makeReplicaSet, makeReplicationController, makeTemplate } from './manifests.js';
import {
  exitPodWithCode,
  setSpec,
  untilCondition,
  untilCount,
  untilStatus,
  waitForRunningPod,
} from './steps.js';

const webReplicaSet = 'replicasets/web';

export const replicaSetScenarios: readonly Scenario[] = [
  {
    name: 'replicaset-replace',
    covers: ['replicaset'],
    run: async (session) => {
      await session.create(makeReplicaSet());
      await exitPodWithCode(session, 1);
      await untilCount(session, 'pods', 2);
      await session.snapshot('a failed pod stays');
      await session.kubelet.holdTermination(true);
      await session.delete(`pods/${await waitForRunningPod(session)}`);
      await session.snapshot('a terminating pod is replaced');
      await session.kubectl('describe replicaset web');
    },
  },
  {
    name: 'replicaset-adoption',
    covers: ['replicaset'],
    run: async (session) => {
      await session.create(makePod('stray'), makePod('ended', 'succeeded'));
      await session.settle();
      await session.create(
        makeReplicaSet({ template: { ...makeTemplate(), metadata: { labels: { ...labels, tier: 'a' } } } }),
      );
      await session.snapshot('adopted');
      await session.patch('pods/stray', { metadata: { labels: { app: 'debug' } } });
      await session.snapshot('released');
      await exitPodWithCode(session, 0);
      await session.snapshot('ended');
    },
  },
  {
    name: 'replicaset-deletion-order',
    covers: ['replicaset'],
    run: async (session) => {
      const withDeletionCost = (value: string) => ({
        annotations: { 'controller.kubernetes.io/pod-deletion-cost': value },
      });
      await session.create(
        makePod('dear', 'web:1', withDeletionCost('5')),
        makePod('cheap', 'web:1', withDeletionCost('-5')),
        makePod('plain'),
      );
      await session.create(
        makePod('waiting', 'pending', withDeletionCost('9')),
        makePod('unready', 'unready'),
        makePod('crashing', 'unready'),
      );
      await session.settle();
      await session.kubelet.setPod('crashing', 'unready', { restarts: 3 });
      await session.create(makeReplicaSet({ replicas: 6 }));
      for (const replicas of [5, 4, 3, 2, 1]) {
        await setSpec(session, webReplicaSet, { replicas });
        await untilCount(session, 'pods', replicas);
        session.record(
          `${replicas} left`,
          (await session.list('pods')).map(({ metadata }) => metadata.name),
        );
      }
      await session.snapshot('one left');
    },
  },
  {
    name: 'replicaset-many-events',
    covers: ['replicaset'],
    run: async (session) => {
      // Creating 28 pods exceeds the Event recorder's burst limit of 25 Events per object.
      await session.create(
        makeReplicaSet({ replicas: 28, template: makeTemplate('web:1', { schedulerName: 'none' }) }),
      );
      await untilStatus(session, webReplicaSet, { replicas: 28 });
      await session.snapshot('combined and limited');
      await setSpec(session, webReplicaSet, {
        replicas: 29,
        template: makeTemplate('web:1', { serviceAccountName: 'none' }),
      });
      await untilCondition(session, webReplicaSet, 'ReplicaFailure');
      await session.snapshot('a warning after the limit');
    },
  },
  {
    name: 'rc-life',
    covers: ['replicationcontroller'],
    run: async (session) => {
      await session.create(makeReplicationController({ replicas: 2 }));
      await untilStatus(session, 'replicationcontrollers/web', { availableReplicas: 2 });
      await session.snapshot('ready');
      await session.kubectl('get rc -o wide');
      await session.kubectl('scale rc web --replicas=3');
      await session.snapshot('scaled');
      await session.delete('replicationcontrollers/web');
      await untilCount(session, 'replicationcontrollers', 0);
      await session.snapshot('the pods are orphans');
      await session.create(makeReplicationController({ replicas: 0 }));
      await untilCount(session, 'pods', 0);
      await session.snapshot('adopted and deleted');
    },
  },
];
