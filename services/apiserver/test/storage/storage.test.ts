// Tests `Storage`, the apiserver's layer of watch caches and writes on top of the etcd client (the store).

import { configMapKind, eventKind, podKind, secretKind } from '@kubelab/api';
import {
  type RangeRequest,
  type RangeResponse,
  type StoreWatch,
  storeError,
  type TxnRequest,
  type TxnResponse,
  type WatchRequest,
} from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { serverScope } from '../../src/request/scope.js';
import { ChangeJournal } from '../../src/storage/change-journal.js';
import { SortedObjects } from '../../src/storage/sorted-objects.js';
import { RacedError, Storage } from '../../src/storage/storage.js';
import { StoredObject } from '../../src/storage/stored-object.js';
import { FaultyStore } from '../faulty-store.js';
import { eventually } from '../harness.js';
import { openMemoryStore } from '../test-store.js';

const toBytes = (text: string) => new TextEncoder().encode(text);

/** Counts requests. Tests can delay its responses to range requests. */
class CountingStore extends FaultyStore {
  rangeKeys: string[] = [];
  watchCount = 0;
  /** Responses to range requests wait for this promise. */
  rangeGate: Promise<void> = Promise.resolve();
  /**
   * If set, the next transaction fails as if its response had been lost. `isExecuted` decides whether the
   * transaction is applied, and `beforeError` runs before the error is thrown.
   */
  loseNextResponse:
    | { readonly isExecuted: boolean; readonly beforeError: () => Promise<unknown> }
    | undefined;

  override async txn(request: TxnRequest): Promise<TxnResponse> {
    const { loseNextResponse } = this;
    this.loseNextResponse = undefined;
    if (loseNextResponse === undefined) return super.txn(request);
    if (loseNextResponse.isExecuted) await super.txn(request);
    await loseNextResponse.beforeError();
    throw storeError('unavailable', { mayHaveExecuted: true });
  }

  override async range(request: RangeRequest): Promise<RangeResponse> {
    const response = await super.range(request);
    if (request.rangeEnd === undefined) return response;
    this.rangeKeys.push(new TextDecoder().decode(request.key));
    await this.rangeGate;
    return response;
  }

  override watch(request: WatchRequest): StoreWatch {
    this.watchCount += 1;
    return super.watch(request);
  }

  async put(kind: string, name: string): Promise<void> {
    const value = { apiVersion: 'v1', kind, metadata: { name, namespace: 'default' } };
    const key = toBytes(`/registry/core/${kind.toLowerCase()}s/default/${name}`);
    const success = [{ type: 'put' as const, key, value: toBytes(JSON.stringify(value)) }];
    await this.txn({ compare: [], success, failure: [] });
  }
}

const scope = serverScope(createRealWorld({ host: 'test' }));

async function startStorage(test: {
  teardown(callback: () => Promise<void>): void;
}): Promise<{ storage: Storage; store: CountingStore }> {
  const world = createRealWorld({ host: 'test' });
  const store = new CountingStore(openMemoryStore(world), { keepsTraces: true, onClosed: async () => {} });
  const telemetry = silentTelemetry(world, 'apiserver', 'a');
  const storage = new Storage(world, store, telemetry.log, new ChangeJournal(telemetry));
  storage.start();
  test.teardown(async () => {
    storage.stop();
    await store.close();
  });
  await eventually('ready', () => storage.ready);
  return { storage, store };
}

t.test('unused kinds are preloaded, so that a first watch can start at an earlier revision', async (t) => {
  const { storage, store } = await startStorage(t);
  await storage.loadRemainingKinds();
  const startRevision = await storage.currentRevision();
  await store.put('ConfigMap', 'a');
  const cache = storage.cache(configMapKind);
  t.ok(cache.loaded);
  cache.assertRetained(startRevision);
  await storage.consistentCache(configMapKind);
  const eventNames: string[] = [];
  cache.subscribe(startRevision, {
    onEvent: ({ current }) => eventNames.push(current?.object.metadata.name ?? ''),
    onExpired: () => t.fail('the revision should still be cached'),
  });
  t.strictSame(eventNames, ['a']);
});

t.test('all kinds share one watch of the store, and are loaded when they are first used', async (t) => {
  const { storage, store } = await startStorage(t);
  t.equal(store.watchCount, 1);
  t.notOk(store.rangeKeys.some((key) => key.includes('configmaps')));
  await store.put('ConfigMap', 'a');
  const cache = await storage.consistentCache(configMapKind);
  t.equal(cache.all().length, 1);
  await storage.consistentCache(configMapKind);
  t.equal(store.rangeKeys.filter((key) => key.includes('configmaps')).length, 1);
  t.equal(store.watchCount, 1);
  storage.cache(secretKind).get('/registry/core/secrets/default/x');
  await eventually('a read starts loading the cache', () => storage.cache(secretKind).loaded);
});

