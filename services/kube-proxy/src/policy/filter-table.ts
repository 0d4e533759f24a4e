import { type Cidr, formatIp, isIP, type Pod } from '@kubelab/api';
import {
  type Direction,
  includesPort,
  type Peer,
  type PodFacts,
  type PolicyIndex,
  type Ports,
  peerSelectsPod,
  type Rule,
} from '@kubelab/network-policy';
import { hashOf, type NftSet, type NftTable } from '../nftables/table.js';

/**
 * The nftables table that enforces NetworkPolicies for the pods of one node. Pods with the same rules share a
 * chain.
 */
export type FilterTable = NftTable;

export interface FilterInput {
  readonly index: PolicyIndex;
  /** The range of the node's pods. The rules are for its IP family. */
  readonly podCidr: string;
  /** The addresses of all nodes. Those of the other family are ignored. */
  readonly nodes: readonly string[];
  /** Returns whether a pod runs on this node. */
  readonly isLocal: (pod: Pod) => boolean;
  /**
   * Also check connections to pods of other nodes. The destination node cannot enforce its ingress policies
   * if this node has masqueraded the client's address (services/kube-proxy/README.md, "Tables"). Default:
   * false.
   */
  readonly checksOtherNodes?: boolean | undefined;
}

/**
 * The nftables keywords of each IP family. `addresses` is the `PodFacts` field that holds a pod's addresses
 * of that family.
 */
const families = {
  4: { version: 4, ip: 'ip', type: 'ipv4_addr', addresses: 'ipv4' },
  6: { version: 6, ip: 'ip6', type: 'ipv6_addr', addresses: 'ipv6' },
} as const;
type Family = (typeof families)[4 | 6];

const baseChain = 'forward';
const nodeChain = 'own-connections';
const hooks = new Map([
  [baseChain, 'type filter hook forward priority filter; policy accept;'],
  // Runs after SNAT (priority 100), because policies identify the node by its address.
  [nodeChain, 'type filter hook postrouting priority 110; policy accept;'],
]);

/**
 * The chain through which every packet between pods passes.
 * - Nodes may open any connection: kube-proxy has already checked those that it forwards for pods.
 * - A pod of this node that is not in `pods` has just started. It has no
 *   connections until its policies are known.
 */
const baseRules = (podCidr: string, { ip }: Family): readonly string[] => [
  'ct state established,related accept',
  `${ip} saddr @nodes accept`,
  `${ip} saddr . ${ip} daddr @itself accept`,
  `${ip} saddr ${podCidr} ${ip} saddr != @pods drop`,
  `${ip} daddr ${podCidr} ${ip} daddr != @pods drop`,
  `${ip} saddr vmap @egress`,
  `${ip} daddr vmap @ingress`,
];

/**
 * The chain for connections of the node's own processes to Services with pods on other nodes. `iif 0` (no
 * input interface) excludes forwarded packets.
 */
const nodeRules = ({ ip }: Family): readonly string[] => [
  `iif 0 ct state new ct status dnat ${ip} daddr != @pods ${ip} daddr vmap @ingress`,
];

/**
 * Translates NetworkPolicies to an nftables table. The table must give the same verdicts as `allowed` in
 * packages/network-policy.
 */
