// The DaemonSet controller. Each scenario runs on Kubernetes and on kubelab, and the results are compared.
// The fake kubelet keeps a pod with the image `unready` in that state. An `exclusive` scenario runs alone and
// starts without nodes. A `divergence` names a documented difference from Kubernetes.

import type { Scenario, Session } from '../../contract.js';
import { labels, makeDaemonSet, makeTemplate } from './manifests.js';
import { exitPodWithCode, markPodsReady, setImage, setSpec, untilCount, untilStatus } from './steps.js';

const webDaemonSet = 'daemonsets/web';

async function startDaemonSet(session: Session, spec: object = {}, nodeCount = 1): Promise<void> {
  await session.create(makeDaemonSet(spec));
  await untilStatus(session, webDaemonSet, { numberAvailable: nodeCount });
}

export const daemonSetScenarios: readonly Scenario[] = [
  {
    name: 'daemonset-create',
    covers: ['daemonset'],
    run: async (session) => {
      const tolerations = [
        {
          key: 'node.kubernetes.io/not-ready',
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds: 9,
        },
      ];
      const nodeSelectorTerms = [{ matchExpressions: [{ key: 'absent', operator: 'DoesNotExist' }] }];
      const affinity = {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
      };
      await startDaemonSet(session, {
        template: makeTemplate('web:1', { hostNetwork: true, tolerations, affinity }),
      });
      await session.snapshot('ready');
      await session.kubectl('get daemonsets,controllerrevisions -o wide');
      await session.kubectl('describe daemonset web');
    },
  },
  {
    name: 'daemonset-update',
    covers: ['daemonset'],
    run: async (session) => {
      await session.kubectl('apply -f -', JSON.stringify(makeDaemonSet({ revisionHistoryLimit: 1 })));
      await untilStatus(session, webDaemonSet, { numberAvailable: 1 });
      await session.kubelet.holdTermination(true);
      await setImage(session, webDaemonSet, 'web:2');
      await session.snapshot('the old pod terminates');
      await session.kubelet.holdTermination(false);
      await setImage(session, webDaemonSet, 'unready');
      await session.snapshot('stuck');
      await session.kubectl('rollout undo daemonset/web');
      await untilStatus(session, webDaemonSet, { numberAvailable: 1 });
      await session.snapshot('undone');
      await session.kubectl('rollout history daemonset/web');
    },
  },
  {
    name: 'daemonset-surge',
    covers: ['daemonset'],
    run: async (session) => {
      await startDaemonSet(session, {
        updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      });
      await setImage(session, webDaemonSet, 'unready:2');
      await session.snapshot('two pods');
      await setImage(session, webDaemonSet, 'unready:3');
      await session.snapshot('the new pod is replaced');
      await markPodsReady(session);
      await session.snapshot('complete');
    },
  },
  {
    name: 'daemonset-on-delete',
    covers: ['daemonset'],
    run: async (session) => {
      await startDaemonSet(session, { updateStrategy: { type: 'OnDelete' } });
      await setImage(session, webDaemonSet, 'web:2');
      await session.snapshot('waiting');
      await exitPodWithCode(session, 1);
      await untilStatus(session, webDaemonSet, { updatedNumberScheduled: 1, numberAvailable: 1 });
      await session.snapshot('a failed pod is replaced');
      await exitPodWithCode(session, 0);
      await session.snapshot('a succeeded pod is replaced');
    },
  },
  {
    name: 'daemonset-adoption',
    covers: ['daemonset'],
    run: async (session) => {
      await startDaemonSet(session);
      await session.delete(webDaemonSet, { propagationPolicy: 'Orphan' });
      await untilCount(session, 'daemonsets', 0);
      await startDaemonSet(session);
      await session.snapshot('adopted without a rollout');
      await session.kubectl('delete controllerrevisions --all --wait=false');
      await session.snapshot('the revision is restored');
    },
  },
  {
    name: 'daemonset-nodes',
    covers: ['daemonset'],
    exclusive: true,
    run: async (session) => {
      const taintPatch = (effect: string) => ({ spec: { taints: [{ key: 'dedicated', effect }] } });
      await session.kubelet.addNode('a', { metadata: { labels } });
      await session.kubelet.addNode('b');
      await startDaemonSet(session, { template: makeTemplate('web:1', { nodeSelector: labels }) });
      await session.patch('nodes/b', { metadata: { labels }, spec: { unschedulable: true } });
      await untilStatus(session, webDaemonSet, { numberAvailable: 2 });
      await session.patch('nodes/a', taintPatch('NoSchedule'));
      await session.settle();
      await setSpec(session, webDaemonSet, { revisionHistoryLimit: 5 });
      await session.snapshot('misscheduled');
      await session.patch('nodes/a', { metadata: { labels: { app: null } } });
      await untilCount(session, 'pods', 1);
      await session.snapshot('removed');
    },
  },
  {
    name: 'daemonset-unavailable',
    covers: ['daemonset'],
    exclusive: true,
    run: async (session) => {
      for (const name of ['a', 'b', 'c']) await session.kubelet.addNode(name);
      await startDaemonSet(session, { updateStrategy: { rollingUpdate: { maxUnavailable: '50%' } } }, 3);
      await setImage(session, webDaemonSet, 'unready');
      // Records only the status, because nodes are updated in random order.
      for (const step of [1, 2, 3]) {
        session.record(`step ${step}`, (await session.get(webDaemonSet))?.status);
        await markPodsReady(session);
      }
      await session.snapshot('complete');
    },
  },
  {
    name: 'daemonset-new-taint',
    covers: ['daemonset'],
    exclusive: true,
    divergence: 'status of a DaemonSet after a node got a `NoSchedule` taint',
    run: async (session) => {
      await session.kubelet.addNode('a');
      await startDaemonSet(session);
      await session.patch('nodes/a', { spec: { taints: [{ key: 'dedicated', effect: 'NoSchedule' }] } });
      await session.settle();
      await session.kubectl('get daemonset web');
    },
  },
];
