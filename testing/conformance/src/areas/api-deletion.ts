// Conformance checks for garbage collection and namespaces. Each check receives a `Lab`: an API client with a
// separate namespace, named `lab.id`. Object names also default to `lab.id`. Expected values are partial
// patterns, so `{}` matches any object.

import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { idleContainer, makeWorkload, podTemplate } from '../samples.js';
import { testCondition } from '../verbs.js';

const check = checkFactoryFor('api-machinery');
/** No scheduler picks up these pods, so the check needs no node. */
const unscheduledSpec = { schedulerName: 'none' };
const appSelector = 'app=web';

function hasLength(count: number) {
  return (items: unknown) => Array.isArray(items) && items.length === count;
}

async function createReplicationController(lab: Lab, name = 'web', replicas = 2): Promise<ApiObject> {
  const controller = await lab.create('replicationcontrollers', {
    metadata: { name },
    spec: { replicas, selector: { app: name }, template: podTemplate(name, unscheduledSpec) },
  });
  await lab.untilListMatches('pods', `app=${name}`, hasLength(replicas));
  return controller;
}

async function createDeployment(lab: Lab): Promise<void> {
  const { spec } = makeWorkload('web', { replicas: 2 }, unscheduledSpec);
  await lab.create('deployments', { metadata: { name: 'web' }, spec });
  await lab.untilListMatches('pods', appSelector, hasLength(2));
}

async function createPod(lab: Lab, name: string, ownerReferences: object[] = [], finalizers: string[] = []) {
  const { spec } = {
    spec: { ...unscheduledSpec, terminationGracePeriodSeconds: 0, containers: [idleContainer] },
  };
  return lab.create('pods', {
    metadata: { name, labels: { app: 'web' }, ownerReferences, finalizers },
    spec,
  });
}

function ownerReferenceTo(
  { apiVersion = 'v1', kind, metadata: { name, uid } }: ApiObject,
  overrides: object = {},
): object {
  return { apiVersion, kind, name, uid, ...overrides };
}

/** Deletes a namespace with an object in it, recreates the namespace, and checks that the object is gone. */
async function checkNamespaceEmptied(lab: Lab, plural: string, fields: object): Promise<void> {
  const name = `${lab.id}-again`;
  const options = { namespace: name };
  await lab.create('namespaces', { metadata: { name } });
  await lab.create(plural, { metadata: { name: 'one' }, ...fields }, options);
  await lab.remove('namespaces', name);
  await lab.untilGone('namespaces', name, 60_000);
  await lab.create('namespaces', { metadata: { name } });
  expect((await lab.list(plural, {}, options)).items, []);
}

export const garbageCollectionChecks: readonly ConformanceCheck[] = [
  check('a Deployment deleted in the background takes all along', async (lab) => {
    await createDeployment(lab);
    await lab.remove('deployments', 'web', { propagationPolicy: 'Background' });
    await lab.untilListMatches('replicasets', appSelector, []);
    await lab.untilListMatches('pods', appSelector, []);
  }),
  check('a ReplicationController deleted in the background takes its pods along', async (lab) => {
    await createReplicationController(lab);
    await lab.remove('replicationcontrollers', 'web', { propagationPolicy: 'Background' });
    await lab.untilListMatches('pods', appSelector, []);
  }),
  check('a ReplicationController deleted in the foreground goes after its pods', async (lab) => {
    await createReplicationController(lab);
    const [firstPod] = (await lab.list('pods')).items;
    const { name = '' } = firstPod?.metadata ?? {};
    await lab.patch('pods', name, { metadata: { finalizers: ['example.com/lab'] } });
    await lab.remove('replicationcontrollers', 'web', { propagationPolicy: 'Foreground' });
    await lab.untilListMatches('pods', appSelector, hasLength(1));
    const awaitingDependents = { metadata: { deletionTimestamp: /./, finalizers: ['foregroundDeletion'] } };
    expect(await lab.read('replicationcontrollers', 'web'), awaitingDependents);
    await lab.patch('pods', name, { metadata: { finalizers: null } });
    await lab.untilGone('replicationcontrollers', 'web');
  }),
  check('pods that own each other in a ring go together', async (lab) => {
    const pods = [await createPod(lab, 'a'), await createPod(lab, 'b'), await createPod(lab, 'c')];
    for (const [index, { metadata }] of pods.entries()) {
      const previousPod = pods[(index + 2) % 3];
      if (previousPod !== undefined)
        await lab.patch('pods', metadata.name, {
          metadata: { ownerReferences: [ownerReferenceTo(previousPod)] },
        });
    }
    await lab.remove('pods', 'a');
    await lab.untilListMatches('pods', appSelector, []);
  }),
  check('a pod with a second owner stays', async (lab) => {
    const deletedOwner = await createReplicationController(lab, 'goes', 1);
    const remainingOwner = await createReplicationController(lab, 'stays', 0);
    const blocking = { blockOwnerDeletion: true };
    await createPod(lab, 'shared', [
      ownerReferenceTo(deletedOwner, blocking),
      ownerReferenceTo(remainingOwner),
    ]);
    await lab.remove('replicationcontrollers', 'goes', { propagationPolicy: 'Foreground' });
    await lab.untilGone('replicationcontrollers', 'goes');
    expect(await lab.read('pods', 'shared'), {
      metadata: { deletionTimestamp: absent, ownerReferences: [{ uid: remainingOwner.metadata.uid }] },
    });
  }),
  check('a Deployment that orphans leaves its ReplicaSet and pods', async (lab) => {
    await createDeployment(lab);
    await lab.remove('deployments', 'web', { propagationPolicy: 'Orphan' });
    await lab.untilGone('deployments', 'web');
    await lab.untilListMatches('replicasets', appSelector, [{ metadata: { ownerReferences: absent } }]);
    await lab.sleep(500);
    expect((await lab.list('pods')).items, [{}, {}]);
  }),
  check('a ReplicationController that orphans leaves its pods', async (lab) => {
    await createReplicationController(lab);
    await lab.remove('replicationcontrollers', 'web', { propagationPolicy: 'Orphan' });
    await lab.untilGone('replicationcontrollers', 'web');
    const orphan = { metadata: { ownerReferences: absent } };
    await lab.untilListMatches('pods', appSelector, [orphan, orphan]);
  }),
];

