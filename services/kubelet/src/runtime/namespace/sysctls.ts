import { hasFeature, type Versioned } from '@kubelab/api';
import type { PodSandboxConfig } from '../cri.js';

/** Kubernetes' safe sysctls ("Using sysctls in a Kubernetes Cluster"), as paths below /proc/sys. */
const safeSysctls = [
  'kernel/shm_rmid_forced',
  ...`ip_local_port_range tcp_syncookies ping_group_range ip_unprivileged_port_start ip_local_reserved_ports
tcp_keepalive_time tcp_fin_timeout tcp_keepalive_intvl tcp_keepalive_probes tcp_rmem tcp_wmem`
    .split(/\s/)
    .map((name) => `net/ipv4/${name}`),
];
const tcpTuningSysctls = ['net/ipv4/tcp_slow_start_after_idle', 'net/ipv4/tcp_notsent_lowat'];

/** A sysctl's name uses dots or slashes as separators. No safe name has both. */
const toSysctlPath = (name: string) => (name.includes('/') ? name : name.replaceAll('.', '/'));

/** Returns an error message if the pod sets a forbidden sysctl, and undefined otherwise. Pure. */
export function findSysctlProblem(
  { linux, hostNetwork }: PodSandboxConfig,
  cluster: Versioned = {},
): string | undefined {
  const allowedSysctls = hasFeature(cluster, 'SafeTcpTuningSysctls')
    ? [...safeSysctls, ...tcpTuningSysctls]
    : safeSysctls;
  const affectsHost = (path: string) =>
    path.startsWith('net/') ? hostNetwork : linux?.namespaceOptions.ipc === 'NODE';
  const forbiddenName = Object.keys(linux?.sysctls ?? {}).find(
    (name) => !allowedSysctls.includes(toSysctlPath(name)) || affectsHost(toSysctlPath(name)),
  );
  return forbiddenName === undefined
    ? undefined
    : `forbidden sysctl: "${forbiddenName}" is not namespaced, or not on the list of safe sysctls`;
}

/**
 * Returns the sysctls to set in a pod's namespaces, keyed by their paths below /proc/sys. As with containerd
 * 2, every user may listen on low ports and ping. `groupCount` is the number of group ids in the kubelet's
 * user namespace. Pure.
 */
export function sysctlsOf({ linux, hostNetwork }: PodSandboxConfig, groupCount: number): [string, string][] {
  const defaults = {
    'net/ipv4/ip_unprivileged_port_start': '0',
    'net/ipv4/ping_group_range': `0 ${Math.min(groupCount, 2 ** 31) - 1}`,
  };
  const podSysctls = Object.entries(linux?.sysctls ?? {}).map(
    ([name, value]) => [toSysctlPath(name), value] as const,
  );
  return Object.entries({ ...(hostNetwork ? {} : defaults), ...Object.fromEntries(podSysctls) });
}
