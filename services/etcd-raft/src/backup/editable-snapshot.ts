import { BytesError, type KeyValue, type Operation, prefixEnd, StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';
import { BoltError } from '../bolt/format.js';
import { type LoadOptions, loadState, type SnapshotSource } from '../bolt/load-state.js';
import { saveState } from '../bolt/save-state.js';
import { appendHash } from '../bolt/with-hash.js';
import { noMember } from '../state/members.js';
import type { StoreState } from '../state/state-machine.js';

const encoder = new TextEncoder();

/**
 * An etcd snapshot file loaded into memory, so that its keys can be read, edited and written to a new
 * snapshot.
 */
export class EditableSnapshot {
  /** The revision of the snapshot. */
  readonly revision: number;
  readonly #world: World;
  readonly #state: StoreState;

  private constructor(world: World, state: StoreState) {
    this.#world = world;
    this.#state = state;
    this.revision = state.store.revision;
  }

  /** Rejects with BoltError if the file is damaged. */
  static async load(world: World, file: SnapshotSource): Promise<EditableSnapshot> {
    const options: LoadOptions = {
      skipHashCheck: false,
      clusterId: noMember,
      timers: world.timers,
      nowMs: () => world.clock.monotonicMs(),
    };
    try {
      const { state } = await loadState(file, options);
      // Clear the old members' alarms. A new member raises the alarm again if the cause remains.
      state.alarms.deactivate(noMember, 'none');
      return new EditableSnapshot(world, state);
    } catch (error) {
      if (!(error instanceof BytesError || error instanceof RangeError)) throw error;
      throw new BoltError(`${file.path} is damaged: ${error.message}`);
    }
  }

  list(prefix: string): readonly KeyValue[] {
    const key = encoder.encode(prefix);
    const result = this.#state.store.range({ key, rangeEnd: prefixEnd(key) });
    if (result instanceof StoreError) throw result;
    return result.kvs;
  }

  put(key: string, value: string): void {
    this.#apply({ type: 'put', key: encoder.encode(key), value: encoder.encode(value) });
  }

  delete(key: string): void {
    this.#apply({ type: 'deleteRange', key: encoder.encode(key) });
  }

  /** Yields a file like that of `etcdctl snapshot save`. */
  async *snapshot(): AsyncGenerator<Uint8Array> {
    const yieldToEventLoop = () =>
      new Promise<void>((resolve) => void this.#world.timers.setImmediate(resolve));
    this.#state.finishBatch(0);
    yield* appendHash((await saveState(this.#state, yieldToEventLoop)).chunks);
  }

  #apply(operation: Operation): void {
    const result = this.#state.store.txn({ compare: [], success: [operation], failure: [] }, undefined);
    if (result instanceof StoreError) throw result;
  }
}
