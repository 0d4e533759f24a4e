import { join, posix } from 'node:path';
import type { Container, Volume } from '@kubelab/api';
import type { ExtraMount } from '@kubelab/topology';
import { isWithin } from '../../machine/mount-table.adapter.js';
import type { Mount, PodSandbox } from '../../runtime/cri.js';
import { hostPathInRoot } from '../../runtime/namespace/image/rootfs-paths.adapter.js';
import { ConfigError } from '../sources/env.js';
import { absolutePath } from '../spec.js';
import { checkHostPath, makeMountPoint } from './host-path.adapter.js';
import { nodeDirectoryOf, nodeRootOf, prepareNodeRoot, varLogOf } from './node-root.adapter.js';
import { makeSubPaths } from './sub-path.adapter.js';

/*
 * A hostPath names a file of the node, never one of the user's machine. A node has this mount table:
 *
 *     /                    `host-paths` in the node's data directory
 *     /var/log             `var/log` in that directory
 *     /dev, /proc, /sys    the kernel's, read-only; /dev/shm is the node's own
 *     the extra mounts     folders that the user shares with the node
 *
 * The longest matching path wins, and then the last entry. A symbolic link never leads out of its mount.
 */

export interface NodeMounts {
  readonly extraMounts: readonly ExtraMount[];
  /** Volumes that the user gave the kubelet's container before it had `extraMounts`. */
  readonly keptVolumes?: readonly string[];
  /**
   * Folders of kubelab that a hostPath can name by their real paths, as CSI drivers do. A mount of a parent
   * folder does not show them, so emptying /tmp or /data cannot damage the node.
   */
  readonly kubeletFolders: readonly string[];
}

export interface NodeFileContext {
  readonly sandbox: PodSandbox;
  readonly nodeMounts?: NodeMounts | undefined;
}

export interface NodeFile {
  readonly realPath: string;
  readonly isReadOnly: boolean;
}

const atOwnPath = (path: string): ExtraMount => ({ containerPath: path, hostPath: path });

function listVisibleMounts({ sandbox, nodeMounts }: NodeFileContext): ExtraMount[] {
  const directory = nodeDirectoryOf(sandbox);
  return [
    { containerPath: '/', hostPath: nodeRootOf(directory) },
    { containerPath: '/var/log', hostPath: varLogOf(directory) },
    ...['/dev', '/proc', '/sys'].map((path) => ({ ...atOwnPath(path), readOnly: true as const })),
    { containerPath: '/dev/shm', hostPath: `${nodeRootOf(directory)}/dev/shm` },
    ...(nodeMounts?.keptVolumes ?? []).map(atOwnPath),
    ...(nodeMounts?.extraMounts ?? []),
  ];
}

const findMount = (table: readonly ExtraMount[], path: string): ExtraMount =>
  table
    .filter(({ containerPath }) => isWithin(path, containerPath))
    .reduce((best, mount) => (mount.containerPath.length >= best.containerPath.length ? mount : best));

/** Returns the real path of a file in a mount, and the node's path for it without links. */
async function resolveInMount({ containerPath, hostPath }: ExtraMount, path: string) {
  const root = hostPath.replace(/\/$/, '');
  const rest = Buffer.from(posix.relative(containerPath, path)).toString('latin1');
  const realPath = (await hostPathInRoot(root, rest))?.toString();
  if (realPath === undefined) throw new ConfigError(`hostPath ${path}: too many levels of symbolic links`);
  return { realPath: realPath || '/', nodePath: join(containerPath, realPath.slice(root.length)) };
}

/** Finds a path of the node on this machine. The file need not exist. */
export async function findNodeFile(requestedPath: string, context: NodeFileContext): Promise<NodeFile> {
  await prepareNodeRoot(nodeDirectoryOf(context.sandbox));
  const table = [...(context.nodeMounts?.kubeletFolders ?? []).map(atOwnPath), ...listVisibleMounts(context)];
  const path = posix.resolve('/', requestedPath);
  // A link may lead into another mount, as /var/run does if /run is shared.
  const { nodePath } = await resolveInMount(findMount(table, path), path);
  const mount = findMount(table, nodePath);
  return { realPath: (await resolveInMount(mount, nodePath)).realPath, isReadOnly: mount.readOnly === true };
}

