import { revisionKeySize, writeRevisionKey } from '../mvcc/key-value.js';
import type { StoreView } from '../mvcc/mvcc-store.js';
import type { Version } from '../mvcc/version.js';
import { rootName } from '../state/auth.js';
import type { StoreState } from '../state/state-machine.js';
import {
  alarmCodec,
  authKeys,
  bucketNames,
  clusterVersion,
  leaseCodec,
  metaKeys,
  roleCodec,
  userCodec,
} from './etcd-buckets.js';
import { encodeRevisionKey, tracedKeyValueBytes, writeTracedKeyValue } from './key-value.js';
import type { BoltBucket, EntryBatch } from './layout.js';
import { planBolt, writeBolt } from './writer.js';

/** Number of entries to process per turn of the event loop. */
const batchLength = 2048;

export interface SavedState {
  readonly bytes: number;
  /** The caller must read the chunks to the end or call return(): until then compaction frees nothing. */
  readonly chunks: AsyncIterableIterator<Uint8Array>;
}

/**
 * Encodes the current state as an etcd database, without the hash at its end. Later changes of the state do
 * not affect the result. It needs memory for one chunk, and about 40 bytes per page.
 */
export async function saveState(
  state: StoreState,
  yieldToEventLoop: () => Promise<void>,
): Promise<SavedState> {
  const view = state.store.openView();
  try {
    const plan = await planBolt(buildBuckets(state, view), yieldToEventLoop);
    return { bytes: plan.bytes, chunks: releasingIterator(writeBolt(plan), view.release, yieldToEventLoop) };
  } catch (error) {
    view.release();
    throw error;
  }
}

/**
 * Yields one chunk per turn of the event loop, and calls `release` at the end. This is not an async
 * generator, because a generator that is closed before its first step would not call `release`.
 */
function releasingIterator(
  chunks: Generator<Uint8Array, void, undefined>,
  release: () => void,
  yieldToEventLoop: () => Promise<void>,
): AsyncIterableIterator<Uint8Array> {
  const finish = () => {
    release();
    return { done: true as const, value: undefined };
  };
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: async () => {
      await yieldToEventLoop();
      try {
        const result = chunks.next();
        return result.done === true ? finish() : result;
      } catch (error) {
        finish();
        throw error;
      }
    },
    return: async () => {
      chunks.return();
      return finish();
    },
  };
}

function buildBuckets(state: StoreState, view: StoreView): readonly BoltBucket[] {
  const { compactRevision, appliedIndex } = view.state;
  const compactionKeys =
    compactRevision === 0 ? [] : [metaKeys.scheduledCompaction, metaKeys.finishedCompaction];
  const { auth } = state;
  return [
    { name: bucketNames.keys, batches: view.segments.map((segment) => new VersionBatch(segment, view)) },
    buildBucket(bucketNames.meta, [
      [metaKeys.consistentIndex, encodeUint64(BigInt(appliedIndex))],
      ...compactionKeys.map((key) => [key, encodeRevisionKey(compactRevision)] as const),
    ]),
    buildBucket(bucketNames.leases, leaseEntries(state)),
    buildBucket(
      bucketNames.alarms,
      state.alarms.list().map((alarm) => [alarmCodec.encode(alarm), noBytes]),
    ),
    buildBucket(bucketNames.auth, [
      [authKeys.enabled, Buffer.of(auth.enabled ? 1 : 0)],
      [authKeys.revision, encodeUint64(BigInt(auth.revision))],
    ]),
    buildBucket(bucketNames.users, userEntries(state)),
    buildBucket(bucketNames.roles, roleEntries(state)),
    buildBucket(bucketNames.members, memberEntries(state)),
    buildBucket(bucketNames.removedMembers, []),
    buildBucket(bucketNames.cluster, [['clusterVersion', Buffer.from(clusterVersion)]]),
  ];
}

type Entry = readonly [key: string | Uint8Array, value: Uint8Array];

const noBytes = new Uint8Array(0);

function leaseEntries({ lessor }: StoreState): readonly Entry[] {
  return lessor.ids().map((id) => {
    const { ttl, remainingTtl } = lessor.get(id) ?? { ttl: 0, remainingTtl: 0 };
    return [encodeUint64(id), leaseCodec.encode({ id, ttl, remainingTtl })];
  });
}

