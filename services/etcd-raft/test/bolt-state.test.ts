// Tests saving the store's state as an etcd snapshot (a bbolt database) and loading it again.

import { createHash } from 'node:crypto';
import type { Operation } from '@kubelab/store';
import type { DiskFile } from '@kubelab/world';
import fc from 'fast-check';
import t from 'tap';
import { loadState } from '../src/bolt/load-state.js';
import { saveState } from '../src/bolt/save-state.js';
import { MemoryBackend } from '../src/mvcc/memory-backend.js';
import { MvccStore } from '../src/mvcc/mvcc-store.js';
import { StoreState } from '../src/state/state-machine.js';
import { allKeys, bytes, header, nextTurn, text, timers } from './mvcc/mvcc-stores.js';

fc.configureGlobal({ seed: 1 });

function newState(): StoreState {
  return new StoreState({
    openStore: (leases) => new MvccStore({ backend: new MemoryBackend(), leases, timers, header }),
    nowMs: () => 0,
  });
}

let appliedIndex = 0;

function commitTxn(state: StoreState, operations: readonly Operation[], trace?: string): void {
  state.store.txn({ compare: [], success: operations, failure: [] }, trace);
  appliedIndex += 1;
  state.finishBatch(appliedIndex);
}

const put = (key: string, value: string, lease = 0n): Operation => ({
  type: 'put',
  key: bytes(key),
  value: bytes(value),
  lease,
});

async function concatChunks(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const copies: Uint8Array[] = [];
  for await (const chunk of chunks) copies.push(Buffer.from(chunk));
  return Buffer.concat(copies);
}

function appendHash(database: Buffer): Buffer {
  return Buffer.concat([database, createHash('sha256').update(database).digest()]);
}

function readOnlyFile(content: Buffer): DiskFile {
  const rejectWrite = async () => {
    throw new Error('read only');
  };
  return {
    path: 'saved.db',
    size: async () => content.byteLength,
    read: async (position, length) => new Uint8Array(content.subarray(position, position + length)),
    write: rejectWrite,
    truncate: rejectWrite,
    sync: rejectWrite,
    close: async () => undefined,
  };
}

const loadOptions = { skipHashCheck: false, clusterId: '1'.padStart(16, '0'), timers, nowMs: () => 0 };

async function roundTrip(state: StoreState): Promise<StoreState> {
  const { bytes: length, chunks } = await saveState(state, nextTurn);
  const database = await concatChunks(chunks);
  if (database.byteLength !== length)
    throw new Error(`${database.byteLength} bytes, ${length} were announced`);
  return (await loadState(readOnlyFile(appendHash(database)), loadOptions)).state;
}

/** Everything in a state: the keys at each readable revision, leases, users and alarms. */
async function dumpState({ store, lessor, auth, alarms }: StoreState) {
  const revisions = [];
  for (let revision = Math.max(1, store.compactRevision); revision <= store.revision; revision += 1)
    revisions.push(store.range({ ...allKeys, revision }));
  return {
    revisions,
    history: store.readChanges(allKeys, { from: store.compactRevision + 1, eventsMax: 1e9, prevKv: true }),
    hash: await store.hashKv(0),
    compacted: store.compactRevision,
    leases: lessor.ids().map((id) => [lessor.get(id), lessor.keysOf(id).map(text)]),
    users: auth.userNames().map((name) => ({ ...auth.getUser(name), passwordRevision: 0 })),
    roles: auth.roleNames().map((name) => auth.getRole(name)),
    auth: [auth.enabled, auth.revision],
    alarms: alarms.list(),
  };
}

const keyArbitrary = fc.oneof(
  fc.constantFrom('a', 'b', 'c', 'd'),
  fc.string({ minLength: 1, maxLength: 30 }),
);
const valueArbitrary = fc.oneof(
  { weight: 20, arbitrary: fc.string({ maxLength: 300 }) },
  { weight: 1, arbitrary: fc.integer({ min: 3_900, max: 20_000 }).map((length) => 'x'.repeat(length)) },
);
const toLatin1 = (input: string): string => Buffer.from(input).toString('latin1');

