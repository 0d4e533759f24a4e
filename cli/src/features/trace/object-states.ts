// Reconstructs the past states of an object for `kubelab trace`, from history-0's records and from etcd's old
// revisions.

import { isObject, type KubeObject } from '@kubelab/api';
import type { Change, ChangeRecord, ObjectRevisions } from '@kubelab/history/changes';
import { type KeyValue, type Store, StoreError } from '@kubelab/store';
import type { Traceparent } from '@kubelab/telemetry';
import { withQueryTimeout } from '@kubelab/wire';
import type { World } from '@kubelab/world';

/** Limit of revisions that are read from the store, starting with the latest. */
const etcdReadsMax = 50;
/** No further revisions are read after this time. Each read can be slow on a busy store. */
const readingMsMax = 10_000;

/** One state of an object. */
export interface StoredState {
  readonly revision: number;
  /** The store's count of writes since the creation; 0 for a deletion. Null if writes are missing. */
  readonly version: number | null;
  readonly object: Partial<KubeObject>;
  /** The trace of the write that created this state. */
  readonly trace: Traceparent | undefined;
  /** The change as an apiserver reported it to history-0. Absent if the state was read from etcd. */
  readonly change?: Change | undefined;
  /** Writes between the previous state and this one are missing. */
  readonly followsGap?: boolean | undefined;
}

/** Reads current and past revisions of one key from etcd. */
export class KeyRevisionReader {
  /** Why the last read has returned nothing. */
  problem: string | undefined;
  readonly #store: Pick<Store, 'range'>;
  readonly #key: Uint8Array;
  readonly #world: World;
  #hasTimedOut = false;
  readonly #untilMs: number;

  constructor(store: Pick<Store, 'range'>, key: string, world: World) {
    this.#store = store;
    this.#key = Buffer.from(key);
    this.#world = world;
    this.#untilMs = world.clock.monotonicMs() + readingMsMax;
  }