interface ContainerMountContext extends NodeFileContext {
  readonly container: Container;
  readonly volumes: readonly Volume[];
  /** The real path of each volume, by its name. */
  readonly directories: ReadonlyMap<string, string>;
  readonly hasRecursiveReadOnly: boolean;
}

/**
 * Creates the subPaths of a container's mounts, and applies the node's mount table to its hostPath volumes:
 * read-only mounts stay read-only, and a folder shows the mounts below it.
 */
export async function prepareMounts(
  mounts: readonly Mount[],
  context: ContainerMountContext,
): Promise<Mount[]> {
  const { container, volumes, directories } = context;
  const allMounts: Mount[] = [];
  for (const mount of mounts) {
    const { name = '' } =
      container.volumeMounts?.find(({ mountPath }) => absolutePath(mountPath) === mount.containerPath) ?? {};
    const volumePath = volumes.find((volume) => volume.name === name)?.hostPath?.path;
    if (volumePath === undefined) {
      allMounts.push(...(await makeSubPaths(container, [mount], directories)));
      continue;
    }
    const subPath = posix.relative(directories.get(name) ?? '', mount.hostPath);
    const hostPathMounts = await mountHostPath(mount, { volumePath, subPath }, context);
    // The container's own mounts replace the node's.
    const isReplaced = (inner: Mount) =>
      inner.containerPath !== mount.containerPath &&
      mounts.some((other) => posix.resolve(other.containerPath) === inner.containerPath);
    allMounts.push(...hostPathMounts.filter((inner) => !isReplaced(inner)));
  }
  return allMounts;
}

async function mountHostPath(
  mount: Mount,
  { volumePath, subPath }: { readonly volumePath: string; readonly subPath: string },
  context: ContainerMountContext,
): Promise<Mount[]> {
  const { container, directories, hasRecursiveReadOnly } = context;
  const readOnly = { readonly: true, ...(hasRecursiveReadOnly && { recursiveReadOnly: true }) };
  const table = listVisibleMounts(context);
  const path = posix.resolve('/', volumePath, subPath);
  const { realPath, isReadOnly } = await findNodeFile(path, context);
  // A runtime must create files in a container's /dev, which has the node's devices if it is privileged.
  if (isReadOnly && realPath === '/dev' && posix.resolve(mount.containerPath) === '/dev') return [];
  const isInOtherMount = findMount(table, path) !== findMount(table, posix.resolve('/', volumePath));
  if ((isReadOnly || isInOtherMount) && (await checkHostPath(realPath, { type: '', mayCreate: !isReadOnly })))
    throw new ConfigError(`hostPath ${path} does not exist, and its mount is read-only`);
  const outerMounts = isInOtherMount
    ? [{ ...mount, hostPath: realPath }]
    : await makeSubPaths(container, [mount], directories);
  const allMounts = outerMounts.map((outer) => (isReadOnly ? { ...outer, ...readOnly } : outer));
  for (const inner of table.filter((entry) => findMount(table, entry.containerPath) === entry)) {
    if (inner.containerPath === path || !isWithin(inner.containerPath, path)) continue;
    const containerPath = join(mount.containerPath, posix.relative(path, inner.containerPath));
    const parent = await findNodeFile(posix.dirname(inner.containerPath), context);
    const mountPoint = join(parent.realPath, posix.basename(inner.containerPath));
    if (await makeMountPoint(mountPoint, { source: inner.hostPath, mayCreate: !parent.isReadOnly }))
      allMounts.push({ ...mount, containerPath, hostPath: inner.hostPath, ...(inner.readOnly && readOnly) });
  }
  return allMounts;
}
