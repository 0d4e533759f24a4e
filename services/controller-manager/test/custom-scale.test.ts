import {
  type CustomResourceDefinition,
  crdKind,
  type HorizontalPodAutoscaler,
  type KubeObject,
  type PodDisruptionBudget,
  podKind,
} from '@kubelab/api';
import t from 'tap';
import { kindOfCrd } from '../src/custom-kinds.js';
import { autoscalerKind, disruptionBudgetKind } from '../src/kinds.js';
import { TestCluster } from './harness.js';

const labels = { app: 'web' };
const anyObjectSchema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const crd: CustomResourceDefinition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'rollouts.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Rollout', plural: 'rollouts' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: {
          openAPIV3Schema: { type: 'object', properties: { spec: anyObjectSchema, status: anyObjectSchema } },
        },
        subresources: {
          status: {},
          scale: {
            specReplicasPath: '.spec.replicas',
            statusReplicasPath: '.status.replicas',
            labelSelectorPath: '.status.selector',
          },
        },
      },
    ],
  },
};

t.test(
  'custom resources with a scale subresource are scaled, and count for PodDisruptionBudgets',
  async (t) => {
    const cluster = await TestCluster.start(t, {
      controllers: ['horizontalpodautoscaling', 'disruption'],
      podBehavior: () => ({ readyAfterMs: 100 }),
    });
    await cluster.create(crdKind, crd);
    const findRolloutKind = async () =>
      kindOfCrd(await cluster.get<CustomResourceDefinition>(crdKind, crd.metadata.name));
    await cluster.waitUntil('the kind is served', async () => (await findRolloutKind()) !== undefined);
    const kind = await findRolloutKind();
    if (kind === undefined) throw new Error('the kind is no longer served');
    const apiVersion = 'example.com/v1';
    const rollout = await cluster.create<KubeObject>(kind, {
      apiVersion,
      kind: 'Rollout',
      metadata: { name: 'web', namespace: 'default' },
      spec: { replicas: 4 },
    });
    await cluster.patch(kind, 'web', { status: { selector: 'app=web' } }, 'status');
    const owner = { apiVersion, kind: 'Rollout', name: 'web', uid: rollout.metadata.uid, controller: true };
    for (const name of ['web-0', 'web-1', 'web-2', 'web-3'])
      await cluster.create<KubeObject>(podKind, {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          name,
          namespace: 'default',
          labels,
          ownerReferences: [{ ...owner, uid: owner.uid ?? '' }],
        },
        spec: { containers: [{ name: 'main', image: 'node:1' }] },
      });
    await cluster.create<PodDisruptionBudget>(disruptionBudgetKind, {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata: { name: 'web', namespace: 'default' },
      spec: { selector: { matchLabels: labels }, maxUnavailable: '50%' },
    });
    const getBudgetStatus = async () =>
      (await cluster.get<PodDisruptionBudget>(disruptionBudgetKind, 'web')).status;
    await cluster.waitUntil(
      'two disruptions are allowed',
      async () => (await getBudgetStatus())?.disruptionsAllowed === 2,
    );
    t.match(await getBudgetStatus(), { expectedPods: 4, desiredHealthy: 2, currentHealthy: 4 });
    await cluster.create<HorizontalPodAutoscaler>(autoscalerKind, {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web', namespace: 'default' },
      spec: { scaleTargetRef: { apiVersion, kind: 'Rollout', name: 'web' }, maxReplicas: 3 },
    });
    await cluster.waitUntil('the HPA has scaled the Rollout down to maxReplicas', async () => {
      const { spec } = await cluster.get<KubeObject>(kind, 'web');
      return JSON.stringify(spec) === '{"replicas":3}';
    });
    t.strictSame(cluster.errors, []);
  },
);
