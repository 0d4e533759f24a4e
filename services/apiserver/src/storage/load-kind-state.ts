import type { KindInfo } from '@kubelab/api';
import { prefixEnd, type Store } from '@kubelab/store';
import type { World } from '@kubelab/world';
import { bytesOf, collectionPrefixText, keyAfter } from './keys.js';
import { readRangePage } from './range-page.js';
import { type StoredObject, tryDecode, type UndecodableError } from './stored-object.js';
import { type EventLoop, TimeSlice } from './time-slice.js';
import { convertValues } from './version-conversion.js';

/** Number of objects per read, so that loading a large kind does not block the event loop. */
const pageSize = 500;

/** All values of one kind at `revision`. */
export interface LoadedState {
  readonly objects: readonly (StoredObject | UndecodableError)[];
  readonly revision: number;
}

/**
 * Loads all objects of a kind from etcd at one revision, page by page, to fill its watch cache. Returns
 * undefined if the load is cancelled.
 */
export async function loadKindState(
  world: World,
  store: Store,
  kind: KindInfo,
  isCancelled: () => boolean,
): Promise<LoadedState | undefined> {
  const prefix = collectionPrefixText(kind);
  const rangeEnd = prefixEnd(bytesOf(prefix));
  const objects: (StoredObject | UndecodableError)[] = [];
  let key = bytesOf(prefix);
  let [revision, limit] = [0, pageSize];
  const timeSlice = new TimeSlice(eventLoopOf(world));
  for (;;) {
    const { kvs, more, header, ...page } = await readRangePage(store, { key, rangeEnd, limit, revision });
    limit = page.limit;
    if (isCancelled()) return undefined;
    if (revision === 0) revision = header.revision;
    for (const kv of await convertValues(kind, kvs)) {
      objects.push(tryDecode(kind, kv));
      if (timeSlice.isUsedUp) await timeSlice.pause();
    }
    if (isCancelled()) return undefined;
    const lastEntry = kvs.at(-1);
    if (!more || lastEntry === undefined) return { objects, revision };
    key = keyAfter(lastEntry.key);
    await timeSlice.pause();
  }
}

function eventLoopOf({ timers, clock }: World): EventLoop {
  return {
    yieldToEventLoop: () => new Promise((resolve) => timers.setImmediate(resolve)),
    monotonicMs: () => clock.monotonicMs(),
  };
}
