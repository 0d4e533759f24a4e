import {
  type Compare,
  inRange,
  type KeyRange,
  type KeyValue,
  type Operation,
  type OperationResponse,
  type RangeRequest,
  type StoreErrorCode,
  type TxnRequest,
} from '@kubelab/store';
import { bytes, text } from './mvcc-stores.js';

type State = ReadonlyMap<string, KeyValue>;

export interface ModelEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly prevValue: string | undefined;
}

export type ModelResult =
  | {
      readonly revision: number;
      readonly succeeded: boolean;
      readonly responses: readonly OperationResponse[];
    }
  | { readonly error: StoreErrorCode };

/** Thrown to abort a request. The model then discards the request's changes. */
class Refusal extends Error {
  readonly code: StoreErrorCode;
  constructor(code: StoreErrorCode) {
    super(code);
    this.code = code;
  }
}

/**
 * A naive reference implementation of etcd's semantics, which property tests compare with the MVCC store.
 * `states[n]` is a full copy of all keys at revision n; revisions start at 1.
 */
export class Model {
  readonly states: State[] = [new Map(), new Map()];
  readonly events: ModelEvent[] = [];
  compactRevision = 0;
  #workingState = new Map<string, KeyValue>();
  #pendingEvents: ModelEvent[] = [];

  get revision(): number {
    return this.states.length - 1;
  }

  stateAt(revision: number): State {
    return this.states[revision] ?? new Map();
  }

  txn(request: TxnRequest): ModelResult {
    this.#begin();
    try {
      const initialState = this.stateAt(this.revision);
      this.#checkTxn(request, initialState);
      const { succeeded, responses } = this.#runTxn(request, initialState);
      this.#commit();
      return { revision: this.revision, succeeded, responses };
    } catch (error) {
      if (error instanceof Refusal) return { error: error.code };
      throw error;
    }
  }

  deleteKeys(keys: readonly string[]): void {
    this.#begin();
    for (const key of [...keys].sort()) this.#delete(key);
    this.#commit();
  }

  compact(revision: number): StoreErrorCode | undefined {
    if (revision > this.revision) return 'futureRevision';
    if (revision <= this.compactRevision) return 'compacted';
    this.compactRevision = revision;
    return undefined;
  }

  range(request: RangeRequest): OperationResponse | { readonly error: StoreErrorCode } {
    this.#begin();
    try {
      this.#checkRevision(request.revision ?? 0);
      return this.#readRange(request);
    } catch (error) {
      if (error instanceof Refusal) return { error: error.code };
      throw error;
    }
  }

