// A member that is stopped gracefully finishes its clients' requests, and hands over leadership first.

import { type Store, StoreError } from '@kubelab/store';
import t from 'tap';
import { bytes, EtcdCluster, put, testCaller, txnOf } from './etcd-cluster.js';

const names = ['a', 'b', 'c'];
/** As with `up --timings kubernetes`: without a handover, writes stall for at least an election timeout. */
const config = { electionTimeoutMs: 1_000, heartbeatIntervalMs: 100, electOnDisconnect: false };

async function startCluster(seed: number, memberNames = names) {
  const cluster = new EtcdCluster(seed, config);
  await cluster.run(() => cluster.startAll(memberNames).then(() => cluster.wait(500)));
  const leader = cluster.leaderName() ?? '';
  return { cluster, leader, followers: memberNames.filter((name) => name !== leader) };
}

/** Returns how long the stop took. */
async function stop(cluster: EtcdCluster, name: string): Promise<number> {
  const startedAtMs = cluster.simulation.nowMs;
  await cluster.members.get(name)?.stop();
  cluster.crash(name);
  return cluster.simulation.nowMs - startedAtMs;
}

/** Writes and reads through each store, from shortly before `disturb` until shortly after it. */
async function measureRequests(
  cluster: EtcdCluster,
  stores: readonly Store[],
  disturb: () => Promise<unknown>,
) {
  const outcome = { longestMs: 0, errors: [] as string[] };
  let isDone = false;
  const repeat = async (request: () => Promise<unknown>) => {
    while (!isDone) {
      const startedAtMs = cluster.simulation.nowMs;
      await request().catch((error: unknown) => {
        if (!(error instanceof StoreError)) throw error;
        outcome.errors.push(error.message);
      });
      outcome.longestMs = Math.max(outcome.longestMs, cluster.simulation.nowMs - startedAtMs);
      await cluster.wait(1);
    }
  };
  const clients = stores.flatMap((store) => [
    repeat(() => store.txn({ compare: [], success: [put('key', 'value')], failure: [] })),
    repeat(() => store.range({ key: bytes('key') })),
  ]);
  await cluster.wait(100);
  await disturb();
  await cluster.wait(100);
  isDone = true;
  await Promise.all(clients);
  return outcome;
}

const connectClients = (cluster: EtcdCluster) => ['x', 'y', 'z'].map((name) => cluster.connectClient(name));

for (const memberNames of [names, [...names, 'd', 'e']])
  t.test(`no request fails or stalls when the leader of ${memberNames.length} members stops`, async (t) => {
    for (let seed = 1; seed <= 2; seed += 1) {
      const { cluster, leader } = await startCluster(seed, memberNames);
      const { longestMs, errors } = await cluster.run(() =>
        measureRequests(cluster, connectClients(cluster), () => stop(cluster, leader)),
      );
      t.strictSame(errors, []);
      t.ok(longestMs < 100, `seed ${seed}: the slowest request took ${longestMs} ms`);
    }
  });

t.test('the writes of a leader with a slow disk succeed although it hands over', async (t) => {
  const { cluster, leader, followers } = await startCluster(1);
  cluster.simulation.diskFaults(leader).syncMsMax = 80;
  const stores = followers.map((name) => cluster.connectClient(`client-${name}`, [name]));
  const { errors } = await cluster.run(() => measureRequests(cluster, stores, () => stop(cluster, leader)));
  t.strictSame(errors, []);
});

t.test('a follower finishes the requests in progress before it stops', async (t) => {
  const { cluster, followers } = await startCluster(1);
  const stores = [cluster.connectClient('x', followers)];
  for (const name of followers) cluster.members.get(name)?.links.set('*', { delayMs: 5 });
  const [home = ''] = await cluster.run(async () => {
    const status = await stores[0]?.status();
    const headers = followers.map((name) => cluster.server(name).status(testCaller()));
    const ids = (await Promise.all(headers)).map(({ header }) => header.memberId);
    return followers.filter((_, at) => ids[at] === status?.header.memberId);
  });
  t.not(home, '');
  const { longestMs, errors } = await cluster.run(() =>
    measureRequests(cluster, stores, () => stop(cluster, home)),
  );
  t.strictSame(errors, []);
  t.ok(longestMs < 200, `the slowest request took ${longestMs} ms`);
});

t.test('the voter with the longest log takes over', async (t) => {
  for (const laggardIndex of [0, 1]) {
    const { cluster, leader, followers } = await startCluster(1);
    const laggard = followers[laggardIndex] ?? '';
    cluster.members.get(leader)?.links.set(laggard, { blocked: true, kinds: ['AppendEntries'] });
    await cluster.run(async () => {
      await cluster.leader().txn(txnOf(put('key', 'value')), testCaller());
      await stop(cluster, leader);
    });
    t.equal(cluster.leaderName(), followers[1 - laggardIndex]);
  }
});

t.test('a leader stops at once if the other members have no quorum without it', async (t) => {
  const { cluster, leader, followers } = await startCluster(1);
  await cluster.run(() => stop(cluster, followers[0] ?? '').then(() => cluster.wait(20)));
  t.ok((await cluster.run(() => stop(cluster, leader))) < 50);
  t.equal(cluster.leaderName(), undefined);
});

t.test('members that are stopped together do not wait for each other', async (t) => {
  const { cluster } = await startCluster(1);
  const durationsMs = await cluster.run(() => Promise.all(names.map((name) => stop(cluster, name))));
  t.ok(Math.max(...durationsMs) < 50, `${durationsMs}`);
});

t.test('a leader waits for an unresponsive successor for at most 2 s', async (t) => {
  const { cluster, leader, followers } = await startCluster(1);
  for (const name of followers) cluster.simulation.pause(name);
  const durationMs = await cluster.run(() => stop(cluster, leader));
  t.ok(durationMs > 800 && durationMs < 2_100, `${durationMs} ms`);
});

t.test('the last member does not wait for a write that has no quorum', async (t) => {
  const { cluster, leader, followers } = await startCluster(1);
  const store = cluster.connectClient('x', [leader]);
  await cluster.run(async () => {
    await store.txn({ compare: [], success: [put('key', 'first')], failure: [] });
    for (const name of followers) await stop(cluster, name);
    const write = t.rejects(store.txn({ compare: [], success: [put('key', 'second')], failure: [] }));
    await cluster.wait(20);
    const durationMs = await stop(cluster, leader);
    t.ok(durationMs < 50, `${durationMs} ms`);
    await write;
  });
});