  /** Returns null if the key did not exist, and undefined if that is unknown. */
  async read(revision?: number): Promise<KeyValue | null | undefined> {
    if (this.#hasTimedOut) return undefined;
    if (this.#world.clock.monotonicMs() > this.#untilMs) {
      this.problem = 'earlier revisions were not read, because etcd is responding slowly';
      return undefined;
    }
    try {
      const request = { key: this.#key, ...(revision === undefined ? {} : { revision }) };
      const result = await withQueryTimeout(this.#world, (signal) => this.#store.range(request, { signal }));
      if ('value' in result) return result.value.kvs[0] ?? null;
      this.#hasTimedOut = true;
      this.problem = 'etcd is not responding';
      return undefined;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.problem =
        error.code === 'compacted'
          ? 'earlier revisions were removed by etcd compaction'
          : `etcd is not responding: ${error.message}`;
      return undefined;
    }
  }
}

/** One link in the chain of an object's revisions: a single write, or a series of heartbeat writes. */
interface RevisionLink {
  readonly revision: number;
  /**
   * The revision that this write replaced; 0 for a creation. It is `renewal` if history-0 recorded no
   * predecessor, which does not count as a gap.
   */
  readonly previousRevision: number | 'unknown' | 'renewal';
  version: number | null;
  readonly record?: ChangeRecord;
  readonly kv?: KeyValue;
}

export interface Sources {
  /** The revisions that history-0 has stored. */
  readonly recordedRevisions: ObjectRevisions;
  /** The result of `store.read()`. */
  readonly currentEntry: KeyValue | null | undefined;
  readonly store: Pick<KeyRevisionReader, 'read' | 'problem'> | undefined;
}

export interface ObjectStates {
  readonly states: readonly StoredState[];
  /** Why earlier states are missing. */
  readonly before: string | undefined;
  /** A note that later states are missing. */
  readonly after: string | undefined;
}

/** Returns the states that history-0 has recorded, and fills the gaps from etcd. */
export async function reconstructStates(sources: Sources): Promise<ObjectStates> {
  const revisionChain = await buildRevisionChain(sources);
  inferVersions(revisionChain);
  const states: StoredState[] = [];
  let followsGap = false;
  for (const [index, link] of revisionChain.entries()) {
    followsGap ||= index > 0 && !directlyFollows(link, revisionChain[index - 1]);
    if (link.record?.heartbeats !== undefined) continue;
    states.push({ ...stateOf(link), followsGap: followsGap && states.length > 0 });
    followsGap = false;
  }
  const isDeletionMissing = sources.currentEntry === null && states.at(-1)?.change?.type !== 'deleted';
  const trailingGapNote = followsGap ? 'later writes are missing' : undefined;
  return {
    states,
    before: states[0]?.version === 1 ? undefined : missingHistoryReason(sources),
    after: isDeletionMissing
      ? 'the object no longer exists, but no apiserver has reported its deletion'
      : trailingGapNote,
  };
}

/** Reports whether history-0 has recorded the object's latest write in etcd. */
export function isUpToDate({ records }: ObjectRevisions, current: Sources['currentEntry']): boolean {
  const lastRecord = records.at(-1);
  if (current === undefined) return true;
  if (current === null) return lastRecord?.type === 'deleted';
  return (
    lastRecord !== undefined &&
    (lastRecord.previous === undefined || lastRecord.revision >= current.modRevision)
  );
}

function missingHistoryReason({ recordedRevisions, store }: Sources): string {
  if (recordedRevisions.hasOlder) return 'only the latest revisions are shown';
  if (recordedRevisions.records.length > 0) return 'earlier revisions are no longer stored';
  return store?.problem ?? `only the latest ${etcdReadsMax} revisions are shown`;
}

async function buildRevisionChain({
  recordedRevisions,
  currentEntry,
  store,
}: Sources): Promise<RevisionLink[]> {
  const revisionChain = recordedRevisions.records.map((record): RevisionLink => {
    const version = { created: 1, updated: null, deleted: 0 }[record.type];
    const previousRevision = record.type === 'created' ? 0 : (record.previous ?? 'renewal');
    return { revision: record.revision, previousRevision, version, record };
  });
  // The store is not read for Leases, because their many renewals would bury the real changes.
  if (
    store === undefined ||
    currentEntry === undefined ||
    recordedRevisions.records[0]?.resource === 'leases'
  )
    return revisionChain;
  let remainingReads = etcdReadsMax;
  /**
   * Inserts the revision `newestEntry` and its predecessors from etcd, until it reaches a revision that is
   * already in `revisionChain`.
   */
  const insertFromEtcd = async (newestEntry: KeyValue | null | undefined, index: number) => {
    for (let kv = newestEntry; kv && remainingReads > 0; remainingReads -= 1) {
      const { modRevision: revision, version } = kv;
      const existingLink = revisionChain.findLast((link) => link.revision === revision);
      if (existingLink !== undefined) {
        existingLink.version = version;
        return;
      }
      const earlierEntry: KeyValue | null | undefined = version === 1 ? null : await store.read(revision - 1);
      const previousRevision = earlierEntry === null ? 0 : (earlierEntry?.modRevision ?? 'unknown');
      revisionChain.splice(index, 0, { revision, previousRevision, version, kv });
      kv = earlierEntry;
    }
  };
  const recordedLinks = [...revisionChain];
  await insertFromEtcd(
    currentEntry,
    revisionChain.findLastIndex(({ revision }) => revision < (currentEntry?.modRevision ?? 0)) + 1,
  );
  for (const [index, link] of [...recordedLinks.entries()].reverse()) {
    const hasGapBefore =
      index > 0 ? !directlyFollows(link, recordedLinks[index - 1]) : !recordedRevisions.hasOlder;
    if (hasGapBefore && typeof link.previousRevision === 'number' && link.previousRevision > 0)
      await insertFromEtcd(await store.read(link.previousRevision), revisionChain.indexOf(link));
  }
  return revisionChain;
}

function directlyFollows(
  { previousRevision }: RevisionLink,
  previousLink: RevisionLink | undefined,
): boolean {
  if (previousRevision === 0) return previousLink?.version === 0;
  return previousRevision === 'renewal' || previousRevision === previousLink?.revision;
}

/** Fills in unknown versions, by counting writes forwards and backwards from the known ones. */
function inferVersions(revisionChain: readonly RevisionLink[]): void {
  const pairs = revisionChain.flatMap((link, index) => {
    const previousLink = revisionChain[index - 1];
    return link.previousRevision === previousLink?.revision
      ? [{ before: previousLink, link, writes: link.record?.heartbeats ?? 1 }]
      : [];
  });
  for (const { before: previousLink, link, writes } of pairs)
    if (previousLink.version) link.version ??= previousLink.version + writes;
  for (const { before: previousLink, link, writes } of pairs.reverse())
    if (link.version) previousLink.version ??= link.version - writes;
}

function stateOf({ revision, version, record, kv }: RevisionLink): StoredState {
  if (record !== undefined) {
    const { object = {}, ...change } = record;
    return { revision, version, object, trace: change.trace, change };
  }
  const object: unknown = JSON.parse(Buffer.from(kv?.value ?? []).toString());
  if (!isObject(object)) throw new Error('the stored value is not an object');
  return { revision, version, object, trace: kv?.trace };
}
