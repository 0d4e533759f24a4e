import type { World } from '@kubelab/world';
import { isInUserNamespace } from '../../../machine/user-ids.adapter.js';
import type { Launcher } from './launcher.js';

/**
 * Tries an overlay mount in `scratch`, a temporary folder on the disk that holds the containers' layers.
 * Returns the extra mount options that it needs, or undefined if overlayfs does not work there.
 */
export async function tryOverlay(
  world: World,
  launcher: Launcher,
  scratch: string,
): Promise<string | undefined> {
  // In a user namespace, overlayfs needs its attributes in `user.*` to delete a folder of a lower layer.
  const options = isInUserNamespace() ? ',userxattr' : '';
  const layers = { lower: 'lower', upper: 'upper', work: 'work' };
  await world.disk.remove(scratch);
  await world.disk.makeDirectory(scratch);
  const isSupported = await launcher.tryMountSteps(scratch, [
    ...['root', ...Object.values(layers)].map((at) => ({ type: 'folder' as const, at })),
    { type: 'overlay', at: 'root', ...layers, options, name: 'overlay', allowsDevices: false },
  ]);
  await world.disk.remove(scratch);
  return isSupported ? options : undefined;
}
