// The kubelet's exports for backing up and restoring PVC data as tar archives.

export { isVolumePath, type VolumeFolders, volumeMethods } from './contract.js';
export { EntryOrder } from './entry-order.js';
export { removeFolder, volumeFolders } from './folders.adapter.js';
export { blockBytes, padding, tarHeader } from './tar-header.js';
