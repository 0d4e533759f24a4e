// Passes a node's `extraMounts` from the cluster file to its kubelet.

import type { ExtraMount, InstanceContext, NodeSettings } from './contract.js';

/** Returns the path at which a node's container has its extra mount with this index. */
export const extraMountPathOf = (index: number): string => `/extra-mounts/${index}`;

/** Returns the value of the kubelet's --extra-mounts, or undefined if the node has none. */
export function formatExtraMounts(
  instanceSettings: NodeSettings,
  { settings, topology }: Pick<InstanceContext, 'settings' | 'topology'>,
): string | undefined {
  const sharedMounts = (settings.sharedHostPaths ?? []).map((path) => ({
    hostPath: path,
    containerPath: path,
  }));
  const ownMounts = (instanceSettings.extraMounts ?? []).map((mount, index) =>
    topology.containers === true ? { ...mount, hostPath: extraMountPathOf(index) } : mount,
  );
  const mounts = [...sharedMounts, ...ownMounts];
  // Escapes dollar signs, which docker compose would expand as variables.
  return mounts.length === 0 ? undefined : JSON.stringify(mounts).replaceAll('$', '\\u0024');
}

/** Reads extra mounts from parsed JSON. Throws if they are malformed. */
export function parseExtraMounts(value: unknown): ExtraMount[] {
  if (!Array.isArray(value)) throw new Error('expected a list of mounts');
  return value.map((item: Partial<Record<keyof ExtraMount, unknown>> | null) => {
    const { hostPath, containerPath, readOnly } = item ?? {};
    if (typeof hostPath !== 'string' || typeof containerPath !== 'string' || !containerPath.startsWith('/'))
      throw new Error('each mount needs a hostPath and an absolute containerPath');
    return { hostPath, containerPath, ...(readOnly === true && { readOnly }) };
  });
}
