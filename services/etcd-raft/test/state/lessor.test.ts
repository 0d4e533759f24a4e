// Tests the Lessor, which holds etcd's leases. TTLs are in seconds, and the current time is passed in
// milliseconds. grant() takes an id, a TTL and the time. promote() makes the lessor act as the leader, and
// takes the time and the election timeout. A checkpoint, made every 300 s, saves a lease's remaining TTL.

import t from 'tap';
import { MetaMap } from '../../src/mvcc/backend.js';
import { Lessor, leaseLimits } from '../../src/state/lessor.js';

const key = (text: string) => Buffer.from(text);

function createLessor(meta = new MetaMap()): Lessor {
  const lessor = new Lessor(() => meta);
  lessor.load();
  return lessor;
}

t.test('duplicate and invalid grants are refused; revoking a lease returns its sorted keys', async (t) => {
  const lessor = createLessor();
  t.equal(lessor.grant(7n, 60, 0), undefined);
  t.equal(lessor.grant(7n, 60, 0)?.message, 'etcdserver: lease already exists');
  t.equal(lessor.grant(8n, leaseLimits.ttlMax + 1, 0)?.message, 'etcdserver: too large lease TTL');
  t.equal(lessor.grant(0n, 60, 0)?.message, 'etcdserver: requested lease not found');
  for (const name of ['b', 'a', 'c', 'a']) lessor.attach(key(name), 7n);
  lessor.detach(key('c'), 7n);
  t.strictSame(lessor.revoke(7n), [key('a'), key('b')]);
  t.match(lessor.revoke(7n), { code: 'leaseNotFound' });
  t.strictSame(lessor.ids(), []);
});

t.test('leases and checkpoints survive a restart, and only the leader expires leases', async (t) => {
  const meta = new MetaMap();
  const originalLessor = createLessor(meta);
  originalLessor.grant(0x7fffffffffffffffn, 600, 0);
  originalLessor.grant(2n, 5, 0);
  originalLessor.checkpoint([{ id: 0x7fffffffffffffffn, remainingTtl: 200 }], 0);
  const restartedLessor = createLessor(meta);
  t.strictSame(restartedLessor.ids(), [2n, 0x7fffffffffffffffn]);
  t.match(restartedLessor.get(0x7fffffffffffffffn), { ttl: 600, remainingTtl: 200 });
  t.strictSame(restartedLessor.takeExpired(1e12), []);
  restartedLessor.promote(1_000, 500);
  t.equal(restartedLessor.remainingMs(2n, 1_000), 5_500, 'the lease is extended by one election timeout');
  t.strictSame(restartedLessor.takeExpired(6_499), []);
  t.strictSame(restartedLessor.takeExpired(6_500), [2n]);
  t.strictSame(restartedLessor.takeExpired(6_500 + leaseLimits.revokeRetryMs - 1), [], 'no early retry');
  t.strictSame(
    restartedLessor.takeExpired(6_500 + leaseLimits.revokeRetryMs),
    [2n],
    'the revocation is retried',
  );
  t.strictSame(restartedLessor.takeExpired(201_500), [2n, 0x7fffffffffffffffn]);
});

t.test('a renewal restarts the TTL, but is refused for an expired or checkpointed lease', async (t) => {
  const lessor = createLessor();
  lessor.promote(0, 500);
  lessor.grant(1n, 10, 0);
  t.strictSame(lessor.renew(1n, 9_999), { ttl: 10 });
  t.equal(lessor.remainingMs(1n, 9_999), 10_000);
  t.equal(lessor.renew(1n, 19_999), 'expired');
  t.equal(lessor.renew(2n, 0), 'notFound');
  lessor.grant(3n, 1_000, 0);
  lessor.checkpoint([{ id: 3n, remainingTtl: 700 }], 300_000);
  t.equal(lessor.renew(3n, 300_000), 'checkpointed');
  lessor.checkpoint([{ id: 3n, remainingTtl: 0 }], 300_001);
  t.strictSame(lessor.renew(3n, 300_002), { ttl: 1_000 });
  lessor.demote();
  t.equal(lessor.renew(3n, 300_003), 'notFound');
});

t.test('only leases longer than the checkpoint interval are checkpointed, once per interval', async (t) => {
  const lessor = createLessor();
  lessor.promote(0, 0);
  lessor.grant(1n, 300, 0);
  lessor.grant(2n, 1_000, 0);
  t.strictSame(lessor.takeCheckpoints(299_999), []);
  const dueCheckpoints = lessor.takeCheckpoints(300_000);
  t.strictSame(dueCheckpoints, [{ id: 2n, remainingTtl: 700 }]);
  lessor.checkpoint(dueCheckpoints, 300_010);
  t.strictSame(lessor.takeCheckpoints(600_010), [{ id: 2n, remainingTtl: 400 }]);
});

t.test('leases expire in order, a limited number at a time, also after renewals', async (t) => {
  const lessor = createLessor();
  lessor.promote(0, 0);
  for (let id = 1n; id <= 1_200n; id += 1n) lessor.grant(id, 2 + (Number(id) % 7), 0);
  for (let id = 1n; id <= 600n; id += 1n) lessor.renew(id, 1_000);
  for (let renewal = 0; renewal < 50; renewal += 1) lessor.renew(5n, 1_000);
  const seenIds = new Set<bigint>();
  let lastExpiryMs = 0;
  for (let batch = 0; batch < 4; batch += 1) {
    const expiredIds = lessor.takeExpired(100_000);
    t.ok(expiredIds.length <= leaseLimits.revokesMax);
    for (const id of expiredIds) {
      t.notOk(seenIds.has(id));
      const expiresAtMs = (id <= 600n ? 1_000 : 0) + (2 + (Number(id) % 7)) * 1_000;
      t.ok(expiresAtMs >= lastExpiryMs);
      lastExpiryMs = expiresAtMs;
      seenIds.add(id);
    }
  }
  t.equal(seenIds.size, 1_200);
});
