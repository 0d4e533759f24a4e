import type { Node } from '@kubelab/api';
import type { Timer } from '@kubelab/world';
import { watchOnce } from '../log/watch.adapter.js';
import type { CsiRequest, CsiVolumes } from '../pod/volumes/csi-contract.js';
import type { CsiOptions, RunningVolumeManager } from './open.js';
import { csiPaths } from './paths.js';

/** The polling interval, for systems on which a folder cannot be watched. */
const pollIntervalMs = 5_000;

/**
 * Watches `plugins_registry`, and imports the CSI volume manager only when a plugin or a CSI volume first
 * appears on the node.
 */
export class LazyVolumes implements CsiVolumes {
  readonly #options: CsiOptions;
  #volumeManager: Promise<RunningVolumeManager> | undefined;
  #registryWatch: Timer | undefined;

  constructor(options: CsiOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const { world, dataDirectory } = this.#options;
    const { registry, pods } = csiPaths(dataDirectory);
    await world.disk.makeDirectory(registry, { private: true });
    await world.disk.makeDirectory(pods, { private: true });
    if ((await world.disk.list(pods)).length > 0) await this.#load();
    await this.#watchRegistry();
  }

  /**
   * A node that has lost its files has no record of the volumes that it reported as in use. The volume
   * manager has to withdraw them, or they are never detached.
   */
  observeNode({ status }: Node): void {
    if (!status?.volumesInUse?.length) return;
    this.#load().catch((error: unknown) =>
      this.#options.log.warn({ error }, 'could not start the CSI volume manager'),
    );
  }

  async stop(): Promise<void> {
    this.#registryWatch?.cancel();
    await (await this.#volumeManager)?.close();
  }

  async setUp(request: CsiRequest): Promise<string> {
    return (await this.#load()).volumes.setUp(request);
  }

  async tearDown(podKey: string, retainedUid?: string): Promise<void> {
    await (await this.#volumeManager)?.volumes.tearDown(podKey, retainedUid);
  }

  /**
   * Whether all CSI target paths of the pod with this UID still exist. Undefined if the pod has no CSI
   * volumes.
   */
  async areIntact(uid: string): Promise<boolean | undefined> {
    return (await this.#volumeManager)?.volumes.areIntact(uid);
  }

  #load(): Promise<RunningVolumeManager> {
    this.#volumeManager ??= import('./open.js')
      .then(({ openVolumes }) => openVolumes(this.#options))
      .catch((error: unknown) => {
        this.#volumeManager = undefined;
        throw error;
      });
    return this.#volumeManager;
  }

  async #watchRegistry(): Promise<void> {
    const { world, log, dataDirectory } = this.#options;
    const { registry } = csiPaths(dataDirectory);
    const watchAgain = () => void this.#watchRegistry();
    const cancel = watchOnce(registry, watchAgain);
    this.#registryWatch =
      cancel === undefined ? world.timers.setTimeout(watchAgain, pollIntervalMs) : { cancel };
    try {
      if (this.#volumeManager !== undefined || (await world.disk.list(registry)).length > 0)
        (await this.#load()).rescan();
    } catch (error) {
      log.warn({ error, registry }, 'could not check for new CSI plugins');
    }
  }
}
