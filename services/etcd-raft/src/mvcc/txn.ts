// Validates etcd Txn requests and evaluates their comparisons.

import {
  type Compare,
  compareKeys,
  inRange,
  invalidArgument,
  isUnbounded,
  type KeyRange,
  type KeyValue,
  type Operation,
  type PutOperation,
  type RangeRequest,
  type StoreError,
  storeError,
  type TxnRequest,
} from '@kubelab/store';
import { type KeyName, keyName } from './version.js';

/**
 * The limit is etcd's default for --max-txn-ops. A request's size in bytes is checked by the server that
 * receives it.
 */
export const txnLimits = { operationsMax: 128 } as const;

const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'];
const sortOrders = ['none', 'ascend', 'descend'];

/**
 * Runs the checks that do not depend on the store's content. Returns undefined if the request is valid,
 * otherwise an error with etcd's text (rpctypes/error.go).
 */
export function validateTxn(request: TxnRequest): StoreError | undefined {
  return validateNestingLevel(request, txnLimits.operationsMax) ?? checkDuplicateKeys(request);
}

export function validateRange(request: RangeRequest): StoreError | undefined {
  if (request.key.byteLength === 0) return invalidArgument('key is not provided');
  const { sortTarget = 'key', sortOrder = 'none' } = request;
  if (!sortTargets.includes(sortTarget) || !sortOrders.includes(sortOrder))
    return invalidArgument('invalid sort option');
  return undefined;
}

/**
 * Like etcd's checkTxnRequest, the limit of 128 operations applies to the longest
 * path through nested transactions.
 */
function validateNestingLevel(request: TxnRequest, operationsMax: number): StoreError | undefined {
  const { compare, success, failure } = request;
  const operationCount = Math.max(compare.length, success.length, failure.length);
  if (operationCount > operationsMax) return storeError('tooManyOperations');
  if (compare.some((comparison) => comparison.key.byteLength === 0))
    return invalidArgument('key is not provided');
  for (const operation of [...success, ...failure]) {
    const error = validateOperation(operation, operationsMax - operationCount);
    if (error !== undefined) return error;
  }
  return undefined;
}

function validateOperation(operation: Operation, operationsLeft: number): StoreError | undefined {
  switch (operation.type) {
    case 'put':
      return validatePut(operation);
    case 'deleteRange':
      return operation.key.byteLength === 0 ? invalidArgument('key is not provided') : undefined;
    case 'range':
      return validateRange(operation);
    case 'txn':
      return validateNestingLevel(operation, operationsLeft);
    default:
      return operation satisfies never;
  }
}

function validatePut(put: PutOperation): StoreError | undefined {
  if (put.key.byteLength === 0) return invalidArgument('key is not provided');
  if (put.ignoreValue === true && put.value.byteLength > 0) return invalidArgument('value is provided');
  if (put.ignoreLease === true && (put.lease ?? 0n) !== 0n) return invalidArgument('lease is provided');
  return undefined;
}

interface Changes {
  readonly puts: Map<KeyName, PutOperation>;
  readonly deletes: KeyRange[];
}

function checkDuplicateKeys(request: TxnRequest): StoreError | undefined {
  for (const branch of [request.success, request.failure])
    if (branch.length > 1 || branch[0]?.type === 'txn') {
      const changes = collectChanges(branch);
      if (changes === undefined) return storeError('duplicateKey');
    }
  return undefined;
}

/**
 * Collects the changes of a branch; undefined if it changes a key twice. Follows etcd's checkIntervals: first
 * the deletes of this level, then each nested transaction, then the puts of this level. Both branches of a
 * nested transaction may put the same key, because only one is executed. As in etcd, an open-ended delete
 * ("from this key on") never counts as a conflict, so that one transaction can delete everything and put new
 * keys. A key that is deleted and put in that transaction gets two changes, with the same main revision and
 * different sub revisions.
 */
function collectChanges(branch: readonly Operation[]): Changes | undefined {
  const puts = new Map<KeyName, PutOperation>();
  const deletes: KeyRange[] = branch.flatMap((operation) =>
    operation.type === 'deleteRange' && !isOpenEnded(operation) ? [operation] : [],
  );
  const isDeleted = (put: PutOperation) => deletes.some((range) => inRange(put.key, range));
  for (const nestedTxn of branch) {
    if (nestedTxn.type !== 'txn') continue;
    const successChanges = collectChanges(nestedTxn.success);
    const failureChanges = collectChanges(nestedTxn.failure);
    if (successChanges === undefined || failureChanges === undefined) return undefined;
    for (const [name, put] of successChanges.puts) if (puts.has(name) || isDeleted(put)) return undefined;
    for (const [name, put] of failureChanges.puts) if (puts.has(name) || isDeleted(put)) return undefined;
    for (const [name, put] of [...successChanges.puts, ...failureChanges.puts]) puts.set(name, put);
    deletes.push(...successChanges.deletes, ...failureChanges.deletes);
  }
  for (const put of branch) {
    if (put.type !== 'put') continue;
    const name = keyName(put.key);
    if (puts.has(name) || isDeleted(put)) return undefined;
    puts.set(name, put);
  }
  return { puts, deletes };
}

function isOpenEnded({ rangeEnd }: KeyRange): boolean {
  return rangeEnd !== undefined && isUnbounded(rangeEnd);
}

/** Whether the compare holds for one key. `kv` is undefined for an absent key. */
export function compareHolds(compare: Compare, kv: KeyValue | undefined): boolean {
  const { result } = compare;
  switch (compare.target) {
    case 'value':
      // As in etcd, every value comparison fails for an absent key, even a comparison with an empty value.
      return kv !== undefined && matchesResult(compareKeys(kv.value, compare.bytes), result);
    case 'lease': {
      const lease = kv?.lease ?? 0n;
      return matchesResult(lease < compare.lease ? -1 : lease > compare.lease ? 1 : 0, result);
    }
    default:
      return matchesResult((kv?.[compare.target] ?? 0) - compare.number, result);
  }
}

function matchesResult(difference: number, result: Compare['result']): boolean {
  switch (result) {
    case 'equal':
      return difference === 0;
    case 'notEqual':
      return difference !== 0;
    case 'greater':
      return difference > 0;
    case 'less':
      return difference < 0;
    default:
      return result satisfies never;
  }
}
