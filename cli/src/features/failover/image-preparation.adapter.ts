import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  containersOf,
  type ImageSession,
  isWorkload,
  LocalImages,
  normalizeImageName,
  podTemplateOf,
} from '@kubelab/failover';
import { prepareImagesProgramPath } from '@kubelab/kubelet';
import { imageStorePath } from '@kubelab/supervisor/cluster';
import { findIdMappings, spawnInNamespaces } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { withLocalImages } from '../images/image-access.js';

/**
 * Whether images can be prepared in advance. A cluster with an external container runtime has no kubelab
 * image store to put them in.
 */
export const canPrepareImages = ({ cluster }: ImageSession['test']): boolean =>
  cluster.containerRuntimeEndpoint === undefined;

interface Options extends ImageSession {
  readonly host: CommandHost;
  readonly dataDirectory: string;
}

/** Loads, pulls and unpacks a failover test's images while its temporary cluster starts. */
export class ImagePreparation {
  readonly #session: Options;
  /** The child process that pulls and unpacks the images. */
  #unpacker: ChildProcess | undefined;

  constructor(session: Options) {
    this.#session = session;
  }

  /**
   * Resolves when the store has the local images. Pulling and unpacking continue in the background, and the
   * image store's locks make kubelets wait until that work is done. Rejects with UsageError.
   */
  async start(): Promise<void> {
    const { host, dataDirectory } = this.#session;
    if (!canPrepareImages(this.#session.test)) return;
    const localImages = new LocalImages(this.#session, {
      exists: async () => true,
      use: (work) => withLocalImages(host, dataDirectory, work),
    });
    await localImages.load();
    const imageNames = await this.#neededImages(localImages);
    if (imageNames.length > 0) await this.#startUnpacker(imageNames);
  }

  async stop(): Promise<void> {
    if (this.#unpacker?.kill('SIGKILL')) await once(this.#unpacker, 'exit');
  }

  /**
   * Returns the images that the setup waits for. Images that are already in the store come first, because
   * they need no download.
   */
  async #neededImages(localImages: LocalImages): Promise<string[]> {
    const { host, test } = this.#session;
    const storedImages = await localImages.storedNames();
    const workloadsAndJobs = test.objects.filter(
      (object) => (isWorkload(object) || object.kind === 'Job') && valueAt(object, 'spec', 'replicas') !== 0,
    );
    const containers = [...workloadsAndJobs.map(podTemplateOf), test.client?.template ?? {}].flatMap(
      containersOf,
    );
    const imageNames: string[] = [];
    for (const { image = '', imagePullPolicy } of containers) {
      const name = normalizeImageName(image);
      if (name === undefined || imageNames.includes(name)) continue;
      if (storedImages.includes(name)) imageNames.unshift(name);
      else if (
        imagePullPolicy !== 'Never' &&
        !(await host.world.disk.exists(localImages.builtInImageFolder(name)))
      )
        imageNames.push(name);
    }
    return imageNames;
  }

  /** If the unpacker fails, a kubelet repeats the work with the pod's pull secrets, and reports any error. */
  async #startUnpacker(imageNames: readonly string[]): Promise<void> {
    const { host, dataDirectory } = this.#session;
    const storePath = imageStorePath(dataDirectory);
    await host.world.disk.makeDirectory(storePath, { private: true });
    try {
      this.#unpacker = await spawnInNamespaces({
        idMappings: host.uid === 0 ? undefined : await findIdMappings(),
        command: [host.node, prepareImagesProgramPath(), storePath, `${host.root}/images`, ...imageNames],
        env: host.childEnv,
        workingDirectory: host.root,
        outputPath: `${storePath}/prepare.log`,
      });
    } catch (error) {
      // `kubelab up` explains why this machine allows no namespaces.
      if (!(error instanceof UsageError)) throw error;
    }
  }
}
