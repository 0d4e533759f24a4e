// The kubelet's exports for backing up and restoring application data as tar archives.

export {
  type BackupWarning,
  isVolumePath,
  loadedImagesPath,
  type VolumeFolders,
  volumeMethods,
} from './contract.js';
export { EntryOrder } from './entry-order.js';
export { removeFolder, volumeFolders } from './folders.adapter.js';
export { blockBytes, padding, tarHeader } from './tar-header.js';
