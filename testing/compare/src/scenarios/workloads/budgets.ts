// PodDisruptionBudgets and evictions. Each scenario runs on Kubernetes and on kubelab, and the results are
// compared. The fake kubelet puts a pod with the image `unready`, `pending` or `succeeded` in that state.
// After `holdTermination(true)`, deleted pods stay terminating.

import type { Scenario, Session } from '../../contract.js';
import { makeBudget, makeDeployment, makeJob, makePod, makeStatefulSet, makeTemplate } from './manifests.js';
import { markPodsReady, setImage, setSpec, untilCondition, untilStatus, waitForRunningPod } from './steps.js';

const webBudget = 'poddisruptionbudgets/web';

async function evict(session: Session, name: string, deleteOptions: object = {}): Promise<void> {
  await session.settle();
  await session.request({
    method: 'POST',
    path: `/api/v1/namespaces/${session.namespace}/pods/${name}/eviction`,
    body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions },
  });
}

export const budgetScenarios: readonly Scenario[] = [
  {
    name: 'budget-eviction',
    covers: ['disruption'],
    run: async (session) => {
      await session.create(makePod('a'), makePod('b'));
      await session.settle();
      await session.create(makeBudget({ minAvailable: 1 }));
      await untilStatus(session, webBudget, { disruptionsAllowed: 1 });
      await session.kubelet.holdTermination(true);
      await evict(session, 'a', { dryRun: ['All'] });
      await session.snapshot('allowed');
      await evict(session, 'a', { gracePeriodSeconds: 77 });
      await evict(session, 'b');
      await evict(session, 'absent');
      await session.snapshot('used up');
      await session.kubectl('get pdb');
      await session.kubectl('describe pdb web');
    },
  },
  {
    name: 'budget-unhealthy',
    covers: ['disruption'],
    run: async (session) => {
      await session.create(
        makePod('a', 'unready'),
        makePod('b', 'pending'),
        makePod('c', 'succeeded', { finalizers: ['example.com/keep'] }),
      );
      await session.settle();
      await session.create(makeBudget({ minAvailable: 1 }));
      await session.kubelet.holdTermination(true);
      for (const name of ['a', 'b', 'c']) await evict(session, name);
      await setSpec(session, webBudget, { unhealthyPodEvictionPolicy: 'AlwaysAllow' });
      await evict(session, 'a', { preconditions: { uid: 'other' } });
      await evict(session, 'a');
      await session.snapshot('evicted');
    },
  },
  {
    name: 'budget-scale',
    covers: ['disruption'],
    run: async (session) => {
      await session.create(
        makeDeployment({ replicas: 2, template: makeTemplate('unready') }),
        makeStatefulSet(),
      );
      await markPodsReady(session, 2);
      await session.create(makeBudget({ maxUnavailable: '34%' }));
      await session.snapshot('two owners');
      await setImage(session, 'deployments/web', 'pending');
      await setSpec(session, webBudget, { maxUnavailable: null, minAvailable: '50%' });
      await session.snapshot('during a rollout');
      await setSpec(session, webBudget, { minAvailable: null });
      await session.snapshot('without a limit');
    },
  },
  {
    name: 'budget-unmanaged',
    covers: ['disruption'],
    run: async (session) => {
      await session.create(makeBudget({ maxUnavailable: 1 }));
      await session.snapshot('no pods');
      await session.create(makePod('a'));
      await evict(session, 'a');
      const matchExpressions = [{ key: 'app', operator: 'In', values: ['web', 'db'] }];
      await session.create(
        makeBudget({ minAvailable: '10%', selector: { matchExpressions } }, { name: 'second' }),
      );
      await evict(session, 'a');
      await session.snapshot('two budgets');
    },
  },
  {
    name: 'budget-no-scale',
    covers: ['disruption'],
    run: async (session) => {
      await session.create(makeJob());
      await untilStatus(session, 'jobs/web', { ready: 1 });
      await session.create(makeBudget({ maxUnavailable: 1 }));
      await untilCondition(session, webBudget, 'SyncFailed');
      await evict(session, await waitForRunningPod(session));
      await session.snapshot('a Job has no scale');
    },
  },
];
