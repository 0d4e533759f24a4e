// Clients that run random operations against the key-value store, and record the results for the
// linearizability checker.

import {
  type Compare,
  type Operation,
  prefixEnd,
  type Store,
  StoreError,
  type TxnResponse,
} from '@kubelab/store';
import type { World } from '@kubelab/world';
import type { Value } from '../checker/index.js';
import type { Recorder } from './recorder.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The parameters of the workload. With few keys, clients conflict often. */
export interface Workload {
  /** All keys of the workload begin with this. */
  readonly prefix: string;
  /** The number of registers: single keys that clients read, write and compare-and-swap. */
  readonly registers: number;
  /**
   * `elements` is the number of different elements in a set. After `operationsPerGroup` operations, clients
   * move on to a new set or a new group of transactions.
   */
  readonly elements: number;
  readonly operationsPerGroup: number;
  /** The longest pause between two operations of a client. */
  readonly thinkMsMax: number;
  readonly deadlineMs: number;
  /** Relative frequencies of the operations. */
  readonly mix: Readonly<Record<'register' | 'read' | 'set' | 'txn' | 'serializable', number>>;
}

export const workloadDefault: Omit<Workload, 'prefix'> = {
  registers: 3,
  elements: 6,
  operationsPerGroup: 120,
  thinkMsMax: 60,
  deadlineMs: 3_000,
  mix: { register: 6, read: 0, set: 2, txn: 2, serializable: 1 },
};

export interface ClientDependencies {
  readonly name: string;
  readonly world: World;
  readonly store: Store;
  readonly recorder: Recorder;
  readonly workload: Workload;
  /** Returns true when the client must stop. */
  readonly shouldStop: () => boolean;
  /**
   * Returns an ID of the etcd member process that this client talks to. The ID changes when the member
   * restarts. Absent when the client talks to several members.
   */
  readonly memberSession?: () => string | undefined;
}

/**
 * Runs one client until it is told to stop. The client runs one operation at a time, and records each
 * operation's call time, return time and response.
 */
export async function runClient(dependencies: ClientDependencies): Promise<void> {
  const { world, workload, shouldStop } = dependencies;
  const client = new WorkloadClient(dependencies);
  while (!shouldStop()) {
    await client.runRandomOperation();
    await world.timers.sleep(world.random.next() * workload.thinkMsMax);
  }
}

type CallOutcome<T> = { readonly response: T } | 'refused' | 'unknown';

class WorkloadClient {
  readonly #dependencies: ClientDependencies;
  #operationCount = 0;

  constructor(dependencies: ClientDependencies) {
    this.#dependencies = dependencies;
  }

  async runRandomOperation(): Promise<void> {
    const { world, workload } = this.#dependencies;
    this.#operationCount += 1;
    const { register, read, set, txn, serializable } = workload.mix;
    const roll = world.random.next() * (register + read + set + txn + serializable);
    if (roll < register) await this.#operateOnRegister();
    else if (roll < register + read) await this.#readRegister();
    else if (roll < register + read + set) await this.#operateOnSet();
    else if (roll < register + read + set + txn) await this.#runTxn();
    else await this.#readSerializable();
  }

