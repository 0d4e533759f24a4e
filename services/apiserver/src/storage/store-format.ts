import { downgradeErrorMessage, encodeFormatRecord, kubernetesMinorInRecord } from '@kubelab/api';
import type { Store } from '@kubelab/store';
import { bytesOf, internalPrefix } from './keys.js';

const key = bytesOf(`${internalPrefix}/format`);

export class DowngradeError extends Error {}

/**
 * Writes the storage format and the Kubernetes minor version (`serverMinor`) to the store, if the store has
 * no such record yet or records a lower version. Returns whether this call wrote the record. `recordRevision`
 * is the record's expected revision, or 0 if no record is expected. Rejects with NewerFormatError if a newer
 * release of kubelab has written to the store, and with DowngradeError if the store has a higher version.
 */
export async function ensureStoreFormat(
  store: Store,
  serverMinor: number,
  recordRevision = 0,
): Promise<boolean> {
  const { succeeded, responses } = await store.txn({
    compare: [{ key, target: 'modRevision', result: 'equal', number: recordRevision }],
    success: [{ type: 'put', key, value: bytesOf(encodeFormatRecord(serverMinor)) }],
    failure: [{ type: 'range', key }],
  });
  const [response] = responses;
  const record = response?.type === 'range' ? response.kvs[0] : undefined;
  if (succeeded || record === undefined) return succeeded;
  const storedMinor = kubernetesMinorInRecord('the store', record.value);
  const reason = downgradeErrorMessage({ stored: storedMinor, wanted: serverMinor });
  if (reason !== undefined) throw new DowngradeError(reason);
  return storedMinor < serverMinor && ensureStoreFormat(store, serverMinor, record.modRevision);
}
