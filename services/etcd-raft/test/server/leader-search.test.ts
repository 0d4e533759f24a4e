// Clients follow an election in which their member took no part.

import { type Store, StoreError } from '@kubelab/store';
import t from 'tap';
import { bytes, EtcdCluster, put } from './etcd-cluster.js';

const names = ['a', 'b', 'c'];
const write = (store: Store) => store.txn({ compare: [], success: [put('key', 'value')], failure: [] });

const faults = {
  'partitioned from the other members': (cluster: EtcdCluster, leader: string) => {
    for (const other of names.filter((name) => name !== leader)) {
      cluster.members.get(leader)?.links.set(other, { blocked: true });
      cluster.members.get(other)?.links.set(leader, { blocked: true });
    }
  },
  paused: (cluster: EtcdCluster, leader: string) => cluster.simulation.pause(leader),
};

/** Starts three clients that write, read and watch, and records the times of their successes. */
async function startClients(seed: number, timings?: 'kubernetes') {
  const cluster = new EtcdCluster(seed, { electionTimeoutMs: 1_000, heartbeatIntervalMs: 250 });
  cluster.timings = timings;
  await cluster.run(() => cluster.startAll(names).then(() => cluster.wait(500)));
  const successesAtMs = new Map<string, number[]>();
  const errors: string[] = [];
  const record = (name: string) =>
    successesAtMs.set(name, [...(successesAtMs.get(name) ?? []), cluster.simulation.nowMs]);
  const repeat = async (name: string, request: () => Promise<unknown>) => {
    for (;;) {
      await request().then(
        () => record(name),
        (error: unknown) =>
          errors.push(error instanceof StoreError ? `${name}: ${error.code}` : String(error)),
      );
      await cluster.wait(100);
    }
  };
  const watch = async (name: string, store: Store) => {
    for await (const { events } of store.watch({ key: bytes('key') })) if (events.length > 0) record(name);
  };
  for (const name of ['x', 'y', 'z']) {
    const store = cluster.connectClient(name);
    void repeat(`${name} writes`, () => write(store));
    void repeat(`${name} reads`, () => store.range({ key: bytes('key') }));
    void watch(`${name} watches`, store);
  }
  await cluster.run(() => cluster.wait(500));
  return { cluster, leader: cluster.leaderName() ?? '', successesAtMs, errors };
}

/** Returns the longest time from the election to a client's next success, and the clients' errors. */
async function measureLag(seed: number, fault: keyof typeof faults, timings?: 'kubernetes') {
  const { cluster, leader, successesAtMs, errors } = await startClients(seed, timings);
  faults[fault](cluster, leader);
  const hasSuccessor = () =>
    names.some((name) => name !== leader && cluster.members.get(name)?.role === 'leader');
  await cluster.simulation.run({ untilMs: cluster.simulation.nowMs + 10_000, until: hasSuccessor });
  const electedAtMs = cluster.simulation.nowMs;
  await cluster.run(() => cluster.wait(timings === undefined ? 600 : 5_000));
  const lagsMs = [...successesAtMs.values()].map(
    (times) => (times.find((atMs) => atMs > electedAtMs) ?? Number.POSITIVE_INFINITY) - electedAtMs,
  );
  return { lagMs: Math.max(...lagsMs), errors };
}

for (const fault of Object.keys(faults) as (keyof typeof faults)[])
  t.test(
    `writes, reads and watches resume within 500 ms of the election if the leader is ${fault}`,
    async (t) => {
      for (let seed = 1; seed <= 3; seed += 1) {
        const { lagMs, errors } = await measureLag(seed, fault);
        t.ok(lagMs < 500, `seed ${seed}: ${lagMs} ms`);
        t.strictSame(
          [...new Set(errors)].sort(),
          ['x', 'y', 'z'].map((name) => `${name} writes: unavailable`),
        );
      }
    },
  );

t.test("with Kubernetes' timings, clients wait until the old leader gives up", async (t) => {
  const { lagMs } = await measureLag(1, 'partitioned from the other members', 'kubernetes');
  t.ok(lagMs > 2_000, `${lagMs} ms`);
});

t.test('a slow leader keeps its clients, and their writes succeed', async (t) => {
  const { cluster, errors, successesAtMs } = await startClients(1);
  const writesBefore = successesAtMs.get('x writes')?.length ?? 0;
  for (const name of names)
    cluster.members.get(name)?.links.set('*', { delayMs: 300, kinds: ['AppendEntries'] });
  await cluster.run(() => cluster.wait(2_000));
  t.strictSame(errors, []);
  t.ok((successesAtMs.get('x writes')?.length ?? 0) > writesBefore + 2);
});
