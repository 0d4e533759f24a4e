// Tests etcd's client API on a simulated cluster of three members. `rejectionMessage` returns a request's
// error message, or 'it was not refused' if the request succeeds.

import { createHash } from 'node:crypto';
import { decodeTxn, type StoreEvent } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import t from 'tap';
import type { EtcdServer, WatchSink } from '../../src/etcd-server.js';
import { restoreSnapshot } from '../../src/server/bootstrap/restore-snapshot.js';
import {
  bytes,
  EtcdCluster,
  put,
  readValue,
  rejectionMessage,
  testCaller,
  text,
  txnOf,
} from './etcd-cluster.js';

const memberNames = ['a', 'b', 'c'];

async function startCluster(seed: number, config = {}): Promise<EtcdCluster> {
  const cluster = new EtcdCluster(seed, config);
  await cluster.run(() => cluster.startAll(memberNames));
  return cluster;
}

const hasConverged = (cluster: EtcdCluster) => () =>
  new Set([...cluster.members.values()].map(({ state }) => `${state.appliedIndex} ${state.fingerprint()}`))
    .size === 1;

t.test('every member accepts writes, sees them at once, and serves linearizable reads', async (t) => {
  const cluster = await startCluster(1);
  await cluster.run(async () => {
    for (const name of memberNames) {
      const { header, succeeded } = await cluster.server(name).txn(txnOf(put(name, 'x')), testCaller());
      t.equal(succeeded, true);
      const staleRead = { key: bytes(name), serializable: true };
      const { kvs } = await cluster.server(name).range(staleRead, testCaller());
      t.equal(kvs[0]?.modRevision, header.revision);
      for (const peerName of memberNames) t.equal(await readValue(cluster.server(peerName), name), 'x');
    }
    await cluster.waitUntil(hasConverged(cluster));
  });
});

t.test("invalid requests are refused with etcd's error messages", async (t) => {
  const cluster = await startCluster(2, { maxRequestBytes: 1_000 });
  await cluster.run(async () => {
    const server = cluster.follower();
    const errorOf = (work: Promise<unknown>) => rejectionMessage(work);
    t.equal(
      await errorOf(server.txn(txnOf(put('k', 'x'.repeat(1_000))), testCaller())),
      'etcdserver: request is too large',
    );
    t.equal(
      await errorOf(server.txn(txnOf(put('k', '1'), put('k', '2')), testCaller())),
      'etcdserver: duplicate key given in txn request',
    );
    t.equal(await errorOf(server.txn(txnOf(put('', '1')), testCaller())), 'etcdserver: key is not provided');
    t.equal(
      await errorOf(server.range({ key: bytes('k'), revision: 99 }, testCaller())),
      'etcdserver: mvcc: required revision is a future revision',
    );
    t.equal(
      await errorOf(server.txn(txnOf(put('k', '1', 5n)), testCaller())),
      'etcdserver: requested lease not found',
    );
    t.match(await errorOf(server.txn(bytes('nonsense'), testCaller())), /^etcdserver: invalid request/);
    for (const value of ['1', '2', '3']) await server.txn(txnOf(put('k', value)), testCaller());
    await server.compact({ revision: 3, physical: true }, testCaller());
    const compactedMessage = 'etcdserver: mvcc: required revision has been compacted';
    t.equal(await errorOf(server.range({ key: bytes('k'), revision: 2 }, testCaller())), compactedMessage);
    t.equal(await errorOf(server.compact({ revision: 3, physical: false }, testCaller())), compactedMessage);
    t.equal(
      await errorOf(server.compact({ revision: 9, physical: false }, testCaller())),
      'etcdserver: mvcc: required revision is a future revision',
    );
    t.equal(await errorOf(server.leaseRevoke(77n, testCaller())), 'etcdserver: requested lease not found');
    t.equal(
      await errorOf(server.leaseGrant({ id: 0n, ttl: 9_000_000_001 }, testCaller())),
      'etcdserver: too large lease TTL',
    );
    t.equal(await errorOf(server.moveLeader('0'.repeat(16), testCaller())), 'etcdserver: not leader');
    t.equal(
      await errorOf(cluster.leader().moveLeader('1'.repeat(16), testCaller())),
      'etcdserver: bad leader transferee',
    );
  });
});

