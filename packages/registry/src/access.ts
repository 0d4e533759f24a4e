import type { World } from '@kubelab/world';
import { type Credentials, RegistryError } from './contract.js';
import { folderNameOf, textOf, userFolder, type Warn } from './hosts.js';
import { credentialsFor } from './keyring.js';
import { isLoopback } from './proxy.js';
import type { ImageReference } from './reference.js';

/** The user's settings for registries. */
export interface RegistryFolders {
  /** Folders with containerd's hosts.toml files; the first one that has a file for the registry counts. */
  readonly hostsFolders: readonly string[];
  /** Set in a container: the path that the first folder has on the user's machine. */
  readonly shownFolder?: string | undefined;
  readonly warn?: Warn;
}

/**
 * Returns the credentials for pulls without pull secrets, from the first `FOLDER/config.json` that has some
 * for the image. The file has Docker's format. Rejects with RegistryError if it cannot be read.
 */
export async function sharedCredentials(
  world: World,
  { hostsFolders }: RegistryFolders,
  reference: ImageReference,
): Promise<Credentials | undefined> {
  for (const path of hostsFolders.map((folder) => `${folder}/config.json`)) {
    const text = await textOf(world, path);
    try {
      const [found] = text === undefined ? [] : credentialsFor(reference, [{ '.dockerconfigjson': text }]);
      if (found !== undefined) return found;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      // Omits the parser's message, which may contain a part of a password.
      throw new RegistryError('invalid', `${path} is no valid JSON`);
    }
  }
  return undefined;
}

/**
 * Runs a registry operation. In a container, it rewrites the paths and addresses in a RegistryError to those
 * of the user's machine.
 */
export async function withPathsOfUser<T>(
  { hostsFolders: [folder], shownFolder }: RegistryFolders,
  { registry }: ImageReference,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RegistryError) || shownFolder === undefined) throw error;
    const message = error.message
      .replaceAll(`${userFolder}/${registry}/`, `${folder}/${folderNameOf(registry)}/`)
      .replaceAll(`${userFolder}/`, `${folder}/`)
      .split(`${folder}/`)
      .join(`${shownFolder}/`);
    const advice = adviceFor(error, registry, shownFolder);
    throw new RegistryError(error.code, `${message}${advice}`, { cause: error });
  }
}

function adviceFor({ code, message }: RegistryError, registry: string, folder: string): string {
  if (code === 'denied') return `; credentials for all pods belong in ${folder}/config.json`;
  const [, host = '', port = ''] = /^(.*?)(:\d+)?$/.exec(registry) ?? [];
  if (!isLoopback(host) || !message.endsWith(`${registry}: connection refused`)) return '';
  return `; ${host} is the node itself. For a registry on your machine, write to ${folder}/${folderNameOf(registry)}/hosts.toml: server = "http://host.docker.internal${port}"`;
}
