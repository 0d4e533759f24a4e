import { type Cidr, containsIp, formatIp, isIP, parseIp } from '@kubelab/api';
import type { Backend } from '../rules/endpoints.js';
import type { DesiredListener } from '../rules/rules.js';
import { hashOf, type NftSet, type NftTable } from './table.js';

/**
 * The input for one nftables table of Service rules. All addresses have the IP family of `nodeIp`. A
 * dual-stack node has two tables.
 */
export interface ServiceTableInput {
  /**
   * The listeners (Service addresses with their backends) that isInKernel() selects. If several have the same
   * key, the first listener is used.
   */
  readonly listeners: readonly DesiredListener[];
  /** ClusterIPs, which refuse connections to the ports that their Service lacks. */
  readonly clusterIps?: readonly string[];
  /** The listeners of the userspace proxy, whose ports stay open. */
  readonly userspaceListeners?: readonly DesiredListener[];
  readonly nodeName: string;
  readonly nodeIp: string;
  /** The CIDRs of this node's pods. */
  readonly localPodCidrs: readonly string[];
  /**
   * The other nodes whose pods are on this machine and in its network, with their pod CIDRs. Traffic from
   * those pods is handled by the tables of their nodes' kube-proxies.
   */
  readonly colocatedNodes: ReadonlyMap<string, readonly string[]>;
  /** Whether a retransmitted SYN goes to the same endpoint as the first SYN. See withPinnedHandshakes(). */
  readonly pinsSynRetransmits?: boolean | undefined;
  /** Leaves packets to the machine's own addresses to the userspace proxy. */
  readonly skipsLocalAddresses?: boolean | undefined;
}

/** Below the kernel's limit of 255 characters for names. */
const nameLengthMax = 240;
/** The bit of a packet's mark that requests masquerading (SNAT to the node's address), as in Kubernetes. */
const masqueradeMark = '0x4000';
const setMasqueradeMark = `meta mark set meta mark or ${masqueradeMark}`;
/**
 * The options of the maps in `withPinnedHandshakes`. The timeout covers Linux's SYN retransmissions, which
 * last about 130 s. Connections beyond the kernel's default limit of 65,535 work, but are not pinned. An
 * explicit `size` would allocate the whole hash table, which the kernel then scans every second.
 */
const handshakeLimits = 'flags dynamic,timeout; timeout 135s;';
const nodePortMapType = 'inet_proto . inet_service : verdict';

/** How nftables names an IP family. */
interface Family {
  readonly ip: 'ip' | 'ip6';
  readonly type: 'ipv4_addr' | 'ipv6_addr';
  readonly version: 4 | 6;
  readonly loopback: string;
}
const families: Readonly<Record<4 | 6, Family>> = {
  4: { ip: 'ip', type: 'ipv4_addr', version: 4, loopback: '127.0.0.0/8' },
  6: { ip: 'ip6', type: 'ipv6_addr', version: 6, loopback: '::1' },
};
const familyOf = (host: string): Family => families[isIP(host) === 6 ? 6 : 4];

const hooks = new Map([
  ['nat-prerouting', 'type nat hook prerouting priority -100; policy accept;'],
  ['nat-output', 'type nat hook output priority -100; policy accept;'],
  ['nat-postrouting', 'type nat hook postrouting priority 100; policy accept;'],
  // Runs before DNAT, because its rules match the Service's address.
  ['firewall-prerouting', 'type filter hook prerouting priority -110; policy accept;'],
  ['firewall-output', 'type filter hook output priority -110; policy accept;'],
  // Runs after DNAT, so that the tables of all nodes on this machine could translate the packet first.
  ['filter-input', 'type filter hook input priority 0; policy accept;'],
  ['filter-forward', 'type filter hook forward priority 0; policy accept;'],
  ['filter-output', 'type filter hook output priority 0; policy accept;'],
]);

