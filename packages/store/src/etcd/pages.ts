import { type KeyValue, type RangeRequest, type RangeResponse, StoreError } from '../contract.js';

/** Keys per request. A response of this size blocks neither etcd nor this process for long. */
const keysPerPage = 10_000;
/**
 * If a compaction removes the revision between two pages, the read starts again at the current
 * revision, up to this many times in all.
 */
const attemptsMax = 3;

/**
 * Reads a range page by page, and returns it as one response of one revision. Paging needs ascending key
 * order, so ranges with another order, and serializable reads, are sent as one request.
 */
export async function readInPages(
  request: RangeRequest,
  readRange: (request: RangeRequest) => Promise<RangeResponse>,
): Promise<RangeResponse> {
  if (!canPage(request)) return readRange(request);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readAllPages(request, readRange);
    } catch (error) {
      const canRetry =
        error instanceof StoreError && error.code === 'compacted' && (request.revision ?? 0) === 0;
      if (!canRetry || attempt === attemptsMax) throw error;
    }
  }
}

async function readAllPages(
  request: RangeRequest,
  readRange: (request: RangeRequest) => Promise<RangeResponse>,
): Promise<RangeResponse> {
  const keysMax = (request.limit ?? 0) === 0 ? Number.POSITIVE_INFINITY : (request.limit ?? 0);
  const limit = Math.min(keysMax, keysPerPage);
  const firstPage = await readRange({ ...request, limit });
  const revision = (request.revision ?? 0) === 0 ? firstPage.header.revision : request.revision;
  const pages: (readonly KeyValue[])[] = [firstPage.kvs];
  let receivedCount = firstPage.kvs.length;
  let { more } = firstPage;
  while (more && receivedCount < keysMax) {
    const lastKeyValue = pages.at(-1)?.at(-1);
    if (lastKeyValue === undefined) break;
    const key = keyAfter(lastKeyValue.key);
    const page = await readRange({
      ...request,
      key,
      revision,
      limit: Math.min(keysMax - receivedCount, keysPerPage),
    });
    pages.push(page.kvs);
    receivedCount += page.kvs.length;
    more = page.more;
  }
  return { ...firstPage, kvs: pages.length === 1 ? firstPage.kvs : pages.flat(), more };
}

function canPage(request: RangeRequest): boolean {
  const { sortTarget = 'key', sortOrder = 'none', rangeEnd, countOnly, serializable } = request;
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = request;
  if (rangeEnd === undefined || countOnly === true || serializable === true) return false;
  if (minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0) return false;
  return sortTarget === 'key' && sortOrder !== 'descend';
}

/** The smallest key greater than `key`. */
function keyAfter(key: Uint8Array): Uint8Array {
  const nextKey = new Uint8Array(key.byteLength + 1);
  nextKey.set(key);
  return nextKey;
}
