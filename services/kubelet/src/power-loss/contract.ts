import type { PersistentVolume, Pod } from '@kubelab/api';
import type { VolumeLoss } from '@kubelab/component';

/**
 * The persistent volumes that are mounted on a node. A volume whose StorageClass has `powerLoss: "true"` is
 * *tracked*: pods reach its folder through a file system that can undo their unsynced writes.
 *
 * - Only cutPower() loses data. A crash of a container, of the kubelet or of the file server does not undo
 *   any write.
 * - fsync, fdatasync, msync and a write with O_SYNC or O_DSYNC make all earlier writes to that file durable.
 *   sync, syncfs and unmounting do so for all files.
 * - A write also becomes durable when it exceeds `writebackLimits`, oldest first.
 * - Changes of names, owners and modes, and shrinking a file, are durable at once, except the latest such
 *   change if it renames a regular file without unsynced writes. That rename becomes durable with any sync
 *   on the volume, or when it or the file that it replaces exceeds `writebackLimits`.
 *
 * All methods are idempotent, also across restarts of the kubelet. Pods are named `namespace/name`.
 */
export interface PowerLossVolumes {
  /**
   * Returns the path through which the pod must use the volume in `folder`. That is `folder` itself if the
   * volume is not tracked, or cannot be tracked on this machine.
   */
  setUp(pod: Pod, volume: PersistentVolume, folder: string): Promise<string>;
  /** Releases the volumes of the pods with this key, except `retainedUid`. They must have exited. */
  tearDown(podKey: string, retainedUid?: string): Promise<void>;
  /** The keys of the pods that hold a volume. */
  podKeys(): string[];
  /** Whether a pod uses the PersistentVolume with this name, tracked or not. */
  isMounted(name: string): boolean;
  /** False if a file server of the pod has exited, so that setUp() must be repeated. */
  areIntact(podUid: string): Promise<boolean>;
  /**
   * Undoes all writes that are not durable, and reports on every mounted volume. The pods must be frozen.
   * Their tracked mounts stop working, and setUp() rejects until restorePower().
   */
  cutPower(): Promise<readonly VolumeLoss[]>;
  /** Returns the UIDs of the pods whose mounts cutPower() broke. Their containers must be restarted. */
  restorePower(): readonly string[];
}

export interface WritebackLimits {
  readonly ageMs: number;
  /**
   * The memory for one volume's undo records, which hold the bytes that were overwritten. Also the size of
   * the largest file that is restored after a rename has replaced it.
   */
  readonly memoryBytes: number;
}

/** The age is Linux's default for `vm.dirty_expire_centisecs`. */
export const writebackLimits: WritebackLimits = { ageMs: 30_000, memoryBytes: 64 * 2 ** 20 };

/**
 * The files in a file server's folder. The server looks at the folder on each statfs of the mount. It exits
 * if `log` is gone. If `powerOff` exists, it undoes the writes, stores their size in `dropped`, and exits.
 * If a recent sync of the whole volume has limited the loss, its age in milliseconds is stored in `synced`.
 */
export function serverFiles(
  directory: string,
): Record<'mount' | 'log' | 'powerOff' | 'dropped' | 'synced', string> {
  return {
    mount: `${directory}/mount`,
    log: `${directory}/server.err`,
    powerOff: `${directory}/power-off`,
    dropped: `${directory}/dropped`,
    synced: `${directory}/synced`,
  };
}
