import {
  blobsOf,
  type Credentials,
  createHttp,
  type DownloadingImage,
  formatReference,
  type ImageConfig,
  ImageNameError,
  ImageStore,
  type ProxySettings,
  type PullProgress,
  parseReference,
  pullImage,
  RegistryError,
  type RegistryFolders,
  type StoredImage,
} from '@kubelab/registry';
import { DiskError, type World } from '@kubelab/world';
import { RuntimeError } from '../../cri.js';
import { builtInAlternativeOf, type Image, ImageCatalogue } from '../../process/images.js';
import { recordPull, withPullRecords } from '../../pull-records.js';
import { BuiltInRoot } from './built-in-root.js';
import { MissingIdsError } from './layer.adapter.js';
import type { Layer } from './layer-archive.adapter.js';
import { type ImageFiles, layersOf, OciLayouts } from './oci.js';
import type { TreeIntegrityOptions } from './tree-integrity.js';
import { UnpackedImages } from './unpacked.js';

/**
 * The minimum age for garbage collection, as in Kubernetes. An image that was just pulled has no container
 * yet.
 */
const gcAgeMsMin = 120_000;

/** How to reach registries. */
export interface RegistrySettings extends RegistryFolders {
  readonly proxies: ProxySettings;
  readonly egressSocket: string | undefined;
}

export interface NamespaceImagesOptions extends Omit<TreeIntegrityOptions, 'store'> {
  readonly world: World;
  readonly imageDirectory: string;
  /** The folder of the image store, which all nodes of a machine share. */
  readonly imageStore: string;
  /** If undefined, pulling is disabled and only local images are used. */
  readonly registries: RegistrySettings | undefined;
  readonly nodePath: string;
  readonly architecture: string;
  readonly toolsDirectory: string;
  /**
   * This node's name, set only if the other nodes that share the image store cannot see its data directory.
   */
  readonly separateNode?: string | undefined;
}

/**
 * Finds, pulls and garbage-collects images for the namespace runtime. The catalogue is kubelab's folder of
 * built-in images, which run programs of this machine. The lookup order is: images loaded from a file,
 * catalogue images, OCI image layouts in the catalogue's folder, pulled images.
 */
export class NamespaceImages {
  readonly #options: NamespaceImagesOptions;
  readonly #catalogue: ImageCatalogue;
  readonly #layouts: OciLayouts;
  readonly #store: ImageStore;
  readonly builtInRoot: BuiltInRoot;
  readonly unpackedImages: UnpackedImages;