type Step = (state: StoreState) => void;

/** Generates random changes to a state: puts, deletes, compactions, leases, alarms and users. */
const stepArbitrary: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc
      .tuple(keyArbitrary, valueArbitrary, fc.constantFrom(0n, 1n, 2n ** 62n + 1n), fc.boolean())
      .map(
        ([key, value, lease, isTraced]): Step =>
          (state) => {
            const leaseId = state.lessor.exists(lease) ? lease : 0n;
            const trace = isTraced ? '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01' : undefined;
            commitTxn(state, [put(toLatin1(key), toLatin1(value), leaseId)], trace);
          },
      ),
  },
  {
    weight: 4,
    arbitrary: keyArbitrary.map(
      (key): Step =>
        (state) => {
          const range = { type: 'deleteRange', key: bytes(toLatin1(key)), rangeEnd: bytes('\0') } as const;
          commitTxn(state, [range, put('after', 'a delete')]);
        },
    ),
  },
  {
    weight: 4,
    arbitrary: keyArbitrary.map(
      (key): Step =>
        (state) =>
          commitTxn(state, [{ type: 'deleteRange', key: bytes(toLatin1(key)) }]),
    ),
  },
  {
    weight: 2,
    arbitrary: fc.integer({ min: 0, max: 6 }).map(
      (revisionsBack): Step =>
        (state) => {
          state.store.compact(state.store.revision - revisionsBack);
          commitTxn(state, []);
        },
    ),
  },
  {
    weight: 1,
    arbitrary: fc.constantFrom(1n, 2n ** 62n + 1n).map(
      (id): Step =>
        (state) => {
          state.lessor.grant(id, 600, 0);
          state.lessor.checkpoint([{ id, remainingTtl: 300 }], 0);
        },
    ),
  },
  {
    weight: 1,
    arbitrary: fc.constant<Step>((state) => state.alarms.activate('00000000000000ab', 'noSpace')),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(fc.constantFrom('root', 'u', 'v'), fc.constantFrom('', 'scrypt$2$1$1$AA$BB')).map(
      ([user, passwordHash]): Step =>
        ({ auth }) => {
          auth.apply({ type: 'userAdd', user, passwordHash });
          auth.apply({ type: 'roleAdd', role: `role of ${user}` });
          const permission = { type: 'write', key: bytes('k'), rangeEnd: bytes('l') } as const;
          auth.apply({ type: 'roleGrantPermission', role: `role of ${user}`, permission });
          auth.apply({ type: 'userGrantRole', user, role: user === 'root' ? user : `role of ${user}` });
          if (user === 'root') auth.apply({ type: 'enable', tokenKey: new Uint8Array(32) });
        },
    ),
  },
);

t.test('a snapshot restores every revision, history, leases, users and alarms', async (t) => {
  await fc.assert(
    fc.asyncProperty(fc.array(stepArbitrary, { maxLength: 80, size: 'max' }), async (sequence) => {
      const state = newState();
      for (const step of sequence) step(state);
      t.strictSame(await dumpState(await roundTrip(state)), await dumpState(state));
    }),
    { numRuns: 60 },
  );
});

t.test('writes and compactions do not affect a snapshot that is being read', async (t) => {
  const state = newState();
  for (let i = 0; i < 3_000; i += 1) commitTxn(state, [put(`k${i % 500}`, `${i}`.repeat(40))]);
  const fullSnapshot = await concatChunks((await saveState(state, nextTurn)).chunks);
  const { chunks } = await saveState(state, nextTurn);
  const firstChunk = Buffer.from((await chunks.next()).value ?? new Uint8Array(0));
  state.store.compact(state.store.revision);
  commitTxn(state, [put('later', 'x')]);
  const compaction = state.store.waitForCompaction();
  await nextTurn();
  const { versions } = state.store.counts;
  t.equal(versions, 3_001, 'nothing is freed while the snapshot is read');
  const remainingBytes = await concatChunks(chunks);
  t.ok(Buffer.concat([firstChunk, remainingBytes]).equals(fullSnapshot));
  await compaction;
  // One version remains for each of the 500 keys, and one for the key `later`.
  t.equal(state.store.counts.versions, 501);
});

