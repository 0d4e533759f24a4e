import type { ExtraMount } from '@kubelab/topology';
import { decodeDocument, encodeDocument, type World } from '@kubelab/world';
import { isWithin, readMountTable } from './machine/mount-table.adapter.js';
import type { NodeMounts } from './pod/volumes/node-files.adapter.js';

interface NodeMountOptions {
  readonly dataDirectory: string;
  readonly extraMounts?: readonly ExtraMount[] | undefined;
  /** The kubelet runs in a container of Compose or Swarm. */
  readonly isInContainer: boolean;
}

/** Returns what the node's pods can reach through a hostPath, besides the node's own files. */
export async function openNodeMounts(
  world: World,
  { dataDirectory, extraMounts = [], isInContainer }: NodeMountOptions,
): Promise<NodeMounts> {
  if (!isInContainer) return { extraMounts, kubeletFolders: [dataDirectory] };
  // Here the data directory is /data, a path that many manifests use for their own files.
  const csiFolders = ['plugins', 'plugins_registry', 'pods'].map((name) => `${dataDirectory}/${name}`);
  return { extraMounts, kubeletFolders: [...csiFolders, ...(await readKeptVolumes(world, dataDirectory))] };
}

/**
 * Up to release 0.22.0, a hostPath was a path of the kubelet's container, so lasting data is in that
 * container's volumes. A node that has run pods without `host-paths.json` keeps these volumes at their paths.
 */
async function readKeptVolumes({ disk }: World, dataDirectory: string): Promise<string[]> {
  const path = `${dataDirectory}/host-paths.json`;
  if (await disk.exists(path)) {
    const { volumes } = decodeDocument(path, await disk.readFile(path), 1);
    return Array.isArray(volumes) ? volumes.map(String) : [];
  }
  const mounts = (await disk.exists(`${dataDirectory}/pods`)) ? await readMountTable() : [];
  const systemFolders = ['/dev', '/proc', '/sys', '/etc', '/run', '/tmp', '/pki', '/nodes', '/certs.d'];
  const isVolume = (folder: string) =>
    folder !== '/' &&
    !folder.startsWith(`${dataDirectory}/`) &&
    !systemFolders.some((system) => isWithin(folder, system));
  const volumes = mounts.map((mount) => mount.path).filter(isVolume);
  await disk.writeFileAtomic(path, encodeDocument(1, { volumes }));
  return volumes;
}