t.test('a read-only transaction adds no log entry, and sees the latest write', async (t) => {
  const cluster = await startCluster(3);
  await cluster.run(async () => {
    await cluster.leader().txn(txnOf(put('k', '1')), testCaller());
    await cluster.waitUntil(hasConverged(cluster));
    const appliedIndex = cluster.members.get('a')?.state.appliedIndex;
    const { responses } = await cluster
      .follower()
      .txn(txnOf({ type: 'range', key: bytes('k') }), testCaller());
    t.match(responses[0], { type: 'range', count: 1 });
    t.equal(cluster.members.get('a')?.state.appliedIndex, appliedIndex);
  });
});

t.test('a write with too large a response is executed, and the error says so', async (t) => {
  const cluster = new EtcdCluster(6);
  await cluster.run(async () => {
    await cluster.startAll(memberNames);
    const value = 'v'.repeat(2 ** 20);
    for (let i = 0; i < 9; i += 1) await cluster.leader().txn(txnOf(put(`k${i}`, value)), testCaller());
    const deleteAll = { type: 'deleteRange', key: bytes('k'), rangeEnd: bytes('l'), prevKv: true } as const;
    const expectedError = { code: 'answerTooLarge', mayHaveExecuted: true, retryable: false };
    await t.rejects(cluster.follower().txn(txnOf(deleteAll), testCaller()), expectedError);
    t.equal(await readValue(cluster.leader(), 'k0'), undefined);
  });
});

t.test('without a majority a write is refused, and certainly not executed', async (t) => {
  const cluster = await startCluster(4);
  await cluster.run(async () => {
    const survivor = memberNames.find((name) => name !== cluster.leaderName()) ?? '';
    for (const name of memberNames) if (name !== survivor) cluster.crash(name);
    // A request that was in flight when the leader died may have been committed.
    // Later ones were certainly refused.
    await cluster.wait(1_000);
    t.equal(
      await rejectionMessage(cluster.server(survivor).txn(txnOf(put('k', '1')), testCaller())),
      'etcdserver: no leader',
    );
    t.equal(
      await rejectionMessage(cluster.server(survivor).range({ key: bytes('k') }, testCaller())),
      'etcdserver: no leader',
    );
    const { kvs } = await cluster
      .server(survivor)
      .range({ key: bytes('k'), serializable: true }, testCaller());
    t.strictSame(kvs, []);
    t.match(await cluster.server(survivor).status(testCaller()), { errors: ['etcdserver: no leader'] });
  });
});

t.test('when the leader crashes, writes wait for the election instead of failing', async (t) => {
  const cluster = await startCluster(5);
  await cluster.run(async () => {
    await cluster.leader().txn(txnOf(put('k', '1')), testCaller());
    const oldLeader = cluster.leaderName() ?? '';
    cluster.crash(oldLeader);
    const survivor = cluster.server(memberNames.find((name) => name !== oldLeader) ?? '');
    let outcome = '';
    // The outcome of a write that was sent to the dead leader is unknown; a later write succeeds.
    await rejectionMessage(survivor.txn(txnOf(put('k', '2')), testCaller()));
    outcome = await rejectionMessage(survivor.txn(txnOf(put('k', '3')), testCaller()));
    t.equal(outcome, 'it was not refused');
    await cluster.start(oldLeader, memberNames);
    await cluster.waitUntil(async () => (await readValue(cluster.server(oldLeader), 'k')) === '3');
    await cluster.waitUntil(hasConverged(cluster));
  });
});

interface WatchRecorder {
  readonly events: StoreEvent[];
  readonly sink: WatchSink;
  cancelReason: string;
  progressCount: number;
}

function createWatchRecorder(): WatchRecorder {
  const events: StoreEvent[] = [];
  const recorder: WatchRecorder = {
    events,
    cancelReason: '',
    progressCount: 0,
    sink: {
      deliver: (response) => {
        events.push(...response.events);
        if (response.events.length === 0) recorder.progressCount += 1;
        return true;
      },
      writable: async () => undefined,
      onCanceled: ({ compactRevision, message }) => {
        recorder.cancelReason = `${compactRevision} ${message}`;
      },
    },
  };
  return recorder;
}

