import type { StoreError } from './contract.js';
import { storeError } from './errors.js';

/** Retry settings shared by the etcd-raft client and the etcd client. */
export const retryDelayMinMs = 5;
export const retryDelayMaxMs = 250;
export const deadlineMsDefault = 10_000;

/** A write that may have been executed is not retried. */
export function mayRetry(error: StoreError, isWrite: boolean): boolean {
  if (error.retryable) return true;
  return (error.code === 'unavailable' || error.code === 'timeout') && !(isWrite && error.mayHaveExecuted);
}

/** Returns the error for a call whose deadline leaves no time for another attempt. */
export function deadlineError(cause: StoreError): StoreError {
  return storeError('timeout', { detail: cause.message, mayHaveExecuted: cause.mayHaveExecuted, cause });
}
