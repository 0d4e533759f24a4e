import { statusErrors } from '@kubelab/api';
import { StoreError } from '@kubelab/store';
import { UndecodableError } from './stored-object.js';

export function hasUnknownOutcome(error: unknown): boolean {
  return error instanceof StoreError && error.mayHaveExecuted;
}

export async function withStatusErrors<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw asStatus(error);
  }
}

/** Translates errors of the store to Kubernetes' Status errors. */
export function asStatus(error: unknown): unknown {
  if (error instanceof UndecodableError) return statusErrors.internal(error.message);
  if (!(error instanceof StoreError)) return error;
  switch (error.code) {
    case 'compacted':
      return statusErrors.expired('The resourceVersion for the provided list is too old.');
    case 'requestTooLarge':
      return statusErrors.tooLarge(1.5 * 2 ** 20);
    case 'tooManyRequests':
      return statusErrors.tooManyRequests('the store has too many requests; try again', 1);
    case 'timeout':
      return statusErrors.timeout(`request did not complete within the allotted time: ${error.message}`, 1);
    case 'noLeader':
    case 'unavailable':
      return statusErrors.serviceUnavailable(`the store is not available: ${error.message}`);
    default:
      return statusErrors.internal(error.message);
  }
}
