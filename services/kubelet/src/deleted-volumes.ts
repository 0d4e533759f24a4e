import {
  deletesVolumesAnnotation,
  deleteVolumePrefix,
  isProvisionedFolder,
  type Node,
  nodeKind,
} from '@kubelab/api';
import { type Client, type Informer, runWorkers, WorkQueue } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

interface VolumeDeleterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
}

/** Deletes the local volumes that the Node's annotations name (see `deleteVolumePrefix`). */
export function startVolumeDeleter(
  { world, log, client }: VolumeDeleterDependencies,
  ownNode: Pick<Informer<Node>, 'addHandlers' | 'get'>,
): { stop(): void } {
  const queue = new WorkQueue(world);
  ownNode.addHandlers({ changed: (node) => queue.add(node.metadata.name) });
  const reconcile = async (name: string): Promise<undefined> => {
    const node = ownNode.get(name);
    if (node === undefined) return;
    await deleteRequestedVolumes(node, log, (annotations) =>
      client.for(nodeKind).patch({ name }, 'merge', { metadata: { annotations } }),
    );
  };
  void runWorkers(queue, reconcile, { workers: 1, log, name: 'volume-deleter' });
  return queue;
}

/** Rejects if a volume could not be deleted, after trying all others. */
export async function deleteRequestedVolumes(
  { metadata: { annotations = {} } }: Node,
  log: Logger,
  annotate: (changes: Readonly<Record<string, string | null>>) => Promise<unknown>,
): Promise<void> {
  if (annotations[deletesVolumesAnnotation] !== 'true')
    await annotate({ [deletesVolumesAnnotation]: 'true' });
  const errors: unknown[] = [];
  for (const [key, path] of Object.entries(annotations)) {
    if (!key.startsWith(deleteVolumePrefix)) continue;
    const { removeFolder } = await import('./backup/folders.adapter.js');
    try {
      if (isProvisionedFolder({ name: key.slice(deleteVolumePrefix.length), path })) await removeFolder(path);
      else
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
