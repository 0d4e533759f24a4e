// Converts a cluster whose hostPath volumes were paths of the user's machine (cluster.json before format 4).

import { posix } from 'node:path';
import { parseManifests } from '@kubelab/api';
import { EditableSnapshot, UnusableDataError } from '@kubelab/etcd-raft/backup';
import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { DiskError, parseUserFile, UserFileError } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { listMemberFolders } from '../backup/lost-cluster-file.js';
import { listStoredObjects } from '../backup/stored-objects.js';
import { folderReader } from '../backup/survivors.js';

/** The node provides these paths itself. */
const nodePathPattern = /^\/$|^\/var\/log(\/(pods|containers)(\/.*)?)?$|^\/(proc|sys|dev(?!\/shm))(\/|$)/;

/**
 * Returns the `sharedHostPaths` of the next start. If the cluster still shares the whole machine,
 * they are the existing paths that its objects and static pods name.
 */
export async function chooseSharedHostPaths(
  host: CommandHost,
  previousOptions: ClusterOptions | undefined,
): Promise<readonly string[] | undefined> {
  if (!previousOptions?.sharedHostPaths?.includes('/')) return previousOptions?.sharedHostPaths;
  const { dataDirectory } = previousOptions;
  const objects = [await readStoredObjects(host, dataDirectory), await readStaticPods(host, dataDirectory)];
  const sharedPaths: string[] = [];
  for (const path of new Set(findHostPaths(objects))) {
    if (nodePathPattern.test(path) || path.startsWith(`${dataDirectory}/volumes/pvc-`)) continue;
    // A path that this user may not look at can still have data.
    if (await host.world.disk.exists(path).catch(() => true)) sharedPaths.push(path);
  }
  if (sharedPaths.length > 0)
    host.terminal.progress(
      `note: a hostPath now belongs to its node. This cluster already uses ${sharedPaths.map((path) => JSON.stringify(path)).join(', ')} of this machine, so its nodes keep sharing these paths (docs/tasks/volumes.md#hostpath-volumes)`,
    );
  return sharedPaths.length === 0 ? undefined : sharedPaths.sort();
}

/** Searches whole objects, because custom resources embed volumes too. */
function findHostPaths(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, field]) => {
    const { path } = propertiesOf(field);
    const isVolumeSource = (key === 'hostPath' || key === 'local') && typeof path === 'string';
    return isVolumeSource ? [posix.resolve('/', path)] : findHostPaths(field);
  });
}

async function readStaticPods({ world: { disk } }: CommandHost, dataDirectory: string): Promise<unknown[]> {
  const pods: unknown[] = [];
  for (const node of (await disk.list(dataDirectory)).filter((name) => /^node-\d+$/.test(name))) {
    const folder = `${dataDirectory}/${node}/manifests`;
    for (const name of (await disk.exists(folder)) ? await disk.list(folder) : [])
      try {
        pods.push(parseUserFile(name, await disk.readFile(`${folder}/${name}`), parseManifests));
      } catch (error) {
        // The kubelet does not run such a file either, and reports it.
        if (!(error instanceof UserFileError || error instanceof DiskError)) throw error;
      }
  }
  return pods;
}

/** Reads every member, because any of them may lack the latest writes. */
async function readStoredObjects(host: CommandHost, dataDirectory: string): Promise<unknown[]> {
  const values: unknown[] = [];
  for (const member of await listMemberFolders(host.world, dataDirectory)) {
    try {
      const parts: Uint8Array[] = [];
      for await (const chunk of (await folderReader(host, dataDirectory)(member)).chunks)
        parts.push(Buffer.from(chunk));
      const file = Buffer.concat(parts);
      const keys = await EditableSnapshot.load(host.world, {
        path: `the state of ${member}`,
        size: async () => file.byteLength,
        read: async (position, length) => file.subarray(position, position + length),
      });
      values.push(listStoredObjects(keys, ''));
    } catch (error) {
      // The member repairs itself from the others.
      if (!(error instanceof UnusableDataError)) throw error;
    }
  }
  return values;
}
