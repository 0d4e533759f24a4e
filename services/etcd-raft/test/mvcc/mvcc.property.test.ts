// Applies random operations to the MVCC store and to a naive model (mvcc-model.ts), and compares the results.

import { type RangeRequest, StoreError } from '@kubelab/store';
import fc from 'fast-check';
import t from 'tap';
import type { MvccStore } from '../../src/mvcc/mvcc-store.js';
import { validateTxn } from '../../src/mvcc/txn.js';
import { type Step, stepArbitrary } from './mvcc-arbitraries.js';
import { Model } from './mvcc-model.js';
import { allKeys, type BackendKind, backendKinds, bytes, type TestStore, text } from './mvcc-stores.js';

fc.configureGlobal({ seed: 1 });

/** Converts a value for comparison, regardless of the type of its byte arrays and the order of its fields. */
function normalize(value: unknown): unknown {
  if (value instanceof StoreError) return { error: value.code };
  if (value instanceof Uint8Array) return text(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (Array.isArray(value)) return value.map(normalize);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([name, field]) => [name, normalize(field)] as const);
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function assertSame(actual: unknown, expected: unknown, label: string): void {
  const [actualJson, expectedJson] = [actual, expected].map((value) => JSON.stringify(normalize(value)));
  if (actualJson !== expectedJson)
    throw new Error(`${label}:\n  found  ${actualJson}\n  wanted ${expectedJson}`);
}

function readRange(store: MvccStore, request: RangeRequest) {
  const result = store.range(request);
  return result instanceof StoreError ? result : { type: 'range', ...result };
}

/**
 * Applies one random action to the store and the model. `compactBack` compacts that many revisions before the
 * newest, and `settles` commits and waits for the compaction.
 */
async function applyStep({ store }: TestStore, model: Model, action: Step, index: number): Promise<void> {
  if ('txn' in action) {
    // Skip malformed requests, which the server rejects before they reach the store.
    if (validateTxn(action.txn) === undefined)
      assertSame(store.txn(action.txn, undefined), model.txn(action.txn), 'txn');
  } else if ('deleteKeys' in action) {
    model.deleteKeys(action.deleteKeys);
    assertSame(store.deleteKeys(action.deleteKeys.map(bytes), undefined), model.revision, 'deleteKeys');
  } else if ('range' in action) {
    assertSame(readRange(store, action.range), model.range(action.range), 'range');
  } else if ('compactBack' in action) {
    const revision = model.revision - action.compactBack;
    if (revision <= 0) return;
    const result = store.compact(revision);
    assertSame(result instanceof StoreError ? result.code : undefined, model.compact(revision), 'compact');
  } else {
    store.commit(index);
    if ('settles' in action) await store.waitForCompaction();
  }
}

/** Compares all readable revisions, all events, and the keys of all leases. */
function assertSameHistory({ store, leases }: TestStore, model: Model): void {
  assertSame(store.revision, model.revision, 'revision');
  assertSame(store.compactRevision, model.compactRevision, 'compactRevision');
  const from = Math.max(1, model.compactRevision);
  for (let revision = from; revision <= model.revision; revision += 1) {
    const fullRange = { ...allKeys, revision };
    assertSame(readRange(store, fullRange), model.range(fullRange), `state at ${revision}`);
  }
  const changes = store.readChanges(allKeys, { from, eventsMax: 1e6, prevKv: false });
  if (changes instanceof StoreError) throw changes;
  const actualEvents = changes.events.map(
    ({ type, kv }) => `${type} ${text(kv.key)}=${text(kv.value)} ${kv.modRevision}`,
  );
  const expectedEvents = model.events.filter((event) => event.revision >= from);
  assertSame(
    actualEvents,
    expectedEvents.map(({ type, key, value, revision }) => `${type} ${key}=${value} ${revision}`),
    'events',
  );
  const leasedKvs = [...model.stateAt(model.revision).values()].filter((kv) => kv.lease > 0n);
  assertSame(
    [...leases.leaseByKey].map(([key, id]) => `${key} ${id}`).sort(),
    leasedKvs.map((kv) => `${text(kv.key)} ${kv.lease}`).sort(),
    'leases',
  );
}

async function checkAgainstModel(backendKind: BackendKind, steps: readonly Step[]): Promise<void> {
  let fixture = backendKind.open();
  try {
    const model = new Model();
    for (const [index, action] of steps.entries()) await applyStep(fixture, model, action, index + 1);
    assertSameHistory(fixture, model);
    fixture.store.commit(steps.length + 1);
    const hash = fixture.store.hashSync();
    assertSame(await fixture.store.hash(), hash, 'asynchronous hash');
    await fixture.store.waitForCompaction();
    assertSame(fixture.store.hashSync(), hash, 'hash after the physical compaction');
    assertSameHistory(fixture, model);
    if (!backendKind.isDurable) return;
    fixture = await fixture.reopen();
    assertSame(fixture.store.appliedIndex, steps.length + 1, 'appliedIndex');
    assertSame(fixture.store.durableIndex, steps.length + 1, 'durableIndex');
    assertSame(fixture.store.hashSync(), hash, 'hash after reopening');
    assertSameHistory(fixture, model);
    await fixture.store.defragment();
    assertSameHistory(fixture, model);
  } finally {
    await fixture.dispose();
  }
}

for (const backendKind of backendKinds)
  t.test(`${backendKind.name}: responses, history and events match a naive model`, async (t) => {
    const property = fc.asyncProperty(fc.array(stepArbitrary, { minLength: 10, maxLength: 60 }), (steps) =>
      checkAgainstModel(backendKind, steps),
    );
    await t.resolves(fc.assert(property, { numRuns: backendKind.isDurable ? 40 : 300 }));
  });
