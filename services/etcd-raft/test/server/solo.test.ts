// Tests the solo store: a single in-memory etcd member that runs in the caller's process, without Raft.

import { type Store, StoreError } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { openSoloStore } from '../../src/solo.js';

const bytes = (text: string) => new TextEncoder().encode(text);
const textOf = (value: Uint8Array) => new TextDecoder().decode(value);
const lettersRange = { key: bytes('a'), rangeEnd: bytes('z') };
const put = (key: string, value = '') => ({ type: 'put', key: bytes(key), value: bytes(value) }) as const;
const write = (store: Store, ...operations: ReturnType<typeof put>[]) =>
  store.txn({ compare: [], success: operations, failure: [] });

function openStore(t: Test): Store {
  const world = createRealWorld({ host: 'solo' });
  const store = openSoloStore(world, silentTelemetry(world, 'etcd-raft', 'solo'));
  t.teardown(() => store.close());
  return store;
}

async function errorCodeOf(request: Promise<unknown>): Promise<string> {
  try {
    await request;
    return 'none';
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return error.code;
  }
}

t.test('a new store is empty at revision 1; a resolved transaction is visible', async (t) => {
  const store = openStore(t);
  const { header, kvs } = await store.range(lettersRange);
  t.equal(header.revision, 1);
  t.strictSame(kvs, []);
  const response = await write(store, put('b', '1'), put('c', '2'));
  t.equal(response.header.revision, 2);
  const rangeResult = await store.range(lettersRange);
  t.strictSame(
    rangeResult.kvs.map(({ key, value, modRevision }) => [textOf(key), textOf(value), modRevision]),
    [
      ['b', '1', 2],
      ['c', '2', 2],
    ],
  );
  const keyIsAbsent = { key: bytes('b'), target: 'createRevision', result: 'equal', number: 0 } as const;
  t.equal((await store.txn({ compare: [keyIsAbsent], success: [put('b')], failure: [] })).succeeded, false);
  t.equal((await store.status()).role, 'leader');
});

t.test('a watch delivers all events from a revision on in order, also to a slow reader', async (t) => {
  const store = openStore(t);
  await write(store, put('b', '0'));
  const watch = store.watch({ ...lettersRange, startRevision: 2 });
  // The large values exceed the watch's buffer of 4 MiB, so the watch must pause and catch up from history.
  const padding = 'x'.repeat(400 * 1024);
  for (let index = 1; index < 40; index += 1) await write(store, put('b', `${index} ${padding}`));
  const receivedNumbers: number[] = [];
  for await (const { events } of watch) {
    receivedNumbers.push(...events.map(({ kv }) => Number.parseInt(textOf(kv.value), 10)));
    if (receivedNumbers.length >= 40) break;
  }
  t.strictSame(
    receivedNumbers,
    Array.from({ length: 40 }, (_, index) => index),
  );
});

t.test('a watch without a start revision reports the current revision, then progress', async (t) => {
  const store = openStore(t);
  await write(store, put('b'));
  const watch = store.watch({ ...lettersRange, progressNotify: true });
  const responses = watch[Symbol.asyncIterator]();
  t.match((await responses.next()).value, { header: { revision: 2 }, events: { length: 0 } });
  await write(store, put('zz'));
  watch.requestProgress();
  t.match((await responses.next()).value, { header: { revision: 3 }, events: { length: 0 } });
  const finalResult = responses.next();
  watch.close();
  t.equal((await finalResult).done, true);
});

t.test('compacted revisions are refused, for reads and watches', async (t) => {
  const store = openStore(t);
  for (const value of ['1', '2', '3']) await write(store, put('b', value));
  await store.compact(3, { physical: true });
  t.equal(await errorCodeOf(store.range({ ...lettersRange, revision: 2 })), 'compacted');
  const watch = store.watch({ ...lettersRange, startRevision: 2 });
  t.equal(await errorCodeOf(watch[Symbol.asyncIterator]().next()), 'compacted');
  t.equal((await store.range({ ...lettersRange, revision: 3 })).kvs.length, 1);
});

t.test('leases are granted, renewed and revoked with their keys', async (t) => {
  const store = openStore(t);
  const { id } = await store.leaseGrant({ id: 0n, ttl: 60 });
  await store.txn({ compare: [], success: [{ ...put('b'), lease: id }], failure: [] });
  t.equal((await store.leaseKeepAlive(id)).ttl, 60);
  t.equal((await store.leaseTimeToLive(id, { keys: true })).keys.length, 1);
  await store.leaseRevoke(id);
  t.strictSame((await store.range(lettersRange)).kvs, []);
});

t.test('two stores are independent; closing a store fails its watches and later calls', async (t) => {
  const [firstStore, secondStore] = [openStore(t), openStore(t)];
  await write(firstStore, put('b'));
  t.strictSame((await secondStore.range(lettersRange)).kvs, []);
  const responses = firstStore.watch(lettersRange)[Symbol.asyncIterator]();
  await responses.next();
  const watchErrorCode = errorCodeOf(responses.next());
  await firstStore.close();
  await firstStore.close();
  t.equal(await watchErrorCode, 'unavailable');
  t.not(await errorCodeOf(write(firstStore, put('c'))), 'none');
  t.equal((await write(secondStore, put('c'))).header.revision, 2);
});