export function buildFilterTable(input: FilterInput): FilterTable {
  const { index, podCidr, nodes, isLocal, checksOtherNodes = false } = input;
  const family = families[podCidr.includes(':') ? 6 : 4];
  const sets = new Map<string, NftSet>();
  const chains = new Map<string, readonly string[]>([[baseChain, baseRules(podCidr, family)]]);
  if (checksOtherNodes) chains.set(nodeChain, nodeRules(family));
  const localAddresses = new Map<string, string>();
  const selfPairs = new Map<string, string>();
  const isolatedPods = { ingress: new Map<string, string>(), egress: new Map<string, string>() };
  for (const pod of index.pods) {
    const isLocalPod = isLocal(pod);
    if (!isLocalPod && !checksOtherNodes) continue;
    const addresses = index.factsOf(pod)[family.addresses];
    for (const address of isLocalPod ? addresses : []) {
      localAddresses.set(address, '');
      selfPairs.set(`${address} . ${address}`, '');
    }
    for (const direction of isLocalPod ? (['ingress', 'egress'] as const) : (['ingress'] as const)) {
      const policies = index.policiesSelecting(pod, direction);
      if (policies.length === 0 || addresses.length === 0) continue;
      const rules = policies.flatMap((policy) =>
        policy.rules.flatMap((rule, ruleIndex) =>
          ruleLines({
            index,
            family,
            pod,
            direction,
            rule,
            name: `${policy.key}/${direction}/${ruleIndex}`,
            sets,
          }),
        ),
      );
      const name = `c${hashOf(rules.join('\n'))}`;
      chains.set(name, [...rules, 'drop']);
      for (const address of addresses) isolatedPods[direction].set(address, `jump ${name}`);
    }
  }
  const { type, version } = family;
  const nodeAddresses = nodes.filter((address) => isIP(address) === version);
  sets.set('pods', { type, elements: localAddresses });
  sets.set('nodes', { type, elements: new Map(nodeAddresses.map((address) => [address, ''])) });
  sets.set('itself', { type: `${type} . ${type}`, elements: selfPairs });
  for (const direction of ['ingress', 'egress'] as const)
    sets.set(direction, { type: `${type} : verdict`, elements: isolatedPods[direction] });
  return { sets, chains, hooks };
}

interface RuleInput {
  readonly index: PolicyIndex;
  readonly family: Family;
  readonly pod: Pod;
  readonly direction: Direction;
  readonly rule: Rule;
  /** Identifies the rule among all policies. */
  readonly name: string;
  readonly sets: Map<string, NftSet>;
}

/**
 * Returns the nftables rules for one NetworkPolicy rule. They use `return` instead of `accept`, so that the
 * policies of the connection's other pod are still checked.
 */
function ruleLines(input: RuleInput): string[] {
  const { rule, direction, index, pod } = input;
  const ports = rule.ports === undefined ? [''] : portMatches(rule.ports, direction, index.factsOf(pod));
  const lines =
    ports.length === 0 ? [] : peerMatches(input).flatMap((peer) => ports.map((port) => peer + port));
  if (direction === 'egress') lines.push(...perTargetPortMatches(input));
  return lines.map((line) => `${line}return`);
}

/**
 * Returns a match for each port or range. Named ports belong to the target pod, so they are resolved here
 * only for ingress.
 */
function portMatches(ports: readonly Ports[], direction: Direction, pod: PodFacts): string[] {
  const ranges = new Map<string, Set<string>>();
  for (const entry of ports) {
    const portTexts =
      'first' in entry
        ? [entry.first === entry.last ? `${entry.first}` : `${entry.first}-${entry.last}`]
        : direction === 'egress'
          ? []
          : resolveNamedPort(pod, entry).map(String);
    const protocolRanges = ranges.get(entry.protocol) ?? new Set();
    ranges.set(entry.protocol, protocolRanges);
    for (const text of portTexts) protocolRanges.add(text);
  }
  return [...ranges].flatMap(([protocol, portTexts]) => {
    if (portTexts.size === 0) return [];
    const name = protocol.toLowerCase();
    // One match per range instead of a set in braces, where nft rejects overlapping ranges.
    return [...portTexts].map((text) =>
      text === '0-65535' ? `meta l4proto ${name} ` : `${name} dport ${text} `,
    );
  });
}

function resolveNamedPort(pod: PodFacts, { name, protocol }: Extract<Ports, { name: string }>): number[] {
  return pod.ports
    .filter((declared) => declared.name === name && declared.protocol === protocol)
    .map(({ number }) => number);
}

