import type { Pod } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { diskUse } from '../machine/disk-usage.adapter.js';
import { readMachineUsage } from '../machine/machine.adapter.js';
import type { PodSyncLoop } from '../pod/sync-loop.js';
import { emptyDirPathOf } from '../pod/volumes/empty-dir.adapter.js';
import type { ContainerRuntime } from '../runtime/cri.js';
import type { LocalRuntime } from '../runtime/open.js';
import type { StatsCollector } from '../stats/collector.js';
import type { KubeletMetrics } from '../stats/kubelet-metrics.js';
import { EvictionManager, listCandidates, type Threshold } from './eviction.js';
import { ImageCollector, type ImageGcThresholds } from './image-gc.js';
import { LocalStorageManager, type LocalStorageUsage } from './local-storage.js';
import { readFreeDiskBytes } from './pressure.js';

/** How often memory limits are enforced and the log writer process is restarted if it has exited. */
const checkIntervalMs = 1_000;

export interface HousekeepingDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly thresholds: readonly Threshold[];
  readonly dataDirectory: string;
  readonly runtime: LocalRuntime;
  readonly metrics: KubeletMetrics;
  readonly podSyncLoop: PodSyncLoop;
  readonly stats: Pick<StatsCollector, 'snapshot'>;
  readonly imageGc?: ImageGcThresholds | undefined;
}

/**
 * Runs the kubelet's periodic tasks: node-pressure eviction, storage and memory limits, image garbage
 * collection, and restarting the log writer.
 */
export class Housekeeping {
  readonly #dependencies: HousekeepingDependencies;
  readonly #evictionManager: EvictionManager;
  readonly #localStorageManager: LocalStorageManager;
  readonly #imageCollector: ImageCollector;
  #timers: readonly Timer[] = [];
  #isChecking = false;

  constructor(dependencies: HousekeepingDependencies) {
    const { world, log, podSyncLoop, runtime } = dependencies;
    this.#dependencies = dependencies;
    this.#evictionManager = createEvictionManager(dependencies);
    this.#imageCollector = new ImageCollector(dependencies);
    this.#localStorageManager = new LocalStorageManager({
      world,
      log,
      listPods: () => podSyncLoop.pods(),
      measureUsage: (pod) => measureLocalStorage(world, runtime, pod),
      evict: (pod, { message, signal }) => {
        dependencies.metrics.evictions.add({ eviction_signal: signal });
        podSyncLoop.manager.evict(pod, message);
      },
    });
  }

  start(): void {
    const { world, log, runtime } = this.#dependencies;
    this.#evictionManager.start();
    this.#localStorageManager.start();
    this.#imageCollector.start();
    this.#timers = [
      world.timers.setInterval(() => {
        if (this.#isChecking) return; // On a busy machine a check may take longer than the interval.
        this.#isChecking = true;
        Promise.all([runtime.enforceMemoryLimits?.(), runtime.ensureLogWriter?.()])
          .catch((error: unknown) =>
            log.error({ error }, 'could not enforce memory limits or restart the log writer; will retry'),
          )
          .finally(() => {
            this.#isChecking = false;
          });
      }, checkIntervalMs),
    ];
  }

  stop(): void {
    this.#evictionManager.stop();
    this.#localStorageManager.stop();
    this.#imageCollector.stop();
    for (const timer of this.#timers) timer.cancel();
  }
}

/** Measures the folder of the pod's sandbox, which holds all files of the pod. */
async function measureLocalStorage(
  world: World,
  runtime: ContainerRuntime,
  pod: Pod,
): Promise<LocalStorageUsage> {
  const { uid } = pod.metadata;
  const sandbox = (await runtime.ListPodSandbox()).find((listed) => listed.uid === uid);
  const bytesByVolume = new Map<string, number>();
  const bytesByContainer = new Map<string, number>();
  if (uid === undefined || sandbox === undefined) return { bytesByVolume, bytesByContainer, totalBytes: 0 };
  for (const volume of pod.spec?.volumes ?? []) {
    const directory = volume.emptyDir && (await emptyDirPathOf(world, volume, sandbox));
    if (directory !== undefined) bytesByVolume.set(volume.name, await diskUse(directory));
  }
  for (const { name, logPath } of await runtime.ListContainers(uid)) {
    const bytes = await diskUse(logPath.slice(0, logPath.lastIndexOf('/')));
    bytesByContainer.set(name, (bytesByContainer.get(name) ?? 0) + bytes);
  }
  return { bytesByVolume, bytesByContainer, totalBytes: await diskUse(sandbox.directory) };
}

function createEvictionManager(dependencies: HousekeepingDependencies): EvictionManager {
  const { world, log, thresholds, dataDirectory, podSyncLoop, stats, metrics, runtime } = dependencies;
  return new EvictionManager({
    world,
    log,
    thresholds,
    readAvailableBytes: async (signal) =>
      signal === 'memory.available'
        ? readMachineUsage().availableMemoryBytes
        : readFreeDiskBytes(world, dataDirectory),
    getCandidates: async () => listCandidates(podSyncLoop.pods(), (await stats.snapshot()).pods),
    measureDiskBytes: async (pod) => (await measureLocalStorage(world, runtime, pod)).totalBytes,
    evict: (pod, message, signal) => {
      metrics.evictions.add({ eviction_signal: signal });
      podSyncLoop.manager.evict(pod, message);
    },
  });
}
