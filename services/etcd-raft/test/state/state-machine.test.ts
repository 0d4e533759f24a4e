import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeTxn, type TxnRequest } from '@kubelab/store';
import t from 'tap';
import type { Configuration } from '../../src/contract.js';
import type { Backend } from '../../src/mvcc/backend.js';
import { LmdbBackend } from '../../src/mvcc/lmdb-backend.adapter.js';
import { MemoryBackend } from '../../src/mvcc/memory-backend.js';
import { MvccStore } from '../../src/mvcc/mvcc-store.js';
import { type Command, encodeEntry, type Origin } from '../../src/state/entry.js';
import { encodeMemberInfo, initialMemberId } from '../../src/state/members.js';
import { StoreState } from '../../src/state/state-machine.js';

const anonymousOrigin: Origin = { trace: undefined, user: undefined, authRevision: 0, internal: false };
const timers = {
  setImmediate: (callback: () => void) => {
    const immediate = setImmediate(callback);
    return { cancel: () => clearImmediate(immediate) };
  },
};
const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const memberIds = ['a', 'b', 'c'].map((name) => initialMemberId('token', name, [`https://${name}:1`])).sort();
const configuration: Configuration = { voters: memberIds, votersOutgoing: [], learners: [] };
const memberInfo = encodeMemberInfo(
  memberIds.map((id, offset) => ({ id, name: `m${offset}`, peerUrls: [`https://m${offset}:1`] })),
);

function openState(backend: Backend = new MemoryBackend()): StoreState {
  const header = (revision: number) => ({ clusterId: '', memberId: '', revision, raftTerm: 1 });
  return new StoreState({
    openStore: (leases) => new MvccStore({ backend, leases, timers, header }),
    nowMs: () => 0,
  });
}

/** Generates pseudo-random commands with a Lehmer generator. The same seed gives the same commands. */
function randomCommands(seed: number, count: number): readonly Command[] {
  let state = seed;
  const randomInt = (max: number) => {
    state = (state * 48_271) % 0x7fffffff;
    return state % max;
  };
  const randomKey = () => bytes(`k${randomInt(12)}`);
  const randomTxn = (): TxnRequest => ({
    compare: [{ key: randomKey(), target: 'version', result: 'greater', number: randomInt(3) }],
    success: [
      { type: 'put', key: randomKey(), value: bytes(`${randomInt(1_000)}`), lease: BigInt(randomInt(4)) },
    ],
    failure:
      randomInt(3) === 0
        ? [{ type: 'deleteRange', key: randomKey(), rangeEnd: new Uint8Array([0]) }]
        : [{ type: 'put', key: randomKey(), value: bytes('x') }],
  });
  const roles = ['r', 's'];
  const randomRole = () => roles[randomInt(2)] ?? '';
  const randomCommand = (offset: number): Command => {
    switch (randomInt(12)) {
      case 0:
        return { type: 'leaseGrant', id: BigInt(randomInt(4)), ttl: 10 + randomInt(900) };
      case 1:
        return { type: 'leaseRevoke', id: BigInt(randomInt(4)) };
      case 2:
        return {
          type: 'leaseCheckpoint',
          checkpoints: [{ id: BigInt(randomInt(4)), remainingTtl: randomInt(100) }],
        };
      case 3:
        return { type: 'compact', revision: Math.max(0, offset - 20) };
      case 4:
        return { type: 'auth', operation: { type: 'roleAdd', role: randomRole() } };
      case 5:
        return { type: 'auth', operation: { type: 'roleDelete', role: randomRole() } };
      case 6:
        return {
          type: 'auth',
          operation: {
            type: 'roleGrantPermission',
            role: randomRole(),
            permission: { type: 'read', key: randomKey() },
          },
        };
      case 7:
        return { type: 'auth', operation: { type: 'userAdd', user: `u${randomInt(3)}`, passwordHash: '' } };
      case 8:
        return {
          type: 'memberPublish',
          id: memberIds[randomInt(3)] ?? '',
          name: `n${offset}`,
          clientUrls: [`https://n${offset}:2`],
        };
      default:
        return { type: 'txn', request: encodeTxn(randomTxn()) };
    }
  };
  return Array.from({ length: count }, (_, offset) => randomCommand(offset));
}

function bootstrap(state: StoreState): void {
  state.applyConfiguration(1, configuration, memberInfo);
  state.finishBatch(1);
}

function applyAll(
  state: StoreState,
  commands: readonly Command[],
  firstIndex: number,
  batchSize: number,
): void {
  commands.forEach((command, offset) => {
    state.apply(firstIndex + offset, encodeEntry(command, anonymousOrigin));
    if (offset % batchSize === batchSize - 1 || offset === commands.length - 1)
      state.finishBatch(firstIndex + offset);
  });
}

