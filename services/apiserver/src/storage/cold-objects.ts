import { StoredObject } from './stored-object.js';
import type { WatchCache } from './watch-cache.js';

export const compressEveryMs = 1_000;
/** Smaller blocks compress badly. */
const blockBytesMin = 32 * 1024;
/**
 * The most JSON that one call compresses, because compression blocks the event loop. Later calls handle the
 * remaining objects.
 */
const bytesPerCallMax = 2 ** 20;

/**
 * Saves memory by compressing the rarely read objects of each watch cache into one block. Called every
 * `compressEveryMs`.
 */
export function compressColdObjects(caches: Iterable<Pick<WatchCache, 'coldObjects'>>): void {
  let bytesLeft = bytesPerCallMax;
  for (const cache of caches) {
    const block: StoredObject[] = [];
    let blockBytes = 0;
    for (const stored of cache.coldObjects()) {
      if (blockBytes >= bytesLeft) break;
      block.push(stored);
      blockBytes += stored.sizeBytes;
    }
    if (blockBytes < blockBytesMin) continue;
    StoredObject.compress(block);
    bytesLeft -= blockBytes;
  }
}
