import {
  type Compare,
  compareKeys,
  type DeleteRangeOperation,
  type Key,
  type KeyValue,
  type LeaseId,
  type Operation,
  type OperationResponse,
  type PutOperation,
  type RangeRequest,
  type StoreError,
  storeError,
  type TxnRequest,
} from '@kubelab/store';
import type { Traceparent } from '@kubelab/telemetry';
import { type NameRange, nameRange } from './key-index.js';
import type { RangeResult } from './range.js';
import { compareHolds } from './txn.js';
import { type KeyName, keyName, Version } from './version.js';

/**
 * The part of the lessor (the lease manager) that transactions use to attach keys to leases. The lessor may
 * retain the given keys without copying them.
 */
export interface Leases {
  exists(id: LeaseId): boolean;
  attach(key: Key, id: LeaseId): void;
  /**
   * Called when the key was deleted or put with another lease. Also called while the lease `id` is being
   * revoked.
   */
  detach(key: Key, id: LeaseId): void;
}

export interface TxnResult {
  /** The store's revision after the transaction, whether it changed anything or not. */
  readonly revision: number;
  readonly succeeded: boolean;
  readonly responses: readonly OperationResponse[];
}

/** The state that a transaction reads and writes. */
export interface TxnTarget {
  /** Returns the current version, including changes of this transaction. */
  currentVersion(name: KeyName): Version | undefined;
  visit(range: NameRange, visitor: (version: Version) => boolean): void;
  toKv(version: Version): KeyValue;
  /** Stores a new version. `parts` are its key, its value (except for a delete) and its traceparent. */
  write(version: Version, parts: readonly Uint8Array[]): void;
  readonly leases: Leases;
}

const noLease: LeaseId = 0n;
const noBytes = new Uint8Array(0);
/**
 * The traceparent's length must fit into one byte of a stored version's header. A valid traceparent has 55
 * characters.
 */
const traceLengthMax = 255;

/**
 * A transaction in progress. Its changes share the store's next main revision, and get consecutive sub
 * revisions.
 */
export class Transaction {
  readonly #baseRevision: number;
  readonly #target: TxnTarget;
  readonly #trace: Uint8Array;
  #changeCount = 0;

  constructor(baseRevision: number, trace: Traceparent | undefined, target: TxnTarget) {
    this.#baseRevision = baseRevision;
    this.#target = target;
    this.#trace =
      trace === undefined || trace.length > traceLengthMax ? noBytes : Buffer.from(trace, 'latin1');
  }

  /** The store's revision after the transaction. */
  get revision(): number {
    return this.#changeCount > 0 ? this.#baseRevision + 1 : this.#baseRevision;
  }

  put(put: PutOperation): KeyValue | undefined {
    const { leases } = this.#target;
    const name = keyName(put.key);
    const previousVersion = this.#target.currentVersion(name);
    const prevKv =
      previousVersion !== undefined && (put.prevKv === true || put.ignoreValue === true)
        ? this.#target.toKv(previousVersion)
        : undefined;
    const value = put.ignoreValue === true && prevKv !== undefined ? prevKv.value : put.value;
    const previousLease = previousVersion?.lease ?? noLease;
    const lease = put.ignoreLease === true ? previousLease : (put.lease ?? noLease);
    const main = this.#baseRevision + 1;
    const version = new Version({
      name: previousVersion?.name ?? name,
      main,
      sub: this.#changeCount,
      createRevision: previousVersion?.createRevision ?? main,
      version: (previousVersion?.version ?? 0) + 1,
      lease,
      valueLength: value.byteLength,
      traceLength: this.#trace.byteLength,
    });
    this.#write(version, [put.key, value, this.#trace]);
    if (lease === previousLease) return prevKv;
    if (previousLease !== noLease) leases.detach(Buffer.from(put.key), previousLease);
    if (lease !== noLease) leases.attach(Buffer.from(put.key), lease);
    return prevKv;
  }

