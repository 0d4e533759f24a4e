import {
  type Credentials,
  createHttp,
  type ImageManager,
  type ImageReference,
  ImageStore,
  isUserFixableImageError,
  machineArchitecture,
  manageImages,
  proxySettings,
  registryFolders,
  whyUnreachable,
} from '@kubelab/registry';
import {
  type ClusterOptions,
  imageStorePath,
  readCluster,
  registryConfigPath,
} from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { DiskError, type World } from '@kubelab/world';
import { requireCluster, selectCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { imageStoreVariable } from '../compose/compose-nodes.js';
import { withNodeImages } from '../compose/node-images.js';

/**
 * Runs `work` with a manager for the image store that the cluster's nodes share. Errors that the user can fix
 * are UsageError.
 */
export async function withImages<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (images: ImageManager) => Promise<T>,
): Promise<T> {
  const { world } = host;
  const selectedCluster = await selectCluster(world, dataDirectory);
  const cluster = selectedCluster?.cluster ?? (await readClusterOptions(world, dataDirectory));
  requireImageStore(cluster);
  if (selectedCluster === undefined || cluster.containers !== true)
    return withLocalImages(host, dataDirectory, work);
  // In Docker Compose, the CLI's container mounts the nodes' image volume. Writing to it is much faster than
  // uploading to a kubelet.
  const volume = host.env[imageStoreVariable];
  const directLoader = volume
    ? { load: createImageManager(host, { dataDirectory, store: volume }).load }
    : {};
  return withNodeImages(host, selectedCluster, (images) => work({ ...images, ...directLoader })).catch(
    rethrowAsUsageError,
  );
}

/**
 * Like withImages(), but opens the image store in the data directory directly, so it works before the cluster
 * exists.
 */
export function withLocalImages<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (images: ImageManager) => Promise<T>,
): Promise<T> {
  return work(createImageManager(host, { dataDirectory, store: imageStorePath(dataDirectory) })).catch(
    rethrowAsUsageError,
  );
}

function createImageManager(
  host: CommandHost,
  { dataDirectory, store: storePath }: Readonly<Record<'dataDirectory' | 'store', string>>,
): ImageManager {
  const store = new ImageStore(host.world, storePath);
  return manageImages({ ...registrySettings(host, dataDirectory), store, architecture: machineArchitecture });
}

function registrySettings({ world, env, terminal }: CommandHost, dataDirectory: string) {
  return {
    world,
    hostsFolders: registryFolders(env, [registryConfigPath(dataDirectory)]),
    warn: (text: string) => terminal.progress(`warning: ${text}`),
    proxies: proxySettings(env),
  };
}

/** Finds out within seconds whether an image's registry or a mirror responds. Rejects with UsageError. */
export async function isRegistryReachable(
  host: CommandHost,
  dataDirectory: string,
  { reference, credentials }: { readonly reference: ImageReference; readonly credentials: Credentials },
): Promise<boolean> {
  const settings = registrySettings(host, dataDirectory);
  const http = createHttp({ proxies: settings.proxies, egressSocket: undefined });
  const reason = await whyUnreachable({ ...settings, http, credentials }, reference)
    .catch(rethrowAsUsageError)
    .finally(() => http.close());
  return reason === undefined;
}

function rethrowAsUsageError(error: unknown): never {
  if (error instanceof DiskError && error.code === 'permission')
    throw new UsageError(
      `${error.message}; the cluster belongs to another user, so run this command with sudo`,
    );
  throw isUserFixableImageError(error) ? new UsageError(error.message) : error;
}

/** Whether withImages() can work in this cluster. */
export async function hasImageStore(world: World, dataDirectory: string): Promise<boolean> {
  const { runtime, containerRuntimeEndpoint } = await readClusterOptions(world, dataDirectory);
  return runtime === 'namespace' && containerRuntimeEndpoint === undefined;
}

/**
 * Reads the cluster's options. Falls back to cluster.json alone, because `selectCluster` also needs the
 * cluster's certificates.
 */
async function readClusterOptions(world: World, dataDirectory: string): Promise<ClusterOptions> {
  return (
    (await selectCluster(world, dataDirectory))?.cluster ??
    (await readCluster(world, dataDirectory)) ??
    (await requireCluster(world, dataDirectory)).cluster
  );
}

function requireImageStore({ runtime, containers, containerRuntimeEndpoint }: ClusterOptions): void {
  if (runtime !== 'namespace')
    throw new UsageError(
      containers === true
        ? "this cluster runs pods as processes, so it has no images; to run containers, use 'KUBELAB_RUNTIME=namespace docker compose up'"
        : 'this cluster runs pods as host processes, so it has no images; to run containers, restart it with --runtime namespace',
    );
  if (containerRuntimeEndpoint !== undefined)
    throw new UsageError(
      `this cluster's images are managed by ${containerRuntimeEndpoint}; for containerd, run: ctr -n k8s.io images`,
    );
}