/** Returns one match that covers all pods selected by the rule's peers, and one match for each ipBlock. */
function peerMatches({ index, family, pod, direction, rule, name, sets }: RuleInput): string[] {
  if (rule.peers === undefined) return [''];
  const addressField = `${family.ip} ${direction === 'ingress' ? 'saddr' : 'daddr'}`;
  const blockMatches = rule.peers.flatMap((peer) =>
    peer.kind === 'block' ? blockMatch(peer, addressField, family) : [],
  );
  if (!rule.peers.some(({ kind }) => kind === 'pods')) return blockMatches;
  const setName = `p${hashOf(name)}`;
  if (!sets.has(setName)) {
    const { namespace } = index.factsOf(pod);
    const elements = new Map<string, string>();
    for (const peerPod of index.pods) {
      const facts = index.factsOf(peerPod);
      if (rule.peers.some((peer) => peer.kind === 'pods' && peerSelectsPod(peer, namespace, facts)))
        for (const address of facts[family.addresses]) elements.set(address, '');
    }
    sets.set(setName, { type: family.type, elements });
  }
  return [`${addressField} @${setName} `, ...blockMatches];
}

function blockMatch(
  { cidr, except }: Extract<Peer, { kind: 'block' }>,
  addressField: string,
  { version }: Family,
): string[] {
  if (cidr.address.version !== version) return [];
  const exceptions = except.filter(({ address }) => address.version === version).map(cidrText);
  return [
    `${addressField} ${cidrText(cidr)} ${exceptions.map((excluded) => `${addressField} != ${excluded} `).join('')}`,
  ];
}

/**
 * For egress, lists targets whose port differs from pod to pod: pods with a named port, and the built-in DNS
 * and ingress servers, whose actual ports differ from the well-known ports that policies use.
 */
function perTargetPortMatches({ index, family, pod, rule, name, sets }: RuleInput): string[] {
  const { ports, peers } = rule;
  if (ports === undefined && peers === undefined) return [];
  const namedPorts = (ports ?? []).flatMap((entry) => ('name' in entry ? [entry] : []));
  // A rule without ports already allows DNS servers by address. The ingress controller shares a node's
  // address, so it always needs its ports listed.
  const servers = [...(ports === undefined ? [] : index.dnsServers), ...index.ingressServers];
  if (namedPorts.length === 0 && servers.length === 0) return [];
  const setName = `n${hashOf(name)}`;
  const match = `${family.ip} daddr . meta l4proto . th dport @${setName} `;
  if (sets.has(setName)) return [match];
  const from = index.factsOf(pod).namespace;
  const isPeer = (peerPod: Pod) =>
    peers?.some((peer) => index.matchesPeer(peer, from, { pod: peerPod })) !== false;
  const elements = new Map<string, string>();
  const addTarget = (peerPod: Pod, protocol: string, port: number) => {
    for (const address of index.factsOf(peerPod)[family.addresses])
      elements.set(`${address} . ${protocol.toLowerCase()} . ${port}`, '');
  };
  for (const peerPod of namedPorts.length === 0 ? [] : index.pods)
    for (const entry of isPeer(peerPod) ? namedPorts : [])
      for (const number of resolveNamedPort(index.factsOf(peerPod), entry))
        addTarget(peerPod, entry.protocol, number);
  for (const server of servers)
    for (const { protocol, port, policyPort } of isPeer(server.pod) ? server.ports : []) {
      const requestedPort = { protocol, port: policyPort };
      if (
        ports === undefined ||
        ports.some((allowed) => includesPort(allowed, index.factsOf(server.pod), requestedPort))
      )
        addTarget(server.pod, protocol, port);
    }
  if (namedPorts.length === 0 && elements.size === 0) return [];
  sets.set(setName, { type: `${family.type} . inet_proto . inet_service`, elements });
  return [match];
}

const cidrText = ({ address, prefix }: Cidr): string => `${formatIp(address)}/${prefix}`;
