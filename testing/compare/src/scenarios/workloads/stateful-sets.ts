// The StatefulSet controller. Each scenario runs on Kubernetes and on kubelab, and the results are compared.
// The fake kubelet keeps a pod with the image `unready` in that state. `session.snapshot(label)` records the
// scenario's objects and Events.

import type { Scenario, Session } from '../../contract.js';
import { makePod, makeStatefulSet, makeTemplate, serviceAccount } from './manifests.js';
import { markPodsReady, setImage, setSpec, untilCount, untilStatus } from './steps.js';

const webStatefulSet = 'statefulsets/web';
const parallelPolicy = { podManagementPolicy: 'Parallel' };
/** The pods set nodeName to bypass the scheduler, so that they run although their PVCs stay unbound. */
const specWithPvcs = {
  template: makeTemplate('web:1', { nodeName: 'node-0', volumes: [{ name: 'cache', emptyDir: {} }] }),
  volumeClaimTemplates: [
    {
      metadata: { name: 'data', labels: { tier: 'a' } },
      spec: {
        storageClassName: '',
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Gi' } },
      },
    },
  ],
};
/** FailedBinding Events are not compared, because they repeat periodically and their count varies. */
const ignoreFailedBinding = { nondeterministic: ['Event:FailedBinding'] };

async function startStatefulSet(session: Session, replicas: number, spec: object = {}): Promise<void> {
  await session.create(makeStatefulSet({ replicas, ...spec }));
  await untilStatus(session, webStatefulSet, { availableReplicas: replicas });
}

export const statefulSetScenarios: readonly Scenario[] = [
  {
    name: 'statefulset-order',
    covers: ['statefulset'],
    run: async (session) => {
      await session.create(makeStatefulSet({ replicas: 3, template: makeTemplate('unready') }));
      await session.snapshot('the first pod');
      await markPodsReady(session, 3);
      await session.snapshot('ready');
      await session.kubectl('describe statefulset web');
      await session.kubelet.setPod('web-0', 'unready');
      await session.settle();
      await setSpec(session, webStatefulSet, { replicas: 1 });
      await session.snapshot('an unready pod stops the scaling');
      await session.kubelet.holdTermination(true);
      await markPodsReady(session);
      await session.snapshot('the last pod terminates');
    },
  },
  {
    name: 'statefulset-parallel',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 3, { ...parallelPolicy, ordinals: { start: 5 } });
      await setSpec(session, webStatefulSet, { ordinals: { start: 6 } });
      await session.snapshot('shifted');
      await setImage(session, webStatefulSet, 'unready');
      await session.snapshot('updates are still ordered');
      await setImage(session, webStatefulSet, 'web:3');
      await untilStatus(session, webStatefulSet, { updatedReplicas: 3, readyReplicas: 3 });
      await session.snapshot('repaired');
    },
  },
  {
    name: 'statefulset-partition',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 3, { updateStrategy: { rollingUpdate: { partition: 2 } } });
      await setImage(session, webStatefulSet, 'web:2');
      await session.delete('pods/web-0');
      await session.snapshot('a canary');
      await session.kubectl('rollout status statefulset/web');
      await setSpec(session, webStatefulSet, { updateStrategy: { rollingUpdate: { partition: 0 } } });
      await untilStatus(session, webStatefulSet, { currentReplicas: 3 });
      await session.snapshot('complete');
    },
  },
  {
    name: 'statefulset-stuck',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 2, { updateStrategy: { type: 'RollingUpdate' } });
      await setImage(session, webStatefulSet, 'unready');
      await session.snapshot('stuck');
      await session.kubectl('rollout undo statefulset/web');
      await session.snapshot('an undo does not replace the pod');
      await session.delete('pods/web-1');
      await untilStatus(session, webStatefulSet, { readyReplicas: 2 });
      await session.snapshot('repaired');
      await session.kubectl('rollout history statefulset/web');
    },
  },
  {
    name: 'statefulset-on-delete',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 1, { updateStrategy: { type: 'OnDelete' } });
      await setImage(session, webStatefulSet, 'web:2');
      await session.snapshot('waiting');
      await session.delete('pods/web-0');
      await untilStatus(session, webStatefulSet, { updatedReplicas: 1, readyReplicas: 1 });
      await session.snapshot('replaced');
    },
  },
  {
    name: 'statefulset-history',
    covers: ['statefulset'],
    run: async (session) => {
      await session.kubectl(
        'apply -f -',
        JSON.stringify(makeStatefulSet({ replicas: 0, revisionHistoryLimit: 1 })),
      );
      for (const image of ['web:2', 'web:3', 'web:2']) await setImage(session, webStatefulSet, image);
      await session.snapshot('two revisions');
      await session.kubectl('rollout history statefulset/web --revision=3');
    },
  },
  {
    name: 'statefulset-pod-changed',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 2);
      await session.kubelet.setPod('web-0', 'failed');
      await session.snapshot('a failed pod is replaced');
      await session.patch('pods/web-1', {
        metadata: { labels: { 'statefulset.kubernetes.io/pod-name': null } },
      });
      await session.snapshot('its label is restored');
    },
  },
  {
    name: 'statefulset-adoption',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 2);
      await session.delete(webStatefulSet, { propagationPolicy: 'Orphan' });
      await untilCount(session, 'statefulsets', 0);
      await session.create(makePod('stranger'));
      await session.snapshot('orphans');
      await startStatefulSet(session, 2);
      await session.snapshot('adopted without a rollout');
      await session.kubelet.holdTermination(true);
      await session.delete(webStatefulSet, { propagationPolicy: 'Foreground' });
      await untilStatus(session, webStatefulSet, { replicas: 2, updatedReplicas: 0 });
    },
  },
  {
    name: 'statefulset-claims',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 2, specWithPvcs);
      await setSpec(session, webStatefulSet, { replicas: 1 });
      await session.snapshot('retained', ignoreFailedBinding);
      await setSpec(session, webStatefulSet, {
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      });
      await session.snapshot('owned by the set', ignoreFailedBinding);
      await session.delete(webStatefulSet);
      await untilCount(session, 'persistentvolumeclaims', 1);
      await session.snapshot('deleted', ignoreFailedBinding);
    },
  },
  {
    name: 'statefulset-claims-scaled',
    covers: ['statefulset'],
    run: async (session) => {
      await startStatefulSet(session, 2, {
        ...specWithPvcs,
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
      });
      await session.kubelet.holdTermination(true);
      await setSpec(session, webStatefulSet, { replicas: 1 });
      await session.snapshot('owned by the pod', ignoreFailedBinding);
      await session.kubelet.holdTermination(false);
      await untilCount(session, 'persistentvolumeclaims', 1);
      await session.snapshot('deleted', ignoreFailedBinding);
    },
  },
  {
    name: 'statefulset-refused',
    covers: ['statefulset'],
    run: async (session) => {
      await session.create(
        makeStatefulSet({
          replicas: 2,
          minReadySeconds: 500,
          template: makeTemplate('web:1', { serviceAccountName: 'late' }),
        }),
      );
      await session.snapshot('refused');
      await session.create(serviceAccount('late'));
      await untilStatus(session, webStatefulSet, { readyReplicas: 1 });
      await session.snapshot('not available yet');
    },
  },
];
