import {
  inRange,
  invalidArgument,
  type KeyRange,
  type Operation,
  storeError,
  type TxnRequest,
} from '@kubelab/store';

/** etcd's --max-txn-ops. It limits the longest path through nested transactions. */
const operationsMax = 128;

/** Throws an error if a transaction is invalid, no matter what the store contains. Follows etcd's checks. */
export function checkTxn(request: TxnRequest): void {
  checkLevel(request, operationsMax);
  checkKeys(request.success);
  checkKeys(request.failure);
}

function checkLevel({ compare, success, failure }: TxnRequest, left: number): void {
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > left) throw storeError('tooManyOperations');
  for (const { key } of compare) checkKey(key);
  for (const operation of [...success, ...failure]) {
    if (operation.type === 'txn') {
      checkLevel(operation, left - longest);
      continue;
    }
    checkKey(operation.key);
    if (operation.type !== 'put') continue;
    if (operation.ignoreValue === true && operation.value.byteLength > 0)
      throw invalidArgument('value is provided');
    if (operation.ignoreLease === true && (operation.lease ?? 0n) !== 0n)
      throw invalidArgument('lease is provided');
  }
}

function checkKey(key: Uint8Array): void {
  if (key.byteLength === 0) throw invalidArgument('key is not provided');
}

interface Written {
  readonly puts: readonly Uint8Array[];
  readonly deletes: readonly KeyRange[];
}

/**
 * Checks that no key is written twice, or both written and deleted. Follows the order of etcd's
 * checkIntervals: first the deletes of this level, then nested transactions, then the puts of this level.
 * Only one branch of a nested transaction runs, so both may write the same key. Deletes in a later nested
 * transaction do not conflict with puts in an earlier one.
 */
function checkKeys(operations: readonly Operation[]): Written {
  const deletes: KeyRange[] = operations.filter((operation) => operation.type === 'deleteRange');
  const puts: Uint8Array[] = [];
  const put = (key: Uint8Array, excluded: readonly Uint8Array[] = []) => {
    const known = has(puts, key);
    if (known && !has(excluded, key)) throw storeError('duplicateKey');
    if (deletes.some((range) => inRange(key, range))) throw storeError('duplicateKey');
    if (!known) puts.push(key);
  };
  for (const operation of operations) {
    if (operation.type !== 'txn') continue;
    const [success, failure] = [checkKeys(operation.success), checkKeys(operation.failure)];
    for (const key of success.puts) put(key);
    for (const key of failure.puts) put(key, success.puts);
    deletes.push(...success.deletes, ...failure.deletes);
  }
  for (const operation of operations) if (operation.type === 'put') put(operation.key);
  return { puts, deletes };
}

function has(keys: readonly Uint8Array[], key: Uint8Array): boolean {
  return keys.some((candidate) => Buffer.compare(candidate, key) === 0);
}
