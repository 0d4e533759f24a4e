import { type Pod, podResources, quantityValue } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { isEvictable } from './eviction.js';

/** The same interval as in Kubernetes. */
const checkIntervalMs = 10_000;

/** The bytes that a pod uses on the node's disk. */
export interface LocalStorageUsage {
  readonly bytesByVolume: ReadonlyMap<string, number>;
  /** Logs and other files in the container's folder. */
  readonly bytesByContainer: ReadonlyMap<string, number>;
  /** The size of all files of the pod. */
  readonly totalBytes: number;
}

/** Reports whether the pod has any limit on local storage. Other pods need not be measured. */
export function hasLocalLimits({ spec }: Pod): boolean {
  const hasSizeLimit = (spec?.volumes ?? []).some(({ emptyDir }) => quantityValue(emptyDir?.sizeLimit) > 0);
  return (
    hasSizeLimit || spec === undefined || podResources(spec, 'limits')['ephemeral-storage'] !== undefined
  );
}

export interface ExceededLimit {
  /** The signal's name in Kubernetes' metrics. */
  readonly signal: 'emptydirfs.limit' | 'ephemeralpodfs.limit' | 'ephemeralcontainerfs.limit';
  readonly message: string;
}

/**
 * Returns the limit that the pod exceeds, with Kubernetes' eviction message, or undefined if the pod is
 * within all limits.
 */
export function findExceededLimit({ spec }: Pod, usage: LocalStorageUsage): ExceededLimit | undefined {
  for (const { name, emptyDir } of spec?.volumes ?? []) {
    const limit = quantityValue(emptyDir?.sizeLimit);
    if (limit > 0 && (usage.bytesByVolume.get(name) ?? 0) > limit)
      return {
        signal: 'emptydirfs.limit',
        message: `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir?.sizeLimit}". `,
      };
  }
  const podLimit = spec === undefined ? undefined : podResources(spec, 'limits')['ephemeral-storage'];
  if (podLimit !== undefined && usage.totalBytes > quantityValue(podLimit))
    return {
      signal: 'ephemeralpodfs.limit',
      message: `Pod ephemeral local storage usage exceeds the total limit of containers ${podLimit}. `,
    };
  for (const { name, resources } of spec?.containers ?? []) {
    const limit = resources?.limits?.['ephemeral-storage'];
    if (limit !== undefined && (usage.bytesByContainer.get(name) ?? 0) > quantityValue(limit))
      return {
        signal: 'ephemeralcontainerfs.limit',
        message: `Container ${name} exceeded its local ephemeral storage limit "${limit}". `,
      };
  }
  return undefined;
}

export interface LocalStorageDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly listPods: () => readonly Pod[];
  readonly measureUsage: (pod: Pod) => Promise<LocalStorageUsage>;
  readonly evict: (pod: Pod, exceededLimit: ExceededLimit) => void;
}

/**
 * Evicts pods that exceed emptyDir.sizeLimit or their limits of ephemeral-storage,
 * even if the node has free space.
 */
export class LocalStorageManager {
  readonly #dependencies: LocalStorageDependencies;
  #isChecking = false;
  #timer: Timer | undefined;

  constructor(dependencies: LocalStorageDependencies) {
    this.#dependencies = dependencies;
  }

  start(): void {
    this.#timer = this.#dependencies.world.timers.setInterval(
      () => void this.#enforceLimits(),
      checkIntervalMs,
    );
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #enforceLimits(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const { listPods, measureUsage, evict, log } = this.#dependencies;
    try {
      for (const pod of listPods().filter(
        (candidate) => isEvictable(candidate) && hasLocalLimits(candidate),
      )) {
        const exceededLimit = findExceededLimit(pod, await measureUsage(pod));
        if (exceededLimit === undefined) continue;
        log.warn({ pod: pod.metadata.name, ...exceededLimit }, 'evicting a pod');
        evict(pod, exceededLimit);
      }
    } catch (error) {
      log.error({ error }, "could not measure the pods' disk usage; will retry");
    } finally {
      this.#isChecking = false;
    }
  }
}
