import type { OciRuntimeName } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { RuntimeError } from '../../cri.js';
import { findProgram } from './preflight.js';

export type OciRuntime =
  | { readonly name: 'crun' | 'runc'; readonly path: string }
  | { readonly name: 'built-in' };

/** The advice at the end of each message about a missing OCI runtime. */
export const ociRuntimeAdvice =
  'install crun or runc (Debian, Ubuntu: sudo apt install crun; Fedora: sudo dnf install crun; Arch: sudo pacman -S crun)';

/** Returns the runtimes that this machine has, in the order of preference. The built-in one is the last. */
export async function findOciRuntimes(world: Pick<World, 'disk'>): Promise<OciRuntime[]> {
  const installedRuntimes: OciRuntime[] = [];
  for (const name of ['crun', 'runc'] as const) {
    const path = await findProgram(world, name);
    if (path !== undefined) installedRuntimes.push({ name, path });
  }
  return [...installedRuntimes, { name: 'built-in' }];
}

/** Returns the named runtime, or else the preferred one. Rejects with RuntimeError if it is not installed. */
export async function chooseOciRuntime(
  world: Pick<World, 'disk'>,
  requestedName: OciRuntimeName | undefined,
): Promise<OciRuntime> {
  const runtime = (await findOciRuntimes(world)).find(
    ({ name }) => requestedName === undefined || name === requestedName,
  );
  if (runtime === undefined) throw new RuntimeError(`${requestedName} is not installed; ${ociRuntimeAdvice}`);
  return runtime;
}
