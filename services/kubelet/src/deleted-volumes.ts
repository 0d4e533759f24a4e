import {
  deletesVolumesAnnotation,
  deleteVolumePrefix,
  isProvisionedFolder,
  type Node,
  nodeKind,
  separateFileSystemAnnotation,
} from '@kubelab/api';
import { type Client, type Informer, runWorkers, WorkQueue } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

interface VolumeDeleterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
}

interface ProtectedVolumes {
  /** Machine disks have the same names as local volumes, but only their driver may delete them. */
  readonly diskDirectory: string | undefined;
  readonly isMounted: (name: string) => boolean;
  /** Whether other nodes cannot see this node's local volumes. */
  readonly hasSeparateFileSystem?: boolean;
}

/** Deletes the local volumes that the Node's annotations name (see `deleteVolumePrefix`). */
export function startVolumeDeleter(
  { world, log, client }: VolumeDeleterDependencies,
  ownNode: Pick<Informer<Node>, 'addHandlers' | 'get'>,
  protectedVolumes: ProtectedVolumes,
): { stop(): void } {
  const queue = new WorkQueue(world);
  ownNode.addHandlers({ changed: (node) => queue.add(node.metadata.name) });
  const reconcile = async (name: string): Promise<undefined> => {
    const cachedNode = ownNode.get(name);
    if (cachedNode === undefined) return;
    const nodes = client.for<Node>(nodeKind);
    // A deletion cannot be undone, and the cache may show a request that has been withdrawn.
    const hasRequests = Object.keys(cachedNode.metadata.annotations ?? {}).some((key) =>
      key.startsWith(deleteVolumePrefix),
    );
    const node = hasRequests ? await nodes.get(undefined, name) : cachedNode;
    const { uid } = node.metadata;
    await deleteRequestedVolumes(node, log, protectedVolumes, (annotations) =>
      nodes.patch({ name }, 'merge', { metadata: { uid, annotations } }),
    );
  };
  void runWorkers(queue, reconcile, { workers: 1, log, name: 'volume-deleter' });
  return queue;
}

/** Rejects if a volume is still mounted or could not be deleted, after trying all others. */
export async function deleteRequestedVolumes(
  { metadata: { annotations = {} } }: Node,
  log: Logger,
  { diskDirectory, isMounted, hasSeparateFileSystem = false }: ProtectedVolumes,
  annotate: (changes: Readonly<Record<string, string | null>>) => Promise<unknown>,
): Promise<void> {
  // A Node that was restored from another cluster's backup may have the wrong value.
  if (hasSeparateFileSystem !== (annotations[separateFileSystemAnnotation] === 'true'))
    await annotate({ [separateFileSystemAnnotation]: hasSeparateFileSystem ? 'true' : null });
  if (annotations[deletesVolumesAnnotation] !== 'true')
    await annotate({ [deletesVolumesAnnotation]: 'true' });
  const errors: unknown[] = [];
  for (const [key, path] of Object.entries(annotations)) {
    if (!key.startsWith(deleteVolumePrefix)) continue;
    const { removeFolder } = await import('./backup/folders.adapter.js');
    const name = key.slice(deleteVolumePrefix.length);
    try {
      if (isProvisionedFolder({ name, path }) && isAllowedPath(path, diskDirectory)) {
        if (isMounted(name)) throw new Error(`the volume ${name} will be deleted when no pod mounts it`);
        await removeFolder(path);
      } else
        log.warn(
          { annotation: key, path },
          'ignored a request to delete a folder that is not a local volume',
        );
      await annotate({ [key]: null });
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

function isAllowedPath(path: string, diskDirectory: string | undefined): boolean {
  const segments = path.split('/').filter((segment) => segment !== '' && segment !== '.');
  if (!path.startsWith('/') || segments.includes('..')) return false;
  return diskDirectory === undefined || !`/${segments.join('/')}/`.startsWith(`${diskDirectory}/`);
}
