/**
 * Reads and restores PVC data for backups (docs/tasks/backup.md). A volume is named by its path in the
 * archive: `volumes/NAME` for the local provisioner's, `disks/ID` for a disk of the cloud provider.
 *
 * Data travels as the entries of a tar archive, without the end-of-archive blocks. The first entry is the
 * volume's folder, and each folder is followed by all that it contains.
 */
export interface VolumeFolders {
  /**
   * Yields the entries, and a warning wherever they differ from the folder. Yields nothing if the volume has
   * no folder, because no pod has used it. `recordedPath` is the path in the PersistentVolume.
   */
  read(volume: string, recordedPath?: string): AsyncIterable<Uint8Array | BackupWarning>;
  /**
   * Unpacks the entries next to the volume's folder, which stays as it is. Returns the number of files whose
   * owner could not be set. After a failure, nothing stays staged.
   */
  stage(volume: string, entries: AsyncIterable<Uint8Array>): Promise<number>;
  /** Deletes the result of stage(). */
  unstage(volume: string): Promise<void>;
  /** Replaces the folder by the staged one. No pod may use the volume. */
  install(volume: string): Promise<void>;
  /** Creates an empty folder for a volume that has none. */
  provide(volume: string): Promise<void>;
}

export interface BackupWarning {
  readonly text: string;
  /** Data is missing or wrong. False for sockets, pipes and devices, which hold none. */
  readonly isGap: boolean;
}

/** The methods of a kubelet's wire port, for system:masters. Each takes { volume }. */
export const volumeMethods = {
  /** Also takes { recordedPath }. A stream from the kubelet: payloads, and heads that are warnings. */
  read: 'volumes.read',
  /** A stream of payloads from the caller. After the last one, the kubelet replies with { notOwned }. */
  stage: 'volumes.stage',
  unstage: 'volumes.unstage',
  install: 'volumes.install',
  provide: 'volumes.provide',
} as const;

export const isVolumePath = (path: string): boolean =>
  /^(volumes|disks)\/[A-Za-z0-9][\w.-]{0,229}$/.test(path);
