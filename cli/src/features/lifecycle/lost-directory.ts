// Stops a cluster whose data directory was deleted or moved. It would otherwise acknowledge writes that no
// later start can see, and keep its ports.

import { type ClusterOptions, placementOf } from '@kubelab/supervisor/cluster';
import type { RunningCluster } from '@kubelab/supervisor/processes';
import { shellQuote, UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { type ClusterProcess, listProcessesOf } from '../../cluster/cluster-processes.adapter.js';
import { writeStopNote } from '../../cluster/stop-notes.js';
import type { CommandHost } from '../../host/command-host.js';
import { ignoreDiskError } from '../../host/disk-error.js';
import { readMergeRecord, removeMergedContext, unmergeKubeconfig } from '../kubeconfig/user-kubeconfig.js';
import {
  createTemporaryFolder,
  type DirectoryLoss,
  isNodeName,
  NodeFolders,
  watchDirectory,
} from './directory-watch.adapter.js';
import { stopOrphanedPods } from './shutdown.js';

const pollMs = 1_000;
/** The records of what a node has created outside of its folder: interfaces, routes, cgroups and CRI pods. */
const nodeRecordNames = ['namespace.json', 'remote.json'];

/**
 * Resolves when the cluster has stopped for another reason. If its directory is lost, stops the cluster and
 * rejects with a UsageError that says so.
 */
export async function stopIfDirectoryIsLost(
  host: CommandHost,
  cluster: ClusterOptions,
  runningCluster: RunningCluster,
): Promise<void> {
  const { world } = host;
  const { dataDirectory } = cluster;
  const findLoss = watchDirectory(dataDirectory);
  const nodeFolders = new NodeFolders(dataDirectory);
  // In an isolated network, the kernel removes everything that the nodes have created.
  const leavesPods = placementOf(host, cluster) === 'machine';
  const nodeRecords = new Map<string, Uint8Array>();
  const stopped = new AbortController();
  const finished = runningCluster.done.finally(() => stopped.abort()).catch(() => undefined);
  let mergeRecord: Awaited<ReturnType<typeof readMergeRecord>>;
  let loss = findLoss();
  for (; loss === undefined; loss = findLoss()) {
    if (stopped.signal.aborted) return;
    nodeFolders.remember();
    if (leavesPods && cluster.runtime === 'namespace')
      await rememberNodeRecords(world, dataDirectory, nodeRecords).catch(ignoreDiskError);
    mergeRecord ??= await readMergeRecord(host, dataDirectory).catch(() => undefined);
    await world.timers.sleep(pollMs, stopped.signal).catch(() => undefined);
  }
  const note = describeLoss(dataDirectory, loss, world.clock.nowMs());
  for (const directory of [dataDirectory, loss.movedTo ?? []].flat())
    await writeStopNote(host, directory, note);
  const helpers = leavesPods ? listProcessesOf(dataDirectory).filter(({ component }) => !component) : [];
  const references = await Promise.all(helpers.map(({ pid }) => world.processes.referenceOf(pid)));
  await runningCluster.shutdown();
  await finished;
  for (const reference of references)
    if (reference) await world.processes.signal(reference, 'SIGKILL', { group: true });
  if (await hasOnlyNodeFolders(world, dataDirectory)) {
    if (leavesPods) await stopOrphanedPods(host, dataDirectory);
    await removeRecreatedFolders(world, dataDirectory, loss, nodeFolders);
  }
  if (loss.movedTo === undefined) {
    if (leavesPods) await removeNodeResources(host, nodeRecords, helpers);
    if (mergeRecord !== undefined) await removeMergedContext(host, mergeRecord);
  } else {
    if (leavesPods) await stopOrphanedPods(host, loss.movedTo);
    await unmergeKubeconfig(host, loss.movedTo);
  }
  throw new UsageError(note);
}

/**
 * Until they stop, kubelets recreate their folders at the old path and restart their pods. Any other content
 * may be data or a new cluster.
 */
async function hasOnlyNodeFolders({ disk }: World, dataDirectory: string): Promise<boolean> {
  return (await disk.list(dataDirectory).catch(ignoreDiskError))?.every(isNodeName) ?? false;
}

/** Keeps the original node folders, because the user may be moving the directory entry by entry. */
export async function removeRecreatedFolders(
  { disk }: World,
  dataDirectory: string,
  { movedTo }: DirectoryLoss,
  nodeFolders: NodeFolders,
): Promise<void> {
  const names = await disk.list(dataDirectory).catch(ignoreDiskError);
  if (names === undefined) return;
  const recreatedNames = names.filter((name) => isNodeName(name) && !nodeFolders.isOriginal(name));
  // A deleted directory's path may be a mount point. A moved one's must be free for moving it back.
  const keepsDirectory = movedTo === undefined || recreatedNames.length < names.length;
  for (const path of keepsDirectory
    ? recreatedNames.map((name) => `${dataDirectory}/${name}`)
    : [dataDirectory])
    await disk.remove(path).catch(ignoreDiskError);
}

function describeLoss(dataDirectory: string, { movedTo }: DirectoryLoss, nowMs: number): string {
  const event = `the cluster stopped by itself at ${new Date(nowMs).toISOString()}, because its data directory ${dataDirectory}`;
  return movedTo === undefined
    ? `${event} was deleted, or moved to another disk`
    : `${event} was moved to ${movedTo}; start it there with \`kubelab --data ${shellQuote(movedTo)} up\``;
}

async function rememberNodeRecords(
  { disk }: World,
  dataDirectory: string,
  records: Map<string, Uint8Array>,
): Promise<void> {
  for (const node of (await disk.list(dataDirectory)).filter(isNodeName)) {
    const paths = nodeRecordNames.map((name) => `${node}/${name}`);
    for (const path of paths.some((known) => records.has(known)) ? [] : paths)
      if (await disk.exists(`${dataDirectory}/${path}`))
        records.set(path, await disk.readFile(`${dataDirectory}/${path}`));
  }
}

/** Recreates as much of the nodes' folders as the usual cleanup needs. */
async function removeNodeResources(
  host: CommandHost,
  records: ReadonlyMap<string, Uint8Array>,
  helpers: readonly ClusterProcess[],
): Promise<void> {
  const { disk } = host.world;
  const folder = createTemporaryFolder();
  try {
    for (const podFolder of helpers.flatMap((helper) => helper.podFolder ?? []))
      await disk.makeDirectory(`${folder}/${podFolder}`);
    for (const [path, bytes] of records) {
      await disk.makeDirectory(`${folder}/${path.split('/')[0]}`);
      await disk.writeFileAtomic(`${folder}/${path}`, bytes);
    }
    await stopOrphanedPods(host, folder);
  } finally {
    await disk.remove(folder);
  }
}