  /** A new value for each operation, so that a value identifies its writer. */
  #uniqueValue(): string {
    return `${this.#dependencies.name}.${this.#operationCount}`;
  }

  #randomRegisterKey(): string {
    const { world, workload } = this.#dependencies;
    return `${workload.prefix}register/${world.random.int(workload.registers)}`;
  }

  /**
   * Number of the current set or transaction group. All clients move on to the next one together,
   * which keeps each history short.
   */
  #currentGroup(entries: readonly unknown[]): number {
    return Math.floor(entries.length / this.#dependencies.workload.operationsPerGroup);
  }

  async #operateOnRegister(): Promise<void> {
    const { name, world, recorder } = this.#dependencies;
    const key = this.#randomRegisterKey();
    const roll = world.random.next();
    const calledAtMs = world.clock.monotonicMs();
    if (roll < 0.4) await this.#readRegister(key);
    else if (roll < 0.75) {
      const value = roll < 0.7 ? this.#uniqueValue() : undefined;
      const outcome = await this.#commit(`write ${key}`, [], [writeOperation(key, value)], [], calledAtMs);
      if (outcome === 'refused') return;
      this.#recordWrites(outcome, [[key, value]]);
      recorder.registerHistory.push({
        client: name,
        operation: { type: 'write', key, value },
        calledAtMs,
        returnedAtMs: returnTimeMs(world, outcome),
      });
    } else await this.#swap(key);
  }

  async #readRegister(key = this.#randomRegisterKey()): Promise<void> {
    const { name, world, recorder } = this.#dependencies;
    const calledAtMs = world.clock.monotonicMs();
    const values = await this.#readRange(key, false);
    if (values === undefined) return;
    const entry = { client: name, calledAtMs, returnedAtMs: world.clock.monotonicMs() };
    recorder.registerHistory.push({ ...entry, operation: { type: 'read', key, found: values.get(key) } });
  }

  async #swap(key: string): Promise<void> {
    const { name, world, recorder } = this.#dependencies;
    // This read is serializable, so the expected value may be old. The swap is then refused
    // and returns the current value.
    const valuesBefore = await this.#readRange(key, true);
    if (valuesBefore === undefined) return;
    const expected = valuesBefore.get(key);
    const value = this.#uniqueValue();
    const calledAtMs = world.clock.monotonicMs();
    const outcome = await this.#commit(
      `swap ${key}`,
      [compareEquals(key, expected)],
      [writeOperation(key, value)],
      [readOperation(key)],
      calledAtMs,
    );
    if (outcome === 'refused') return;
    const swapped = outcome === 'unknown' ? undefined : outcome.response.succeeded;
    this.#recordWrites(outcome, [[key, value]]);
    const readFields =
      outcome === 'unknown' || swapped === true
        ? {}
        : { found: valuesOf(outcome.response).get(key), read: true };
    recorder.registerHistory.push({
      client: name,
      operation: { type: 'compareAndSwap', key, expected, value, swapped, ...readFields },
      calledAtMs,
      returnedAtMs: returnTimeMs(world, outcome),
    });
  }

  async #operateOnSet(): Promise<void> {
    const { name, world, recorder, workload } = this.#dependencies;
    const set = `${workload.prefix}set/${this.#currentGroup(recorder.setHistory)}`;
    const roll = world.random.next();
    const calledAtMs = world.clock.monotonicMs();
    if (roll < 0.35) {
      const values = await this.#readRange(`${set}/`, false, true);
      if (values === undefined) return;
      const elements = [...values.keys()].map((key) => key.slice(set.length + 1));
      const entry = { client: name, calledAtMs, returnedAtMs: world.clock.monotonicMs() };
      recorder.setHistory.push({ ...entry, operation: { type: 'list', set, found: elements } });
      return;
    }
    const element = `e${world.random.int(workload.elements)}`;
    const type = roll < 0.75 ? 'add' : 'remove';
    const key = `${set}/${element}`;
    const value = type === 'add' ? this.#uniqueValue() : undefined;
    const outcome = await this.#commit(`${type} ${key}`, [], [writeOperation(key, value)], [], calledAtMs);
    if (outcome === 'refused') return;
    this.#recordWrites(outcome, [[key, value]]);
    recorder.setHistory.push({
      client: name,
      operation: { type, set, element },
      calledAtMs,
      returnedAtMs: returnTimeMs(world, outcome),
    });
  }

  /** Reads two of three keys in one transaction, then changes both if they still have the same values. */
  async #runTxn(): Promise<void> {
    const { name, world, recorder, workload } = this.#dependencies;
    const group = `${workload.prefix}txn/${this.#currentGroup(recorder.txnHistory)}`;
    const firstKeyIndex = world.random.int(3);
    const keys = [`${group}/${firstKeyIndex}`, `${group}/${(firstKeyIndex + 1) % 3}`];
    const readAtMs = world.clock.monotonicMs();
    const read = await this.#commit(`read ${group}`, [], keys.map(readOperation), [], readAtMs);
    if (typeof read === 'string') return;
    const valuesBefore = keys.map((key): [string, Value] => [key, valuesOf(read.response).get(key)]);
    const baseOperation = { type: 'txn' as const, group };
    recorder.txnHistory.push({
      client: name,
      operation: { ...baseOperation, compare: [], puts: [], succeeded: true, found: valuesBefore },
      calledAtMs: readAtMs,
      returnedAtMs: world.clock.monotonicMs(),
    });
    const puts = keys.map((key): [string, Value] => [key, this.#uniqueValue()]);
    const calledAtMs = world.clock.monotonicMs();
    const compare = valuesBefore.map(([key, value]) => compareEquals(key, value));
    const outcome = await this.#commit(
      `txn ${group}`,
      compare,
      puts.map(([key, value]) => writeOperation(key, value)),
      keys.map(readOperation),
      calledAtMs,
    );
    if (outcome === 'refused') return;
    const succeeded = outcome === 'unknown' ? undefined : outcome.response.succeeded;
    this.#recordWrites(outcome, puts);
    const currentValues =
      succeeded === false && outcome !== 'unknown' ? valuesOf(outcome.response) : undefined;
    recorder.txnHistory.push({
      client: name,
      operation: {
        ...baseOperation,
        compare: valuesBefore,
        puts,
        succeeded,
        found:
          currentValues === undefined
            ? []
            : keys.map((key): [string, Value] => [key, currentValues.get(key)]),
      },
      calledAtMs,
      returnedAtMs: returnTimeMs(world, outcome),
    });
  }

  async #readSerializable(): Promise<void> {
    const { workload } = this.#dependencies;
    await this.#readRange(`${workload.prefix}register/`, true, true);
  }

  /**
   * Reads a key or a prefix, and records the read. Returns the values by key, or undefined when the call
   * failed.
   */
  async #readRange(
    key: string,
    serializable: boolean,
    isPrefix = false,
  ): Promise<Map<string, string> | undefined> {
    const { name, world, store, recorder, workload, memberSession } = this.#dependencies;
    const keyBytes = encoder.encode(key);
    const range = isPrefix ? { key: keyBytes, rangeEnd: prefixEnd(keyBytes) } : { key: keyBytes };
    const calledAtMs = world.clock.monotonicMs();
    const sessionBefore = memberSession?.();
    const outcome = await this.#attempt(
      store.range({ ...range, serializable }, { deadlineMs: workload.deadlineMs }),
    );
    if (typeof outcome === 'string') return undefined;
    const { response } = outcome;
    const matchesKey = (otherKey: string) => (isPrefix ? otherKey.startsWith(key) : otherKey === key);
    const isSameSession = sessionBefore !== undefined && memberSession?.() === sessionBefore;
    recorder.recordRead(name, matchesKey, response, isSameSession ? sessionBefore : undefined);
    const times = { calledAtMs, returnedAtMs: world.clock.monotonicMs() };
    if (!serializable) recorder.recordRevision(name, `read ${key}`, times, response.header, false);
    return new Map(response.kvs.map((kv) => [decoder.decode(kv.key), decoder.decode(kv.value)]));
  }

  async #commit(
    description: string,
    compare: readonly Compare[],
    success: readonly Operation[],
    failure: readonly Operation[],
    calledAtMs: number,
  ): Promise<CallOutcome<TxnResponse>> {
    const { name, world, store, recorder, workload } = this.#dependencies;
    const outcome = await this.#attempt(
      store.txn({ compare, success, failure }, { deadlineMs: workload.deadlineMs }),
    );
    if (typeof outcome === 'string') return outcome;
    const { response: txnResponse } = outcome;
    const changed = txnResponse.responses.some(
      (response) => response.type === 'put' || (response.type === 'deleteRange' && response.deleted > 0),
    );
    recorder.recordRevision(
      name,
      description,
      { calledAtMs, returnedAtMs: world.clock.monotonicMs() },
      txnResponse.header,
      changed,
    );
    return outcome;
  }

  /**
   * Records acknowledged writes, which watches must deliver exactly once. Deleting
   * an absent key causes no event.
   */
  #recordWrites(outcome: CallOutcome<TxnResponse>, writes: readonly (readonly [string, Value])[]): void {
    if (typeof outcome === 'string' || !outcome.response.succeeded) return;
    const { header, responses } = outcome.response;
    writes.forEach(([key, value], index) => {
      const response = responses[index];
      if (response?.type === 'put' || (response?.type === 'deleteRange' && response.deleted > 0))
        this.#dependencies.recorder.writes.push({ key, value, revision: header.revision });
    });
  }

  async #attempt<T>(call: Promise<T>): Promise<CallOutcome<T>> {
    return attemptCall(this.#dependencies.recorder, call);
  }
}

