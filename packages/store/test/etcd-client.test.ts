// Own process: this test file exits early if etcd is not installed.

import { createRealWorld } from '@kubelab/world';
import { missingPrograms, skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import type { Store, StoreWatch, WatchResponse } from '../src/contract.js';
import { connectEtcd } from '../src/etcd/index.js';
import { prefixEnd } from '../src/keys.js';
import { type EtcdCluster, startEtcd } from './etcd-process.js';

const world = createRealWorld({ host: 'test' });
const toBytes = (text: string) => Buffer.from(text);
const toText = (value: Uint8Array | undefined) => Buffer.from(value ?? []).toString();

let etcd: EtcdCluster;
let store: Store;

skipFileIf(missingPrograms('etcd'));

t.before(async () => {
  etcd = await startEtcd();
  store = connectEtcd({ world }, { endpoints: etcd.endpoints, plain: true });
});

t.teardown(async () => {
  await store.close();
  await etcd.stop();
});

async function put(key: string, value: string, lease = 0n) {
  const operation = { type: 'put', key: toBytes(key), value: toBytes(value), lease } as const;
  return store.txn({ compare: [], success: [operation], failure: [] });
}

async function nextResponse(responses: AsyncIterator<WatchResponse>): Promise<WatchResponse> {
  const result = await responses.next();
  if (result.done === true) throw new Error('the watch ended');
  return result.value;
}

async function nextEvents(responses: AsyncIterator<WatchResponse>): Promise<WatchResponse> {
  for (;;) {
    const response = await nextResponse(responses);
    if (response.events.length > 0) return response;
  }
}

const describeEvents = ({ events }: WatchResponse) =>
  events.map(({ type, kv }) => `${type} ${toText(kv.key)}=${toText(kv.value)}@${kv.modRevision}`);

t.test('written values can be read at any revision, with their versions', async (t) => {
  const firstPut = await put('/a/1', 'one');
  const secondPut = await put('/a/1', 'two');
  await put('/a/2', 'other');
  t.equal(secondPut.header.revision, firstPut.header.revision + 1);
  t.match(firstPut.header.clusterId, /^[0-9a-f]{16}$/);
  const range = { key: toBytes('/a/'), rangeEnd: prefixEnd(toBytes('/a/')) };
  const currentRange = await store.range({ ...range, limit: 1 });
  t.match(
    [currentRange.count, currentRange.more, toText(currentRange.kvs[0]?.value), currentRange.kvs[0]?.version],
    [2, true, 'two', 2],
  );
  const earlierRange = await store.range({ ...range, revision: firstPut.header.revision });
  t.strictSame(
    earlierRange.kvs.map((kv) => toText(kv.value)),
    ['one'],
  );
  const countResponse = await store.range({ ...range, countOnly: true });
  t.strictSame([countResponse.kvs.length, countResponse.count], [0, 2]);
});

t.test('a transaction compares, returns a result for each operation, and may be nested', async (t) => {
  await put('/t', 'v1');
  const key = toBytes('/t');
  const response = await store.txn({
    compare: [
      { key, result: 'equal', target: 'value', bytes: toBytes('v1') },
      { key, result: 'greater', target: 'modRevision', number: 1 },
      { key: toBytes('/none'), result: 'equal', target: 'version', number: 0 },
    ],
    success: [
      { type: 'range', key },
      {
        type: 'txn',
        compare: [],
        success: [{ type: 'put', key, value: toBytes('v2'), prevKv: true }],
        failure: [],
      },
      { type: 'deleteRange', key: toBytes('/none') },
    ],
    failure: [],
  });
  t.equal(response.succeeded, true);
  const [range, nestedResult, deleteResult] = response.responses;
  t.equal(range?.type === 'range' && toText(range.kvs[0]?.value), 'v1');
  const nestedPut = nestedResult?.type === 'txn' ? nestedResult.responses[0] : undefined;
  t.equal(nestedPut?.type === 'put' && toText(nestedPut.prevKv?.value), 'v1');
  t.equal(deleteResult?.type === 'deleteRange' && deleteResult.deleted, 0);
});

t.test('errors keep their type on the way to the client', async (t) => {
  const { header } = await put('/e', '1');
  await put('/e', '2');
  await store.compact(header.revision + 1, { physical: true });
  await t.rejects(store.range({ key: toBytes('/e'), revision: header.revision }), {
    code: 'compacted',
    mayHaveExecuted: false,
  });
  await t.rejects(store.range({ key: toBytes('/e'), revision: header.revision + 1_000 }), {
    code: 'futureRevision',
  });
  await t.rejects(store.compact(header.revision), { code: 'compacted' });
  await t.rejects(put('/e', '3', 12345n), { code: 'leaseNotFound' });
  const duplicatePut = { type: 'put', key: toBytes('/e'), value: toBytes('x') } as const;
  await t.rejects(store.txn({ compare: [], success: [duplicatePut, duplicatePut], failure: [] }), {
    code: 'duplicateKey',
  });
  await t.rejects(put('/e', 'x'.repeat(1_600_000)), { code: 'requestTooLarge' });
  await t.rejects(store.range({ key: toBytes('') }), { code: 'invalidArgument' });
});

t.test('a lease is granted, renewed, read and revoked with its keys', async (t) => {
  const id = 0x7fff_ffff_ffff_fff1n;
  const grantedLease = await store.leaseGrant({ id, ttl: 60 });
  t.strictSame([grantedLease.id, grantedLease.ttl], [id, 60]);
  await t.rejects(store.leaseGrant({ id, ttl: 60 }), { code: 'leaseExists' });
  await put('/l', 'x', id);
  t.equal((await store.range({ key: toBytes('/l') })).kvs[0]?.lease, id);
  const renewedLease = await store.leaseKeepAlive(id);
  t.strictSame([renewedLease.id, renewedLease.ttl], [id, 60]);
  const timeToLive = await store.leaseTimeToLive(id, { keys: true });
  t.strictSame([timeToLive.grantedTtl, timeToLive.keys.map(toText)], [60, ['/l']]);
  t.ok((await store.leaseLeases()).ids.includes(id));
  await store.leaseRevoke(id);
  t.equal((await store.range({ key: toBytes('/l') })).count, 0);
  t.equal((await store.leaseTimeToLive(id)).ttl, -1);
  t.equal((await store.leaseKeepAlive(id)).ttl, 0);
  await t.rejects(store.leaseRevoke(id), { code: 'leaseNotFound' });
});

function watchPrefix(prefix: string, startRevision = 0): StoreWatch {
  return store.watch({
    key: toBytes(prefix),
    rangeEnd: prefixEnd(toBytes(prefix)),
    startRevision,
    prevKv: true,
  });
}

t.test('a watch delivers events from a revision, or new ones only', async (t) => {
  const { header } = await put('/w/1', 'a');
  const watch = watchPrefix('/w/', header.revision);
  const responses = watch[Symbol.asyncIterator]();
  t.strictSame(describeEvents(await nextEvents(responses)), [`put /w/1=a@${header.revision}`]);
  const liveResponses = watchPrefix('/w/')[Symbol.asyncIterator]();
  t.equal(
    (await nextResponse(liveResponses)).header.revision,
    header.revision,
    'the first response has the current revision',
  );
  await store.txn({
    compare: [],
    success: [
      { type: 'put', key: toBytes('/w/2'), value: toBytes('b') },
      { type: 'deleteRange', key: toBytes('/w/1') },
    ],
    failure: [],
  });
  const revision = header.revision + 1;
  for (const iterator of [responses, liveResponses]) {
    const response = await nextEvents(iterator);
    t.strictSame(describeEvents(response).sort(), [`delete /w/1=@${revision}`, `put /w/2=b@${revision}`]);
    t.equal(toText(response.events.find((event) => event.type === 'delete')?.prevKv?.value), 'a');
    t.equal(response.header.revision, revision);
  }
  await put('/other', 'x');
  watch.requestProgress();
  const progress = await nextResponse(responses);
  t.strictSame([progress.events, progress.header.revision], [[], revision + 1]);
  await responses.return?.();
  await liveResponses.return?.();
});

t.test('a watch from a compacted revision gets an error', async (t) => {
  await put('/c', '1');
  const { header } = await put('/c', '2');
  await store.compact(header.revision);
  await t.rejects(watchPrefix('/c', 1)[Symbol.asyncIterator]().next(), {
    code: 'compacted',
    compactRevision: header.revision,
  });
});

t.test(
  'a watch continues without missing or repeated events when etcd is killed and restarted',
  async (t) => {
    const responses = watchPrefix('/r/')[Symbol.asyncIterator]();
    const { header } = await nextResponse(responses);
    await put('/r/1', 'a');
    t.strictSame(describeEvents(await nextEvents(responses)), [`put /r/1=a@${header.revision + 1}`]);
    await put('/r/2', 'b');
    for (const member of etcd.members) {
      await member.kill();
      await member.start();
    }
    await put('/r/3', 'c');
    const events: string[] = [];
    while (events.length < 2) events.push(...describeEvents(await nextEvents(responses)));
    t.strictSame(events, [`put /r/2=b@${header.revision + 2}`, `put /r/3=c@${header.revision + 3}`]);
    await responses.return?.();
  },
);

t.test('a watch that allows fragments delivers each event of large revisions exactly once', async (t) => {
  const watch = store.watch({ key: toBytes('/f/'), rangeEnd: prefixEnd(toBytes('/f/')), fragment: true });
  const responses = watch[Symbol.asyncIterator]();
  const { header } = await nextResponse(responses);
  const largePuts = [1, 2, 3].map(
    (n) => ({ type: 'put', key: toBytes(`/f/${n}`), value: Buffer.alloc(450_000, n) }) as const,
  );
  await store.txn({ compare: [], success: largePuts, failure: [] });
  await store.txn({ compare: [], success: largePuts, failure: [] });
  const revisions: number[] = [];
  while (revisions.length < 6) {
    const response = await nextEvents(responses);
    revisions.push(...response.events.map(({ kv }) => kv.modRevision - header.revision));
  }
  t.strictSame(revisions, [1, 1, 1, 2, 2, 2]);
  await responses.return?.();
});

t.test('a large range read returns all keys at a single revision despite concurrent writes', async (t) => {
  const keys = Array.from({ length: 12_000 }, (_, index) => `/big/${String(index).padStart(6, '0')}`);
  const value = Buffer.alloc(1_000, 1);
  for (let index = 0; index < keys.length; index += 120) {
    const success = keys
      .slice(index, index + 120)
      .map((key) => ({ type: 'put', key: toBytes(key), value }) as const);
    await store.txn({ compare: [], success, failure: [] });
  }
  const range = store.range({ key: toBytes('/big/'), rangeEnd: prefixEnd(toBytes('/big/')) });
  for (let n = 0; n < 20; n += 1) await put(keys[keys.length - 1 - n] ?? '', 'late');
  const { kvs, count, more, header } = await range;
  t.strictSame([kvs.length, count, more], [keys.length, keys.length, false]);
  t.strictSame(
    kvs.map((kv) => toText(kv.key)),
    keys,
  );
  t.ok(kvs.every((kv) => kv.modRevision <= header.revision));
  t.ok(kvs.every((kv) => kv.value.byteLength === (kv.version === 1 ? 1_000 : 4)));
});

t.test('a progress notification arrives after all earlier events, even with a slow reader', async (t) => {
  const watch = watchPrefix('/p/');
  const responses = watch[Symbol.asyncIterator]();
  const { header } = await nextResponse(responses);
  for (let n = 0; n < 10; n += 1) {
    await Promise.all(Array.from({ length: 50 }, (_, index) => put(`/p/${n}-${index}`, 'x'.repeat(1_000))));
    const targetRevision = (await put('/not/watched', String(n))).header.revision;
    const seenRevisions = new Set<number>();
    watch.requestProgress();
    const progressTimer = setInterval(() => watch.requestProgress(), 20);
    for (;;) {
      const response = await nextResponse(responses);
      for (const { kv } of response.events) seenRevisions.add(kv.modRevision);
      if (response.header.revision >= targetRevision) break;
    }
    clearInterval(progressTimer);
    t.equal(seenRevisions.size, 50);
  }
  t.ok(header.revision > 0);
  watch.close();
});

t.test('status() describes the member that responds', async (t) => {
  const status = await store.status();
  t.match(status, { name: 'm0', role: 'leader', isLearner: false, version: /^3\./ });
  t.equal(status.leader, status.header.memberId);
  t.ok(status.dbBytes > 0 && status.raftIndex > 0);
  await store.compact(status.header.revision);
  t.equal((await store.status()).compactRevision, status.header.revision);
});

t.test(
  'if all members are down, calls fail at their deadline; after close() they fail at once',
  async (t) => {
    const unreachableStore = connectEtcd(
      { world },
      { endpoints: [{ host: '127.0.0.1', port: 1 }], plain: true },
    );
    await t.rejects(unreachableStore.range({ key: toBytes('k') }, { deadlineMs: 100 }), { code: 'timeout' });
    const operation = { type: 'put', key: toBytes('k'), value: toBytes('v') } as const;
    const write = unreachableStore.txn(
      { compare: [], success: [operation], failure: [] },
      { deadlineMs: 100 },
    );
    await t.rejects(write, { code: 'timeout', mayHaveExecuted: false });
    await unreachableStore.close();
    await t.rejects(unreachableStore.status(), { code: 'unavailable' });
  },
);

t.test('one unavailable member has no effect while another responds', async (t) => {
  const endpoints = [{ host: '127.0.0.1', port: 1 }, ...etcd.endpoints];
  for (let n = 0; n < 3; n += 1) {
    const client = connectEtcd({ world }, { endpoints, plain: true });
    t.equal((await client.range({ key: toBytes('/nothing') })).count, 0);
    await client.close();
  }
});
