// Owner references and cascading deletion. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. `session.snapshot(label)` records the scenario's objects and Events. A pod with the image
// `unready` stays unready until the scenario marks it ready.

import type { Scenario, Session } from '../../contract.js';
import { makeConfigMap, makeDeployment, makeTemplate } from './manifests.js';
import { markPodsReady, ownerReferenceTo, untilCount } from './steps.js';

const withFinalizer = { finalizers: ['example.com/keep'] };
const blocksOwnerDeletion = { blockOwnerDeletion: true };
const foregroundDeletion = { propagationPolicy: 'Foreground' };

/** Returns metadata with an owner reference to each of the named ConfigMaps. */
async function ownedBy(
  session: Session,
  ownerNames: readonly string[],
  overrides: object = {},
): Promise<object> {
  return {
    ownerReferences: await Promise.all(
      ownerNames.map((name) => ownerReferenceTo(session, `configmaps/${name}`, overrides)),
    ),
  };
}

export const garbageCollectionScenarios: readonly Scenario[] = [
  {
    name: 'garbage-foreground',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeDeployment({ template: makeTemplate('unready') }));
      await markPodsReady(session);
      await session.kubelet.holdTermination(true);
      await session.delete('deployments/web', foregroundDeletion);
      await session.snapshot('the owners wait');
      await session.kubelet.holdTermination(false);
      await untilCount(session, 'deployments', 0);
      await session.snapshot('gone');
    },
  },
  {
    name: 'garbage-orphan',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeDeployment({ template: makeTemplate('unready') }));
      await markPodsReady(session);
      await session.kubectl('delete deployment web --cascade=orphan');
      await session.snapshot('orphaned');
      await session.create(makeDeployment({ template: makeTemplate('unready') }));
      await session.snapshot('adopted');
      await session.kubectl('delete deployment web');
      await untilCount(session, 'pods', 0);
      await session.snapshot('gone');
    },
  },
  {
    name: 'garbage-two-owners',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('a'), makeConfigMap('b'), makeConfigMap('c'));
      await session.create(
        makeConfigMap('shared', await ownedBy(session, ['a', 'b', 'c'], blocksOwnerDeletion)),
      );
      await session.settle();
      await session.delete('configmaps/a');
      await session.delete('configmaps/b', foregroundDeletion);
      await session.snapshot('one owner is left');
      await session.delete('configmaps/c');
      await session.snapshot('gone');
    },
  },
  {
    name: 'garbage-blocking',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('owner'));
      await session.create(
        makeConfigMap('blocks', {
          ...withFinalizer,
          ...(await ownedBy(session, ['owner'], blocksOwnerDeletion)),
        }),
      );
      await session.create(
        makeConfigMap('free', { ...withFinalizer, ...(await ownedBy(session, ['owner'])) }),
      );
      await session.settle();
      await session.delete('configmaps/owner', foregroundDeletion);
      await session.snapshot('blocked');
      await session.patch('configmaps/blocks', { metadata: await ownedBy(session, ['owner']) });
      await session.snapshot('unblocked');
    },
  },
  {
    name: 'garbage-own-policy',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('top'));
      for (const [name, finalizer] of [
        ['keeps', 'orphan'],
        ['waits', 'foregroundDeletion'],
      ] as const) {
        await session.create(
          makeConfigMap(name, { finalizers: [finalizer], ...(await ownedBy(session, ['top'])) }),
        );
        await session.create(
          makeConfigMap(`below-${name}`, {
            ...withFinalizer,
            ...(await ownedBy(session, [name], blocksOwnerDeletion)),
          }),
        );
      }
      await session.settle();
      await session.delete('configmaps/top');
      await session.snapshot('finalizers select the policy');
    },
  },
  {
    name: 'garbage-odd-owners',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('a'));
      await session.create(makeConfigMap('wrong-uid', await ownedBy(session, ['a'], { uid: 'other' })));
      await session.create(makeConfigMap('wrong-name', await ownedBy(session, ['a'], { name: 'other' })));
      await session.create(
        makeConfigMap('unknown-kind', await ownedBy(session, ['a'], { uid: 'thing', kind: 'Thing' })),
      );
      await session.create(makeConfigMap('b', await ownedBy(session, ['a'], blocksOwnerDeletion)));
      await session.patch('configmaps/a', { metadata: await ownedBy(session, ['b'], blocksOwnerDeletion) });
      await session.snapshot('a circle stays');
      await session.delete('configmaps/a', foregroundDeletion);
      await session.snapshot('and can be deleted');
    },
  },
  {
    name: 'garbage-cluster-wide',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('a'));
      const metadata = { name: `role:${session.namespace}`, ...(await ownedBy(session, ['a'])) };
      await session.create({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata });
      await session.create(
        makeConfigMap('b', {
          ownerReferences: [await ownerReferenceTo(session, `clusterroles/${metadata.name}`)],
        }),
      );
      await session.settle();
      await session.delete('configmaps/a');
      await session.snapshot('an owner in a namespace is invalid');
      await session.delete(`clusterroles/${metadata.name}`);
      await session.snapshot('gone');
    },
  },
  {
    name: 'garbage-second-deletion',
    covers: ['garbage-collector'],
    run: async (session) => {
      await session.create(makeConfigMap('owner'), makeConfigMap('marked', { finalizers: ['orphan'] }));
      await session.create(
        makeConfigMap('blocks', {
          ...withFinalizer,
          ...(await ownedBy(session, ['owner'], blocksOwnerDeletion)),
        }),
      );
      await session.create(makeConfigMap('below', await ownedBy(session, ['marked'])));
      await session.settle();
      await session.delete('configmaps/owner', foregroundDeletion);
      await session.delete('configmaps/owner');
      await session.snapshot('a deletion without a policy changes nothing');
      for (const name of ['owner', 'marked'])
        await session.delete(`configmaps/${name}`, { propagationPolicy: 'Background' });
      await session.snapshot('another policy replaces the finalizer');
    },
  },
];
