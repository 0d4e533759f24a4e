import type { Operation, PutOperation, StoreError, TxnRequest } from '@kubelab/store';
import type { AuthStore, Principal } from './auth.js';
import type { Lessor } from './lessor.js';

/**
 * Checks the permissions for a transaction, including both branches and nested
 * transactions, whichever branch is taken.
 */
export function checkTxnPermissions(
  request: TxnRequest,
  principal: Principal,
  state: { readonly auth: AuthStore; readonly lessor: Lessor },
): StoreError | undefined {
  if (!state.auth.enabled || principal.internal) return undefined;
  const userError = state.auth.checkUser(principal);
  if (userError !== undefined) return userError;
  for (const compare of request.compare) {
    const error = state.auth.checkRange(principal, compare, 'read');
    if (error !== undefined) return error;
  }
  for (const operation of [...request.success, ...request.failure]) {
    const error = checkOperation(operation, principal, state);
    if (error !== undefined) return error;
  }
  return undefined;
}

function checkOperation(
  operation: Operation,
  principal: Principal,
  state: { readonly auth: AuthStore; readonly lessor: Lessor },
): StoreError | undefined {
  const { auth } = state;
  switch (operation.type) {
    case 'range':
      return auth.checkRange(principal, operation, 'read');
    case 'deleteRange':
      return (
        auth.checkRange(principal, operation, 'write') ??
        (operation.prevKv === true ? auth.checkRange(principal, operation, 'read') : undefined)
      );
    case 'put':
      return checkPut(operation, principal, state);
    case 'txn':
      return checkTxnPermissions(operation, principal, state);
    default:
      return operation satisfies never;
  }
}

/**
 * A put with a lease needs write permission for all keys of that lease, because the caller can then also
 * influence when those keys expire.
 */
function checkPut(
  put: PutOperation,
  principal: Principal,
  { auth, lessor }: { readonly auth: AuthStore; readonly lessor: Lessor },
): StoreError | undefined {
  const { key, lease = 0n } = put;
  const error =
    auth.checkRange(principal, { key }, 'write') ??
    (put.prevKv === true ? auth.checkRange(principal, { key }, 'read') : undefined);
  return error ?? (lease === 0n ? undefined : checkLeaseKeys(lease, 'write', principal, { auth, lessor }));
}

/** Checks that the user may access every key that is attached to the lease. */
export function checkLeaseKeys(
  lease: bigint,
  access: 'read' | 'write',
  principal: Principal,
  { auth, lessor }: { readonly auth: AuthStore; readonly lessor: Lessor },
): StoreError | undefined {
  if (!auth.enabled || principal.internal) return undefined;
  for (const key of lessor.keysOf(lease)) {
    const error = auth.checkRange(principal, { key }, access);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** Whether either branch may put a key. Such transactions are refused if the storage quota is exceeded. */
export function mayPut(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].some(
    (operation) => operation.type === 'put' || (operation.type === 'txn' && mayPut(operation)),
  );
}

/** Whether no branch changes anything. Such transactions need not go through the log. */
export function isReadOnly(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (operation) => operation.type === 'range' || (operation.type === 'txn' && isReadOnly(operation)),
  );
}

/** Whether all reads of the transaction may be stale. */
export function isSerializable(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (operation) =>
      (operation.type === 'range' && operation.serializable === true) ||
      (operation.type === 'txn' && isSerializable(operation)),
  );
}
