import type { KeyValue } from '@kubelab/store';
import type { WrittenValue } from './stored-json.js';

/**
 * Limit of entries. Failed writes get no event, so their entries stay until the map is full and is emptied.
 */
const writesMax = 256;
/** Larger values are not kept, because leftover entries would hold too much memory. */
const valueBytesMax = 8 * 1024;

/**
 * The values of one kind that this server has sent to the store, and whose watch events have not arrived yet.
 * When the event arrives, the watch cache reuses the JSON that was written.
 */
export class PendingWrites {
  readonly #byKey = new Map<string, WrittenValue>();

  add(key: string, value: WrittenValue): void {
    if (value.bytes.byteLength > valueBytesMax) return;
    if (this.#byKey.size >= writesMax) this.#byKey.clear();
    this.#byKey.set(key, value);
  }

  /**
   * Removes the entry for `key`. Returns its JSON if the event's value is the one that this apiserver wrote,
   * and otherwise undefined.
   */
  take(key: string, kv: KeyValue): Uint8Array | undefined {
    const pendingValue = this.#byKey.get(key);
    this.#byKey.delete(key);
    return pendingValue?.jsonOf(kv);
  }
}
