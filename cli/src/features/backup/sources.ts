// Reads the inputs of `kubelab backup` from a running cluster: the etcd snapshot and the PersistentVolumes.

import type { PersistentVolume } from '@kubelab/api';
import { backupMethods, verifyTrailingHash } from '@kubelab/etcd-raft/backup';
import { connectStore, prefixEnd, StoreError } from '@kubelab/store';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { instanceNames } from '@kubelab/supervisor/reconfigure';
import { UsageError } from '@kubelab/terminal';
import { propertiesOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { CallFailed, type ComponentCaller } from './component-caller.js';
import { parseStoredObject, volumesPrefix } from './persistent-volumes.js';

/** How long to wait for an etcd leader, in case an election is in progress. */
const leaderTimeoutMs = 8_000;
const retryIntervalMs = 200;
const volumesPerPage = 500;

export interface BackupSource {
  readonly host: CommandHost;
  readonly knownCluster: KnownCluster;
  readonly caller: ComponentCaller;
}

/** Returns the path of the file that the user has named. */
export function resolveBackupPath(host: CommandHost, file: string): string {
  if (file === '-' || file === '') throw new UsageError('a backup cannot use a pipe; specify a file', 2);
  return host.resolvePath(file);
}

/** Begins to read a snapshot from the leader, or from the member that the user has named. */
export async function openSnapshot(source: BackupSource, requestedMember: string | undefined) {
  const members = instanceNames(source.knownCluster.cluster, 'etcd-raft');
  if (requestedMember !== undefined && !members.includes(requestedMember))
    throw new UsageError(`unknown etcd member '${requestedMember}'; choose from: ${members.join(', ')}`, 2);
  const { clock, timers } = source.host.world;
  const deadlineAtMs = clock.monotonicMs() + leaderTimeoutMs;
  for (;;) {
    const isLastAttempt = requestedMember !== undefined || clock.monotonicMs() > deadlineAtMs;
    const statuses = await Promise.all(
      members.map(async (name) => ({
        name,
        role: propertiesOf(await source.caller.tryQuery(name, 'store.status', 1_500)).role,
      })),
    );
    const member = requestedMember ?? statuses.find(({ role }) => role === 'leader')?.name;
    if (member === undefined && isLastAttempt)
      throw noQuorumError(statuses.find(({ role }) => role !== undefined)?.name);
    try {
      if (member !== undefined)
        return await downloadSnapshot(source.caller, member, requestedMember !== undefined);
    } catch (error) {
      // Retries, because the member may just have lost its leadership.
      if (isLastAttempt || !(error instanceof CallFailed)) throw error;
    }
    await timers.sleep(retryIntervalMs);
  }
}

function noQuorumError(survivor: string | undefined): UsageError {
  return new UsageError(
    survivor === undefined
      ? "no etcd member is responding; see 'kubelab status'"
      : `etcd has no leader; see 'kubelab status'. Use --member ${survivor} to back up that member's state, which may lack the latest writes`,
  );
}

async function downloadSnapshot(caller: ComponentCaller, member: string, serializable: boolean) {
  const messages = caller.download(member, backupMethods.snapshot, { serializable });
  const head = propertiesOf((await messages.next()).value?.head);
  const [revision, bytes] = [Number(head.revision), Number(head.bytes)];
  async function* readChunks() {
    let receivedBytes = 0;
    for await (const { payload } of messages) {
      receivedBytes += payload.byteLength;
      yield payload;
    }
    if (receivedBytes !== bytes)
      throw new CallFailed(`${member} sent ${receivedBytes} of ${bytes} bytes; try again`);
  }
  const damagedError = () => new CallFailed(`${member} sent a damaged snapshot; try again`);
  return { member, revision, bytes, chunks: verifyTrailingHash(readChunks(), damagedError) };
}

/**
 * Returns all PersistentVolumes at a revision (0: the latest). Without `member`, any etcd member serves the
 * read.
 */
export async function listVolumes(
  { host, knownCluster }: BackupSource,
  { member, revision }: { readonly member: string | undefined; readonly revision: number },
): Promise<PersistentVolume[]> {
  const addresses = components(knownCluster.cluster).flatMap(({ name, kind, listen }) =>
    kind === 'etcd-raft' && name === (member ?? name) ? [listen] : [],
  );
  const store = connectStore(host.createWireContext('kubelab'), { addresses, tls: knownCluster.tls });
  const prefixKey = Buffer.from(volumesPrefix);
  const range = { rangeEnd: prefixEnd(prefixKey), revision, serializable: true, limit: volumesPerPage };
  const volumes: PersistentVolume[] = [];
  try {
    for (let key = prefixKey; ; ) {
      const { kvs, more } = await store.range({ key, ...range });
      volumes.push(...kvs.flatMap(({ value }) => parseStoredObject<PersistentVolume>(value) ?? []));
      const lastEntry = kvs.at(-1);
      if (!more || lastEntry === undefined) return volumes;
      key = Buffer.concat([lastEntry.key, Buffer.of(0)]);
    }
  } catch (error) {
    throw error instanceof StoreError
      ? new CallFailed(`${member ?? 'etcd'}: ${error.message}; try again`)
      : error;
  } finally {
    await store.close();
  }
}

export async function findRespondingNodes({ knownCluster, caller }: BackupSource): Promise<string[]> {
  const nodes = instanceNames(knownCluster.cluster, 'kubelet');
  const responses = await Promise.all(nodes.map((node) => caller.tryQuery(node, 'debug.ready')));
  return nodes.filter((_, index) => responses[index] !== undefined);
}
