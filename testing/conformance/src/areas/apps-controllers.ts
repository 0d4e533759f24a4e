// Conformance checks for ReplicaSets, ReplicationControllers, Deployments and DaemonSets. Each check receives
// a `Lab`: an API client with a separate namespace.

import type { ApiObject, Manifest } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { idleContainer, makeWorkload, podTemplate } from '../samples.js';
import { checkStatusSubresource, testStatus } from '../verbs.js';

const check = checkFactoryFor('apps');
const needs = ['nodes'] as const;
const withNodes = { needs };
/** No scheduler has this name, so the pods stay Pending and the check needs no node. */
const unscheduledSpec = { schedulerName: 'none' };
const missingImage = { containers: [{ name: 'main', image: 'lab.invalid/none:1' }] };

function hasLength(expectedLength: number) {
  return (items: unknown) => Array.isArray(items) && items.length === expectedLength;
}

function createWorkload(
  lab: Lab,
  plural: string,
  spec: object = {},
  podSpec: object = {},
): Promise<ApiObject> {
  return lab.create(plural, {
    metadata: { name: 'web', labels: { lab: lab.id } },
    ...makeWorkload('web', spec, podSpec),
  });
}

function setTemplate(lab: Lab, plural: string, podSpec: object): Promise<ApiObject> {
  return lab.patch(plural, 'web', { spec: { template: { spec: podSpec } } }, { type: 'strategic' });
}

/** Returns a pod spec patch that changes an environment variable, to trigger a rollout. */
function rolloutTriggerPatch(value: string): object {
  return { containers: [{ name: 'main', env: [{ name: 'STEP', value }] }] };
}

function makeReplicationController(replicas: number, podSpec: object = unscheduledSpec): Manifest {
  return {
    metadata: { name: 'web' },
    spec: { replicas, selector: { app: 'web' }, template: podTemplate('web', podSpec) },
  };
}

/** Checks GET, PUT and PATCH of /scale. */
async function checkScale(lab: Lab, plural: string): Promise<void> {
  const subresource = { sub: 'scale' };
  const scale = { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 1 } };
  expect(await lab.read(plural, 'web', subresource), scale);
  const withTwoReplicas = (current: ApiObject) => ({ ...current, spec: { replicas: 2 } });
  expect(await lab.replace(plural, 'web', withTwoReplicas, subresource), { spec: { replicas: 2 } });
  await lab.untilMatches(plural, 'web', { spec: { replicas: 2 }, status: { replicas: 2 } });
  expect(await lab.patch(plural, 'web', { spec: { replicas: 3 } }, subresource), { spec: { replicas: 3 } });
  await lab.untilMatches(plural, 'web', { spec: { replicas: 3 }, status: { replicas: 3 } });
}

/** A pod with the controller's labels is adopted; a pod that loses them is released and replaced. */
async function checkAdoption(
  lab: Lab,
  plural: string,
  manifest: Manifest,
  shouldCheckRelease: boolean,
): Promise<void> {
  const spec = { ...unscheduledSpec, terminationGracePeriodSeconds: 0, containers: [idleContainer] };
  await lab.create('pods', { metadata: { name: 'orphan', labels: { app: 'web' } }, spec });
  const { metadata } = await lab.create(plural, manifest);
  const ownedPod = { metadata: { ownerReferences: [{ uid: metadata.uid, controller: true }] } };
  await lab.untilMatches('pods', 'orphan', ownedPod);
  await lab.untilListMatches('pods', 'app=web', hasLength(1));
  if (!shouldCheckRelease) return;
  await lab.patch('pods', 'orphan', { metadata: { labels: { app: 'other' } } });
  await lab.untilMatches('pods', 'orphan', { metadata: { ownerReferences: absent } });
  await lab.untilListMatches('pods', 'app=web', [ownedPod]);
}

