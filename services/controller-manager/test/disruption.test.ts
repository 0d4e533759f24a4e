import {
  type Deployment,
  deploymentKind,
  type PodDisruptionBudget,
  podKind,
  withCondition,
} from '@kubelab/api';
import t from 'tap';
import { disruptionBudgetKind } from '../src/kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const labels = { app: 'web' };
const makeDeployment = (replicas: number): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: { replicas, selector: { matchLabels: labels }, template: makePodTemplate(labels) },
});
const makeBudget = (spec: object): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: { matchLabels: labels }, ...spec },
});
/**
 * Budgets for a Deployment with four healthy pods, with the expected disruptionsAllowed and desiredHealthy.
 */
const cases: readonly (readonly [spec: object, allowed: number, desired: number])[] = [
  [{ maxUnavailable: 1 }, 1, 3],
  [{ maxUnavailable: '50%' }, 2, 2],
  [{ minAvailable: 3 }, 1, 3],
  [{ minAvailable: '60%' }, 1, 3],
  [{ minAvailable: '100%' }, 0, 4],
  [{ maxUnavailable: 0 }, 0, 4],
];
const getBudgetStatus = async (cluster: TestCluster) =>
  (await cluster.get<PodDisruptionBudget>(disruptionBudgetKind, 'web')).status;

t.test('disruptionsAllowed depends on minAvailable or maxUnavailable and the replica count', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment', 'replicaset', 'disruption'],
    podBehavior: () => ({ readyAfterMs: 500 }),
  });
  await cluster.create(deploymentKind, makeDeployment(4));
  await cluster.waitUntil(
    'four pods are available',
    async () => (await cluster.get<Deployment>(deploymentKind, 'web')).status?.availableReplicas === 4,
  );
  for (const [spec, disruptionsAllowed, desiredHealthy] of cases) {
    await cluster.create(disruptionBudgetKind, makeBudget(spec));
    await cluster.advance(2_000);
    t.match(
      await getBudgetStatus(cluster),
      { disruptionsAllowed, desiredHealthy, currentHealthy: 4, expectedPods: 4 },
      JSON.stringify(spec),
    );
    const reason = disruptionsAllowed > 0 ? 'SufficientPods' : 'InsufficientPods';
    t.match((await getBudgetStatus(cluster))?.conditions, [{ type: 'DisruptionAllowed', reason }]);
    await cluster.delete(disruptionBudgetKind, 'web');
  }
  t.strictSame(cluster.errors, []);
});

t.test('an unready pod uses up the budget; unmanaged pods do not count towards expectedPods', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment', 'replicaset', 'disruption'],
    podBehavior: () => ({ readyAfterMs: 500 }),
  });
  await cluster.create(deploymentKind, makeDeployment(3));
  await cluster.create(disruptionBudgetKind, makeBudget({ maxUnavailable: 1 }));
  await cluster.waitUntil(
    'one disruption is allowed',
    async () => (await getBudgetStatus(cluster))?.disruptionsAllowed === 1,
  );
  const [firstPod] = await cluster.listPods();
  const now = new Date(cluster.world.clock.nowMs()).toISOString().replace(/\.\d+/, '');
  const unreadyPatch = {
    status: { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: now }] },
  };
  await cluster.patch(podKind, firstPod?.metadata.name ?? '', unreadyPatch, 'status');
  await cluster.waitUntil(
    'no disruption is allowed',
    async () => (await getBudgetStatus(cluster))?.disruptionsAllowed === 0,
  );
  const spec = { containers: [{ name: 'main', image: 'node:1' }] };
  await cluster.create(podKind, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'bare', namespace: 'default', labels },
    spec,
  });
  await cluster.waitUntil('the budget counts three healthy pods', async () => {
    const { currentHealthy, disruptionsAllowed } = (await getBudgetStatus(cluster)) ?? {};
    return currentHealthy === 3 && disruptionsAllowed === 1;
  });
  t.match(await getBudgetStatus(cluster), { expectedPods: 3, desiredHealthy: 2 });
  const events = await cluster.events('UnmanagedPods');
  t.equal(events.length, 1);
  t.match(events[0], /\(selector: &LabelSelector.*\{app: web,\}.*\) were found to be unmanaged/);
  t.strictSame(cluster.errors, []);
});

t.test('DisruptionTarget is reset if the pod still exists after two minutes', async (t) => {
  const cluster = await TestCluster.start(t, { controllers: ['disruption'] });
  const metadata = { name: 'web', namespace: 'default' };
  await cluster.create(podKind, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: makePodTemplate(labels).spec,
  });
  const conditions = withCondition(
    [],
    { type: 'DisruptionTarget', status: 'True' },
    cluster.world.clock.nowMs(),
  );
  await cluster.patch(podKind, 'web', { status: { conditions } }, 'status');
  await cluster.advance(110_000);
  t.match(await cluster.listPods(), [{ status: { conditions } }]);
  await cluster.advance(20_000);
  t.match(await cluster.listPods(), [{ status: { conditions: [{ status: 'False' }] } }]);
  t.strictSame(cluster.errors, []);
});
