import type { PodSandbox, PodSandboxConfig } from '../cri.js';

/** The number of user ids per pod, as in Kubernetes. */
export const idsPerPod = 65_536;

/** Whether each pod can get its own range of ids. The kubelet needs all ids of the machine for that. Pure. */
export const hasIdsForPods = (idCount: number): boolean => idCount >= 2 ** 32 - 1;

/** Returns why a pod cannot have a user namespace; undefined if it can, or wants none. Pure. */
export function refusalOfUserNamespace(
  { linux, hostNetwork }: PodSandboxConfig,
  idCount: number,
): string | undefined {
  if (linux?.namespaceOptions.userns !== 'POD') return undefined;
  const { pid, ipc } = linux.namespaceOptions;
  if (hostNetwork || pid === 'NODE' || ipc === 'NODE')
    return 'hostUsers: false cannot be combined with hostNetwork, hostPID or hostIPC';
  return hasIdsForPods(idCount)
    ? undefined
    : `hostUsers: false needs ${idsPerPod} user ids of the machine for each pod, but this cluster runs in a user namespace with ${idCount}; start the cluster as root`;
}

/**
 * Returns the machine's id that is root in the pod's user namespace; undefined if the pod has none. It
 * follows from the pod's address, which no other pod of the machine has.
 */
export function firstHostIdOf({ linux, ip }: Pick<PodSandbox, 'linux' | 'ip'>): number | undefined {
  if (linux?.namespaceOptions.userns !== 'POD') return undefined;
  const [, , third = 0, fourth = 0] = ip.split('.').map(Number);
  return (third * 256 + fourth) * idsPerPod;
}
