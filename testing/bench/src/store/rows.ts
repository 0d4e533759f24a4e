import { setTimeout as sleep } from 'node:timers/promises';
import type { StoreCluster } from './clusters.js';
import type { DriverTask } from './driver-task.js';

/** One measurement of one cluster. */
export interface Measurement {
  readonly value: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

/** One case of the benchmark that compares kubelab's store with etcd. It becomes one row of the report. */
export interface Row {
  readonly name: string;
  readonly unit: '/s' | 'ms' | 'MiB';
  /** The ratio to aim for. Above 1, kubelab is better. */
  readonly goal: number;
  /** Overrides the number of rounds from the command line. */
  readonly rounds?: number;
  measure(cluster: StoreCluster, options: RowOptions): Promise<Measurement>;
}

export interface RowOptions {
  readonly seconds: number;
}

const valueBytes = 256;
const defaultKeyCount = 10_000;
/** Long enough for V8 to optimize the code even with one client, which makes a few hundred puts a second. */
const warmUpSeconds = 1.5;
/**
 * Extra warm-up time, because each client reconnects once it learns the leader's address. Each TLS handshake
 * takes some milliseconds on both sides.
 */
const warmUpSecondsPerConnection = 0.006;
/** The time that the driver, the process that generates the load, is given to start. */
const driverStartMs = 2_000;
/**
 * The number of rounds for cases with high variance: elections have random timeouts, and the first snapshot
 * takes twice as long as later ones.
 */
const noisyRounds = 5;
/**
 * Long enough for members to write snapshots of their state, which is what makes puts
 * slower when there are many keys.
 */
const longPutSeconds = 20;

function rateRow(
  name: string,
  goal: number,
  operation: DriverTask['operation'],
  clients: number,
  connections: number,
  keyCount = defaultKeyCount,
): Row {
  return {
    name,
    unit: '/s',
    goal,
    measure: async (cluster, { seconds }) => {
      const task = {
        operation,
        clients,
        connections,
        seconds,
        valueBytes,
        keys: keyCount,
        warmUpSeconds: warmUpSeconds + connections * warmUpSecondsPerConnection,
      };
      const { operations, seconds: elapsedSeconds, p50Ms, p99Ms } = await cluster.runDriver(task);
      return { value: operations / elapsedSeconds, p50Ms, p99Ms };
    },
  };
}

/**
 * Not included in the results. Members are slower directly after their start, especially those in Node.js.
 */
export const warmUpRow = rateRow('warm-up', 1, 'put', 100, 10);

/**
 * Throughput cases for a cluster with little data. "100 on 10" means 100 clients sharing 10 connections. The
 * arguments are the name, the target ratio to etcd, the operation, the clients and the connections.
 */
export const rateRows: readonly Row[] = [
  rateRow('put, 1 client', 1.5, 'put', 1, 1),
  rateRow('put, 10 clients', 2.5, 'put', 10, 10),
  rateRow('put, 100 on 10 connections', 4, 'put', 100, 10),
  rateRow('put, 100 connections', 3, 'put', 100, 100),
  rateRow('put, 1,000 on 10 connections', 5, 'put', 1_000, 10),
  rateRow('put, 1,000 connections', 4, 'put', 1_000, 1_000),
  rateRow('linearizable get, 1', 2, 'get', 1, 1),
  rateRow('linearizable get, 100 on 10', 8, 'get', 100, 10),
  rateRow('serializable get, 1', 2, 'serializableGet', 1, 1),
  rateRow('serializable get, 100 on 10', 10, 'serializableGet', 100, 10),
  rateRow('range of 1,000 keys, 10', 4, 'range', 10, 10),
  rateRow('txn, 100 on 10', 2.5, 'txn', 100, 10),
  rateRow('lease keep-alive, 100 on 10', 1.5, 'keepAlive', 100, 10),
  rateRow('watch events, 1,000 on 10', 5, 'watch', 1_000, 10),
  rateRow('watch events, 1,000 connections', 2, 'watch', 1_000, 1_000),
];

export const failoverRow: Row = {
  name: 'leader killed to next write',
  unit: 'ms',
  goal: 1,
  measure: async (cluster) => {
    const seconds = 6;
    const driverRun = cluster.runDriver({
      operation: 'longestGap',
      clients: 1,
      connections: 1,
      warmUpSeconds: 0,
      seconds,
      valueBytes,
      keys: 1,
    });
    await sleep(1_500);
    const leader = cluster.findLeader();
    await cluster.stop('SIGKILL', leader);
    // For this operation, the driver reports the longest gap between writes in `p50Ms`.
    const { p50Ms } = await driverRun;
    cluster.start(leader);
    await waitUntilWritable(cluster);
    return { value: p50Ms };
  },
};

/** Writes `count` keys with values of `valueBytes`. */
export async function fillStore(cluster: StoreCluster, count: number): Promise<void> {
  await cluster.runDriver({
    operation: 'fill',
    clients: 20,
    connections: 4,
    warmUpSeconds: 0,
    seconds: 0,
    valueBytes,
    keys: count,
  });
}

/** Returns the time from starting all members to the first successful write. */
async function measureRestartMs(cluster: StoreCluster): Promise<number> {
  await cluster.stop();
  const driverRun = cluster.runDriver({
    operation: 'untilWritten',
    clients: 1,
    connections: 1,
    warmUpSeconds: 0,
    seconds: 0,
    valueBytes: 1,
    keys: 1,
  });
  // Wait until the driver has started, so that its own start is not measured.
  await sleep(driverStartMs);
  const startedAtMs = Date.now();
  cluster.start();
  // For this operation, the driver reports the timestamp of the write in `p50Ms`.
  const { p50Ms } = await driverRun;
  return p50Ms - startedAtMs;
}

/**
 * Cases for a cluster that already contains `count` keys. The put row must be last, because it changes the
 * data.
 */
export function sizeRows(count: number): readonly Row[] {
  const countLabel = count >= 1_000_000 ? `${count / 1_000_000} M` : `${count / 1_000}k`;
  const restartRow: Row = {
    name: `restart with ${countLabel} keys`,
    unit: 'ms',
    goal: 1,
    rounds: noisyRounds,
    measure: async (cluster) => ({ value: await measureRestartMs(cluster) }),
  };
  const memoryRow: Row = {
    name: `memory of a member with ${countLabel} keys`,
    unit: 'MiB',
    goal: 1,
    rounds: 1,
    measure: (cluster) => Promise.resolve({ value: cluster.residentBytes() / 2 ** 20 }),
  };
  const snapshotRow: Row = {
    name: `snapshot saved by etcdctl, ${countLabel} keys`,
    unit: 'ms',
    goal: 1,
    rounds: noisyRounds,
    measure: async (cluster) => ({ value: await cluster.saveSnapshot() }),
  };
  const basePutRow = rateRow(`put with ${countLabel} keys, 100 on 10`, 4, 'put', 100, 10);
  const putRow: Row = {
    ...basePutRow,
    rounds: 1,
    measure: (cluster) => basePutRow.measure(cluster, { seconds: longPutSeconds }),
  };
  return [restartRow, memoryRow, snapshotRow, putRow];
}

/** Waits until the cluster accepts a write: then it has recovered its data and elected a leader. */
export async function waitUntilWritable(cluster: StoreCluster): Promise<void> {
  const deadlineMs = performance.now() + 180_000;
  const probe = { operation: 'fill', clients: 1, connections: 1, warmUpSeconds: 0, seconds: 0 } as const;
  for (;;) {
    try {
      await cluster.runDriver({ ...probe, valueBytes: 1, keys: 1 });
      return;
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(50);
    }
  }
}

export interface RowResult {
  readonly name: string;
  readonly unit: Row['unit'];
  readonly goal: number;
  readonly kubelab: Measurement;
  readonly etcd: Measurement;
  /** How many times better kubelab is. */
  readonly ratio: number;
}
