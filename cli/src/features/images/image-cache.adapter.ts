// Locates and opens the per-user cache of container image layers, which outlives individual clusters.

import { statSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { parseQuantity, quantityValue } from '@kubelab/api';
import { type CacheSettings, defaultCacheBytesMax, type OpenCache, openCache } from '@kubelab/registry';
import { removeImageFiles } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import type { CommandHost } from '../../host/command-host.js';

type Host = Pick<CommandHost, 'env' | 'uid' | 'resolvePath'>;

/** Returns undefined if the cache is off, or the user has no home directory. Throws UsageError. */
export function cacheSettings(host: Host): CacheSettings | undefined {
  const { KUBELAB_IMAGE_CACHE: configuredPath, KUBELAB_IMAGE_CACHE_SIZE: size } = host.env;
  if (configuredPath === 'off') return undefined;
  if (size && (parseQuantity(size) === undefined || quantityValue(size) < 0))
    throw new UsageError(`KUBELAB_IMAGE_CACHE_SIZE must be a size such as 500Mi or 20Gi, not '${size}'`, 2);
  const parent = userCacheDirectory(host);
  const directory = configuredPath ? host.resolvePath(configuredPath) : parent && join(parent, 'images');
  if (directory === undefined) return undefined;
  return { directory, bytesMax: size ? quantityValue(size) : defaultCacheBytesMax };
}

export function openImageCache(host: CommandHost, settings: CacheSettings): Promise<OpenCache> {
  return openCache(host.world.disk, settings, (path) => removeImageFiles(host, path, undefined));
}

export function userCacheDirectory({
  env: { XDG_CACHE_HOME = '', HOME = '' },
  uid,
}: Host): string | undefined {
  // Check the owners, because sudo may preserve XDG_CACHE_HOME and HOME. A root-owned cache in another user's
  // folder would lock that user out.
  if (isAbsolute(XDG_CACHE_HOME) && (uid !== 0 || nearestOwnerOf(XDG_CACHE_HOME) === 0))
    return join(XDG_CACHE_HOME, 'kubelab');
  return isAbsolute(HOME) && ownerOf(HOME) === uid ? join(HOME, '.cache/kubelab') : undefined;
}

/** Returns the owner of the path, or of its closest existing parent. */
function nearestOwnerOf(path: string): number | undefined {
  return ownerOf(path) ?? (dirname(path) === path ? undefined : nearestOwnerOf(dirname(path)));
}

function ownerOf(path: string): number | undefined {
  try {
    return statSync(path).uid;
  } catch {
    return undefined; // Missing or inaccessible.
  }
}
