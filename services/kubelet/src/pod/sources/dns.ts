import type { Pod, PodDNSConfigOption } from '@kubelab/api';
import type { DnsConfig } from '../../runtime/cri.js';

export interface ClusterDns {
  /**
   * Addresses of the Service `kube-dns` (`--cluster-dns`). Without them, pods use the machine's resolver
   * configuration.
   */
  readonly servers: readonly string[];
  /** `cluster.local` (`--cluster-domain`). */
  readonly domain: string;
  /** Whether pods have networks of their own, and so cannot reach the node's loopback addresses. */
  readonly isolatedPods?: boolean;
}

export interface PodDns {
  readonly dnsConfig: DnsConfig;
  /** The cluster domain, such as `cluster.local`. */
  readonly domain: string;
  /** Event messages about nameservers or search domains that were omitted. */
  readonly warnings: readonly string[];
}

/**
 * Limits of resolvers, as Kubernetes applies them (MaxDNSNameservers,
 * MaxDNSSearchPaths, MaxDNSSearchListChars).
 */
const nameserversMax = 3;
const searchesMax = 32;
const searchLengthMax = 2_048;

/**
 * Returns the content of a pod's resolv.conf. `hostResolvConf` is the text of this machine's resolv.conf.
 * Pure; it follows Kubernetes' pkg/kubelet/network/dns.
 */
export function buildPodDns({ metadata, spec }: Pod, cluster: ClusterDns, hostResolvConf: string): PodDns {
  const { dnsPolicy = 'ClusterFirst', dnsConfig = {}, hostNetwork = false } = spec ?? {};
  const usesClusterDns =
    dnsPolicy === 'ClusterFirstWithHostNet' || (dnsPolicy === 'ClusterFirst' && !hostNetwork);
  let baseConfig = parseResolvConf(hostResolvConf);
  if (dnsPolicy === 'None') baseConfig = { servers: [], searches: [], options: [] };
  else if (usesClusterDns && cluster.servers.length > 0) {
    const { domain } = cluster;
    const clusterSearches = [`${metadata.namespace ?? 'default'}.svc.${domain}`, `svc.${domain}`, domain];
    baseConfig = {
      servers: cluster.servers,
      searches: [...clusterSearches, ...baseConfig.searches],
      options: ['ndots:5'],
    };
  } else if (cluster.isolatedPods === true && !hostNetwork)
    baseConfig = { ...baseConfig, servers: reachableServers(baseConfig.servers, cluster) };
  const mergedConfig = {
    servers: [...new Set([...baseConfig.servers, ...(dnsConfig.nameservers ?? [])])],
    searches: [...new Set([...baseConfig.searches, ...(dnsConfig.searches ?? [])])],
    options: mergeOptions(baseConfig.options, dnsConfig.options ?? []),
  };
  return { ...applyResolverLimits(mergedConfig), domain: cluster.domain };
}

/**
 * Leaves out servers on the node's loopback, such as Docker's 127.0.0.11. If no server remains, uses the
 * cluster DNS servers, which forward queries to the machine's resolvers.
 */
function reachableServers(servers: readonly string[], cluster: ClusterDns): readonly string[] {
  const reachable = servers.filter((server) => !server.startsWith('127.') && server !== '::1');
  return reachable.length > 0 ? reachable : cluster.servers;
}

/** The last `search` line and the last `options` line win. */
function parseResolvConf(text: string): DnsConfig {
  const lines = text.split('\n').map((line) => line.trim().split(/\s+/));
  const valuesOf = (keyword: string) =>
    lines.filter(([first]) => first === keyword).map(([, ...rest]) => rest);
  return {
    servers: valuesOf('nameserver').flatMap(([server]) => server ?? []),
    // systemd-resolved writes `search .`, which breaks musl's lookup of fully qualified names
    // (kubernetes#112135).
    searches: (valuesOf('search').at(-1) ?? []).flatMap((name) => name.replace(/\.$/, '') || []),
    options: valuesOf('options').at(-1) ?? [],
  };
}

/** The pod's options replace those of the same name. */
function mergeOptions(
  baseOptions: readonly string[],
  podOptions: readonly PodDNSConfigOption[],
): readonly string[] {
  const nameOf = (option: string) => option.split(':')[0] ?? '';
  const options = new Map(baseOptions.map((option) => [nameOf(option), option]));
  for (const { name = '', value = '' } of podOptions)
    options.set(name, value === '' ? name : `${name}:${value}`);
  return [...options.values()];
}

function applyResolverLimits({ servers, searches, options }: DnsConfig) {
  const warnings: string[] = [];
  const nameservers = servers.slice(0, nameserversMax);
  if (nameservers.length < servers.length)
    warnings.push(
      `Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: ${nameservers.join(' ')}`,
    );
  const retainedSearches = searches.slice(0, searchesMax);
  while (retainedSearches.join(' ').length > searchLengthMax) retainedSearches.pop();
  if (retainedSearches.length < searches.length)
    warnings.push(
      `Search Line limits were exceeded, some search paths have been omitted, the applied search line is: ${retainedSearches.join(' ')}`,
    );
  return { dnsConfig: { servers: nameservers, searches: retainedSearches, options }, warnings };
}
