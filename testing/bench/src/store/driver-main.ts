import { loadTls } from '@kubelab/pki/load';
import { connectStore, prefixEnd, type Store, StoreError, type TxnRequest } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createRealWorld, type World } from '@kubelab/world';
import type { DriverReport, DriverTask } from './driver-task.js';

/**
 * How many puts the writer may be ahead of the watchers, so that the result is the
 * watchers' rate and not the writer's.
 */
const writerLeadMax = 100;
/**
 * How many clients connect at a time. A client dials another member if a handshake takes over a second, so
 * 1,000 simultaneous handshakes multiply on a slow machine, and calls miss their deadline. The Go driver's
 * calls have no deadline.
 */
const connectingMax = 25;
/** The first response names the leader. The client connects to the leader during the next calls. */
const connectingCalls = 5;
const fillBatchSize = 100;
/** The timeout of each write while the longest gap between acknowledged writes is measured. */
const gapWriteTimeoutMs = 100;
const probeTimeoutMs = 500;
const leaseSeconds = 3_600;

const toBytes = (text: string) => new Uint8Array(Buffer.from(text));

/**
 * The load generator for kubelab's store. The store benchmark runs it as a child process, passes a
 * `DriverTask` as JSON, and reads a `DriverReport` from stdout.
 */
class Driver {
  readonly #world: World;
  readonly #task: DriverTask;
  readonly #connect: () => Store;
  readonly #stores: Store[] = [];
  readonly #value: Uint8Array;
  #nextKeyIndex = 0;

  constructor(world: World, task: DriverTask, connect: () => Store) {
    this.#world = world;
    this.#task = task;
    this.#connect = connect;
    // 118 is the letter "v".
    this.#value = new Uint8Array(task.valueBytes).fill(118);
  }

  run(): Promise<DriverReport> {
    switch (this.#task.operation) {
      case 'watch':
        return this.#measureWatchRate();
      case 'fill':
        return this.#fillStore();
      case 'longestGap':
        return this.#measureLongestGap();
      case 'untilWritten':
        return this.#writeUntilAccepted();
      default:
        return this.#runClientLoops();
    }
  }