export const namespaceChecks: readonly ConformanceCheck[] = [
  check('a namespace takes finalizers at /finalize', async (lab) => {
    const options = { sub: 'finalize' };
    const path = lab.path('namespaces', lab.id, options);
    const putFinalizers = async (change: (finalizers: string[]) => string[]) => {
      const current = await lab.read('namespaces');
      const finalizers = change((fieldAt(current, 'spec.finalizers') ?? []) as string[]);
      expect(await lab.request('PUT', path, { body: { ...current, spec: { finalizers } } }), {
        spec: { finalizers },
      });
    };
    await putFinalizers((finalizers) => [...finalizers, 'example.com/lab']);
    await putFinalizers((finalizers) => finalizers.filter((finalizer) => finalizer !== 'example.com/lab'));
  }),
  check('a namespace is labelled by PUT', async (lab) => {
    const metadata = { labels: { step: 'put' } };
    const withLabels = (current: ApiObject) => ({
      ...current,
      metadata: { ...current.metadata, ...metadata },
    });
    expect(await lab.replace('namespaces', lab.id, withLabels), { metadata });
  }),
  check('a namespace is labelled by PATCH', async (lab) => {
    const change = { metadata: { labels: { step: 'patch' } } };
    await lab.patch('namespaces', lab.id, change, { type: 'strategic' });
    expect(await lab.read('namespaces'), change);
  }),
  check('a namespace takes conditions and annotations at /status', async (lab) => {
    const options = { sub: 'status' };
    expect(await lab.read('namespaces', lab.id, options), { status: { phase: 'Active' } });
    const change = { metadata: { annotations: { step: 'patch' } }, status: { conditions: [testCondition] } };
    expect(await lab.patch('namespaces', lab.id, change, options), change);
    const status = { phase: 'Active', conditions: [{ ...testCondition, status: 'False' }] };
    const withStatus = (current: ApiObject) => ({ ...current, status });
    expect(await lab.replace('namespaces', lab.id, withStatus, options), { status });
  }),
  check('a namespace that is made again has no pods', (lab) =>
    checkNamespaceEmptied(lab, 'pods', {
      spec: { ...unscheduledSpec, terminationGracePeriodSeconds: 0, containers: [idleContainer] },
    }),
  ),
  check('a namespace that is made again has no Services', (lab) =>
    checkNamespaceEmptied(lab, 'services', { spec: { ports: [{ port: 80 }] } }),
  ),
  check(
    'a namespace loses its pods first',
    async (lab) => {
      await lab.create('configmaps', { metadata: { name: 'waits', finalizers: ['example.com/lab'] } });
      await createPod(lab, 'held', [], ['example.com/lab']);
      lab.onTeardown(() => lab.patch('configmaps', 'waits', { metadata: { finalizers: null } }));
      lab.onTeardown(() => lab.patch('pods', 'held', { metadata: { finalizers: null } }));
      await lab.remove('namespaces');
      await lab.untilMatches('pods', 'held', { metadata: { deletionTimestamp: /./ } });
      await lab.sleep(1_000);
      expect(await lab.read('configmaps', 'waits'), { metadata: { deletionTimestamp: absent } });
      await lab.patch('pods', 'held', { metadata: { finalizers: null } });
      await lab.untilMatches('configmaps', 'waits', { metadata: { deletionTimestamp: /./ } });
      const status = { phase: 'Terminating', conditions: including({ status: 'True' }) };
      await lab.untilMatches('namespaces', lab.id, { status });
    },
    { sinceMinorVersion: 34 },
  ),
];
