import type { World } from '@kubelab/world';
import { runScriptFile } from '../shell.js';

/**
 * Where the host's `tar` and its libraries are mounted, read-only, inside an image's root filesystem. Layers
 * are unpacked in a chroot, so `tar` also brings its own dynamic loader.
 */
export const toolsMountPoint = '/.kubelab';

/** Returns the command that runs a tool inside an image. */
export function toolCommand(tool: 'tar'): string[] {
  const root = toolsMountPoint;
  return [`${root}/ld`, '--library-path', `${root}/lib`, `${root}/bin/${tool}`];
}

/** Copies `tar`, its libraries and the loader to a folder below `directory`, and returns that folder. */
export async function copyTools(world: World, directory: string): Promise<string> {
  return (await runScriptFile(world, 'copy-tar.sh', [directory], 'copying tar')).trim();
}
