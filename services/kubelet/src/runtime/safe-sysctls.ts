import { hasFeature, type Versioned } from '@kubelab/api';

/** Kubernetes' safe sysctls ("Using sysctls in a Kubernetes Cluster"). */
const safeSysctls = [
  'kernel.shm_rmid_forced',
  ...`ip_local_port_range tcp_syncookies ping_group_range ip_unprivileged_port_start ip_local_reserved_ports
tcp_keepalive_time tcp_fin_timeout tcp_keepalive_intvl tcp_keepalive_probes tcp_rmem tcp_wmem`
    .split(/\s/)
    .map((name) => `net.ipv4.${name}`),
];
const tcpTuningSysctls = ['net.ipv4.tcp_slow_start_after_idle', 'net.ipv4.tcp_notsent_lowat'];

/** Returns a sysctl's name with dots between its parts. Dots within a part become slashes. */
export const toDottedName = (name: string): string =>
  /^[^.]*\//.test(name) ? name.replace(/[./]/g, (separator) => (separator === '/' ? '.' : '/')) : name;

/** Returns an error message if a sysctl is unsafe, or would change a namespace of the host. Pure. */
export function findForbiddenSysctl(
  names: readonly string[],
  { hostNetwork, hostIPC }: { readonly hostNetwork?: boolean; readonly hostIPC?: boolean },
  cluster: Versioned,
): string | undefined {
  const allowedNames = hasFeature(cluster, 'SafeTcpTuningSysctls')
    ? [...safeSysctls, ...tcpTuningSysctls]
    : safeSysctls;
  for (const name of names.map(toDottedName)) {
    if (!allowedNames.includes(name)) return `forbidden sysctl: "${name}" not allowlisted`;
    const namespace = name.startsWith('net.') ? 'net' : 'ipc';
    if (namespace === 'net' ? hostNetwork : hostIPC)
      return `forbidden sysctl: "${name}" not allowed with host ${namespace} enabled`;
  }
  return undefined;
}
