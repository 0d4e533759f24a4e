import { compareKeys, type KeyValue, type RangeRequest } from '@kubelab/store';
import { type KeyIndex, nameRange } from './key-index.js';
import { keyName, type Version, withoutValue } from './version.js';

export interface RangeResult {
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly count: number;
}

/**
 * Executes an etcd Range request against the key index at `revision`. As in etcd, `count` includes all keys
 * of the range, ignoring `limit` and filters such as `minModRevision`. With countOnly, no keys are returned
 * and `more` is false.
 */
export function readRange(
  index: KeyIndex,
  request: RangeRequest,
  revision: number,
  toKv: (version: Version) => KeyValue,
): RangeResult {
  const range = nameRange(request);
  if (range === undefined) return readKey(index, request, revision, toKv);
  if (request.countOnly === true) return { kvs: [], more: false, count: index.count(range, revision) };
  const limit = request.limit === undefined || request.limit <= 0 ? Number.POSITIVE_INFINITY : request.limit;
  const { sortTarget = 'key', sortOrder = 'none' } = request;
  const inKeyOrder = sortTarget === 'key' && sortOrder !== 'descend';
  const matchesFilter = createRevisionFilter(request);
  // One key beyond the limit is enough to set `more`.
  const matchesMax = inKeyOrder ? limit + 1 : Number.POSITIVE_INFINITY;
  const matches: Version[] = [];
  let visitedCount = 0;
  index.visit(range, revision, (version) => {
    visitedCount += 1;
    if (matchesFilter === undefined || matchesFilter(version)) matches.push(version);
    return matches.length < matchesMax;
  });
  const count = matches.length < matchesMax ? visitedCount : index.count(range, revision);
  const sortedMatches = inKeyOrder ? matches : sortVersions(matches, request, toKv);
  const kvs: KeyValue[] = [];
  for (const version of sortedMatches) {
    if (kvs.length >= limit) break;
    kvs.push(request.keysOnly === true ? withoutValue(toKv(version)) : toKv(version));
  }
  return { kvs, more: matches.length > limit, count };
}

function readKey(
  index: KeyIndex,
  request: RangeRequest,
  revision: number,
  toKv: (version: Version) => KeyValue,
): RangeResult {
  const version = index.versionAt(keyName(request.key), revision);
  if (version === undefined) return { kvs: [], more: false, count: 0 };
  if (request.countOnly === true || createRevisionFilter(request)?.(version) === false)
    return { kvs: [], more: false, count: 1 };
  const kv = toKv(version);
  return { kvs: [request.keysOnly === true ? withoutValue(kv) : kv], more: false, count: 1 };
}

/** Returns undefined if the request has no revision filter. */
function createRevisionFilter(request: RangeRequest): ((version: Version) => boolean) | undefined {
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = request;
  if (minModRevision === 0 && maxModRevision === 0 && minCreateRevision === 0 && maxCreateRevision === 0)
    return undefined;
  return ({ main, createRevision }) =>
    main >= minModRevision &&
    createRevision >= minCreateRevision &&
    (maxModRevision === 0 || main <= maxModRevision) &&
    (maxCreateRevision === 0 || createRevision <= maxCreateRevision);
}

/**
 * Sorts by the request's `sortTarget`; ties stay in key order. As in etcd, the default order is ascending.
 * For the target `key`, this is only called for descending order.
 */
function sortVersions(
  matches: readonly Version[],
  request: RangeRequest,
  toKv: (version: Version) => KeyValue,
): readonly Version[] {
  const sign = request.sortOrder === 'descend' ? -1 : 1;
  switch (request.sortTarget) {
    case 'version':
      return matches.toSorted((a, b) => sign * (a.version - b.version));
    case 'createRevision':
      return matches.toSorted((a, b) => sign * (a.createRevision - b.createRevision));
    case 'modRevision':
      return matches.toSorted((a, b) => sign * (a.main - b.main));
    case 'value': {
      const entries = matches.map((version) => ({ version, value: toKv(version).value }));
      entries.sort((a, b) => sign * compareKeys(a.value, b.value));
      return entries.map(({ version }) => version);
    }
    default:
      return matches.toReversed();
  }
}
