import type { World } from '@kubelab/world';
import { runScriptFile } from '../shell.js';

/**
 * The machine's `tar` unpacks layers inside the image's root filesystem. It is mounted there read-only,
 * together with its libraries, and runs through its own dynamic loader.
 */
export const toolsMountPoint = '/.kubelab';

/** Returns the command that runs a tool inside an image. */
export function toolCommand(tool: 'tar'): string[] {
  const at = toolsMountPoint;
  return [`${at}/ld`, '--library-path', `${at}/lib`, `${at}/bin/${tool}`];
}

/** Copies the tools below `directory`, and returns their folder. */
export async function copyTools(world: World, directory: string): Promise<string> {
  return (await runScriptFile(world, 'copy-tar.sh', [directory], 'copying tar')).trim();
}