t.test('an abandoned snapshot does not block compaction, whether or not reading has started', async (t) => {
  const state = newState();
  for (let i = 0; i < 2_000; i += 1) commitTxn(state, [put('k', 'v'.repeat(400))]);
  const [startedSnapshot, unreadSnapshot] = [
    await saveState(state, nextTurn),
    await saveState(state, nextTurn),
  ];
  await startedSnapshot.chunks.next();
  state.store.compact(state.store.revision);
  commitTxn(state, []);
  await startedSnapshot.chunks.return?.();
  await unreadSnapshot.chunks.return?.();
  await state.store.waitForCompaction();
  t.equal(state.store.counts.versions, 1);
  t.strictSame(await unreadSnapshot.chunks.next(), { done: true, value: undefined });
});

t.test('replacing the state aborts all reads of the old state', async (t) => {
  const state = newState();
  for (let i = 0; i < 2_000; i += 1) commitTxn(state, [put(`k${i}`, 'v'.repeat(400))]);
  const emptyState = newState();
  const { chunks } = await saveState(state, nextTurn);
  await chunks.next();
  await state.restore(emptyState.snapshot());
  await t.rejects(concatChunks(chunks));
});

t.test('incomplete or corrupted snapshot data is rejected', async (t) => {
  const state = newState();
  commitTxn(state, [put('a', '1')]);
  const database = await concatChunks((await saveState(state, nextTurn)).chunks);
  const fullSnapshot = appendHash(database);
  await t.rejects(loadState(readOnlyFile(database), loadOptions), /no hash at its end/);
  await t.rejects(
    loadState(readOnlyFile(fullSnapshot.subarray(0, fullSnapshot.byteLength - 512)), loadOptions),
    /is damaged/,
  );
  const corruptSnapshot = Buffer.from(fullSnapshot);
  corruptSnapshot.writeUInt8(corruptSnapshot.readUInt8(9_000) ^ 1, 9_000);
  await t.rejects(loadState(readOnlyFile(corruptSnapshot), loadOptions), /is damaged/);
  const loadResult = await loadState(readOnlyFile(database), { ...loadOptions, skipHashCheck: true });
  t.equal(loadResult.state.store.revision, 2);
  await t.rejects(loadState(readOnlyFile(Buffer.alloc(0)), loadOptions), /no hash at its end/);
});

t.test(
  "a restore invalidates earlier tokens, and reports users with upstream etcd's bcrypt hashes",
  async (t) => {
    const state = newState();
    state.auth.apply({ type: 'userAdd', user: 'root', passwordHash: '$2a$10$abcdefghijklmnopqrstuv' });
    state.auth.apply({ type: 'userGrantRole', user: 'root', role: 'root' });
    state.auth.apply({ type: 'enable', tokenKey: Buffer.alloc(32, 1) });
    const snapshotFile = readOnlyFile(
      appendHash(await concatChunks((await saveState(state, nextTurn)).chunks)),
    );
    const loadResult = await loadState(snapshotFile, loadOptions);
    const secondLoad = await loadState(snapshotFile, loadOptions);
    const otherClusterLoad = await loadState(snapshotFile, {
      ...loadOptions,
      clusterId: '2'.padStart(16, '0'),
    });
    t.strictSame(loadResult.usersNeedingPassword, ['root']);
    t.equal(loadResult.state.auth.enabled, true);
    t.strictSame(
      loadResult.state.auth.tokenKey,
      secondLoad.state.auth.tokenKey,
      'each member has the same key',
    );
    t.notSame(loadResult.state.auth.tokenKey, state.auth.tokenKey);
    t.notSame(loadResult.state.auth.tokenKey, otherClusterLoad.state.auth.tokenKey);
  },
);
