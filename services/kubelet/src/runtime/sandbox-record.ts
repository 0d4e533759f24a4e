// Reads and writes the file that stores a pod sandbox across kubelet restarts.

import type { Disk, World } from '@kubelab/world';
import type { PodSandbox } from './cri.js';
import { readRecord, writeRecord } from './process/files.js';

const defaultFile = 'sandbox.json';
/**
 * Pods with `hostUsers: false` use a different file name, to make downgrades safe. kubelab 0.3.0 has no user
 * namespaces, and if it found sandbox.json, it would restart the pod's containers as host root. Without that
 * file, it rejects the pod.
 */
const userNamespaceFile = 'sandbox-own-users.json';

/** Returns undefined if there is no sandbox in this directory. */
export async function readSandbox<Sandbox extends PodSandbox>(
  world: World,
  directory: string,
): Promise<Sandbox | undefined> {
  // If both files exist, the node was temporarily downgraded to kubelab 0.4.0, which writes only
  // sandbox.json. That file is then newer and may have another pod address, so it is read first.
  const storedSandbox =
    (await readRecord<Sandbox>(world, `${directory}/${defaultFile}`)) ??
    (await readRecord<Sandbox>(world, `${directory}/${userNamespaceFile}`));
  // The data directory may have been moved or copied since the record was written.
  return storedSandbox && { ...storedSandbox, directory };
}

export async function hasSandboxRecord(disk: Pick<Disk, 'exists'>, directory: string): Promise<boolean> {
  return (
    (await disk.exists(`${directory}/${defaultFile}`)) || disk.exists(`${directory}/${userNamespaceFile}`)
  );
}

export async function writeSandbox(world: World, sandbox: PodSandbox): Promise<void> {
  const { directory } = sandbox;
  await writeRecord(
    world,
    `${directory}/${hasUserNamespace(sandbox) ? userNamespaceFile : defaultFile}`,
    sandbox,
  );
  if (hasUserNamespace(sandbox)) await world.disk.remove(`${directory}/${defaultFile}`);
}

export function hasUserNamespace({ linux }: PodSandbox): boolean {
  return linux?.namespaceOptions.userns === 'POD';
}
