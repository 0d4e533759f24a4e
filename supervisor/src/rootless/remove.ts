import { DiskError } from '@kubelab/world';
import type { Placement } from '../cluster/placement.js';
import type { SupervisorHost } from '../control/host.js';
import { systemPath } from './contract.js';
import { removeInUserNamespace } from './spawn-in-namespaces.adapter.js';

const removeTimeoutMs = 600_000;

/** Like `removeContainerFiles`, for large folders. `rm` needs an eighth of the CPU time of Node.js. */
export async function removeImageFiles(
  host: SupervisorHost,
  directory: string,
  placement: Placement | undefined,
): Promise<void> {
  if (!(await host.world.disk.exists(directory))) return;
  await host.world.processes.run({
    command: 'rm',
    args: ['-rf', '--', directory],
    env: { PATH: systemPath },
    workingDirectory: '/',
    timeoutMs: removeTimeoutMs,
    outputBytesMax: 1024,
  });
  // Deletes the files that `rm` could not delete, or throws.
  await removeContainerFiles(host, directory, placement);
}

/**
 * Deletes a folder that containers have written to. In a user namespace, containers may run with subordinate
 * UIDs, whose files can only be deleted from inside that namespace. `placement` says in which Linux
 * namespaces the cluster ran, if that is known.
 */
export async function removeContainerFiles(
  { world, uid }: SupervisorHost,
  directory: string,
  placement: Placement | undefined,
): Promise<void> {
  try {
    await world.disk.remove(directory);
  } catch (error) {
    if (!(error instanceof DiskError) || (uid === 0 && placement !== 'user-namespace')) throw error;
    await removeInUserNamespace(directory);
    await world.disk.remove(directory);
  }
}