export const replicaChecks: readonly ConformanceCheck[] = [
  check('Deployments are scaled at /scale', async (lab) => {
    await createWorkload(lab, 'deployments', { replicas: 1 }, unscheduledSpec);
    await checkScale(lab, 'deployments');
  }),
  check('ReplicaSets are scaled at /scale', async (lab) => {
    await createWorkload(lab, 'replicasets', { replicas: 1 }, unscheduledSpec);
    await checkScale(lab, 'replicasets');
  }),
  check('ReplicationControllers are scaled at /scale', async (lab) => {
    await lab.create('replicationcontrollers', makeReplicationController(1));
    await checkScale(lab, 'replicationcontrollers');
  }),
  check('StatefulSets are scaled at /scale', async (lab) => {
    const spec = { replicas: 1, serviceName: 'web', podManagementPolicy: 'Parallel' };
    await createWorkload(lab, 'statefulsets', spec, unscheduledSpec);
    await checkScale(lab, 'statefulsets');
  }),
  check('ReplicaSets adopt and release pods', (lab) =>
    checkAdoption(
      lab,
      'replicasets',
      { metadata: { name: 'web' }, ...makeWorkload('web', { replicas: 1 }, unscheduledSpec) },
      true,
    ),
  ),
  check('ReplicationControllers adopt pods', (lab) =>
    checkAdoption(lab, 'replicationcontrollers', makeReplicationController(1), false),
  ),
  check('ReplicationControllers release pods', (lab) =>
    checkAdoption(lab, 'replicationcontrollers', makeReplicationController(1), true),
  ),
  check('ReplicaSets take a patch of replicas, labels and template', async (lab) => {
    await createWorkload(lab, 'replicasets', { replicas: 1 }, unscheduledSpec);
    const change = { metadata: { labels: { step: 'two' } }, spec: { replicas: 2 } };
    await lab.patch('replicasets', 'web', change, { type: 'strategic' });
    await setTemplate(lab, 'replicasets', rolloutTriggerPatch('two'));
    const env = [{ name: 'STEP', value: 'two' }];
    await lab.untilMatches('replicasets', 'web', {
      ...change,
      spec: { replicas: 2, template: { spec: { containers: [{ env }] } } },
      status: { replicas: 2 },
    });
  }),
  check(
    'ReplicationControllers live from creation to deletion',
    async (lab) => {
      const watch = await lab.watch('replicationcontrollers');
      await lab.create('replicationcontrollers', makeReplicationController(1, {}));
      await watch.until({ type: 'ADDED' });
      await watch.until({ object: { status: { readyReplicas: 1 } } });
      const change = { metadata: { labels: { lab: lab.id } } };
      expect(await lab.patch('replicationcontrollers', 'web', change), change);
      await checkStatusSubresource(lab, 'replicationcontrollers', 'web', testStatus);
      await lab.patch('replicationcontrollers', 'web', { spec: { replicas: 2 } }, { sub: 'scale' });
      await watch.until({ object: { status: { readyReplicas: 2 } } });
      await lab.removeByLabel('replicationcontrollers', `lab=${lab.id}`);
      await watch.until({ type: 'DELETED' });
    },
    withNodes,
  ),
];

/** Waits until the Deployment's ReplicaSets have these desired replica counts, in ascending order. */
async function untilReplicaCounts(lab: Lab, expectedCounts: readonly number[]): Promise<void> {
  await lab.untilListMatches('replicasets', 'app=web', (items: unknown) => {
    const actualCounts = (items as ApiObject[])
      .map((set) => Number(fieldAt(set, 'spec.replicas')))
      .sort((a, b) => a - b);
    return actualCounts.join() === expectedCounts.join();
  });
}

const rolloutComplete = (replicas: number, extraStatus: object = {}) => ({
  status: { replicas, updatedReplicas: replicas, availableReplicas: replicas, ...extraStatus },
});

