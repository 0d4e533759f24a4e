import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { readDiskSize } from '../machine/machine.adapter.js';
import type { ContainerRuntime } from '../runtime/cri.js';

/**
 * When disk usage reaches `highPercent`, unused images are removed until the usage is down to `lowPercent`.
 */
export interface ImageGcThresholds {
  readonly highPercent: number;
  readonly lowPercent: number;
}

/** The same defaults and period as in Kubernetes. */
export const imageGcDefaults: ImageGcThresholds = { highPercent: 85, lowPercent: 80 };
const collectIntervalMs = 300_000;

export interface ImageCollectorDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly runtime: ContainerRuntime;
  /** A folder on the disk that holds the images. */
  readonly dataDirectory: string;
  readonly imageGc?: ImageGcThresholds | undefined;
}

/** Removes unused images when the disk fills up. */
export class ImageCollector {
  readonly #dependencies: ImageCollectorDependencies;
  #timer: Timer | undefined;
  #isCollecting = false;

  constructor(dependencies: ImageCollectorDependencies) {
    this.#dependencies = dependencies;
  }

  start(): void {
    const { world, log, runtime } = this.#dependencies;
    if (runtime.CollectImages === undefined) return;
    this.#timer = world.timers.setInterval(() => {
      if (this.#isCollecting) return;
      this.#isCollecting = true;
      this.collect()
        .catch((error: unknown) => log.error({ error }, 'unused images could not be removed; will retry'))
        .finally(() => {
          this.#isCollecting = false;
        });
    }, collectIntervalMs);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async collect(): Promise<void> {
    const { world, runtime, dataDirectory, imageGc = imageGcDefaults } = this.#dependencies;
    const readUsedPercent = async () =>
      100 * (1 - (await world.disk.freeBytes(dataDirectory)) / readDiskSize(dataDirectory));
    const isAboveHighThreshold = (await readUsedPercent()) >= imageGc.highPercent;
    // The callback tells the runtime whether more disk space must be freed.
    await runtime.CollectImages?.(
      async () => isAboveHighThreshold && (await readUsedPercent()) > imageGc.lowPercent,
    );
  }
}