function userEntries({ auth }: StoreState): readonly Entry[] {
  return auth.userNames().map((name) => {
    const { passwordHash = '', roles = [] } = auth.getUser(name) ?? {};
    const options = { noPassword: passwordHash === '' };
    return [name, userCodec.encode({ name, password: passwordHash, roles, options })];
  });
}

/** The role root allows everything, so its permissions are not written. */
function roleEntries({ auth }: StoreState): readonly Entry[] {
  return auth.roleNames().map((name) => {
    const permissions = name === rootName ? [] : (auth.getRole(name)?.permissions ?? []);
    return [name, roleCodec.encode({ name, permissions })];
  });
}

/** The member list is written only for information, because a restored cluster gets new members. */
function memberEntries(state: StoreState): readonly Entry[] {
  return state.members.list.map(({ id, name, peerUrls, clientUrls, isLearner }) => {
    const numericId = BigInt(`0x${id}`);
    const otherFields = {
      peerURLs: peerUrls,
      ...(isLearner ? { isLearner } : {}),
      name,
      clientURLs: clientUrls,
    };
    // Write the id by hand, because it is too large for JSON.stringify() to write exactly.
    return [
      numericId.toString(16),
      Buffer.from(`{"id":${numericId},${JSON.stringify(otherFields).slice(1)}`),
    ];
  });
}

function encodeUint64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value));
  return bytes;
}

export function buildBucket(name: string, entries: readonly Entry[]): BoltBucket {
  const sortedEntries = entries
    .map(([key, value]) => [typeof key === 'string' ? Buffer.from(key) : key, value] as const)
    .sort(([a], [b]) => Buffer.compare(a, b));
  const batches: EntryBatch[] = [];
  for (let index = 0; index < sortedEntries.length; index += batchLength)
    batches.push(entryBatch(sortedEntries.slice(index, index + batchLength)));
  return { name, batches };
}

function entryBatch(entries: readonly (readonly [Uint8Array, Uint8Array])[]): EntryBatch {
  const bytesOf = (index: number, part: 0 | 1) => entries[index]?.[part] ?? noBytes;
  return {
    length: entries.length,
    keyBytes: (index) => bytesOf(index, 0).byteLength,
    valueBytes: (index) => bytesOf(index, 1).byteLength,
    write: (index, target, offset) => {
      const key = bytesOf(index, 0);
      target.set(key, offset);
      target.set(bytesOf(index, 1), offset + key.byteLength);
    },
  };
}

/**
 * A batch of key versions to write. It skips versions that are compacted but not yet freed, and stays the
 * same while the snapshot is written.
 */
class VersionBatch implements EntryBatch {
  readonly #allVersions: readonly Version[];
  readonly #view: StoreView;
  #cachedVersions: readonly Version[] | undefined;

  constructor(versions: readonly Version[], view: StoreView) {
    this.#allVersions = versions;
    this.#view = view;
  }

  get length(): number {
    return this.#versions.length;
  }

  keyBytes(index: number): number {
    return revisionKeySize(this.#versionAt(index));
  }

  valueBytes(index: number): number {
    return tracedKeyValueBytes(this.#versionAt(index));
  }

  write(index: number, target: Buffer, offset: number): void {
    const version = this.#versionAt(index);
    writeRevisionKey(target, offset, version);
    writeTracedKeyValue(target, offset + revisionKeySize(version), version, this.#view.readBody(version));
  }

  /** Computed only when the batch is needed, because there may be a million versions. */
  get #versions(): readonly Version[] {
    this.#cachedVersions ??= this.#dropCompacted();
    return this.#cachedVersions;
  }

  #dropCompacted(): readonly Version[] {
    const { compactRevision } = this.#view.state;
    const isCompacted = (version: Version) => version.isCompactedAt(compactRevision);
    return this.#allVersions.some(isCompacted)
      ? this.#allVersions.filter((version) => !isCompacted(version))
      : this.#allVersions;
  }

  #versionAt(index: number): Version {
    const version = this.#versions[index];
    if (version === undefined) throw new RangeError(`no version ${index} of ${this.#versions.length}`);
    return version;
  }
}