  deleteRange(operation: DeleteRangeOperation): OperationResponse {
    const matches: Version[] = [];
    const range = nameRange(operation);
    if (range === undefined) {
      const version = this.#target.currentVersion(keyName(operation.key));
      if (version !== undefined) matches.push(version);
    } else
      this.#target.visit(range, (version) => {
        matches.push(version);
        return true;
      });
    const prevKvs = operation.prevKv === true ? matches.map((version) => this.#target.toKv(version)) : [];
    for (const version of matches) this.#delete(version);
    return { type: 'deleteRange', deleted: matches.length, prevKvs };
  }

  deleteKeys(keys: readonly Key[]): void {
    for (const key of keys.toSorted(compareKeys)) {
      const version = this.#target.currentVersion(keyName(key));
      if (version !== undefined) this.#delete(version);
    }
  }

  evaluateCompare(compare: Compare): boolean {
    const range = nameRange(compare);
    if (range === undefined) {
      const version = this.#target.currentVersion(keyName(compare.key));
      return compareHolds(compare, version === undefined ? undefined : this.#target.toKv(version));
    }
    let hasKeys = false;
    let allMatch = true;
    this.#target.visit(range, (version) => {
      hasKeys = true;
      allMatch = compareHolds(compare, this.#target.toKv(version));
      return allMatch;
    });
    return hasKeys ? allMatch : compareHolds(compare, undefined);
  }

  /** Checks a put against the current state. */
  checkPut(put: PutOperation): StoreError | undefined {
    if ((put.ignoreValue === true || put.ignoreLease === true) && !this.#exists(put.key))
      return storeError('keyNotFound');
    const { lease = noLease } = put;
    return lease === noLease || this.#target.leases.exists(lease) ? undefined : storeError('leaseNotFound');
  }

  #exists(key: Key): boolean {
    return this.#target.currentVersion(keyName(key)) !== undefined;
  }

  #delete({ name, lease }: Version): void {
    const key = Buffer.from(name, 'latin1');
    const version = new Version({
      name,
      main: this.#baseRevision + 1,
      sub: this.#changeCount,
      createRevision: 0,
      version: 0,
      lease: noLease,
      valueLength: 0,
      traceLength: this.#trace.byteLength,
    });
    this.#write(version, [key, this.#trace]);
    if (lease !== noLease) this.#target.leases.detach(key, lease);
  }

  #write(version: Version, parts: readonly Uint8Array[]): void {
    this.#target.write(version, parts);
    this.#changeCount += 1;
  }
}

/** Reads within a transaction. */
export interface TxnReader {
  /** Checks a range against the state before the transaction. */
  checkRange(range: RangeRequest): StoreError | undefined;
  /** Reads a range, including changes that the transaction made before. */
  read(range: RangeRequest): RangeResult;
}

/** Executes a transaction, or refuses it without any change. */
export function runTxn(
  request: TxnRequest,
  transaction: Transaction,
  reader: TxnReader,
): TxnResult | StoreError {
  const branches: TakenBranches = new Map();
  chooseBranches(request, transaction, branches);
  const error =
    findError(request, branches, (operation) =>
      operation.type === 'put' ? transaction.checkPut(operation) : undefined,
    ) ??
    findError(request, branches, (operation) =>
      operation.type === 'range' ? reader.checkRange(operation) : undefined,
    );
  if (error !== undefined) return error;
  const { succeeded, responses } = execute(request, branches, transaction, reader);
  return { revision: transaction.revision, succeeded, responses };
}

/**
 * The branch that each transaction takes, including nested ones. As in etcd, it depends on the state
 * before the outermost transaction.
 */
type TakenBranches = Map<TxnRequest, boolean>;

function chooseBranches(request: TxnRequest, transaction: Transaction, branches: TakenBranches): void {
  branches.set(
    request,
    request.compare.every((compare) => transaction.evaluateCompare(compare)),
  );
  for (const operation of takenBranch(request, branches))
    if (operation.type === 'txn') chooseBranches(operation, transaction, branches);
}

function takenBranch(request: TxnRequest, branches: TakenBranches): readonly Operation[] {
  return branches.get(request) === true ? request.success : request.failure;
}

/**
 * Returns the first error in the branches taken. Like etcd, the caller checks all puts first, then all reads.
 */
function findError(
  request: TxnRequest,
  branches: TakenBranches,
  check: (operation: Operation) => StoreError | undefined,
): StoreError | undefined {
  for (const operation of takenBranch(request, branches)) {
    const error = operation.type === 'txn' ? findError(operation, branches, check) : check(operation);
    if (error !== undefined) return error;
  }
  return undefined;
}

function execute(
  request: TxnRequest,
  branches: TakenBranches,
  transaction: Transaction,
  reader: TxnReader,
): { readonly succeeded: boolean; readonly responses: readonly OperationResponse[] } {
  const runOperation = (operation: Operation): OperationResponse => {
    switch (operation.type) {
      case 'put': {
        const prevKv = transaction.put(operation);
        return operation.prevKv === true && prevKv !== undefined ? { type: 'put', prevKv } : { type: 'put' };
      }
      case 'deleteRange':
        return transaction.deleteRange(operation);
      case 'range':
        return { type: 'range', ...reader.read(operation) };
      case 'txn':
        return { type: 'txn', ...execute(operation, branches, transaction, reader) };
      default:
        return operation satisfies never;
    }
  };
  return {
    succeeded: branches.get(request) === true,
    responses: takenBranch(request, branches).map(runOperation),
  };
}