/**
 * Returns the response, `refused` if the operation was certainly not executed, or
 * `unknown` if it may have been.
 */
export async function attemptCall<T>(recorder: Recorder, call: Promise<T>): Promise<CallOutcome<T>> {
  try {
    const response = await call;
    recorder.completedCount += 1;
    return { response };
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.mayHaveExecuted) recorder.unknownCount += 1;
    else recorder.refusedCount += 1;
    return error.mayHaveExecuted ? 'unknown' : 'refused';
  }
}

function returnTimeMs(world: World, outcome: CallOutcome<unknown>): number {
  return outcome === 'unknown' ? Number.POSITIVE_INFINITY : world.clock.monotonicMs();
}

function writeOperation(key: string, value: Value): Operation {
  const keyBytes = encoder.encode(key);
  return value === undefined
    ? { type: 'deleteRange', key: keyBytes }
    : { type: 'put', key: keyBytes, value: encoder.encode(value) };
}

function readOperation(key: string): Operation {
  return { type: 'range', key: encoder.encode(key) };
}

function compareEquals(key: string, value: Value): Compare {
  const keyBytes = encoder.encode(key);
  return value === undefined
    ? { key: keyBytes, target: 'version', result: 'equal', number: 0 }
    : { key: keyBytes, target: 'value', result: 'equal', bytes: encoder.encode(value) };
}

function valuesOf(response: TxnResponse): Map<string, string> {
  return new Map(
    response.responses.flatMap((result) =>
      result.type === 'range'
        ? result.kvs.map((kv): [string, string] => [decoder.decode(kv.key), decoder.decode(kv.value)])
        : [],
    ),
  );
}