const baseChains = ({ nodeIp, skipsLocalAddresses }: ServiceTableInput): [string, readonly string[]][] => {
  const skipLocal = skipsLocalAddresses === true ? ['fib daddr type local return'] : [];
  const { ip, loopback } = familyOf(nodeIp);
  const skipForeignTraffic = `${ip} saddr @other-pods ${ip} daddr != ${nodeIp} return`;
  const address = `${ip} daddr . meta l4proto . th dport`;
  const nodePort = `fib daddr type local ${ip} daddr != ${loopback} meta l4proto . th dport`;
  return [
    [
      'services',
      [
        ...skipLocal,
        skipForeignTraffic,
        `${address} vmap @service-ips`,
        `${nodePort} vmap @service-nodeports`,
      ],
    ],
    ['firewall', [...skipLocal, `${address} vmap @firewall-ips`]],
    [
      'no-endpoints',
      [
        ...skipLocal,
        skipForeignTraffic,
        `${address} vmap @no-endpoint-services`,
        `${nodePort} vmap @no-endpoint-nodeports`,
        `${ip} daddr @cluster-ips goto unknown-ports`,
      ],
    ],
    // A ClusterIP is a local address, so a host program on the wildcard address would get these connections.
    [
      'unknown-ports',
      [`${address} vmap @userspace-ports`, 'tcp flags syn goto reject-chain', 'meta l4proto udp reject'],
    ],
    // Reject TCP with a reset, because the kernel rate-limits ICMP errors.
    ['reject-chain', ['meta l4proto tcp reject with tcp reset', 'reject']],
    [
      'masquerading',
      [
        `meta mark and ${masqueradeMark} == 0 return`,
        `${ip} daddr @other-pods return`,
        `meta mark set meta mark xor ${masqueradeMark}`,
        // SNAT instead of masquerade: the host end of a pod's veth pair has no address to reply to.
        `${ip} daddr @own-pods snat to ${nodeIp} fully-random`,
        `fib daddr type local snat to ${nodeIp} fully-random`,
        'masquerade fully-random',
      ],
    ],
    ['nat-prerouting', ['jump services']],
    ['nat-output', ['jump services']],
    ['nat-postrouting', ['jump masquerading']],
    ...['firewall-prerouting', 'firewall-output'].map((name): [string, string[]] => [
      name,
      ['ct state new jump firewall'],
    ]),
    ...['filter-input', 'filter-forward', 'filter-output'].map((name): [string, string[]] => [
      name,
      ['ct state new jump no-endpoints'],
    ]),
  ];
};

/**
 * Whether the kernel can serve a listener. DNAT does not work from or to loopback addresses. All kube-proxies
 * of a machine have to agree, so this does not depend on the node. Pure.
 */
export function isInKernel({ host, backends, serving = backends }: DesiredListener): boolean {
  return isRoutable(host) && serving.every((backend) => isRoutable(backend.host));
}

/**
 * False for loopback, and for text that is no IP address. The API accepts any text as an address in the
 * status of Services and pods. Unchecked text could inject nft commands.
 */
const isRoutable = (host: string) => {
  const ip = parseIp(host);
  return ip !== undefined && (ip.version === 6 ? ip.bits !== 1n : !host.startsWith('127.'));
};

/**
 * Translates the listeners of a node to the rules of its nftables table (README.md, "Tables"). The listeners
 * must be computed as for a node that shares no addresses with other nodes.
 */
export function buildServiceTable(input: ServiceTableInput): NftTable {
  const family = familyOf(input.nodeIp);
  const parts: TableParts = { input, family, chains: new Map(baseChains(input)), sets: new Map() };
  const maps = {
    services: new Map<string, string>(),
    nodePorts: new Map<string, string>(),
    emptyServices: new Map<string, string>(),
    emptyNodePorts: new Map<string, string>(),
    firewall: new Map<string, string>(),
  };
  const seenKeys = new Set<string>();
  for (const listener of input.listeners) {
    if (seenKeys.has(listener.key)) continue;
    seenKeys.add(listener.key);
    const isWildcard = isAnyAddress(listener.host);
    const port = `${protocolOf(listener)} . ${listener.port}`;
    const key = isWildcard ? port : `${listener.host} . ${port}`;
    const chain = addServiceChain(parts, listener);
    if (chain !== undefined) (isWildcard ? maps.nodePorts : maps.services).set(key, `goto ${chain}`);
    const { backends, serving = backends } = listener;
    if (backends.length === 0) {
      // Drop if the Service has endpoints that this listener may not use. Reject if it has none.
      const verdict = serving.length > 0 ? 'drop' : 'goto reject-chain';
      (isWildcard ? maps.emptyNodePorts : maps.emptyServices).set(key, verdict);
    }
    const firewall = addFirewallChain(parts, listener);
    if (firewall !== undefined) maps.firewall.set(key, `goto ${firewall}`);
  }
  const createMap = (type: string, elements: ReadonlyMap<string, string>): NftSet => ({ type, elements });
  const createCidrSet = (cidrs: readonly string[]): NftSet => ({
    type: family.type,
    more: 'flags interval;',
    elements: new Map(cidrs.map((cidr) => [cidr, ''])),
  });
  const addressMapType = `${family.type} . inet_proto . inet_service : verdict`;
  const clusterIps = new Map(input.clusterIps?.filter(isRoutable).map((host) => [host, '']));
  const userspacePorts = new Map(
    input.userspaceListeners
      ?.filter(({ host }) => clusterIps.has(host))
      .map((listener) => [`${listener.host} . ${protocolOf(listener)} . ${listener.port}`, 'accept']),
  );
  const sets = new Map([
    ['own-pods', createCidrSet(input.localPodCidrs)],
    ['other-pods', createCidrSet([...input.colocatedNodes.values()].flat())],
    ['service-ips', createMap(addressMapType, maps.services)],
    ['service-nodeports', createMap(nodePortMapType, maps.nodePorts)],
    ['no-endpoint-services', createMap(addressMapType, maps.emptyServices)],
    ['no-endpoint-nodeports', createMap(nodePortMapType, maps.emptyNodePorts)],
    ['firewall-ips', createMap(addressMapType, maps.firewall)],
    ['cluster-ips', createMap(family.type, clusterIps)],
    ['userspace-ports', createMap(addressMapType, userspacePorts)],
    ...parts.sets,
  ]);
  const table = { sets, chains: parts.chains, hooks };
  return input.pinsSynRetransmits ? withPinnedHandshakes(table, family) : table;
}

