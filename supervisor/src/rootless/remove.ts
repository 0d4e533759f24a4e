import { DiskError } from '@kubelab/world';
import type { Placement } from '../cluster/placement.js';
import type { SupervisorHost } from '../control/host.js';
import { removeInside } from './enter.adapter.js';

/**
 * Deletes a folder that containers have written to. In a user namespace they may have used other ids, whose
 * files can only be deleted from inside that namespace. `placement` is undefined if it is not known.
 */
export async function removeWithAllOwners(
  { world, uid }: SupervisorHost,
  directory: string,
  placement: Placement | undefined,
): Promise<void> {
  try {
    await world.disk.remove(directory);
  } catch (error) {
    if (!(error instanceof DiskError) || (uid === 0 && placement !== 'user-namespace')) throw error;
    await removeInside(directory);
    await world.disk.remove(directory);
  }
}
