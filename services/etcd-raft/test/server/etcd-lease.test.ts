import t from 'tap';
import { EtcdCluster, put, readValue, rejectionMessage, testCaller, text, txnOf } from './etcd-cluster.js';

const memberNames = ['a', 'b', 'c'];
const electionTimeoutMs = 300;
/**
 * Longest time between a lease's expiry and its revocation: the leader's 500 ms check interval, plus time to
 * commit.
 */
const revokeDelayMs = 700;

async function startCluster(seed: number, config = {}): Promise<EtcdCluster> {
  const cluster = new EtcdCluster(seed, { electionTimeoutMs, ...config });
  await cluster.run(() => cluster.startAll(memberNames));
  return cluster;
}

/** Resolves to the time when the key has disappeared. */
async function waitForDeletion(cluster: EtcdCluster, key: string): Promise<number> {
  await cluster.waitUntil(
    async () => (await readValue(cluster.leader(), key).catch(() => 'unknown')) === undefined,
  );
  return cluster.simulation.nowMs;
}

t.test(
  "any member grants and renews leases; an expired lease's keys are deleted in one revision",
  async (t) => {
    const cluster = await startCluster(1);
    await cluster.run(async () => {
      const server = cluster.follower();
      // With the id 0, the server chooses the lease id.
      const shortLease = await server.leaseGrant({ id: 0n, ttl: 0 }, testCaller());
      t.equal(shortLease.ttl, 1, 'the minimum TTL is 1.5 election timeouts');
      t.ok(shortLease.id > 0n && shortLease.id < 2n ** 63n);
      const { id } = await server.leaseGrant({ id: 7n, ttl: 4 }, testCaller());
      t.equal(
        await rejectionMessage(server.leaseGrant({ id, ttl: 4 }, testCaller())),
        'etcdserver: lease already exists',
      );
      const { header } = await server.txn(
        txnOf(put('x', '1', id), put('y', '1', id), put('z', '1')),
        testCaller(),
      );
      for (const { server: member } of cluster.members.values()) {
        t.equal((await member.leaseGrant({ id: 0n, ttl: 2 }, testCaller())).ttl, 2);
        await cluster.wait(3_000);
        t.equal((await member.leaseKeepAlive(id, testCaller())).ttl, 4);
      }
      const timeToLive = await server.leaseTimeToLive({ id, keys: true }, testCaller());
      // The remaining TTL is rounded down to whole seconds, as in etcd.
      t.strictSame([timeToLive.ttl, timeToLive.grantedTtl, timeToLive.keys.map(text)], [3, 4, ['x', 'y']]);
      t.strictSame((await server.leaseLeases(testCaller())).ids, [7n], 'the short leases have expired');
      const renewedAtMs = cluster.simulation.nowMs;
      const deletedAtMs = await waitForDeletion(cluster, 'x');
      t.ok(
        deletedAtMs - renewedAtMs >= 4_000 && deletedAtMs - renewedAtMs < 4_000 + revokeDelayMs,
        `${deletedAtMs - renewedAtMs}`,
      );
      const { kvs, header: laterHeader } = await server.range({ key: Buffer.from('z') }, testCaller());
      t.equal(kvs.length, 1);
      t.equal(laterHeader.revision, header.revision + 1);
      t.equal((await server.leaseKeepAlive(id, testCaller())).ttl, 0);
      t.match(await server.leaseTimeToLive({ id, keys: true }, testCaller()), {
        ttl: -1,
        grantedTtl: 0,
        keys: { length: 0 },
      });
    });
  },
);

t.test('the response to a renewal has a revision from before the renewal', async (t) => {
  const cluster = await startCluster(6);
  await cluster.run(async () => {
    const { id } = await cluster.leader().leaseGrant({ id: 0n, ttl: 60 }, testCaller());
    const [name = ''] = memberNames.filter((candidate) => candidate !== cluster.leaderName());
    const server = cluster.server(name);
    const firstWrite = await server.txn(txnOf(put('x', '1')), testCaller());
    const renewalDelay = { delayMs: 1_000, kinds: ['peer.leaseKeepAlive'] };
    cluster.members.get(name)?.links.set(cluster.leaderName() ?? '', renewalDelay);
    const startedAtMs = cluster.simulation.nowMs;
    const renewal = server.leaseKeepAlive(id, testCaller());
    await server.txn(txnOf(put('x', '2')), testCaller());
    t.equal((await renewal).header.revision, firstWrite.header.revision);
    t.ok(
      cluster.simulation.nowMs - startedAtMs >= 1_000,
      'the renewal was delayed until after the second write',
    );
  });
});

t.test('after a leader change, a lease lasts at least its TTL, and still expires', async (t) => {
  for (const seed of [2, 3, 4]) {
    const cluster = await startCluster(seed);
    await cluster.run(async () => {
      const { id } = await cluster.leader().leaseGrant({ id: 0n, ttl: 5 }, testCaller());
      await cluster.leader().txn(txnOf(put('x', '1', id)), testCaller());
      await cluster.wait(4_000);
      await cluster.leader().leaseKeepAlive(id, testCaller());
      const renewedAtMs = cluster.simulation.nowMs;
      const oldLeader = cluster.leaderName() ?? '';
      cluster.crash(oldLeader);
      await cluster.waitUntil(() => cluster.leaderName() !== undefined);
      const deletedAtMs = await waitForDeletion(cluster, 'x');
      const lifetimeMs = deletedAtMs - renewedAtMs;
      t.ok(lifetimeMs >= 5_000, `lived ${lifetimeMs} ms`);
      t.ok(lifetimeMs < 5_000 + 6 * electionTimeoutMs + revokeDelayMs, `lived ${lifetimeMs} ms`);
    });
  }
});

t.test('after a leader change, a long lease resumes from its last checkpoint', async (t) => {
  const cluster = await startCluster(5, { electionTimeoutMs: 3_000, heartbeatIntervalMs: 1_000 });
  await cluster.run(async () => {
    const { id } = await cluster.leader().leaseGrant({ id: 0n, ttl: 1_000 }, testCaller());
    // The leader checkpoints the remaining TTL after 300 s, when 700 s are left.
    await cluster.wait(310_000);
    const leader = cluster.leaderName() ?? '';
    cluster.crash(leader);
    await cluster.waitUntil(() => cluster.leaderName() !== undefined);
    const { ttl } = await cluster.leader().leaseTimeToLive({ id, keys: false }, testCaller());
    // The new leader adds one election timeout of 3 s to the checkpointed TTL.
    t.ok(ttl <= 704 && ttl > 690, `${ttl} s left`);
    t.equal((await cluster.leader().leaseKeepAlive(id, testCaller())).ttl, 1_000);
    await cluster.start(leader, memberNames);
    cluster.crash(cluster.leaderName() ?? '');
    await cluster.waitUntil(() => cluster.leaderName() !== undefined);
    const renewedLease = await cluster.leader().leaseTimeToLive({ id, keys: false }, testCaller());
    t.ok(renewedLease.ttl >= 1_000, `${renewedLease.ttl} s left: the renewal cleared the checkpoint`);
  }, 1_000_000);
});
