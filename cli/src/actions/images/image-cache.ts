// Implements the `--cache` flag of `kubelab image`: shows or empties the image cache that temporary test
// clusters share.

import { type CacheSettings, cacheUsage } from '@kubelab/registry';
import { columns, UsageError } from '@kubelab/terminal';
import { codeOf, messageOf } from '@kubelab/world/helpers';
import { cacheSettings, openImageCache } from '../../features/images/image-cache.adapter.js';
import type { CommandHost } from '../../host/command-host.js';

const formatMiB = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;

export async function showImageCache(host: CommandHost, output: 'table' | 'json'): Promise<void> {
  const { directory, bytesMax } = requireCache(host);
  const usage = await cacheUsage(directory).catch(rethrowAsUsageError);
  const sizeBytes = usage.downloadedBytes + usage.unpackedBytes;
  if (output === 'json')
    return host.terminal.print(JSON.stringify({ directory, sizeBytes, bytesMax, ...usage }, null, 2));
  const sizes = [usage.downloadedBytes, usage.unpackedBytes, sizeBytes, bytesMax].map(formatMiB);
  const header = ['DIRECTORY', 'DOWNLOADED', 'UNPACKED', 'TOTAL', 'LIMIT'];
  for (const line of columns([header, [directory, ...sizes]])) host.terminal.print(line);
}

export async function emptyImageCache(host: CommandHost): Promise<void> {
  const { directory } = requireCache(host);
  if (await host.world.disk.exists(directory)) {
    // Opening and closing the cache with a size limit of 0 evicts its entries.
    const cache = await openImageCache(host, { directory, bytesMax: 0 }).catch(rethrowAsUsageError);
    await cache.close().catch(rethrowAsUsageError);
  }
  host.terminal.print(`Emptied the image cache in ${directory}`);
}

function requireCache(host: CommandHost): CacheSettings {
  // This variable is set only when the command runs in a Docker Compose container.
  if (host.env.KUBELAB_SHARED_DIRECTORY !== undefined)
    throw new UsageError('Docker Compose keeps images in a volume, and has no image cache; omit --cache');
  const settings = cacheSettings(host);
  if (settings !== undefined) return settings;
  throw new UsageError('the image cache is off; to turn it on, set KUBELAB_IMAGE_CACHE to a directory');
}

function rethrowAsUsageError(error: unknown): never {
  throw codeOf(error) === '' ? error : new UsageError(`cannot use the image cache: ${messageOf(error)}`);
}