t.test('watches deliver past and new events, and are cancelled at a compacted revision', async (t) => {
  const cluster = await startCluster(6, { watchProgressNotifyIntervalMs: 1_000 });
  await cluster.run(async () => {
    const server: EtcdServer = cluster.follower();
    for (const value of ['1', '2', '3']) await server.txn(txnOf(put('k', value)), testCaller());
    const historyWatch = createWatchRecorder();
    server.watch({ key: bytes('k'), startRevision: 2, prevKv: true }, testCaller(), historyWatch.sink);
    const idleWatch = createWatchRecorder();
    server.watch({ key: bytes('none'), progressNotify: true }, testCaller(), idleWatch.sink);
    await server.txn(txnOf(put('k', '4')), testCaller());
    await cluster.waitUntil(() => historyWatch.events.length === 4);
    t.strictSame(
      historyWatch.events.map(({ kv }) => text(kv.value)),
      ['1', '2', '3', '4'],
    );
    t.strictSame(
      historyWatch.events.map(({ prevKv }) => text(prevKv?.value)),
      ['', '1', '2', '3'],
    );
    await cluster.waitUntil(() => idleWatch.progressCount > 1);
    await server.compact({ revision: 4, physical: false }, testCaller());
    const compactedWatch = createWatchRecorder();
    server.watch({ key: bytes('k'), startRevision: 2 }, testCaller(), compactedWatch.sink);
    await cluster.waitUntil(() => compactedWatch.cancelReason !== '');
    t.equal(compactedWatch.cancelReason, '4 etcdserver: mvcc: required revision has been compacted');
    const [name] = [...cluster.members].find(([, member]) => member.server === server) ?? [''];
    await cluster.members.get(name)?.stop();
    t.equal(historyWatch.cancelReason, '0 etcdserver: server stopped');
  });
});

t.test('watches move away from a partitioned member, and miss no events', async (t) => {
  const cluster = await startCluster(10);
  await cluster.run(async () => {
    const isolatedName = memberNames.find((name) => name !== cluster.leaderName()) ?? '';
    const majorityNames = memberNames.filter((name) => name !== isolatedName);
    const valuesByClient = new Map<string, string[]>();
    // Each client connects to a random member, so use enough clients to hit the partitioned member.
    for (const name of ['p', 'q', 'r', 's', 't', 'u', 'v', 'w']) {
      const values: string[] = [];
      valuesByClient.set(name, values);
      const collectValues = async () => {
        for await (const { events } of cluster.connectClient(name).watch({ key: bytes('k') }))
          values.push(...events.map(({ kv }) => text(kv.value)));
      };
      void collectValues();
    }
    await cluster.wait(1_000);
    await cluster.leader().txn(txnOf(put('k', 'before')), testCaller());
    await cluster.wait(100);
    for (const peerName of majorityNames)
      for (const [from, to] of [
        [isolatedName, peerName],
        [peerName, isolatedName],
      ] as const)
        cluster.simulation.network.setFaults(from, to, { blocked: true });
    await cluster.wait(1_000);
    await cluster.server(majorityNames[0] ?? '').txn(txnOf(put('k', 'after')), testCaller());
    await cluster.wait(3_000);
    for (const [name, values] of valuesByClient) t.strictSame(values, ['before', 'after'], name);
  });
});