  constructor(options: NamespaceImagesOptions) {
    const { world, imageDirectory: directory, nodePath: node, architecture } = options;
    this.#options = options;
    this.#catalogue = new ImageCatalogue(world, { directory, node });
    this.#layouts = new OciLayouts(world, { directory, architecture });
    this.#store = new ImageStore(world, options.imageStore);
    this.builtInRoot = new BuiltInRoot(world, { store: this.#store, nodePath: node });
    this.unpackedImages = new UnpackedImages(world, { store: this.#store, ...options });
  }

  /**
   * Returns the image if it is on this machine. Unpacks it if needed, so that it can run. Rejects with
   * RuntimeError if it is damaged.
   */
  async findLocal(reference: string): Promise<Image | undefined> {
    return this.#withRuntimeErrors(async () => {
      const [storeEntry, catalogueImage] = await Promise.all([
        this.#store.find(qualifiedNameOf(reference)),
        this.#catalogue.findBuiltIn(reference),
      ]);
      // An image that was removed manually is pulled again.
      const storedImage =
        storeEntry && (await this.#store.hasBlob(storeEntry.manifest.digest)) ? storeEntry : undefined;
      if (storedImage?.source !== 'file') {
        if (catalogueImage !== undefined) return catalogueImage;
        const files = await this.#layouts.find(reference);
        if (files !== undefined) return this.#toRunnableImage(files);
      }
      return storedImage && this.#loadFromStore(storedImage);
    });
  }

  /** Returns undefined if blobs are missing and a pull can fetch them again. */
  async #loadFromStore(storedImage: StoredImage): Promise<Image | undefined> {
    try {
      const loadedAtMs = storedImage.source === 'file' ? storedImage.createdAtMs : undefined;
      const image = await this.#toRunnableImage(await this.#readImageFiles(storedImage), loadedAtMs);
      return storedImage.source === 'registry' ? await withPullRecords(this.#options.world, image) : image;
    } catch (error) {
      if (storedImage.source === 'registry' && !(await this.#hasAllBlobs(storedImage))) return undefined;
      return throwWithAdvice(storedImage, error);
    }
  }

  async #hasAllBlobs({ name, manifest }: StoredImage): Promise<boolean> {
    const blobs = await blobsOf(this.#store, name, manifest);
    return (await Promise.all(blobs.map(({ digest }) => this.#store.hasBlob(digest)))).every((has) => has);
  }

  async #readImageFiles({ name, digest, manifest }: StoredImage): Promise<ImageFiles> {
    const store = this.#store;
    const [configBlob, ...blobs] = await blobsOf(store, name, manifest);
    const config = configBlob === undefined ? {} : await store.readJson<ImageConfig>(configBlob.digest);
    const { registry, repository } = parseReference(name);
    const layers = layersOf(blobs, config, (blob) => store.blobPath(blob));
    return { config, layers, layout: undefined, imageRef: `${registry}/${repository}@${digest}` };
  }

  async #toRunnableImage(
    { config: { config = {} }, layers, layout, imageRef }: ImageFiles,
    loadedAtMs?: number,
  ): Promise<Image> {
    const envEntries = (config.Env ?? []).map((pair) => {
      const separatorIndex = pair.indexOf('=');
      return [pair.slice(0, separatorIndex), pair.slice(separatorIndex + 1)] as const;
    });
    return {
      entrypoint: config.Entrypoint ?? [],
      cmd: config.Cmd ?? [],
      env: Object.fromEntries(envEntries),
      workingDir: config.WorkingDir ?? '',
      user: config.User ?? '',
      stopSignal: config.StopSignal ?? '',
      volumes: Object.keys(config.Volumes ?? {}),
      rootfs: await this.unpackedImages.ensureRootfs(layers, { layout, loadedAtMs }),
      ...(imageRef === undefined ? {} : { imageRef }),
      sizeBytes: layers.reduce((sum, layer) => sum + layer.sizeBytes, 0),
    };
  }

  /**
   * Fetches the image from its registry, unless it comes from this machine. Queries the registry even if the
   * image is present. Rejects with RuntimeError.
   */
  async pull(reference: string, credentials: Credentials | undefined): Promise<Image> {
    const errorPrefix = `failed to pull and unpack image "${qualifiedNameOf(reference)}"`;
    const alternative = builtInAlternativeOf(reference);
    const advice = alternative === undefined ? '' : `; the built-in image ${alternative} needs no registry`;
    const isLocal =
      (await this.#catalogue.findBuiltIn(reference)) !== undefined ||
      (await this.#layouts.find(reference)) !== undefined ||
      (await this.#store.find(qualifiedNameOf(reference)))?.source === 'file';
    const { registries } = this.#options;
    try {
      if (!isLocal && registries !== undefined) await this.#fetch(reference, credentials, registries);
      const image = await this.findLocal(reference);
      if (image !== undefined) return image;
    } catch (error) {
      const isExpected = [RuntimeError, RegistryError, DiskError].some((type) => error instanceof type);
      if (!isExpected || !(error instanceof Error)) throw error;
      throw new RuntimeError(`${errorPrefix}: ${error.message}${advice}`, { cause: error });
    }
    throw new RuntimeError(
      `${errorPrefix}: failed to resolve reference "${reference}": ${reference}: not found${advice}`,
    );
  }

  async #fetch(reference: string, credentials: Credentials | undefined, registries: RegistrySettings) {
    const { world, architecture } = this.#options;
    const http = createHttp(registries);
    let unpackTask: Promise<unknown> = Promise.resolve();
    const onDownloadStart = (image: DownloadingImage) => {
      unpackTask = this.#unpackWhilePulling(image);
      unpackTask.catch(() => undefined); // If the pull fails too, its error is more useful.
    };
    try {
      const options = {
        ...registries,
        world,
        store: this.#store,
        http,
        architecture,
        credentials,
        onDownloadStart,
      };
      await pullImage(options, parseReference(reference));
      await unpackTask;
      const image = await this.findLocal(reference);
      if (image?.rootfs !== undefined) await recordPull(world, image, credentials);
    } finally {
      http.close();
    }
  }

  /** Unpacks layers while others are still being fetched. */
  async #unpackWhilePulling({ config, layers, waitForBlob }: DownloadingImage): Promise<void> {
    await waitForBlob(config);
    const imageConfig = await this.#store.readJson<ImageConfig>(config.digest);
    const imageLayers = layersOf(layers, imageConfig, (digest) => this.#store.blobPath(digest));
    await this.unpackedImages.ensureRootfs(imageLayers, {
      waitForBlob: ({ digest, sizeBytes }) => waitForBlob({ digest, size: sizeBytes }),
    });
  }

  /**
   * Returns the folders that containers must not modify, because the image cache shares their files with
   * other clusters.
   */
  async cachedFolders(): Promise<string[]> {
    const cache = await this.#store.cache();
    return cache === undefined ? [] : [cache.root, this.#store.directory];
  }

  /** Returns the progress of an image's pull, even if another process is pulling it. */
  async pullProgress(reference: string): Promise<PullProgress | undefined> {
    return (await this.#store.listPulls()).find(({ name }) => name === qualifiedNameOf(reference));
  }

  /**
   * Removes files that nothing needs. If `isDiskFull` reports that the disk is full, also removes images that
   * no container uses, oldest first, until there is enough space. Images from files stay, because they cannot
   * be fetched again.
   */
  async collectGarbage(isDiskFull: () => Promise<boolean>): Promise<void> {
    const store = this.#store;
    if ((await store.listPulls()).length > 0) return; // A running pull has layers that belong to no image yet.
    const listStoredLayers = async () =>
      Promise.all((await store.list()).map((image) => this.#layersOf(image)));
    await this.unpackedImages.collectGarbage(await listStoredLayers(), { includesLayouts: false });
    if (!(await isDiskFull())) return;
    await store.collectGarbage(); // Removes the blobs of replaced images and of abandoned pulls.
    await this.unpackedImages.collectGarbage(await listStoredLayers(), { includesLayouts: true });
    const createdBeforeMs = this.#options.world.clock.nowMs() - gcAgeMsMin;
    const candidates = (await store.list()).filter(
      ({ source, createdAtMs }) => source === 'registry' && createdAtMs < createdBeforeMs,
    );
    for (const image of candidates.sort((a, b) => a.createdAtMs - b.createdAtMs)) {
      if (!(await isDiskFull())) return;
      if (await this.unpackedImages.isUsed(await this.#layersOf(image))) continue;
      await store.remove(image.name);
      await store.collectGarbage();
      await this.unpackedImages.collectGarbage(await listStoredLayers(), { includesLayouts: true });
    }
  }

  /** Returns no layers if the image's files are damaged or missing. */
  async #layersOf(image: StoredImage): Promise<readonly Layer[]> {
    try {
      return (await this.#readImageFiles(image)).layers;
    } catch (error) {
      if (error instanceof RegistryError) return [];
      throw error;
    }
  }

  async #withRuntimeErrors<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof RegistryError || error instanceof DiskError)
        throw new RuntimeError(error.message, { cause: error });
      throw error;
    }
  }
}

/** Rethrows the error of a damaged image with advice on how to remove it. */
function throwWithAdvice({ name }: StoredImage, error: unknown): never {
  if (!(error instanceof RuntimeError) || error instanceof MissingIdsError) throw error;
  throw new RuntimeError(
    `${error.message}; 'kubelab image rm ${name}' removes it so that it can be pulled again`,
    {
      cause: error,
    },
  );
}

/** Returns the fully qualified name. A name that is not valid cannot be in the store. */
function qualifiedNameOf(reference: string): string {
  try {
    return formatReference(parseReference(reference));
  } catch (error) {
    if (!(error instanceof ImageNameError)) throw error;
    throw new RuntimeError(`couldn't parse image name "${reference}": ${error.message}`);
  }
}