  /** Connects at the first use. */
  #storeForClient(clientIndex: number): Store {
    const index = clientIndex % this.#task.connections;
    const store = this.#stores[index] ?? this.#connect();
    this.#stores[index] = store;
    return store;
  }

  #keyAt(n: number): Uint8Array {
    return toBytes(`bench/${String(n % this.#task.keys).padStart(8, '0')}`);
  }

  #putRequest(key: Uint8Array): TxnRequest {
    return { compare: [], success: [{ type: 'put', key, value: this.#value }], failure: [] };
  }

  async #runOperation(store: Store, lease: bigint): Promise<void> {
    const key = this.#keyAt(this.#nextKeyIndex);
    this.#nextKeyIndex += 1;
    switch (this.#task.operation) {
      case 'put':
        await store.txn(this.#putRequest(key));
        return;
      case 'txn':
        await store.txn({
          ...this.#putRequest(key),
          compare: [{ key, target: 'version', result: 'greater', number: -1 }],
          failure: [{ type: 'range', key }],
        });
        return;
      case 'get':
        await store.range({ key });
        return;
      case 'serializableGet':
        await store.range({ key, serializable: true });
        return;
      case 'range': {
        const prefix = toBytes('bench/');
        await store.range({ key: prefix, rangeEnd: prefixEnd(prefix), limit: 1_000 });
        return;
      }
      case 'keepAlive':
        await store.leaseKeepAlive(lease);
        return;
      default:
        throw new Error(`no loop does ${this.#task.operation}`);
    }
  }

  /** Connects and prepares all clients in batches, before the measurement starts. */
  async #prepareClients<T>(prepare: (store: Store) => Promise<T>): Promise<T[]> {
    const { clients } = this.#task;
    const results: T[] = [];
    for (let first = 0; first < clients; first += connectingMax) {
      const length = Math.min(connectingMax, clients - first);
      const batch = Array.from({ length }, (_, n) => prepare(this.#storeForClient(first + n)));
      results.push(...(await Promise.all(batch)));
    }
    return results;
  }

  async #runClientLoops(): Promise<DriverReport> {
    const { operation, warmUpSeconds, seconds } = this.#task;
    const now = () => this.#world.clock.monotonicMs();
    const leases = await this.#prepareClients(async (store) => {
      const lease =
        operation === 'keepAlive' ? (await store.leaseGrant({ id: 0n, ttl: leaseSeconds })).id : 0n;
      for (let call = 0; call < connectingCalls; call += 1) await this.#runOperation(store, lease);
      return lease;
    });
    const fromMs = now() + warmUpSeconds * 1_000;
    const untilMs = fromMs + seconds * 1_000;
    const latenciesMs: number[] = [];
    const runClient = async (store: Store, lease: bigint) => {
      for (let sentAtMs = now(); sentAtMs < untilMs; sentAtMs = now()) {
        await this.#runOperation(store, lease);
        if (sentAtMs > fromMs) latenciesMs.push(now() - sentAtMs);
      }
    };
    await Promise.all(leases.map((lease, n) => runClient(this.#storeForClient(n), lease)));
    return summarizeLatencies(latenciesMs, (now() - fromMs) / 1_000);
  }

  /** Measures watch events per second. One client writes, and every watcher receives every put. */
  async #measureWatchRate(): Promise<DriverReport> {
    const { clients, warmUpSeconds, seconds } = this.#task;
    const { clock, timers } = this.#world;
    let receivedEvents = 0;
    const prefix = toBytes('watched/');
    await this.#prepareClients((store) => {
      const watch = store.watch({ key: prefix, rangeEnd: prefixEnd(prefix) });
      return new Promise<void>((resolve) => {
        const countEvents = async () => {
          for await (const { events } of watch) {
            resolve();
            receivedEvents += events.length;
          }
        };
        void countEvents();
      });
    });
    const fromMs = clock.monotonicMs() + warmUpSeconds * 1_000;
    const untilMs = fromMs + seconds * 1_000;
    let warmUpEvents: number | undefined;
    for (let puts = 0; clock.monotonicMs() < untilMs; puts += 1) {
      if (clock.monotonicMs() > fromMs) warmUpEvents ??= receivedEvents;
      while (puts - receivedEvents / clients > writerLeadMax && clock.monotonicMs() < untilMs)
        await timers.sleep(0);
      await this.#storeForClient(0).txn(this.#putRequest(toBytes(`watched/${puts % 100}`)));
    }
    const operations = receivedEvents - (warmUpEvents ?? 0);
    return { operations, seconds: (clock.monotonicMs() - fromMs) / 1_000, p50Ms: 0, p99Ms: 0 };
  }

  async #fillStore(): Promise<DriverReport> {
    const { clients, keys } = this.#task;
    const { clock } = this.#world;
    const startedAtMs = clock.monotonicMs();
    const writeBatches = async (store: Store) => {
      for (let firstIndex = this.#nextKeyIndex; firstIndex < keys; firstIndex = this.#nextKeyIndex) {
        this.#nextKeyIndex += fillBatchSize;
        const count = Math.min(fillBatchSize, keys - firstIndex);
        const success = Array.from({ length: count }, (_, n) => ({
          type: 'put' as const,
          key: this.#keyAt(firstIndex + n),
          value: this.#value,
        }));
        await store.txn({ compare: [], success, failure: [] });
      }
    };
    await Promise.all(Array.from({ length: clients }, (_, n) => writeBatches(this.#storeForClient(n))));
    return { operations: keys, seconds: (clock.monotonicMs() - startedAtMs) / 1_000, p50Ms: 0, p99Ms: 0 };
  }

  async #writeUntilAccepted(): Promise<DriverReport> {
    for (;;) {
      try {
        await this.#storeForClient(0).txn(this.#putRequest(toBytes('probe')), { deadlineMs: probeTimeoutMs });
        const nowMs = this.#world.clock.nowMs();
        // The latency fields carry the timestamp of the successful write.
        return { operations: 1, seconds: 0, p50Ms: nowMs, p99Ms: nowMs };
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
      }
    }
  }

  /**
   * Writes continuously while members fail. Reports the longest time without an acknowledged write in both
   * `p50Ms` and `p99Ms`.
   */
  async #measureLongestGap(): Promise<DriverReport> {
    const { clock } = this.#world;
    const untilMs = clock.monotonicMs() + this.#task.seconds * 1_000;
    let lastWriteAtMs: number | undefined;
    let longestGapMs = 0;
    let writeCount = 0;
    while (clock.monotonicMs() < untilMs) {
      const isAcknowledged = await this.#storeForClient(0)
        .txn(this.#putRequest(toBytes('gap')), { deadlineMs: gapWriteTimeoutMs })
        .then(
          () => true,
          () => false,
        );
      if (!isAcknowledged) continue;
      const nowMs = clock.monotonicMs();
      if (lastWriteAtMs !== undefined) longestGapMs = Math.max(longestGapMs, nowMs - lastWriteAtMs);
      lastWriteAtMs = nowMs;
      writeCount += 1;
    }
    return { operations: writeCount, seconds: this.#task.seconds, p50Ms: longestGapMs, p99Ms: longestGapMs };
  }
}

function summarizeLatencies(latenciesMs: number[], seconds: number): DriverReport {
  const sorted = Float64Array.from(latenciesMs).sort();
  const latencyAt = (quantile: number) => sorted[Math.floor(quantile * (sorted.length - 1))] ?? 0;
  return { operations: sorted.length, seconds, p50Ms: latencyAt(0.5), p99Ms: latencyAt(0.99) };
}

const task: DriverTask = JSON.parse(process.argv[2] ?? '');
const world = createRealWorld({ host: 'driver' });
const tls = await loadTls(world, task);
const context = { world, telemetry: silentTelemetry(world, 'bench', 'driver'), links: createLinks() };
const addresses = task.endpoints.map((endpoint) => {
  const [host = '', port = ''] = endpoint.split(':');
  return { host, port: Number(port) };
});
const report = await new Driver(world, task, () => connectStore(context, { addresses, tls })).run();
process.stdout.write(`${JSON.stringify(report)}\n`);
process.exit(0);