t.test('a full store refuses puts until space is freed and the alarm is cleared', async (t) => {
  const cluster = await startCluster(7, { quotaBackendBytes: 64 * 1024 });
  await cluster.run(async () => {
    const noSpaceMessage = 'etcdserver: mvcc: database space exceeded';
    let response = '';
    for (let i = 0; i < 100 && response !== noSpaceMessage; i += 1)
      response = await rejectionMessage(
        cluster.leader().txn(txnOf(put('k', 'x'.repeat(4_000))), testCaller()),
      );
    t.equal(response, noSpaceMessage);
    // The member id zero selects all members, and 'none' selects all alarm types.
    const { alarms } = await cluster
      .follower()
      .alarm({ action: 'get', memberId: '0'.repeat(16), alarm: 'none' }, testCaller());
    t.match(alarms, [{ alarm: 'noSpace' }]);
    for (const name of memberNames) {
      t.equal(
        await rejectionMessage(cluster.server(name).txn(txnOf(put('small', '1')), testCaller())),
        noSpaceMessage,
      );
      t.equal(
        await rejectionMessage(cluster.server(name).leaseGrant({ id: 0n, ttl: 10 }, testCaller())),
        noSpaceMessage,
      );
      t.match((await cluster.server(name).status(testCaller())).errors[0], / alarm:NOSPACE /);
    }
    const deletion = await cluster
      .follower()
      .txn(txnOf({ type: 'deleteRange', key: bytes('k') }), testCaller());
    t.match(deletion.responses, [{ type: 'deleteRange', deleted: 1 }]);
    await cluster.follower().compact({ revision: deletion.header.revision, physical: true }, testCaller());
    await cluster.wait(1_000);
    for (const name of memberNames) await cluster.server(name).defragment(testCaller());
    await cluster
      .leader()
      .alarm({ action: 'deactivate', memberId: '0'.repeat(16), alarm: 'none' }, testCaller());
    t.equal(
      await rejectionMessage(cluster.leader().txn(txnOf(put('small', '1')), testCaller())),
      'it was not refused',
    );
  });
});

t.test('acknowledged writes survive a crash of all members', async (t) => {
  const cluster = await startCluster(8, { snapshotEntries: 20, snapshotKeepEntries: 5 });
  await cluster.run(async () => {
    const server = cluster.leader();
    const { id } = await server.leaseGrant({ id: 0n, ttl: 600 }, testCaller());
    await server.txn(txnOf(put('leased', '1', id)), testCaller());
    for (let i = 0; i < 60; i += 1) await server.txn(txnOf(put(`k${i % 7}`, `${i}`)), testCaller());
    await server.auth.roleAdd('reader', testCaller());
    const { members } = await server.memberList({ linearizable: true }, testCaller());
    const statusBeforeCrash = await server.status(testCaller());
    for (const name of memberNames) cluster.crash(name);
    await cluster.startAll(memberNames);
    await cluster.waitUntil(hasConverged(cluster));
    const restartedServer = cluster.follower();
    t.equal(await readValue(restartedServer, 'k3'), '59');
    t.strictSame((await restartedServer.memberList({ linearizable: true }, testCaller())).members, members);
    t.strictSame((await restartedServer.auth.roleList(testCaller())).roles, ['reader']);
    t.equal((await restartedServer.status(testCaller())).header.revision, statusBeforeCrash.header.revision);
    const timeToLive = await restartedServer.leaseTimeToLive({ id, keys: true }, testCaller());
    t.strictSame(timeToLive.keys.map(text), ['leased']);
    t.ok(timeToLive.ttl > 590);
    await restartedServer.leaseRevoke(id, testCaller());
    t.equal(await readValue(restartedServer, 'leased'), undefined);
  });
});

