import { DamagedDocumentError, decodeDocument, encodeDocument } from '@kubelab/world';
import { oldestVersion } from '../version.js';

/*
 * Encodes and decodes the value of the etcd key `/kubelab/format`, which apiservers write and a restore
 * reads. It records the storage format version of all other keys. Format 2 adds the cluster's Kubernetes
 * minor version, and is written only if that version is newer than 1.34.
 */

const latestFormat = 2;

export function encodeFormatRecord(minor: number): string {
  return minor > oldestVersion.minor
    ? encodeDocument(latestFormat, { kubernetesMinor: minor })
    : encodeDocument(1, {});
}

/**
 * Returns the Kubernetes minor version in the record. Throws NewerFormatError if the record's format is newer
 * than this release supports. `storeName` appears in the error message.
 */
export function kubernetesMinorInRecord(storeName: string, value: Uint8Array | undefined): number {
  try {
    const minor = value && decodeDocument(storeName, value, latestFormat).kubernetesMinor;
    return typeof minor === 'number' ? minor : oldestVersion.minor;
  } catch (error) {
    // A corrupt record must not stop the cluster, so the oldest supported version is assumed.
    if (error instanceof DamagedDocumentError) return oldestVersion.minor;
    throw error;
  }
}