export const deploymentChecks: readonly ConformanceCheck[] = [
  check(
    'Recreate ends the old pods first',
    async (lab) => {
      const strategy = { type: 'Recreate' };
      await createWorkload(lab, 'deployments', { replicas: 2, strategy });
      await lab.untilMatches('deployments', 'web', rolloutComplete(2));
      const watch = await lab.watch('pods');
      await setTemplate(lab, 'deployments', rolloutTriggerPatch('two'));
      await lab.untilMatches('deployments', 'web', rolloutComplete(2, { observedGeneration: 2 }));
      await lab.untilListMatches('pods', 'app=web', hasLength(2));
      await watch.until({ object: { spec: { containers: [{ env: [{ value: 'two' }] }] } } });
      const oldPodNames = new Set<string>();
      for (const { type, object } of watch.events) {
        const isNew = fieldAt(object, 'spec.containers.0.env.0.value') === 'two';
        if (isNew && oldPodNames.size > 0) throw new Error('a new pod is there before the old ones are gone');
        if (isNew) break;
        if (type === 'DELETED') oldPodNames.delete(object.metadata.name);
        else oldPodNames.add(object.metadata.name);
      }
    },
    withNodes,
  ),
  check(
    'a Deployment adopts a ReplicaSet and counts its revision on',
    async (lab) => {
      // Larger than 2^53, to check that revisions are handled as 64-bit integers.
      const revision = '3546343826724305832';
      const annotations = { 'deployment.kubernetes.io/revision': revision };
      await lab.create('replicasets', {
        metadata: { name: 'old', labels: { app: 'web' }, annotations },
        ...makeWorkload('web', { replicas: 1 }),
      });
      const containers = [{ ...idleContainer, env: [{ name: 'STEP', value: 'one' }] }];
      await createWorkload(lab, 'deployments', { replicas: 1 }, { containers });
      await lab.untilMatches('replicasets', 'old', {
        spec: { replicas: 0 },
        metadata: { ownerReferences: [{ name: 'web' }] },
      });
      await lab.untilMatches('deployments', 'web', {
        metadata: { annotations: { 'deployment.kubernetes.io/revision': '3546343826724305833' } },
      });
    },
    withNodes,
  ),
  check(
    'revisionHistoryLimit 0 leaves no old ReplicaSets',
    async (lab) => {
      await createWorkload(lab, 'deployments', { replicas: 1, revisionHistoryLimit: 0 });
      await lab.untilMatches('deployments', 'web', rolloutComplete(1));
      await setTemplate(lab, 'deployments', rolloutTriggerPatch('two'));
      await lab.untilListMatches('replicasets', 'app=web', [{ status: { availableReplicas: 1 } }]);
    },
    withNodes,
  ),
  check(
    'a Deployment that is scaled in a rollout keeps proportions',
    async (lab) => {
      const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } };
      await createWorkload(lab, 'deployments', { replicas: 10, strategy });
      await lab.untilMatches('deployments', 'web', rolloutComplete(10));
      await setTemplate(lab, 'deployments', missingImage);
      // The rollout is stuck at 8 old replicas (10 - maxUnavailable) and 5 new replicas (10 + maxSurge in
      // total).
      await untilReplicaCounts(lab, [5, 8]);
      await lab.patch('deployments', 'web', { spec: { replicas: 30 } });
      // The new total of 33 (30 + maxSurge) is split in the same ratio.
      await untilReplicaCounts(lab, [13, 20]);
    },
    withNodes,
  ),
  check(
    'a rollout that hangs gives way to the next',
    async (lab) => {
      await createWorkload(lab, 'deployments', { replicas: 1 });
      await lab.untilMatches('deployments', 'web', rolloutComplete(1));
      await setTemplate(lab, 'deployments', missingImage);
      await lab.untilListMatches('replicasets', 'app=web', hasLength(2));
      await setTemplate(lab, 'deployments', {
        containers: [{ ...idleContainer, env: [{ name: 'STEP', value: '3' }] }],
      });
      await lab.untilMatches(
        'deployments',
        'web',
        rolloutComplete(1, { observedGeneration: 3, unavailableReplicas: absent }),
      );
      await untilReplicaCounts(lab, [0, 0, 1]);
    },
    withNodes,
  ),
  check(
    'Deployments live from creation to deletion',
    async (lab) => {
      const watch = await lab.watch('deployments', { labelSelector: `lab=${lab.id}` });
      await createWorkload(lab, 'deployments', { replicas: 1 });
      await watch.until({ type: 'ADDED' });
      await watch.until({ object: rolloutComplete(1) });
      await lab.patch('deployments', 'web', { spec: { replicas: 2 } });
      await setTemplate(lab, 'deployments', rolloutTriggerPatch('two'));
      await watch.until({ object: rolloutComplete(2) });
      await checkStatusSubresource(lab, 'deployments', 'web', testStatus);
      await lab.removeByLabel('deployments', `lab=${lab.id}`);
      await watch.until({ type: 'DELETED' });
    },
    withNodes,
  ),
];

