export type { RegistryFolders } from './access.js';
export { shadowsPulledImage } from './built-in-image.js';
export { ByteReader } from './byte-reader.js';
export {
  type CacheEntries,
  type CacheSettings,
  defaultCacheBytesMax,
  type EntryKey,
  type OpenCache,
} from './cache/contract.js';
export { cacheUsage, openCache } from './cache/maintenance.adapter.js';
export { decompress, isCompressed } from './compression.js';
export * from './contract.js';
export { machineArchitecture, standardInput } from './file.adapter.js';
export { registryFolders } from './hosts.js';
export { createHttp, type Http } from './http.adapter.js';
export { type ImageFile, openImageFile } from './image-file.js';
export { credentialsFor, type PullSecretData } from './keyring.js';
export { type LoadOptions, loadImages } from './load.js';
export { type ImageListing, type ImageManager, isUserFixableImageError, manageImages } from './manager.js';
export { choosePlatform, isIndex } from './platform.js';
export { type ProxySettings, proxySettings } from './proxy.js';
export { blobsOf, type DownloadingImage, pullImage } from './pull.js';
export { whyUnreachable } from './reachability.js';
export {
  familiarName,
  formatReference,
  ImageNameError,
  type ImageReference,
  isDigest,
  parseReference,
} from './reference.js';
export { ImageStore, type PullProgress } from './store.js';
export { type Extent, paxRecord, quoteTarName, readTar, type TarEntry, TarError } from './tar.js';
