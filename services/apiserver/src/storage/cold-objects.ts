import { StoredObject } from './stored-object.js';
import type { WatchCache } from './watch-cache.js';

export const packEveryMs = 1_000;
/** Smaller blocks compress badly. */
const blockBytesMin = 32 * 1024;
/** Limit of the JSON that one call packs, because requests wait meanwhile. The rest waits for later calls. */
const bytesPerCallMax = 2 ** 20;

/** Compresses the rarely read objects of each cache into a block. */
export function packColdObjects(caches: Iterable<Pick<WatchCache, 'coldObjects'>>): void {
  let bytesLeft = bytesPerCallMax;
  for (const cache of caches) {
    const block: StoredObject[] = [];
    let bytes = 0;
    for (const stored of cache.coldObjects()) {
      if (bytes >= bytesLeft) break;
      block.push(stored);
      bytes += stored.bytes;
    }
    if (bytes < blockBytesMin) continue;
    StoredObject.pack(block);
    bytesLeft -= bytes;
  }
}
