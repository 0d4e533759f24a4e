// Assigns ranges of host user IDs to pods with `hostUsers: false`, across all clusters of a machine.

import { mkdir, readdir, readlink, rm, stat, symlink } from 'node:fs/promises';
import type { World } from '@kubelab/world';
import { codeOf, messageOf } from '@kubelab/world/helpers';
import { type PodSandbox, RuntimeError } from '../../cri.js';
import { idsPerPod } from '../user-namespace.js';

/**
 * Has one symbolic link for each range in use, from the range's first ID to the pod's folder. Creating a link
 * is atomic, so kubelets need no lock. A range is free once the pod's folder is gone.
 */
const machineClaimsFolder = '/run/kubelab/user-ids';
/**
 * The ranges lie above those that useradd writes to /etc/subuid (up to 600,100,000), and below 2^31, because
 * some programs treat IDs as signed.
 */
const firstRange = 9_216;
/**
 * Nodes in Docker containers do not see each other's claims, so each node number has its own ranges: node N
 * uses N, N + 32, N + 64 and so on. The node number is the third octet of its pods' addresses.
 */
const nodeGroups = 32;
const rangesPerGroup = 735;

/** Reserves `idsPerPod` host IDs for a pod, and returns the first. Rejects with RuntimeError. */
export async function claimHostIds(
  { random }: Pick<World, 'random'>,
  { directory, ip }: Pick<PodSandbox, 'directory' | 'ip'>,
  claimsFolder = machineClaimsFolder,
): Promise<number> {
  const nodeGroup = Number(ip.split('.')[2]) % nodeGroups;
  const firstSlot = random.int(rangesPerGroup);
  try {
    await mkdir(claimsFolder, { recursive: true, mode: 0o700 });
    const existingClaim = await findClaimAndPrune(claimsFolder, directory);
    if (existingClaim !== undefined) return existingClaim;
    for (let attempt = 0; attempt < rangesPerGroup; attempt += 1) {
      const slot = (firstSlot + attempt) % rangesPerGroup;
      const firstId = (firstRange + slot * nodeGroups + nodeGroup) * idsPerPod;
      const isClaimed = await symlink(directory, `${claimsFolder}/${firstId}`).then(
        () => true,
        ignore('EEXIST'),
      );
      if (isClaimed) return firstId;
    }
  } catch (cause) {
    const message = `hostUsers: false needs a writable ${claimsFolder} to reserve host user IDs: ${messageOf(cause)}`;
    throw new RuntimeError(message, { cause });
  }
  throw new RuntimeError(
    `all ranges of host user IDs in ${claimsFolder} are taken; delete some pods with hostUsers: false`,
  );
}

/** Returns the first ID that the pod in `directory` already has. Removes the claims of deleted pods. */
async function findClaimAndPrune(claimsFolder: string, directory: string): Promise<number | undefined> {
  let firstId: number | undefined;
  for (const name of await readdir(claimsFolder)) {
    const path = `${claimsFolder}/${name}`;
    const owner = await readlink(path).catch(ignore('ENOENT'));
    if (owner === undefined) continue;
    if (owner === directory) firstId = Number(name);
    else if ((await stat(owner).catch(ignore('ENOENT'))) === undefined) await rm(path, { force: true });
  }
  return firstId;
}

const ignore = (code: string) => (error: unknown) => {
  if (codeOf(error) !== code) throw error;
  return undefined;
};
