import { familiarName, openImageFile, shadowsPulledImage } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import type { StoreAccess } from '../host.js';
import type { Session } from '../session.js';
import { imagesOf, repositoryOf } from './image-names.js';
import { allObjectsOf, podTemplateOf } from './objects.js';
import { streamTool, ToolError } from './user-tools.js';

const progressIntervalMs = 10_000;

/**
 * The context of a failover test before its cluster runs, without the clients for the API and the chaos
 * engine.
 */
export type ImageSession = Omit<Session, 'access' | 'api' | 'engine' | 'probe' | 'load' | 'secrets'>;

/** Loads the images of a test from its archives, and from the user's Docker or Podman. */
export class LocalImages {
  /**
   * The images that were pinned in the store. Kubelets never update a pinned image, so these must be removed
   * after the test, or the next test would use a stale build.
   */
  readonly pinnedImages = new Set<string>();
  readonly #session: ImageSession;
  readonly #store: StoreAccess;

  constructor(session: ImageSession, store: StoreAccess) {
    this.#session = session;
    this.#store = store;
  }

  /** Loads the archives and the local images. Rejects with UsageError. */
  async load(): Promise<void> {
    const { test, host, progress } = this.#session;
    const neededImages = imagesOf([...allObjectsOf(test).map(podTemplateOf), test.client?.template ?? {}]);
    for (const { path, name } of test.images) {
      for (const loaded of await this.#loadArchive(path, name, neededImages)) neededImages.delete(loaded);
    }
    for (const name of neededImages) {
      // An image that is built into kubelab takes precedence, so it need not be loaded.
      if (await shadowsPulledImage(host.world, this.builtInImageFolder(name))) neededImages.delete(name);
    }
    if (neededImages.size > 0 && (await this.#store.exists())) {
      const storedImages = await this.storedNames();
      for (const name of neededImages) {
        if (storedImages.includes(name)) progress(`the cluster already has image ${name}`);
        else await this.copyFromDockerOrPodman(name);
      }
    }
  }

  async #loadArchive(
    path: string,
    name: string | undefined,
    neededImages: ReadonlySet<string>,
  ): Promise<string[]> {
    const loaded = await this.withProgress(`loading ${path}`, () =>
      this.#store.use(async (images) => images.load(await openImageFile(path), name)),
    );
    const loadedNames = loaded.map(familiarName);
    this.#session.progress(`loaded image ${loadedNames.join(', ')}`);
    // Podman saves shop:dev as localhost/shop:dev.
    const unprefixedName = [...neededImages].find((image) => loadedNames.join() === `localhost/${image}`);
    return unprefixedName === undefined
      ? loadedNames
      : [...loadedNames, ...(await this.#loadArchive(path, unprefixedName, neededImages))];
  }

  /** Returns false if neither Docker nor Podman provides the image. */
  async copyFromDockerOrPodman(name: string): Promise<boolean> {
    const { host, signal, progress } = this.#session;
    for (const engine of ['docker', 'podman'] as const) {
      const output = streamTool(host, { tool: `${engine}-save`, parameters: [name], signal });
      let hasImage = false;
      try {
        await this.withProgress(`copying image ${name} from ${engine}`, async () => {
          const firstChunk = await output.next();
          if (firstChunk.done) return;
          hasImage = true;
          const file = { path: name, isFolder: false, read: () => prepend(firstChunk.value, output) };
          await this.#store.use((images) => images.load(file, name)).finally(() => output.return(undefined));
        });
      } catch (error) {
        // With the containerd image store, `docker save` can omit layers (moby/moby#49473).
        if (error instanceof UsageError && error.message.includes(`${name} lacks `)) {
          this.#session.warn(
            `The local image ${name} is not used, because '${engine} save' omitted a part of it.`,
          );
          continue;
        }
        if (!(error instanceof ToolError)) throw error;
        if (hasImage) throw new UsageError(error.message);
        if (/permission denied/i.test(error.message))
          this.#session.warn(
            `Local images are not used, because ${engine} reported "permission denied". Check that your user can run '${engine} images'.`,
          );
      }
      if (!hasImage) continue;
      progress(`copied image ${name} from ${engine}`);
      this.pinnedImages.add(name);
      return true;
    }
    return false;
  }

  async withProgress<T>(activity: string, work: () => Promise<T>): Promise<T> {
    const { host, signal, progress } = this.#session;
    signal.throwIfAborted();
    const timer = host.world.timers.setInterval(() => progress(`still ${activity}`), progressIntervalMs);
    // The image store cannot be interrupted, so on Ctrl-C this promise rejects without waiting for `work`.
    return new Promise<T>((resolve, reject) => {
      const abandon = (): void => reject(signal.reason);
      signal.addEventListener('abort', abandon);
      work()
        .then(resolve, reject)
        .finally(() => signal.removeEventListener('abort', abandon));
    }).finally(() => timer.cancel());
  }

  async storedNames(): Promise<string[]> {
    const { images } = await this.#store.use((store) => store.list());
    return images.map(({ name }) => familiarName(name));
  }

  builtInImageFolder(name: string): string {
    return `${this.#session.host.root}/images/${repositoryOf(name)}`;
  }
}

async function* prepend(firstChunk: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield firstChunk;
  yield* rest;
}
