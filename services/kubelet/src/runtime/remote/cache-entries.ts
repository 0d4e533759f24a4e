// The entries and keys of the kubelet's cache of a CRI runtime's sandboxes and containers.

import type { PodSandbox } from '../cri.js';
import { labelKeys } from './convert.js';
import { type Container, fromPairs, type Sandbox } from './messages.js';

export interface CachedPod {
  readonly sandbox: PodSandbox;
  readonly remoteId: string;
  readonly isReady: boolean;
  readonly namespacePath: string | undefined;
}

export interface CachedContainer {
  readonly remoteId: string;
  /** The annotation with the container's inputs: `stdin`, `tty`, both or neither. */
  readonly inputs: string;
}

export function kubeletIdOf({ labels: pairs, metadata }: Container): string {
  return `${fromPairs(pairs)[labelKeys.uid]}_${metadata?.name}_${metadata?.attempt}`;
}

export function latestSandboxesByUid(sandboxes: readonly Sandbox[]): Map<string, Sandbox> {
  const latestByUid = new Map<string, Sandbox>();
  for (const sandbox of sandboxes) {
    const { uid = '', attempt = 0 } = sandbox.metadata ?? {};
    if (attempt >= (latestByUid.get(uid)?.metadata?.attempt ?? 0)) latestByUid.set(uid, sandbox);
  }
  return latestByUid;
}
