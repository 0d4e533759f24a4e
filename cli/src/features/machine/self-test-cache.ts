// Caches the results of the self-tests with which `kubelab up` checks that containers start on this machine.

import {
  DamagedDocumentError,
  type Disk,
  decodeDocument,
  encodeDocument,
  NewerFormatError,
} from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';

const formatVersion = 1;

/**
 * Maps a tested network mode and OCI runtime, such as `machine crun` (crun in the host network), to its error
 * message, or to '' after a success.
 */
export type SelfTestOutcomes = Map<string, string>;

/**
 * Returns the outcomes that were cached for this machine fingerprint, or an empty map if the cache is
 * missing, stale or unreadable.
 */
export async function readOutcomes(disk: Disk, path: string, fingerprint: string): Promise<SelfTestOutcomes> {
  if (!(await disk.exists(path))) return new Map();
  try {
    const cached = decodeDocument(path, await disk.readFile(path), formatVersion);
    if (cached.fingerprint !== fingerprint || !isRecord(cached.outcomes)) return new Map();
    return new Map(Object.entries(cached.outcomes).map(([attempt, failure]) => [attempt, String(failure)]));
  } catch (error) {
    if (error instanceof DamagedDocumentError || error instanceof NewerFormatError) return new Map();
    throw error;
  }
}

export function writeOutcomes(
  disk: Disk,
  path: string,
  fingerprint: string,
  outcomes: SelfTestOutcomes,
): Promise<void> {
  return disk.writeFileAtomic(
    path,
    encodeDocument(formatVersion, { fingerprint, outcomes: Object.fromEntries(outcomes) }, 2),
  );
}
