// Creates and rotates the log files that a CRI runtime (containerd or CRI-O) writes container output to.

import type { World } from '@kubelab/world';
import { listParts, removePart } from '../../log/parts.js';
import { runScriptFile } from '../namespace/shell.js';

/** The same limits as in the kubelet's own log writer (log/writer.adapter.ts). */
const fileBytesMax = 10 * 1024 * 1024;
const filesMax = 5;

/**
 * The path that the runtime opens: a link to the newest of the numbered files (parts) `log/0`, `log/1`, ...
 */
export const logLinkName = 'log-file';

/** Prepares the log of a new container. */
export async function createLog({ disk, ...world }: World, directory: string): Promise<void> {
  await disk.makeDirectory(`${directory}/log`);
  await linkToLogFile({ disk, ...world }, directory, 0);
}

/** Begins a new file if the newest is full. Returns whether the runtime has to open the log again. */
export async function rotateLog(world: World, directory: string): Promise<boolean> {
  const { disk } = world;
  const parts = await listParts(world, `${directory}/log`);
  const newestPart = parts.at(-1);
  if (newestPart === undefined) return false;
  const file = await disk.open(`${directory}/log/${newestPart}`);
  const size = await file.size().finally(() => file.close());
  if (size < fileBytesMax) return false;
  await linkToLogFile(world, directory, newestPart + 1);
  for (const oldPart of parts.slice(0, Math.max(0, parts.length + 1 - filesMax)))
    await removePart(world, `${directory}/log`, oldPart);
  return true;
}

async function linkToLogFile(world: World, directory: string, part: number): Promise<void> {
  const args = [`log/${part}`, `${directory}/${logLinkName}`];
  await runScriptFile(world, 'replace-link.sh', args, 'linking the container log');
}