  #begin(): void {
    this.#workingState = new Map(this.stateAt(this.revision));
    this.#pendingEvents = [];
  }

  #commit(): void {
    if (this.#pendingEvents.length === 0) return;
    this.states.push(this.#workingState);
    this.events.push(...this.#pendingEvents);
  }

  #checkRevision(revision: number): void {
    if (revision > this.revision) throw new Refusal('futureRevision');
    if (revision > 0 && revision < this.compactRevision) throw new Refusal('compacted');
  }

  /** Checks puts before reads, on the branches that will be taken. */
  #checkTxn(request: TxnRequest, initialState: State): void {
    const operations = [...this.#takenOperations(request, initialState)];
    for (const operation of operations) {
      if (operation.type !== 'put') continue;
      if (
        (operation.ignoreValue === true || operation.ignoreLease === true) &&
        !initialState.has(text(operation.key))
      )
        throw new Refusal('keyNotFound');
      const { lease = 0n } = operation;
      // Only leases 1 to 9 exist in these tests.
      if (lease > 9n) throw new Refusal('leaseNotFound');
    }
    for (const operation of operations)
      if (operation.type === 'range') this.#checkRevision(operation.revision ?? 0);
  }

  *#takenOperations(request: TxnRequest, initialState: State): Iterable<Operation> {
    for (const operation of allComparesHold(request, initialState) ? request.success : request.failure)
      if (operation.type === 'txn') yield* this.#takenOperations(operation, initialState);
      else yield operation;
  }

  #runTxn(request: TxnRequest, initialState: State): { succeeded: boolean; responses: OperationResponse[] } {
    const succeeded = allComparesHold(request, initialState);
    const responses = (succeeded ? request.success : request.failure).map((operation): OperationResponse => {
      switch (operation.type) {
        case 'txn':
          return { type: 'txn', ...this.#runTxn(operation, initialState) };
        case 'range':
          return this.#readRange(operation);
        case 'deleteRange': {
          const matches = sortedRange(this.#workingState, operation);
          for (const kv of matches) this.#delete(text(kv.key));
          return {
            type: 'deleteRange',
            deleted: matches.length,
            prevKvs: operation.prevKv === true ? matches : [],
          };
        }
        default: {
          const key = text(operation.key);
          const kv = this.#workingState.get(key);
          this.#put(key, {
            value: operation.ignoreValue === true && kv !== undefined ? kv.value : operation.value,
            lease: operation.ignoreLease === true && kv !== undefined ? kv.lease : (operation.lease ?? 0n),
          });
          return operation.prevKv === true && kv !== undefined
            ? { type: 'put', prevKv: kv }
            : { type: 'put' };
        }
      }
    });
    return { succeeded, responses };
  }

  #put(key: string, { value, lease }: Pick<KeyValue, 'value' | 'lease'>): void {
    const previousKv = this.#workingState.get(key);
    const modRevision = this.revision + 1;
    const createRevision = previousKv?.createRevision ?? modRevision;
    const version = (previousKv?.version ?? 0) + 1;
    this.#workingState.set(key, { key: bytes(key), value, createRevision, modRevision, version, lease });
    this.#recordEvent('put', key, text(value));
  }

  #delete(key: string): void {
    if (!this.#workingState.delete(key)) return;
    this.#recordEvent('delete', key, '');
  }

  #recordEvent(type: 'put' | 'delete', key: string, value: string): void {
    const kv = this.stateAt(this.revision).get(key);
    const prevValue = kv === undefined ? undefined : text(kv.value);
    this.#pendingEvents.push({ type, key, value, revision: this.revision + 1, prevValue });
  }

  #readRange(request: RangeRequest): OperationResponse {
    const { revision = 0, limit = 0, countOnly = false, keysOnly = false } = request;
    const allKvs = sortedRange(revision > 0 ? this.stateAt(revision) : this.#workingState, request);
    if (countOnly) return { type: 'range', kvs: [], more: false, count: allKvs.length };
    const {
      minModRevision = 0,
      minCreateRevision = 0,
      maxModRevision: maxMod = 0,
      maxCreateRevision: maxCreate = 0,
    } = request;
    const filteredKvs = allKvs.filter(
      (kv) =>
        kv.modRevision >= minModRevision &&
        kv.createRevision >= minCreateRevision &&
        kv.modRevision <= (maxMod > 0 ? maxMod : kv.modRevision) &&
        kv.createRevision <= (maxCreate > 0 ? maxCreate : kv.createRevision),
    );
    const { sortTarget = 'key', sortOrder = 'none' } = request;
    if (sortTarget !== 'key' || sortOrder !== 'none') {
      const sign = sortOrder === 'descend' ? -1 : 1;
      const sortKey = (kv: KeyValue) =>
        sortTarget === 'key' || sortTarget === 'value' ? text(kv[sortTarget]) : kv[sortTarget];
      filteredKvs.sort((a, b) => sign * (sortKey(a) < sortKey(b) ? -1 : sortKey(a) > sortKey(b) ? 1 : 0));
    }
    const kvs = limit > 0 ? filteredKvs.slice(0, limit) : filteredKvs;
    const returnedKvs = keysOnly ? kvs.map((kv) => ({ ...kv, value: new Uint8Array(0) })) : kvs;
    return { type: 'range', kvs: returnedKvs, more: kvs.length < filteredKvs.length, count: allKvs.length };
  }
}

function sortedRange(state: State, range: KeyRange): KeyValue[] {
  return [...state.keys()]
    .sort()
    .flatMap((key) => state.get(key) ?? [])
    .filter((kv) => inRange(kv.key, range));
}

function allComparesHold(request: TxnRequest, state: State): boolean {
  return request.compare.every((compare) => {
    const matches = sortedRange(state, compare);
    return matches.length === 0
      ? compareHolds(compare, undefined)
      : matches.every((kv) => compareHolds(compare, kv));
  });
}

function compareHolds(compare: Compare, kv: KeyValue | undefined): boolean {
  if (compare.target === 'value')
    return kv !== undefined && matchesResult(text(kv.value), text(compare.bytes), compare.result);
  if (compare.target === 'lease') return matchesResult(kv?.lease ?? 0n, compare.lease, compare.result);
  return matchesResult(kv?.[compare.target] ?? 0, compare.number, compare.result);
}

function matchesResult<T extends string | number | bigint>(a: T, b: T, result: Compare['result']): boolean {
  return { equal: a === b, notEqual: a !== b, greater: a > b, less: a < b }[result];
}
