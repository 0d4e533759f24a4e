// Starts and stops disk guards. A guard is a small process, controlled through a named pipe, that kills a pod
// when the pod's cloud disk is forcibly detached from the node.

import { readdir, readlink, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { diskGuardPrefix } from '@kubelab/api/machine-disks';
import { ignoreErrorCodes, type World, writeToPipe } from '@kubelab/world';
import { csiPaths } from './paths.js';

const guardScript = fileURLToPath(new URL('../../../assets/disk-guard.sh', import.meta.url));
const killPodScript = fileURLToPath(new URL('../end-pod-main.js', import.meta.url));
const releasePollMs = 10;
const releaseWaitMs = 5_000;

/**
 * Returns the pod UID and the guard's pipe for a CSI target path, or undefined if the path is not a pod's
 * link to a disk.
 */
async function locateGuard(
  targetPath: string,
): Promise<{ readonly uid: string; readonly pipe: string } | undefined> {
  const [, uid, volume] = /\/pods\/([^/]+)\/([^/]+)\/mount$/.exec(targetPath) ?? [];
  const device = await readlink(targetPath).catch(ignoreErrorCodes('ENOENT', 'EINVAL'));
  if (uid === undefined || device === undefined) return undefined;
  return { uid, pipe: `${dirname(device)}/${diskGuardPrefix}${uid}-${volume}` };
}

/** Starts the guard (assets/disk-guard.sh) of the pod with this target path, unless it is already running. */
export async function ensureGuard(world: World, dataDirectory: string, targetPath: string): Promise<void> {
  const guard = await locateGuard(targetPath);
  // An empty write succeeds only if a running guard has the pipe open.
  if (guard === undefined || (await writeToPipe(guard.pipe, ''))) return;
  await new Promise<void>((resolve, reject) => {
    // The guard reports that it is ready through the callback below.
    const spawnResult = world.processes.spawn({
      command: '/bin/sh',
      args: [guardScript, guard.pipe, process.execPath, killPodScript, dataDirectory, guard.uid],
      env: { PATH: '/usr/local/bin:/usr/bin:/bin' },
      workingDirectory: '/',
      outputPath: `${dirname(targetPath)}/guard.err`,
      detached: true,
      notice: () => {
        resolve();
        return true;
      },
    });
    const onExit = () =>
      reject(
        new Error(
          `the process that watches for a forced detach of the disk did not start; see ${dirname(targetPath)}/guard.err`,
        ),
      );
    spawnResult.then(({ exited }) => exited).then(onExit, reject);
  });
}

/** Stops the guard of a pod that has terminated. Idempotent. */
export async function releaseGuard({ clock, timers }: World, targetPath: string): Promise<void> {
  const guard = await locateGuard(targetPath);
  if (guard === undefined) return;
  const deadlineMs = clock.monotonicMs() + releaseWaitMs;
  while ((await writeToPipe(guard.pipe, 'release\n')) && clock.monotonicMs() < deadlineMs)
    await timers.sleep(releasePollMs);
  await rm(guard.pipe, { force: true });
}

/** Calls releaseGuard() for all pods of a node. */
export async function releaseGuards(world: World, dataDirectory: string): Promise<void> {
  const { pods } = csiPaths(dataDirectory);
  const namesIn = async (folder: string) => (await readdir(folder).catch(ignoreErrorCodes('ENOENT'))) ?? [];
  for (const uid of await namesIn(pods))
    for (const volume of await namesIn(`${pods}/${uid}`))
      await releaseGuard(world, `${pods}/${uid}/${volume}/mount`);
}
