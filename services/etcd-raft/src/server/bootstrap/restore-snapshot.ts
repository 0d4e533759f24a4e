import { StoreError } from '@kubelab/store';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { loadState } from '../../bolt/load-state.js';
import type { MvccStore } from '../../mvcc/mvcc-store.js';
import { SnapshotStore } from '../../wal/snapshot-file.js';
import { claimDataDirectory, readMemberRecord } from './data-directory.js';
import { bootstrapOf, createMemberRecord, type NewClusterOptions } from './new-cluster.js';

/** A new cluster's Raft log starts at this index and term; see recovery.ts. */
const firstIndex = 1;
const firstTerm = 0;

export interface RestoreOptions extends NewClusterOptions {
  /** A file that `etcdctl snapshot save` wrote, from kubelab's store or from upstream etcd; see src/bolt. */
  readonly snapshotPath: string;
  /** Set this for a copy of an etcd member's database, which has no hash at its end. */
  readonly skipHashCheck?: boolean;
  /**
   * Like etcd's `--bump-revision` with `--mark-compacted`: adds this to the revision, and compacts there. A
   * client that has seen later revisions than the snapshot's then gets `compacted`, and reads everything
   * again.
   */
  readonly bumpRevision?: number;
  /**
   * Raises the store's revision to at least this value and rewrites every key, so that no key's revision
   * decreases. Clients that compare resourceVersions rely on that.
   */
  readonly revisionMin?: number;
  readonly dataDirectory: string;
  readonly log: Logger;
}

/**
 * Creates the data directory of one member of a new cluster from a saved state: keys with their
 * revisions, leases, users and alarms, but not the old members. Run it for each member with the same
 * snapshot before starting any of them.
 */
export async function restoreSnapshot(
  world: World,
  options: RestoreOptions,
): Promise<{ readonly revision: number; readonly usersNeedingPassword: readonly string[] }> {
  const { dataDirectory, snapshotPath, name } = options;
  if (!(name in options.initialCluster))
    throw new Error(`${name} is not in its initial cluster: add it to --initial-cluster`);
  if ((await readMemberRecord(world, dataDirectory)) !== undefined)
    throw new Error(
      `data directory ${dataDirectory} already contains an etcd member: choose another --data-dir`,
    );
  const record = createMemberRecord(options);
  const bootstrap = bootstrapOf(record);
  if (bootstrap === undefined) throw new Error('a cluster has at least one member');
  const { bumpRevision = 0, revisionMin = 0 } = options;
  const raiseRevision = (savedRevision: number) => Math.max(savedRevision + bumpRevision, revisionMin);
  const file = await world.disk.open(snapshotPath);
  const { state, usersNeedingPassword } = await loadState(file, {
    skipHashCheck: options.skipHashCheck ?? false,
    bumpRevision: bumpRevision > 0 || revisionMin > 0 ? raiseRevision : undefined,
    clusterId: record.clusterId,
    timers: world.timers,
    nowMs: () => world.clock.monotonicMs(),
  }).finally(() => file.close());
  if (revisionMin > 0) rewriteAllKeys(state.store);
  state.members.reset(bootstrap.configuration, bootstrap.context);
  state.finishBatch(firstIndex);
  const { revision } = state.store;
  await world.disk.makeDirectory(dataDirectory);
  const snapshots = new SnapshotStore(world.disk, `${dataDirectory}/snapshots`, options.log);
  const metadata = { index: firstIndex, term: firstTerm, configuration: bootstrap.configuration };
  await snapshots.write(metadata, state.snapshot());
  // Write member.json last, so that an interrupted restore does not leave a directory that looks complete.
  await claimDataDirectory(world, dataDirectory, { ...record, restored: true });
  await state.store.close('etcdserver: server stopped');
  return { revision, usersNeedingPassword };
}

/** Puts every key again with its current value, which gives it a new revision, and compacts the history. */
function rewriteAllKeys(store: MvccStore): void {
  const allKeys = store.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
  if (allKeys instanceof StoreError) throw allKeys;
  for (const { key, value, lease } of allKeys.kvs) {
    const put = { type: 'put', key, value, lease } as const;
    const result = store.txn({ compare: [], success: [put], failure: [] }, undefined);
    if (result instanceof StoreError) throw result;
  }
  store.compact(store.revision);
}
