// Checks whether this machine can run the namespace runtime.

import type { World } from '@kubelab/world';
import { findProgramIn } from '@kubelab/world';
import { runScriptFile, systemPath } from '../shell.js';

/** The programs that the namespace runtime needs, each with its package in Debian. */
const packagesByProgram = {
  ip: 'iproute2',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  setpriv: 'util-linux',
  mount: 'mount',
  chroot: 'coreutils',
  mkfifo: 'coreutils',
  sha256sum: 'coreutils',
  find: 'findutils',
  ldd: 'libc-bin',
  tar: 'tar',
};
/** The Debian package of each program that containers need. */
export const neededPackages: Readonly<Record<string, string>> = packagesByProgram;
export const neededPrograms: readonly string[] = Object.keys(packagesByProgram);

/**
 * The checks of assets/preflight.sh:
 * - `rights`: this process may make namespaces, mounts and interfaces.
 * - `user-namespace`: it may do so in a user namespace.
 * - `machine-network`, `machine-ipv6`: pods can be connected to the network of this process.
 * - `ipv6`: the kernel supports IPv6, which is enough for a cluster with a network of its own.
 * - `this-user`: `rights` and `machine-network` for root, `user-namespace` for others.
 */
export type PreflightCheck =
  | 'rights'
  | 'user-namespace'
  | 'machine-network'
  | 'machine-ipv6'
  | 'ipv6'
  | 'this-user';

/** Returns the path at which the kubelet finds a program, or undefined if it is not installed. */
export async function findProgram({ disk }: Pick<World, 'disk'>, name: string): Promise<string | undefined> {
  return findProgramIn(disk, systemPath.split(':'), name);
}

/**
 * Returns a line for each needed program that is not installed, or a single line if the system is not Linux.
 */
export async function missingPrograms(world: Pick<World, 'disk'>): Promise<string[]> {
  if (!(await world.disk.exists('/proc/self/ns'))) return ['Linux'];
  const lines = Object.entries(packagesByProgram).map(async ([name, debianPackage]) =>
    (await findProgram(world, name)) === undefined ? [`the program ${name} (Debian: ${debianPackage})`] : [],
  );
  return (await Promise.all(lines)).flat();
}

/** Returns the requirements that the checks find unmet, each with a solution. Rejects with RuntimeError. */
export async function unmetRequirements(world: World, checks: readonly PreflightCheck[]): Promise<string[]> {
  const output = await runScriptFile(
    world,
    'preflight.sh',
    checks,
    "checking this machine's container support",
  );
  return output.split('\n').filter((line) => line !== '');
}

/** Returns whether a seccomp filter, such as Docker's, forbids pivot_root(2). */
export async function isPivotRootForbidden(world: World): Promise<boolean> {
  return (await runScriptFile(world, 'try-pivot-root.sh', [], 'trying pivot_root')).trim() === 'refused';
}

/**
 * Returns the requirements of the namespace runtime that this machine does not meet, each with a solution.
 * For root, the checks assume the machine's network. For other users, they assume a user namespace.
 */
export async function findNamespaceRuntimeProblems(world: World): Promise<string[]> {
  const programs = await missingPrograms(world);
  return programs.length > 0 ? programs : unmetRequirements(world, ['this-user']);
}