/**
 * Sends a pod's retransmitted SYN to the same endpoint as the first one. Between real machines, conntrack
 * does that. Here, a fault can drop the SYN in the kernel that translated it, before its conntrack entry is
 * confirmed, so each retransmission would get another chance to choose a healthy endpoint. The sequence
 * number distinguishes a retransmission from a new connection that reuses the port.
 */
function withPinnedHandshakes(table: NftTable, { ip }: Family): NftTable {
  // nft 1.0.6 crashes on these rules if the key has an IPv6 address. The random sequence number suffices.
  const synKey = `${ip === 'ip' ? 'ip saddr . ' : ''}tcp sport . tcp sequence`;
  const mapTo = (field: string): NftSet => ({
    type: `${synKey} : ${field}`,
    isTypeof: true,
    more: handshakeLimits,
    elements: new Map(),
  });
  const dnatMatch = `ct state new ct status dnat ${ip} saddr @own-pods meta mark and ${masqueradeMark} == 0`;
  const recordSynRule = `add @syn-hosts { ${synKey} : ${ip} daddr } add @syn-ports { ${synKey} : tcp dport }`;
  const repeatSynRule = `meta l4proto tcp dnat to ${synKey} map @syn-hosts : ${synKey} map @syn-ports`;
  return {
    sets: new Map([...table.sets, ['syn-hosts', mapTo(`${ip} daddr`)], ['syn-ports', mapTo('tcp dport')]]),
    chains: new Map([
      ...table.chains,
      ['repeat-syn', [repeatSynRule]],
      ['record-syn', [`${dnatMatch} ${recordSynRule}`]],
    ]),
    hooks: new Map([
      ...table.hooks,
      ['repeat-syn', 'type nat hook prerouting priority -101; policy accept;'],
      ['record-syn', 'type filter hook prerouting priority -90; policy accept;'],
    ]),
  };
}

/** Whether `host` is a wildcard address. */
export const isAnyAddress = (host: string): boolean => host === '0.0.0.0' || host === '::';

interface TableParts {
  readonly input: ServiceTableInput;
  readonly family: Family;
  readonly chains: Map<string, readonly string[]>;
  readonly sets: Map<string, NftSet>;
}

/** Returns the chain that chooses an endpoint. Undefined if there is no endpoint for any client. */
function addServiceChain(parts: TableParts, listener: DesiredListener): string | undefined {
  const { backends, bySource = [] } = listener;
  if (listener.isForPodsOnly && backends.length > 0)
    return addChain(parts, 'pods', chainSuffixOf(listener), [
      `${parts.family.ip} saddr @own-pods goto ${addLoadBalancingChain(parts, listener, backends)}`,
    ]);
  const internalRules = bySource.flatMap((group) => {
    if (group.backends.length === 0) return [];
    const chain = addLoadBalancingChain(parts, listener, group.backends);
    // Match local sources too: the node's own processes may use the Service's address as their source.
    return [
      'fib saddr type local',
      ...group.sources.flatMap((source) => sourceMatch(source, parts.family)),
    ].map((from) => `${from} goto ${chain}`);
  });
  if (internalRules.length === 0)
    return backends.length === 0 ? undefined : addLoadBalancingChain(parts, listener, backends);
  const externalRules =
    backends.length === 0 ? [] : [`goto ${addLoadBalancingChain(parts, listener, backends)}`];
  return addChain(parts, 'external', chainSuffixOf(listener), [...internalRules, ...externalRules]);
}

