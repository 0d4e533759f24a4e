import type { NodeFault } from '@kubelab/component';
import type { World } from '@kubelab/world';
import { readRecord } from '../runtime/process/files.js';

/**
 * The injected faults that are active on this node, stored as `faults.json` in the data directory so that
 * they survive a kubelet restart. The file is written before a fault is applied, and removed when all faults
 * are healed.
 */
export interface FaultFile {
  readonly faults: readonly NodeFault[];
  /** Whether the nftables table for network partitions may exist. */
  readonly hasCuts: boolean;
}

export const faultFileOf = (dataDirectory: string): string => `${dataDirectory}/faults.json`;

export function readFaultFile(world: World, dataDirectory: string): Promise<FaultFile | undefined> {
  return readRecord<FaultFile>(world, faultFileOf(dataDirectory));
}
