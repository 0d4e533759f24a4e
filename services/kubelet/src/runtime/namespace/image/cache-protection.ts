import type { StageStep } from '@kubelab/launcher';
import type { World } from '@kubelab/world';
import { isWithin } from '../../../machine/mount-table.adapter.js';
import type { Mount } from '../../cri.js';
import { resolveInRoot } from './rootfs-paths.adapter.js';

/**
 * Makes the folders of the image cache read-only for a container. A volume that contains a cache folder is
 * handled by the returned mount steps, which bind that folder read-only. A volume that lies inside a cache
 * folder is itself marked read-only, because the OCI runtime would otherwise remount it as writable.
 */
export async function protectCache(
  { disk }: World,
  cachedFolders: readonly string[],
  mounts: readonly Mount[],
): Promise<{ readonly mounts: readonly Mount[]; readonly steps: readonly StageStep[] }> {
  const steps: StageStep[] = [];
  const protectedMounts = [...mounts];
  for (const folder of cachedFolders) {
    if (!(await disk.exists(folder))) continue;
    // With the root '', symlinks are resolved in the host's file system.
    const cachePath = await resolveInRoot('', folder);
    steps.push({ type: 'bind', at: cachePath, source: cachePath }, { type: 'readOnly', at: cachePath });
    for (const [index, mount] of mounts.entries()) {
      if (isWithin(await resolveInRoot('', mount.hostPath), cachePath))
        protectedMounts[index] = { ...mount, readonly: true };
    }
  }
  return { mounts: protectedMounts, steps };
}
