import { createHash } from 'node:crypto';
import type { ApiFault, DesiredFault } from '@kubelab/chaos';
import { type Operation, type Store, StoreError, type TxnResponse } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import { bytesOf, internalPrefix } from '../storage/keys.js';

/**
 * Counts the requests that match an injected fault, across all apiservers and their restarts, so that `skip`
 * and `count` apply cluster-wide. The count is the version of a key in the store, which each write
 * increments.
 */
export class SharedCount {
  readonly #store: Store;
  readonly #log: Logger;
  readonly #key: string;

  constructor(store: Store, log: Logger, { id, fault }: DesiredFault<ApiFault>) {
    this.#store = store;
    this.#log = log;
    // The key includes a hash of the fault, because a restored backup may contain the count of another
    // cluster's fault with this id.
    const hash = createHash('sha256').update(JSON.stringify(fault)).digest('hex').slice(0, 8);
    this.#key = `${internalPrefix}/faults/${id}-${hash}`;
  }

  /**
   * Increments the counter and returns its new value, starting at 1. Undefined if the store does not respond.
   */
  async increment(): Promise<number | undefined> {
    const txnResponse = await this.#write({
      type: 'put',
      key: bytesOf(this.#key),
      value: bytesOf('{}'),
      prevKv: true,
    });
    const response = txnResponse?.responses[0];
    return response?.type === 'put' ? (response.prevKv?.version ?? 0) + 1 : undefined;
  }

  async remove(): Promise<void> {
    await this.#write({ type: 'deleteRange', key: bytesOf(this.#key) });
  }

  async #write(operation: Operation): Promise<TxnResponse | undefined> {
    try {
      return await this.#store.txn({ compare: [], success: [operation], failure: [] });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#log.warn({ key: this.#key, error }, "the count of a fault's matches could not be written");
      return undefined;
    }
  }
}
