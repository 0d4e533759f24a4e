import { type KubeObject, parseManifests } from '@kubelab/api';
import { parseUserFile, readUserBytes } from '@kubelab/world';
import type { CommandHost } from '../command-line/command-host.js';

/** Reads the objects of `-f FILE`, where `-` is standard input. Rejects with DiskError or UserFileError. */
export async function readManifestFile(host: CommandHost, file: string): Promise<KubeObject[]> {
  if (file === '-') return parseUserFile('standard input', await host.readStdin(), parseManifests);
  return parseUserFile(file, await readUserBytes(host.world.disk, host.resolvePath(file)), parseManifests);
}
