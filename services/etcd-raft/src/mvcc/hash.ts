import { crc32c } from './crc32c.js';
import { keyValueSize, revisionKeySize, writeKeyValue, writeRevisionKey } from './key-value.js';
import type { Version } from './version.js';

/**
 * Input of etcd's HashKV: a CRC-32C over the word "key", followed by each version's key and value as they are
 * in etcd's own database (key-value.ts), in the order of revisions.
 */
export interface HashedVersions {
  /** All stored key versions in the order of their revisions, as segments of the version log. */
  readonly segments: readonly (readonly Version[])[];
  readonly isIncluded: (version: Version) => boolean;
  /** Returns the stored bytes of a version: its key, followed by its value. */
  readonly readBody: (version: Version) => Uint8Array;
}

/**
 * Selects the versions that the hash at `revision` covers. Of the versions up to the compacted revision, the
 * hash includes only those that still define the state of a key at `revision`; so it does not matter how many
 * compacted versions a member has already freed. If no key exists at `revision` (`isEmpty`), etcd hashes all
 * versions that it stores, so the filter then accepts every version that survives the compaction.
 */
export function createHashFilter(options: {
  readonly revision: number;
  readonly compactRevision: number;
  readonly isEmpty: boolean;
}): (version: Version) => boolean {
  const { revision, compactRevision, isEmpty } = options;
  return (version) => {
    if (version.main > revision) return false;
    if (version.main > compactRevision) return true;
    if (isEmpty) return !version.isCompactedAt(compactRevision);
    return !version.deleted && !version.isSupersededAt(revision);
  };
}

/**
 * Computes the hash. Yields after each segment of the version log, so that the caller can let other work run.
 */
export function* hashVersions({
  segments,
  isIncluded,
  readBody,
}: HashedVersions): Generator<void, number, undefined> {
  let crc = crc32c(Buffer.from('key'));
  let scratch = Buffer.allocUnsafe(4096);
  for (const segment of segments) {
    for (const version of segment) {
      if (!isIncluded(version)) continue;
      const keyBytes = revisionKeySize(version);
      const entryBytes = keyBytes + keyValueSize(version);
      if (scratch.byteLength < entryBytes) scratch = Buffer.allocUnsafe(2 * entryBytes);
      writeRevisionKey(scratch, 0, version);
      writeKeyValue(scratch, keyBytes, version, readBody(version));
      crc = crc32c(scratch.subarray(0, entryBytes), crc);
    }
    yield;
  }
  return crc;
}

/**
 * Extends a hash with the store's metadata, such as leases and users. etcd stores different metadata, so the
 * result differs from etcd's.
 */
export function hashMeta(seed: number, meta: readonly (readonly [string, Uint8Array])[]): number {
  let crc = seed;
  for (const [key, value] of meta) crc = crc32c(value, crc32c(Buffer.from(key), crc));
  return crc;
}
