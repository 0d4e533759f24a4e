import { DiskError, type World } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import type { RegistryFolders } from './access.js';
import { type Credentials, RegistryError, type StoredImage } from './contract.js';
import { createHttp } from './http.adapter.js';
import type { ImageFile } from './image-file.js';
import { loadImageFile } from './load.js';
import type { ProxySettings } from './proxy.js';
import { blobsOf, pullImage } from './pull.js';
import { formatReference, ImageNameError, parseReference } from './reference.js';
import type { ImageStore, PullProgress } from './store.js';

export interface ImageListing {
  /** Sorted by name. The size is 0 if the files were removed. */
  readonly images: readonly (StoredImage & { readonly sizeBytes: number })[];
  readonly pulls: readonly PullProgress[];
}

/**
 * The operations of `kubelab image`, on a store of this machine or through a kubelet. Methods take names as
 * users write them, and return fully qualified names. They reject with errors for which
 * isUserFixableImageError() holds.
 */
export interface ImageManager {
  list(): Promise<ImageListing>;
  /** `name` replaces the image names in the file. It is required if the file has none. */
  load(file: ImageFile, name: string | undefined): Promise<string[]>;
  /**
   * With `pin`, the image is stored as if loaded from a file, so pods use it without contacting its registry.
   */
  pull(
    name: string,
    credentials: Credentials | undefined,
    options?: { readonly pin: boolean },
  ): Promise<string>;
  /** Removes all the images, or none if a name is unknown. Running containers keep their files. */
  remove(names: readonly string[]): Promise<string[]>;
}

/** Whether the user can fix the cause of an error, so that its message is all that they need. */
export function isUserFixableImageError(error: unknown): error is Error {
  const isFileError = ['ENOENT', 'EACCES', 'EISDIR'].includes(codeOf(error));
  return isFileError || [RegistryError, DiskError, ImageNameError].some((type) => error instanceof type);
}

export interface ManagerOptions extends RegistryFolders {
  readonly world: World;
  readonly store: ImageStore;
  /** As in Go: `amd64`. */
  readonly architecture: string;
  readonly proxies: ProxySettings;
  readonly egressSocket?: string | undefined;
}

export function manageImages(options: ManagerOptions): ImageManager {
  const { store } = options;
  return {
    list: async () => ({
      images: await Promise.all((await store.list()).map((image) => withSize(store, image))),
      pulls: await store.listPulls(),
    }),
    load: async (file, name) => (await loadImageFile({ ...options, name }, file)).map((image) => image.name),
    pull: async (name, credentials, { pin } = { pin: false }) => {
      const http = createHttp(options);
      try {
        const image = await pullImage({ ...options, http, credentials }, parseReference(name));
        if (pin) await store.put({ ...image, source: 'file' });
        return image.name;
      } finally {
        http.close();
      }
    },
    remove: async (names) => {
      const storedNames = await Promise.all(names.map((name) => requireStoredName(store, name)));
      for (const name of storedNames) await store.remove(name);
      await store.collectGarbage();
      return storedNames;
    },
  };
}

async function withSize(store: ImageStore, image: StoredImage) {
  if (!(await store.hasBlob(image.manifest.digest))) return { ...image, sizeBytes: 0 };
  const blobs = await blobsOf(store, image.name, image.manifest);
  return { ...image, sizeBytes: blobs.reduce((sum, { size }) => sum + size, 0) };
}

async function requireStoredName(store: ImageStore, name: string): Promise<string> {
  const image = await store.find(formatReference(parseReference(name)));
  if (image !== undefined) return image.name;
  throw new RegistryError('notFound', `no such image: ${name}; 'kubelab images' lists them`);
}
