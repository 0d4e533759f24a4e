// The state files that the namespace runtime stores in the kubelet's data directory.

import type { ProcessReference } from '@kubelab/world';
import type { PodSandbox } from '../cri.js';
import type { PodNetwork } from './network/pod-network.js';

/** The content of `pods/UID/sandbox.json`. */
export interface SandboxFile extends PodSandbox {
  /** The process that holds the pod's namespaces. Undefined if the sandbox is stopped or not started yet. */
  readonly pause: ProcessReference | undefined;
}

/**
 * The content of `namespace.json` in the data directory: the names of resources that belong to the
 * whole node and are removed with it.
 */
export interface NodeFile {
  readonly bridge: PodNetwork;
  readonly cgroup: string;
  /** The parent of `cgroup`. Defaults to the root cgroup. */
  readonly cgroupRoot?: string | undefined;
}

export const nodeFileName = 'namespace.json';

/**
 * Derives the names of the node's interface and cgroup from its data directory (FNV-1a), so that
 * several kubelets of one machine do not conflict.
 */
export function nodeResourceNames(dataDirectory: string): {
  readonly bridge: string;
  readonly cgroup: string;
} {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(dataDirectory)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  const hexHash = hash.toString(16).padStart(8, '0');
  return { bridge: `kl-${hexHash}`, cgroup: `kubelab-${hexHash}` };
}
