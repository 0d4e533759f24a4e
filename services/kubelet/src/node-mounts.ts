import type { ExtraMount } from '@kubelab/topology';
import { decodeDocument, encodeDocument, type World } from '@kubelab/world';
import { isWithin, readMountTable } from './machine/mount-table.adapter.js';
import type { NodeMounts } from './pod/volumes/node-files.adapter.js';
import { nodeRootOf, prepareNodeRoot } from './pod/volumes/node-root.adapter.js';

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
  const keptVolumes = await readKeptVolumes(world, dataDirectory);
  return { extraMounts, keptVolumes, kubeletFolders: csiFolders };
}

/** The entries that a kubelet up to release 0.22.0 creates in its data directory. */
const kubeletEntryPattern =
  /^(\.erased|\.lock-.*|lock\.\d+|(faults|host-paths|mounted-volumes|namespace|remote|resets)\.json.*|frozen|host-paths|images|logs|manifests|overlay-probe|plugins|plugins_registry|pods|power-loss|seccomp|subpaths|tools|var|volumes)$/;
const containerFolders = ['/dev', '/proc', '/sys', '/etc', '/run', '/tmp', '/pki', '/nodes', '/certs.d'];
const initPrograms = ['/sbin/docker-init', '/usr/sbin/docker-init'];
const clusterVolumes = ['/images', '/disks', '/extra-mounts'];

async function readKeptVolumes(world: World, dataDirectory: string): Promise<string[]> {
  const { disk } = world;
  const path = `${dataDirectory}/host-paths.json`;
  if (await disk.exists(path)) {
    const { volumes } = decodeDocument(path, await disk.readFile(path), 1);
    return Array.isArray(volumes) ? volumes.map(String) : [];
  }
  const hasRun = await disk.exists(`${dataDirectory}/pods`);
  const volumes = hasRun ? await convertNode(world, dataDirectory) : [];
  await disk.writeFileAtomic(path, encodeDocument(1, { volumes }));
  return volumes;
}

/**
 * Up to release 0.22.0, a hostPath was a path of the kubelet's container, so lasting data is in the data
 * directory, or in a volume that the user added to the container. Moves the former to the node's own files,
 * and returns the paths that stay where they are. An interrupted conversion can be repeated.
 */
async function convertNode({ disk }: World, dataDirectory: string): Promise<string[]> {
  const mountPaths = (await readMountTable()).map((mount) => mount.path);
  const ownFolders = [...containerFolders, ...initPrograms, ...clusterVolumes, dataDirectory];
  const keptPaths = mountPaths.filter(
    (path) => path !== '/' && !ownFolders.some((own) => isWithin(path, own)),
  );
  const target = `${nodeRootOf(dataDirectory)}${dataDirectory}`;
  for (const name of (await disk.list(dataDirectory)).filter((entry) => !kubeletEntryPattern.test(entry))) {
    const path = `${dataDirectory}/${name}`;
    await prepareNodeRoot(dataDirectory);
    await disk.makeDirectory(target);
    if (mountPaths.some((mount) => isWithin(mount, path)) || (await disk.exists(`${target}/${name}`)))
      keptPaths.push(path);
    else await disk.rename(path, `${target}/${name}`);
  }
  return keptPaths;
}
