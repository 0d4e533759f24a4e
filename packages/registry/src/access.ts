// Reads the default credentials for image registries, and rewrites registry errors so that their paths and
// advice apply to the user's machine.

import type { World } from '@kubelab/world';
import { type Credentials, RegistryError } from './contract.js';
import { folderNameOf, readOptionalFile, userFolderPlaceholder, type Warn } from './hosts.js';
import { credentialsFor } from './keyring.js';
import { isLoopback } from './proxy.js';
import type { ImageReference } from './reference.js';

/** The user's settings for registries. */
export interface RegistryFolders {
  /**
   * Folders with containerd's hosts.toml files. The first folder that has a file for the registry is used.
   */
  readonly hostsFolders: readonly string[];
  /**
   * If the node runs in a container, the path that the first of `hostsFolders` has on the user's machine.
   * Error messages show this path.
   */
  readonly displayPath?: string | undefined;
  readonly warn?: Warn;
}

/**
 * Returns the credentials for pulls without pull secrets, from the first `FOLDER/config.json` that has
 * credentials for the image. The file has Docker's format. Rejects with RegistryError if it cannot be read.
 */
export async function readDefaultCredentials(
  world: World,
  { hostsFolders }: RegistryFolders,
  reference: ImageReference,
): Promise<Credentials | undefined> {
  for (const path of hostsFolders.map((folder) => `${folder}/config.json`)) {
    const text = await readOptionalFile(world, path);
    try {
      const [credentials] =
        text === undefined ? [] : credentialsFor(reference, [{ '.dockerconfigjson': text }]);
      if (credentials !== undefined) return credentials;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      // Omits the parser's message, which may contain a part of a password.
      throw new RegistryError('invalid', `${path} is not valid JSON`);
    }
  }
  return undefined;
}

/**
 * Runs a registry operation, and rethrows any RegistryError with the user's paths and advice in its message.
 */
export async function withUserFacingErrors<T>(
  folders: RegistryFolders,
  { registry }: ImageReference,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    const advice = folders.displayPath === undefined ? '' : adviceFor(error, registry, folders.displayPath);
    throw new RegistryError(error.code, `${messageForUser(folders, error.message)}${advice}`, {
      cause: error,
    });
  }
}

/**
 * Rewrites the paths in a message to those of the user's machine. In a container, it also explains that a
 * loopback proxy address refers to the node and not to the user's machine.
 */
export function messageForUser({ hostsFolders, displayPath }: RegistryFolders, message: string): string {
  const [firstFolder = userFolderPlaceholder] = hostsFolders;
  if (displayPath === undefined)
    return message
      .split(userFolderPlaceholder)
      .join(hostsFolders.find((path) => path.endsWith('/kubelab/certs.d')) ?? firstFolder);
  const rewrittenMessage = message
    .split(userFolderPlaceholder)
    .join(firstFolder)
    .split(`${firstFolder}/`)
    .join(`${displayPath}/`);
  const [, scheme, host = '', port = '', variable] =
    /the proxy (\w+):\/\/(\S+?)(:\d+)? of (\w+)/.exec(message) ?? [];
  if (!isLoopback(host)) return rewrittenMessage;
  return `${rewrittenMessage}; ${host} is the node itself. For a proxy on your machine, run 'docker compose up' again with ${variable}=${scheme}://host.docker.internal${port}. On Linux, the proxy must listen on the address of docker0`;
}

function adviceFor({ code, message }: RegistryError, registry: string, folder: string): string {
  if (code === 'denied') return `; credentials for all pods belong in ${folder}/config.json`;
  const [, host = '', port = ''] = /^(.*?)(:\d+)?$/.exec(registry) ?? [];
  if (!isLoopback(host) || !message.endsWith(`${registry}: connection refused`)) return '';
  return `; ${host} is the node itself. For a registry on your machine, write to ${folder}/${folderNameOf(registry)}/hosts.toml: server = "http://host.docker.internal${port}"`;
}
