import type { World } from '@kubelab/world';
import type { PodSandbox } from './cri.js';
import { readRecord, writeRecord } from './process/files.js';

const defaultFile = 'sandbox.json';
/**
 * The record of a pod with `hostUsers: false`. Version 0.3.0 cannot make user namespaces: with the usual name
 * it would restart the pod's containers as root of the machine. Without sandbox.json it refuses the pod.
 */
const userNamespaceFile = 'sandbox-own-users.json';

/** Returns undefined if there is no sandbox in this directory. */
export async function readSandbox<Sandbox extends PodSandbox>(
  world: World,
  directory: string,
): Promise<Sandbox | undefined> {
  // If both files exist, version 0.4.0 ran the pod in the meantime, perhaps with another address. It writes
  // only sandbox.json, which is therefore read first.
  const found =
    (await readRecord<Sandbox>(world, `${directory}/${defaultFile}`)) ??
    (await readRecord<Sandbox>(world, `${directory}/${userNamespaceFile}`));
  // The data directory may have been moved or copied since the record was written.
  return found && { ...found, directory };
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
