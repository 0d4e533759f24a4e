import {
  type Compare,
  compareKeys,
  type Operation,
  prefixEnd,
  type RangeRequest,
  type Store,
  StoreError,
  type TxnRequest,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/store';
import { connectEtcd } from '@kubelab/store/etcd';
import { startEtcd } from '@kubelab/store/etcd-process';
import { createRealWorld, createSimulation, type Random } from '@kubelab/world';
import { missingPrograms } from '@kubelab/world/needs';
import t from 'tap';
import { openMemoryStore } from '../test-store.js';

/**
 * Compares kubelab's single-member, in-memory store with a real etcd: both get the same random requests, and
 * all responses, errors and events must be equal. The name of a failed test contains its seed.
 */
const world = createRealWorld({ host: 'test' });
const seeds = [1, 2, 3, 4, 5, 6, 7, 8];
const stepsPerSeed = 120;
const toBytes = (text: string) => Buffer.from(text);
const keys = ['a', 'ab', 'b', 'c', 'ca', 'd'];
const leaseId = 0x7001n;

class RequestGenerator {
  readonly #random: Random;
  /** The store's current revision, so that requests can use existing ones. */
  revision = 1;
  readonly #prefix: string;

  constructor(random: Random, prefix: string) {
    this.#random = random;
    this.#prefix = prefix;
  }

  /** Picks one of the choices at random. */
  pick<T>(choices: readonly T[]): T {
    const choice = choices[this.#random.int(choices.length)];
    if (choice === undefined) throw new Error('nothing to choose from');
    return choice;
  }

  /** Returns true with a probability of 1 in `outOf`. */
  oneIn(outOf: number): boolean {
    return this.#random.int(outOf) === 0;
  }

  randomList<T>(max: number, make: () => T): T[] {
    return Array.from({ length: this.#random.int(max + 1) }, make);
  }

  key(): Uint8Array {
    return this.oneIn(60) ? toBytes('') : toBytes(`${this.#prefix}${this.pick(keys)}`);
  }

  range() {
    const key = this.key();
    if (this.oneIn(2)) return { key };
    return { key, rangeEnd: this.pick([prefixEnd(key), this.key(), prefixEnd(toBytes(this.#prefix))]) };
  }

  /** Returns a random revision close to the current one. */
  nearbyRevision(): number {
    return Math.max(0, this.revision - this.#random.int(12) + this.pick([0, 0, 0, 2]));
  }

  rangeRequest(): RangeRequest {
    return {
      ...this.range(),
      limit: this.pick([0, 0, 1, 2]),
      revision: this.oneIn(4) ? this.nearbyRevision() : 0,
      keysOnly: this.oneIn(4),
      countOnly: this.oneIn(5),
      sortTarget: this.pick(['key', 'key', 'version', 'createRevision', 'modRevision', 'value']),
      sortOrder: this.pick(['none', 'none', 'ascend', 'descend']),
      minModRevision: this.oneIn(5) ? this.nearbyRevision() : 0,
      maxModRevision: this.oneIn(5) ? this.nearbyRevision() : 0,
      minCreateRevision: this.oneIn(8) ? this.nearbyRevision() : 0,
      maxCreateRevision: this.oneIn(8) ? this.nearbyRevision() : 0,
    };
  }

  operation(depth: number): Operation {
    const type = this.pick(['put', 'put', 'put', 'deleteRange', 'range', depth < 2 ? 'txn' : 'put'] as const);
    if (type === 'range') return { type, ...this.rangeRequest() };
    if (type === 'txn') return { type, ...this.txn(depth + 1) };
    if (type === 'deleteRange') return { type, ...this.range(), prevKv: this.oneIn(2) };
    const ignoreValue = this.oneIn(10);
    const ignoreLease = this.oneIn(10);
    return {
      type,
      key: this.key(),
      value: ignoreValue && !this.oneIn(10) ? new Uint8Array() : toBytes(this.pick(['1', '2', '33', ''])),
      lease: ignoreLease && !this.oneIn(10) ? 0n : this.pick([0n, 0n, 0n, leaseId]),
      prevKv: this.oneIn(2),
      ignoreValue,
      ignoreLease,
    };
  }

  compare(): Compare {
    const commonFields = {
      ...this.range(),
      result: this.pick(['equal', 'notEqual', 'greater', 'less'] as const),
    };
    const target = this.pick(['version', 'createRevision', 'modRevision', 'lease', 'value'] as const);
    if (target === 'value')
      return { ...commonFields, target, bytes: toBytes(this.pick(['1', '2', '33', ''])) };
    if (target === 'lease') return { ...commonFields, target, lease: this.pick([0n, leaseId]) };
    return {
      ...commonFields,
      target,
      number: target === 'version' ? this.#random.int(4) : this.nearbyRevision(),
    };
  }

  txn(depth = 0): TxnRequest {
    return {
      compare: this.randomList(2, () => this.compare()),
      success: this.randomList(3, () => this.operation(depth)),
      failure: this.randomList(3, () => this.operation(depth)),
    };
  }
}

/**
 * Formats a response or error as text, without the IDs of cluster and member, the Raft
 * term, and the error's message.
 */
async function formatResult(operation: Promise<unknown>): Promise<string> {
  try {
    return canonicalJson(await operation);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return `refused: ${error.code}`;
  }
}

function canonicalJson(value: unknown): string {
  return JSON.stringify(canonicalize(value), undefined, 1);
}

function canonicalize(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (typeof value === 'bigint') return value.toString(16);
  if (Array.isArray(value)) return value.map(canonicalize);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(
    ([name, field]) => field !== undefined && !['clusterId', 'memberId', 'raftTerm'].includes(name),
  );
  fields.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, canonicalize(field)]));
}

/** Returns all events of a watch up to the revision `lastRevision`, sorted by revision and key. */
async function collectEvents(store: Store, request: WatchRequest, lastRevision: number): Promise<string> {
  const watch = store.watch(request);
  const receivedEvents: WatchResponse['events'][number][] = [];
  const progressTimer = setInterval(() => watch.requestProgress(), 20);
  try {
    for await (const { header, events } of watch) {
      receivedEvents.push(...events);
      if (header.revision >= lastRevision) break;
    }
  } finally {
    clearInterval(progressTimer);
    watch.close();
  }
  receivedEvents.sort((a, b) => a.kv.modRevision - b.kv.modRevision || compareKeys(a.kv.key, b.kv.key));
  return canonicalJson(receivedEvents);
}

t.test('the in-memory store gives the same responses as etcd', async (t) => {
  const skip = missingPrograms('etcd');
  if (skip !== undefined) return void t.pass(t.name, { skip });
  const etcd = await startEtcd();
  const etcdStore = connectEtcd({ world }, { endpoints: etcd.endpoints, plain: true });
  const memoryStore = openMemoryStore(world);
  t.teardown(async () => {
    await Promise.all([etcdStore.close(), memoryStore.close()]);
    await etcd.stop();
  });
  for (const store of [etcdStore, memoryStore]) await store.leaseGrant({ id: leaseId, ttl: 600 });
  for (const seed of seeds) {
    const initialRevision = (await memoryStore.status()).header.revision;
    const prefix = `/${seed}/`;
    const generator = new RequestGenerator(createSimulation({ seed }).random, prefix);
    const runOnBoth = (operation: (store: Store) => Promise<unknown>) =>
      Promise.all([formatResult(operation(memoryStore)), formatResult(operation(etcdStore))]);
    for (let step = 0; step < stepsPerSeed; step += 1) {
      generator.revision = (await memoryStore.status()).header.revision;
      const request = generator.oneIn(4) ? generator.rangeRequest() : generator.txn();
      const [memoryResult, etcdResult] = await runOnBoth((store) =>
        'compare' in request ? store.txn(request) : store.range(request),
      );
      if (etcdResult === memoryResult) continue;
      t.equal(memoryResult, etcdResult, `seed ${seed}, step ${step}: ${canonicalJson(request)}`);
      return;
    }
    for (const filters of [[], ['noPut'], ['noDelete']] as const) {
      // Old versions of etcd report no progress to watches with filters, so the last event must
      // be one that passes the filter.
      const key = toBytes(`${prefix}z`);
      for (const store of [etcdStore, memoryStore]) {
        await store.txn({ compare: [], success: [{ type: 'put', key, value: key }], failure: [] });
        if (filters[0] !== 'noPut') continue;
        await store.txn({ compare: [], success: [{ type: 'deleteRange', key }], failure: [] });
      }
      const lastRevision = (await memoryStore.status()).header.revision;
      const range = { key: toBytes(prefix), rangeEnd: prefixEnd(toBytes(prefix)) };
      const request = { ...range, startRevision: initialRevision + 1, prevKv: true, filters };
      const [memoryResult, etcdResult] = await runOnBoth((store) =>
        collectEvents(store, request, lastRevision),
      );
      t.equal(memoryResult, etcdResult, `seed ${seed}: events ${filters}`);
    }
    const currentRevision = (await memoryStore.status()).header.revision;
    // Compact to a valid revision, an older one, the same one again, and a future one.
    for (const revision of [
      currentRevision - 20,
      currentRevision - 30,
      currentRevision - 20,
      currentRevision + 100,
    ]) {
      const [memoryResult, etcdResult] = await runOnBoth((store) => store.compact(revision));
      t.equal(memoryResult, etcdResult, `seed ${seed}: compaction`);
    }
    const listLeaseKeys = async (store: Store) =>
      (await store.leaseTimeToLive(leaseId, { keys: true })).keys.map(String).sort();
    t.strictSame(
      await listLeaseKeys(memoryStore),
      await listLeaseKeys(etcdStore),
      `seed ${seed}: keys of the lease`,
    );
  }
  const revokeAndList = async (store: Store) => {
    await store.leaseRevoke(leaseId);
    return store.range({ key: toBytes('/'), rangeEnd: prefixEnd(toBytes('/')) });
  };
  t.equal(
    await formatResult(revokeAndList(memoryStore)),
    await formatResult(revokeAndList(etcdStore)),
    'the state after a revocation',
  );
});
