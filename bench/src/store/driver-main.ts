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
const fillBatchSize = 100;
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
  readonly #stores: readonly Store[];
  readonly #value: Uint8Array;
  #nextKeyIndex = 0;

  constructor(world: World, task: DriverTask, stores: readonly Store[]) {
    this.#world = world;
    this.#task = task;
    this.#stores = stores;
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

  #storeForClient(clientIndex: number): Store {
    const store = this.#stores[clientIndex % this.#stores.length];
    if (store === undefined) throw new Error('a job needs a connection');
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

  async #runClientLoops(): Promise<DriverReport> {
    const { operation, clients, warmUpSeconds, seconds } = this.#task;
    const now = () => this.#world.clock.monotonicMs();
    const leases = await Promise.all(
      Array.from({ length: clients }, async (_, n) => {
        const store = this.#storeForClient(n);
        const lease =
          operation === 'keepAlive' ? (await store.leaseGrant({ id: 0n, ttl: leaseSeconds })).id : 0n;
        // Connect before the measurement starts.
        await this.#runOperation(store, lease);
        return lease;
      }),
    );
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
    const watchStarts = Array.from({ length: clients }, (_, n) => {
      const watch = this.#storeForClient(n).watch({ key: prefix, rangeEnd: prefixEnd(prefix) });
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
    await Promise.all(watchStarts);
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
const stores = Array.from({ length: task.connections }, () => connectStore(context, { addresses, tls }));
const report = await new Driver(world, task, stores).run();
process.stdout.write(`${JSON.stringify(report)}\n`);
process.exit(0);