t.test('a write during the loading of a kind appears once, also for watchers', async (t) => {
  const { storage, store } = await startStorage(t);
  await store.put('ConfigMap', 'a');
  let releaseRange = () => {};
  store.rangeGate = new Promise((resolve) => {
    releaseRange = resolve;
  });
  const loadingCache = storage.consistentCache(configMapKind);
  await eventually('loading has started', () => store.rangeKeys.some((key) => key.includes('configmaps')));
  await store.put('ConfigMap', 'b');
  await store.put('ConfigMap', 'a');
  releaseRange();
  const cache = await loadingCache;
  await cache.waitForRevision(await storage.currentRevision());
  t.strictSame(
    cache.all().map(({ key }) => key.split('/').at(-1)),
    ['a', 'b'],
  );
  const eventRevisions: number[] = [];
  cache.subscribe(cache.revision, {
    onEvent: ({ revision }) => eventRevisions.push(revision),
    onExpired: () => t.fail('the subscription should not expire'),
  });
  await store.put('ConfigMap', 'c');
  await eventually('an event', () => eventRevisions.length > 0);
  t.equal(eventRevisions.length, 1);
});

t.test('a kind with many objects is read in pages of one revision', async (t) => {
  const { storage, store } = await startStorage(t);
  for (let index = 0; index < 1_200; index += 1) await store.put('ConfigMap', `c-${index}`);
  const cache = await storage.consistentCache(configMapKind);
  t.equal(cache.size, 1_200);
  t.equal(store.rangeKeys.filter((key) => key.includes('configmaps')).length, 3);
});

t.test('a write outside of the watched range does not delay a list', async (t) => {
  const { storage, store } = await startStorage(t);
  await storage.consistentCache(podKind);
  const success = [{ type: 'put' as const, key: toBytes('/elsewhere'), value: toBytes('x') }];
  await store.txn({ compare: [], success, failure: [] });
  const cache = await storage.consistentCache(eventKind);
  t.equal(cache.revision, await storage.currentRevision());
});

t.test('objects stay sorted by their keys after additions and deletions', async (t) => {
  const sortedObjects = new SortedObjects();
  const makeStoredObject = (name: string, revision: number) =>
    new StoredObject(configMapKind, {
      key: toBytes(`/p/${name}`),
      value: toBytes(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })),
      createRevision: 1,
      modRevision: revision,
      version: 1,
      lease: 0n,
    });
  const expectedRevisions = new Map<string, number>();
  let seed = 7;
  for (let index = 1; index <= 2_000; index += 1) {
    // A linear congruential generator gives a repeatable sequence of sets and deletes.
    seed = (seed * 1_103_515_245 + 12_345) % 2 ** 31;
    const name = `n${seed % 97}`;
    if (seed % 3 === 0) {
      t.equal(sortedObjects.delete(`/p/${name}`), expectedRevisions.delete(name));
    } else {
      sortedObjects.set(makeStoredObject(name, index));
      expectedRevisions.set(name, index);
    }
  }
  const names = [...expectedRevisions.keys()].sort();
  const slicedObjects = sortedObjects.slice('/p/');
  t.strictSame(
    slicedObjects.map(({ key }) => key),
    names.map((name) => `/p/${name}`),
  );
  t.strictSame(
    slicedObjects.map(({ revision }) => revision),
    names.map((name) => expectedRevisions.get(name)),
  );
  const allObjects = sortedObjects.all();
  t.strictSame(allObjects, slicedObjects);
  t.equal(sortedObjects.all(), allObjects, 'all() returns the same array until an object changes');
  const middleName = names[Math.floor(names.length / 2)] ?? '';
  t.equal(
    sortedObjects.slice('/p/', `/p/${middleName}`)[0]?.key,
    `/p/${names[names.indexOf(middleName) + 1]}`,
  );
  t.strictSame(sortedObjects.slice('/q/'), []);
});

t.test('a write whose response is lost is applied exactly once, even with concurrent writers', async (t) => {
  const { storage, store } = await startStorage(t);
  const writeOptions = { scope };
  const makeConfigMap = (name: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: 'default', uid: `of-${name}` },
  });
  const writeTwice = async (name: string) => {
    await store.put('ConfigMap', name);
    await store.put('ConfigMap', name);
  };
  const startRevision = await storage.currentRevision();
  store.loseNextResponse = { isExecuted: true, beforeError: () => writeTwice('a') };
  const createdObject = await storage.create(configMapKind, makeConfigMap('a'), writeOptions);
  t.equal(
    createdObject.metadata.resourceVersion,
    String(startRevision + 1),
    'the lost write created the object',
  );

  const originalObject = await storage.get(configMapKind, 'default', 'a');
  if (originalObject === undefined) throw new Error('the object is missing');
  store.loseNextResponse = { isExecuted: true, beforeError: () => writeTwice('a') };
  const replacedObject = await storage.replace(
    configMapKind,
    originalObject,
    { ...originalObject, data: { key: 'value' } },
    writeOptions,
  );
  t.equal(replacedObject.metadata.resourceVersion, String(startRevision + 4));

  const latestObject = await storage.get(configMapKind, 'default', 'a');
  store.loseNextResponse = { isExecuted: true, beforeError: () => store.put('ConfigMap', 'a') };
  t.ok(
    (await storage.remove(configMapKind, latestObject ?? originalObject, writeOptions)) > 0,
    'removed, then recreated by another writer',
  );

  store.loseNextResponse = { isExecuted: false, beforeError: () => writeTwice('b') };
  await t.rejects(
    storage.create(configMapKind, makeConfigMap('b'), writeOptions),
    RacedError,
    'another writer won',
  );
  store.loseNextResponse = { isExecuted: false, beforeError: async () => undefined };
  t.ok(
    await storage.create(configMapKind, makeConfigMap('c'), writeOptions),
    'an unapplied write is retried',
  );
});