t.test('all members have the same hash, and a snapshot can be restored into a new cluster', async (t) => {
  const cluster = await startCluster(9);
  await cluster.run(async () => {
    const { id } = await cluster.leader().leaseGrant({ id: 0n, ttl: 600 }, testCaller());
    await cluster.leader().txn(txnOf(put('a', '1', id), put('b', '2')), testCaller());
    await cluster.leader().auth.roleAdd('reader', testCaller());
    await cluster.waitUntil(hasConverged(cluster));
    const hashes = await Promise.all(memberNames.map((name) => cluster.server(name).hashKv(0, testCaller())));
    t.equal(new Set(hashes.map(({ hash }) => hash)).size, 1);
    const { chunks, header } = await cluster.follower().snapshot(testCaller());
    const snapshotChunks: Uint8Array[] = [];
    for await (const chunk of chunks) snapshotChunks.push(chunk);
    // The gateway appends a hash for etcdctl.
    const database = Buffer.concat(snapshotChunks);
    const snapshotBytes = Buffer.concat([database, createHash('sha256').update(database).digest()]);

    const newMemberNames = ['x', 'y', 'z'];
    const initialCluster = Object.fromEntries(newMemberNames.map((host) => [host, { host, port: 2380 }]));
    const restoredCluster = new EtcdCluster(90);
    await restoredCluster.run(async () => {
      for (const name of newMemberNames) {
        const world = restoredCluster.simulation.world(name);
        const { log } = silentTelemetry(world, 'etcd-raft', name);
        await world.disk.writeFileAtomic('/saved', snapshotBytes);
        const options = { snapshotPath: '/saved', dataDirectory: '/data', name, initialCluster, log };
        const { revision, usersNeedingPassword } = await restoreSnapshot(world, options);
        t.equal(revision, header.revision);
        t.strictSame(usersNeedingPassword, []);
        await t.rejects(restoreSnapshot(world, options), /already contains an etcd member/);
        await world.disk.writeFileAtomic('/cut', snapshotBytes.subarray(0, 400));
        const truncatedOptions = { ...options, snapshotPath: '/cut', dataDirectory: '/other' };
        await t.rejects(restoreSnapshot(world, truncatedOptions), /no hash at its end/);
      }
      await restoredCluster.startAll(newMemberNames);
      const server = restoredCluster.follower();
      t.equal(await readValue(server, 'a'), '1');
      t.strictSame((await server.leaseTimeToLive({ id, keys: true }, testCaller())).keys.map(text), ['a']);
      t.strictSame((await server.auth.roleList(testCaller())).roles, ['reader']);
      const { members } = await server.memberList({ linearizable: true }, testCaller());
      t.strictSame(members.map(({ name }) => name).sort(), newMemberNames);
      const laterWrite = await server.txn(txnOf(put('c', '3')), testCaller());
      t.equal(laterWrite.header.revision, header.revision + 1);
      for (const name of newMemberNames) restoredCluster.crash(name);
      await restoredCluster.startAll(newMemberNames);
      t.equal(await readValue(restoredCluster.leader(), 'c'), '3');
    });
  });
});

t.test('old history is compacted automatically, by age or number of revisions', async (t) => {
  for (const autoCompaction of [
    { mode: 'periodic', retentionMs: 10_000 },
    { mode: 'revision', retention: 5 },
  ]) {
    const slowTimings = { electionTimeoutMs: 5_000, heartbeatIntervalMs: 1_000 };
    const cluster = await startCluster(10, { autoCompaction, ...slowTimings });
    await cluster.run(async () => {
      for (let i = 0; i < 20; i += 1) await cluster.leader().txn(txnOf(put('k', `${i}`)), testCaller());
      t.equal((await cluster.leader().status(testCaller())).compactRevision, 0);
      // In revision mode, compaction runs every five minutes. The 20 writes have taken the store to revision
      // 21.
      await cluster.wait(autoCompaction.mode === 'revision' ? 310_000 : 25_000);
      const { compactRevision } = await cluster.follower().status(testCaller());
      t.equal(compactRevision, autoCompaction.mode === 'revision' ? 16 : 21);
    }, 1_000_000);
  }
});

t.test('a store client finds the leader, and can use keys, leases and watches', async (t) => {
  const cluster = await startCluster(11);
  await cluster.run(async () => {
    const store = cluster.connectClient('client');
    const { header } = await store.txn(decodeTxn(txnOf(put('k', '1'))));
    t.equal((await store.range({ key: bytes('k') })).kvs[0]?.modRevision, header.revision);
    t.equal((await store.status()).role, 'leader');
    const { id } = await store.leaseGrant({ id: 0n, ttl: 60 });
    t.strictSame((await store.leaseKeepAlive(id)).ttl, 60);
    await store.txn(decodeTxn(txnOf(put('leased', '1', id))));
    t.match(await store.leaseTimeToLive(id, { keys: true }), {
      grantedTtl: 60,
      keys: [Buffer.from('leased')],
    });
    t.strictSame((await store.leaseLeases()).ids, [id]);
    const watch = store.watch({ key: bytes('leased'), startRevision: header.revision });
    const eventTypes: string[] = [];
    const watchLoop = (async () => {
      for await (const { events } of watch) {
        eventTypes.push(...events.map(({ type }) => type));
        if (eventTypes.length === 2) break;
      }
    })();
    await store.leaseRevoke(id);
    await watchLoop;
    t.strictSame(eventTypes, ['put', 'delete']);
    t.equal((await store.leaseKeepAlive(id)).ttl, 0);
    await store.compact(header.revision, { physical: true });
    await store.close();
  });
});