t.test('the same entries give the same state, whatever the batch sizes and snapshot restores', async (t) => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const commands = randomCommands(seed * 7_919, 300);
    const referenceState = openState();
    bootstrap(referenceState);
    applyAll(referenceState, commands, 2, 300);
    const snapshotSource = openState();
    bootstrap(snapshotSource);
    applyAll(snapshotSource, commands.slice(0, 150), 2, 7);
    const chunks = [...snapshotSource.snapshot()].map((chunk) => new Uint8Array(chunk));
    const restoredState = openState();
    // The restore must remove everything that the target contained.
    bootstrap(restoredState);
    applyAll(restoredState, randomCommands(seed, 50), 2, 10);
    await restoredState.restore(chunks);
    t.equal(restoredState.fingerprint(), snapshotSource.fingerprint());
    t.strictSame(restoredState.members.configuration, configuration);
    applyAll(restoredState, commands.slice(150), 152, 3);
    t.equal(restoredState.fingerprint(), referenceState.fingerprint());
    for (const id of referenceState.lessor.ids())
      t.strictSame(restoredState.lessor.keysOf(id), referenceState.lessor.keysOf(id));
  }
});

t.test('a reopened LMDB state reports its applied index and the configuration at that index', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-state-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, 'state.mdb');
  const commands = randomCommands(77, 200);
  const state = openState(new LmdbBackend({ path }));
  t.equal(state.durable, undefined, 'nothing is durable yet');
  bootstrap(state);
  applyAll(state, commands, 2, 20);
  const voters = memberIds.slice(0, 2);
  state.applyConfiguration(202, { ...configuration, voters }, new Uint8Array(0));
  state.finishBatch(202);
  const fingerprint = state.fingerprint();
  await state.store.close('over');
  const reopenedState = openState(new LmdbBackend({ path }));
  t.strictSame(reopenedState.durable, { index: 202, configuration: { ...configuration, voters } });
  t.equal(reopenedState.appliedIndex, 202);
  t.equal(reopenedState.fingerprint(), fingerprint);
  t.strictSame(reopenedState.lessor.ids(), state.lessor.ids());
  for (const id of state.lessor.ids()) t.strictSame(reopenedState.lessor.keysOf(id), state.lessor.keysOf(id));
  t.equal(reopenedState.members.list.length, 2);
  t.ok(reopenedState.members.wasRemoved(memberIds[2] ?? ''));
  await reopenedState.store.close('over');
});

t.test('alarms block the affected operations until deactivated, and travel in snapshots', async (t) => {
  const state = openState();
  bootstrap(state);
  // Returns the error message if the command is refused. Success is 'txn' for a transaction and 'done' for
  // any other command.
  const applyCommand = (index: number, command: Command) => {
    const result = state.apply(index, encodeEntry(command, anonymousOrigin));
    state.finishBatch(index);
    return result.type === 'refused' ? result.error.message : result.type;
  };
  const put = (key: string): Command => ({
    type: 'txn',
    request: encodeTxn({
      compare: [],
      success: [{ type: 'put', key: bytes(key), value: bytes('1') }],
      failure: [],
    }),
  });
  const alarmCommand = (
    action: 'activate' | 'deactivate',
    type: 'noSpace' | 'corrupt' | 'none',
  ): Command => ({
    type: 'alarm',
    action,
    alarm: type,
    memberId: action === 'activate' ? (memberIds[0] ?? '') : '0'.repeat(16),
  });
  t.equal(applyCommand(2, put('a')), 'txn');
  applyCommand(3, alarmCommand('activate', 'noSpace'));
  t.equal(applyCommand(4, put('a')), 'etcdserver: mvcc: database space exceeded');
  t.equal(
    applyCommand(5, { type: 'leaseGrant', id: 1n, ttl: 5 }),
    'etcdserver: mvcc: database space exceeded',
  );
  t.equal(applyCommand(6, { type: 'compact', revision: 2 }), 'done');
  applyCommand(7, alarmCommand('activate', 'corrupt'));
  t.equal(applyCommand(8, { type: 'compact', revision: 3 }), 'etcdserver: corrupt cluster');
  const follower = openState();
  await follower.restore([...state.snapshot()].map((chunk) => new Uint8Array(chunk)));
  t.strictSame(follower.alarms.list(), state.alarms.list());
  t.match(follower.apply(9, encodeEntry(put('a'), anonymousOrigin)), { type: 'refused' });
  // The type 'none' selects all alarms.
  applyCommand(9, alarmCommand('deactivate', 'none'));
  t.strictSame(state.alarms.list(), []);
  t.equal(applyCommand(10, put('a')), 'txn');
});