function addLoadBalancingChain(
  parts: TableParts,
  listener: DesiredListener,
  backends: readonly Backend[],
): string {
  const endpoints = backends.map((backend) => addEndpointChain(parts, listener, backend));
  const affinityRules = endpoints.flatMap(({ chain, affinitySet }) =>
    affinitySet === undefined ? [] : [`${parts.family.ip} saddr @${affinitySet} goto ${chain}`],
  );
  const choices = endpoints.map(({ chain }, index) => `${index} : goto ${chain}`);
  return addChain(parts, 'service', chainSuffixOf(listener), [
    ...affinityRules,
    `numgen random mod ${endpoints.length} vmap { ${choices.join(', ')} }`,
  ]);
}

function addEndpointChain(
  parts: TableParts,
  listener: DesiredListener,
  backend: Backend,
): { readonly chain: string; readonly affinitySet: string | undefined } {
  const { affinityMs } = listener;
  const { host, port } = backend;
  const { ip, type, version } = parts.family;
  // Replace the colons of IPv6 addresses, which chain names must not contain.
  const name = `${chainSuffixOf(listener)}__${host.replaceAll(':', '.')}/${port}`;
  const affinitySet = affinityMs === undefined ? undefined : `affinity-${hashOf(`${affinityMs} ${name}`)}`;
  if (affinitySet !== undefined && affinityMs !== undefined)
    parts.sets.set(affinitySet, {
      type,
      more: `flags dynamic,timeout; timeout ${Math.ceil(affinityMs / 1000)}s;`,
      keepsElements: true,
      elements: new Map(),
    });
  const chain = addChain(parts, 'endpoint', name, [
    ...masqueradeMatches(parts, backend).map((clientMatch) => `${clientMatch}${setMasqueradeMark}`),
    ...(affinitySet === undefined ? [] : [`update @${affinitySet} { ${ip} saddr }`]),
    `meta l4proto ${protocolOf(listener)} dnat to ${version === 6 ? `[${host}]` : host}:${port}`,
  ]);
  return { chain, affinitySet };
}

/**
 * Returns matches for the clients that need masquerading, because the endpoint's replies would bypass this
 * node.
 */
function masqueradeMatches(
  { input: { nodeName, colocatedNodes }, family: { ip } }: TableParts,
  backend: Backend,
): string[] {
  // The empty match selects every client.
  if (backend.nodeName === undefined) return [''];
  if (backend.nodeName === nodeName || colocatedNodes.has(backend.nodeName))
    return [`${ip} saddr ${backend.host} `, 'fib saddr type local '];
  return [`${ip} saddr != @own-pods `];
}

function addFirewallChain(parts: TableParts, listener: DesiredListener): string | undefined {
  const { sourceRanges } = listener;
  if (sourceRanges === undefined) return undefined;
  const nodeAddress = parseIp(parts.input.nodeIp);
  const allowsNode =
    nodeAddress !== undefined && sourceRanges.some((range) => containsIp(range, nodeAddress));
  return addChain(parts, 'firewall', chainSuffixOf(listener), [
    ...sourceRanges.flatMap((range) => sourceMatch(range, parts.family)).map((from) => `${from} return`),
    ...(allowsNode ? ['fib saddr type local return'] : []),
    'drop',
  ]);
}

function addChain({ chains }: TableParts, kind: string, name: string, rules: readonly string[]): string {
  const chain = `${kind}-${hashOf(rules.join('\n'))}-${name}`.slice(0, nameLengthMax);
  chains.set(chain, rules);
  return chain;
}

const protocolOf = ({ protocol = 'TCP' }: DesiredListener) => protocol.toLowerCase();

/** `default/echo/tcp/http`. The result contains only characters that are valid in chain names. */
function chainSuffixOf(listener: DesiredListener): string {
  const [service = '', port = ''] = listener.service.split(':');
  return `${service}/${protocolOf(listener)}/${port}`;
}

const sourceMatch = ({ address: from, prefix }: Cidr, { ip, version }: Family): string[] =>
  from.version === version ? [`${ip} saddr ${formatIp(from)}/${prefix}`] : [];
