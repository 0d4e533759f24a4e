import { type KubeObject, parseManifests } from '@kubelab/api';
import { parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import type { CommandHost } from './command-host.js';

/** Reads the objects of `-f FILE`, where `-` is standard input. Rejects with DiskError or UserFileError. */
export async function readManifestFile(host: CommandHost, file: string): Promise<KubeObject[]> {
  const name = file === '-' ? 'standard input' : file;
  const bytes = await (file === '-'
    ? host.readStdin()
    : readUserBytes(host.world.disk, host.resolvePath(file)));
  const objects = parseUserFile(name, bytes, parseManifests);
  if (objects.length === 0) throw new UserFileError({ file: name }, 'it contains no Kubernetes objects');
  return objects;
}