function createDaemonSet(lab: Lab, podSpec: object = {}): Promise<ApiObject> {
  return createWorkload(lab, 'daemonsets', {}, podSpec);
}

async function untilOnEveryNode(lab: Lab, extraStatus: object = {}): Promise<ApiObject> {
  const set = await lab.untilMatches('daemonsets', 'web', {
    status: {
      desiredNumberScheduled: (nodeCount: number) => nodeCount > 0,
      numberUnavailable: absent,
      ...extraStatus,
    },
  });
  const desiredPodCount = Number(fieldAt(set, 'status.desiredNumberScheduled'));
  return lab.untilMatches('daemonsets', 'web', {
    status: { numberReady: desiredPodCount, updatedNumberScheduled: desiredPodCount },
  });
}

export const daemonSetChecks: readonly ConformanceCheck[] = [
  check(
    'a DaemonSet has a pod on each node',
    async (lab) => {
      await createDaemonSet(lab);
      const nodeCount = Number(fieldAt(await untilOnEveryNode(lab), 'status.desiredNumberScheduled'));
      const pods = await lab.untilListMatches('pods', 'app=web', hasLength(nodeCount));
      expect(new Set(pods.map((pod) => fieldAt(pod, 'spec.nodeName'))).size, nodeCount, 'nodes with a pod');
      const { name, uid } = pods[0]?.metadata ?? { name: '', uid: '' };
      await lab.remove('pods', name);
      const isReplaced = (items: unknown) =>
        hasLength(nodeCount)(items) && !including({ metadata: { uid } })(items);
      await lab.untilListMatches('pods', 'app=web', isReplaced);
    },
    { needs: ['two nodes'] },
  ),
  check(
    'a DaemonSet replaces a pod that failed',
    async (lab) => {
      await createDaemonSet(lab);
      await untilOnEveryNode(lab);
      const [pod] = (await lab.list('pods')).items;
      const { name = '', uid } = pod?.metadata ?? {};
      await lab.patch(
        'pods',
        name,
        { status: { phase: 'Failed', containerStatuses: null } },
        { sub: 'status' },
      );
      await lab.untilListMatches(
        'pods',
        'app=web',
        (items: unknown) => !including({ metadata: { uid } })(items),
      );
      await untilOnEveryNode(lab);
    },
    withNodes,
  ),
  check(
    'a DaemonSet follows the labels of nodes',
    async (lab) => {
      const [node] = (await lab.list('nodes', { labelSelector: 'kubernetes.io/os=linux' })).items;
      const { name = '' } = node?.metadata ?? {};
      const setNodeLabel = (value: string | null) =>
        lab.patch('nodes', name, { metadata: { labels: { [lab.id]: value } } });
      lab.onTeardown(() => setNodeLabel(null));
      await createDaemonSet(lab, { nodeSelector: { [lab.id]: 'blue' } });
      await lab.untilMatches('daemonsets', 'web', {
        status: { observedGeneration: 1, desiredNumberScheduled: 0 },
      });
      await setNodeLabel('blue');
      await lab.untilListMatches('pods', 'app=web', [
        { spec: { nodeName: name }, status: { phase: 'Running' } },
      ]);
      await setNodeLabel('green');
      await lab.untilListMatches('pods', 'app=web', []);
      await setTemplate(lab, 'daemonsets', { nodeSelector: { [lab.id]: 'green' } });
      await lab.untilListMatches('pods', 'app=web', [
        { spec: { nodeName: name }, status: { phase: 'Running' } },
      ]);
    },
    withNodes,
  ),
  check(
    'a DaemonSet rolls out a change and keeps a revision of each',
    async (lab) => {
      await createDaemonSet(lab);
      await untilOnEveryNode(lab);
      await setTemplate(lab, 'daemonsets', rolloutTriggerPatch('two'));
      await untilOnEveryNode(lab, { observedGeneration: 2 });
      const env = [{ name: 'STEP', value: 'two' }];
      const isNew = (pod: unknown) => hasEnv(pod, env);
      await lab.untilListMatches(
        'pods',
        'app=web',
        (items: unknown) => Array.isArray(items) && items.every(isNew),
      );
      await lab.untilListMatches('controllerrevisions', 'app=web', hasLength(2));
    },
    { needs: ['two nodes'] },
  ),
  check(
    'a DaemonSet that goes back leaves untouched pods alone',
    async (lab) => {
      await createDaemonSet(lab);
      await untilOnEveryNode(lab);
      const podsBefore = (await lab.list('pods')).items;
      await setTemplate(lab, 'daemonsets', missingImage);
      await lab.untilListMatches('pods', 'app=web', including({ spec: missingImage }));
      await setTemplate(lab, 'daemonsets', { containers: [idleContainer] });
      await untilOnEveryNode(lab, { observedGeneration: 3 });
      const podsAfter = (await lab.list('pods')).items.filter(
        (pod) => fieldAt(pod, 'metadata.deletionTimestamp') === undefined,
      );
      const retainedPods = podsAfter.filter(({ metadata }) =>
        podsBefore.some((earlier) => earlier.metadata.uid === metadata.uid),
      );
      expect(retainedPods.length, podsBefore.length - 1, 'pods that stayed');
      for (const pod of retainedPods) expect(fieldAt(pod, 'status.containerStatuses.0.restartCount'), 0);
    },
    { needs: ['two nodes'] },
  ),
  check("a DaemonSet's revisions are objects of their own", async (lab) => {
    const { metadata } = await createDaemonSet(lab, { nodeSelector: { lab: 'none' } });
    const [firstRevision] = await lab.untilListMatches('controllerrevisions', 'app=web', [{ revision: 1 }]);
    const { name = '' } = firstRevision?.metadata ?? {};
    const change = { metadata: { labels: { [lab.id]: 'patched' } } };
    expect(await lab.patch('controllerrevisions', name, change), change);
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'web', uid: metadata.uid, controller: true },
    ];
    const secondMetadata = { name: 'second', labels: { app: 'web' }, ownerReferences };
    await lab.create('controllerrevisions', {
      metadata: secondMetadata,
      revision: 2,
      data: firstRevision?.data,
    });
    await setTemplate(lab, 'daemonsets', rolloutTriggerPatch('two'));
    await lab.untilListMatches('controllerrevisions', 'app=web', including({ revision: 3 }));
    await lab.remove('controllerrevisions', 'second').catch(() => undefined);
    await lab.untilGone('controllerrevisions', 'second');
    await lab.removeByLabel('controllerrevisions', `${lab.id}=patched`);
    await lab.untilGone('controllerrevisions', name);
  }),
];

function hasEnv(pod: unknown, env: readonly object[]): boolean {
  return JSON.stringify(fieldAt(pod, 'spec.containers.0.env')) === JSON.stringify(env);
}
