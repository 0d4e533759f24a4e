// Tests single decisions of the garbage collector. A `ControllerFixture` runs the controller against fixed
// objects and records its writes.

import type { KubeObject } from '@kubelab/api';
import t from 'tap';
import { garbageCollector } from '../src/controllers/garbage-collector.js';
import {
  baseObject,
  ControllerFixture,
  deletionMetadata,
  type Metadata,
  ownedBy,
} from './controller-fixture.js';

const makeSecret = (name: string, metadata: Metadata = {}) => baseObject('Secret', name, metadata);
const owner = makeSecret('owner');
const foregroundDeletingOwner = makeSecret('owner', {
  finalizers: ['other', 'foregroundDeletion'],
  ...deletionMetadata,
});
const blockingReference = ownedBy(owner, { blockOwnerDeletion: true });

/**
 * Each case has a title, the metadata of the dependent Secret `x`, other existing objects, and the
 * propagation policy with which `x` is deleted. Without a policy, `x` must not be deleted.
 */
const cases: [string, dependent: Metadata, others: KubeObject[], policy?: string][] = [
  ['an owner of an unknown kind is assumed to exist', ownedBy(owner, { kind: 'Unknown' }), []],
  [
    'dependents remain while an unrelated finalizer holds their terminating owner',
    blockingReference,
    [makeSecret('owner', { finalizers: ['x'], ...deletionMetadata })],
  ],
  [
    'the foregroundDeletion finalizer has no effect until the owner is deleted',
    blockingReference,
    [makeSecret('owner', { finalizers: ['foregroundDeletion'] })],
  ],
  [
    'an owner reference with the wrong name counts as dangling',
    ownedBy(owner, { name: 'other' }),
    [owner],
    'Background',
  ],
  [
    'an owner reference with the wrong kind counts as dangling',
    ownedBy(owner, { kind: 'Pod' }),
    [owner],
    'Background',
  ],
  [
    'a dependent with the orphan finalizer is deleted with the Orphan policy',
    { finalizers: ['orphan'], ...blockingReference },
    [],
    'Orphan',
  ],
  [
    'a dependent with the foregroundDeletion finalizer is deleted in the foreground',
    { finalizers: ['foregroundDeletion'], ...blockingReference },
    [],
    'Foreground',
  ],
  [
    'a foreground deletion continues down a chain',
    blockingReference,
    [foregroundDeletingOwner, makeSecret('leaf', ownedBy(makeSecret('x')))],
    'Foreground',
  ],
  [
    'a background deletion propagates',
    blockingReference,
    [makeSecret('leaf', ownedBy(makeSecret('x')))],
    'Background',
  ],
  [
    'during a foreground deletion, a leaf object is deleted in the background',
    blockingReference,
    [foregroundDeletingOwner],
    'Background',
  ],
];
for (const [title, metadata, otherObjects, policy] of cases)
  t.test(title, async (t) => {
    const fixture = new ControllerFixture(garbageCollector, makeSecret('x', metadata), ...otherObjects);
    t.strictSame(
      [...new Set(await fixture.collectWrites())],
      policy === undefined ? [] : ['DELETE secrets/x'],
    );
    t.equal(fixture.lastWrite('DELETE')?.propagationPolicy, policy);
  });

t.test('a foreground deletion deletes all dependents, but waits only for blocking ones', async (t) => {
  const fixture = new ControllerFixture(
    garbageCollector,
    owner,
    makeSecret('loose', ownedBy(owner)),
    makeSecret('slow', { ...blockingReference, ...deletionMetadata }),
  );
  await fixture.collectWrites();
  const writes = await fixture.put(foregroundDeletingOwner).collectWrites();
  t.strictSame([...new Set(writes)], ['DELETE secrets/loose']);
  fixture.remove(makeSecret('loose'));
  t.strictSame(await fixture.put(makeSecret('slow', deletionMetadata)).collectWrites(), [
    'PATCH secrets/owner',
  ]);
  t.strictSame(fixture.lastWrite('PATCH')?.metadata.finalizers, ['other']);
});
