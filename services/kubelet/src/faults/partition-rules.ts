// Generates the nftables rules that drop packets during an injected network partition.

import type { Peer } from '@kubelab/component';

/**
 * The address of the node's side of each veth pair (assets/network-attach.sh). On a shared network,
 * kube-proxy and the kubelet connect to a pod from the same address. While a node is isolated, the kubelet
 * sends probes from `probeAddress` instead, which the rules exempt.
 */
export const probeAddress = '169.254.1.1';

export interface PartitionNode {
  /** The node's addresses and pod CIDRs. */
  readonly ranges: readonly string[];
  /** Whether the node shares the machine's network with the other nodes. */
  readonly sharesNetwork: boolean;
  /** Ports that stay open on a node with its own network, so that chaos-0 can heal the fault. */
  readonly controlPorts: readonly number[];
}

/** A network partition: packets between `addresses` and `peers` are dropped. */
export interface Partition {
  readonly id: string;
  /** The addresses of the affected pods, or undefined for the whole node. */
  readonly addresses: readonly string[] | undefined;
  /** The other side of the partition, or undefined for all other addresses. */
  readonly peers: readonly Peer[] | undefined;
  readonly direction: 'both' | 'in' | 'out';
}

/** Prerouting and postrouting see Service addresses. The other hooks see the addresses of endpoints. */
const hookPriorities = { prerouting: -300, input: -20, forward: -20, output: -20, postrouting: 110 };

type Hook = keyof typeof hookPriorities;
/**
 * An nftables match expression, with the traffic direction that it blocks and the hook whose chain contains
 * it.
 */
type Match = readonly [direction: 'in' | 'out', hook: Hook, match: string];

const familyOf = (range: string) => (range.includes(':') ? 'ip6' : 'ip');

/** Returns the chains of an `inet` table. Each rule has a counter, and its fault's id as a comment. Pure. */
export function partitionChains(node: PartitionNode, partitions: readonly Partition[]): string {
  const rules = partitions.flatMap((partition) =>
    matchesOf(node, partition)
      .filter(([direction]) => partition.direction === 'both' || partition.direction === direction)
      .map(([, hook, match]) => ({ hook, text: `${match} counter drop comment "${partition.id}"` })),
  );
  const chains = Object.entries(hookPriorities).map(([hook, priority]) => [
    `chain ${hook} {`,
    `type filter hook ${hook} priority ${priority};`,
    // Like ARP, neighbour discovery continues. Otherwise peers would get "no route to host".
    'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    ...rules.filter((rule) => rule.hook === hook).map(({ text }) => text),
    '}',
  ]);
  return chains.flat().join('\n');
}

/** Adds up the counters in the output of `nft list table`, by fault. */
export function parseDropCounts(listing: string): Map<string, number> {
  const dropCounts = new Map<string, number>();
  for (const [, count, id = ''] of listing.matchAll(/counter packets (\d+) .*comment "(.+)"/g)) {
    dropCounts.set(id, (dropCounts.get(id) ?? 0) + Number(count));
  }
  return dropCounts;
}

function matchesOf(node: PartitionNode, { addresses, peers }: Partition): Match[] {
  if (addresses === undefined && peers === undefined && !node.sharesNetwork) return uplinkMatches(node);
  return (addresses ?? node.ranges).flatMap((localRange): Match[] => {
    const family = familyOf(localRange);
    if (peers !== undefined) {
      return peers
        .filter(({ range }) => familyOf(range) === family)
        .flatMap((peer) => peerMatches(localRange, peer));
    }
    if (addresses === undefined) return sharedNodeMatches(localRange);
    return [
      ['out', 'prerouting', `${family} saddr ${localRange}`],
      ['in', 'postrouting', `${family} daddr ${localRange}`],
    ];
  });
}

function peerMatches(localRange: string, { range, port }: Peer): Match[] {
  const family = familyOf(localRange);
  const portMatch = (field: string) =>
    port === undefined ? '' : ` meta l4proto { tcp, udp } th ${field} ${port}`;
  return (['prerouting', 'forward', 'postrouting'] as const).flatMap((hook): Match[] => [
    ['out', hook, `${family} saddr ${localRange} ${family} daddr ${range}${portMatch('dport')}`],
    ['in', hook, `${family} saddr ${range} ${family} daddr ${localRange}${portMatch('sport')}`],
  ]);
}

/**
 * Isolates a node that shares the machine's network. All host processes count as outside the node. `podCidr`
 * contains the node's address.
 */
function sharedNodeMatches(podCidr: string): Match[] {
  const family = familyOf(podCidr);
  const outbound = `${family} saddr ${podCidr} ${family} daddr != ${podCidr}`;
  const inbound = `${family} saddr != ${podCidr} ${family} daddr ${podCidr}`;
  const exceptProbes = family === 'ip' ? ` ip saddr != ${probeAddress} ip daddr != ${probeAddress}` : '';
  return [
    ['out', 'forward', outbound],
    ['out', 'output', `${outbound}${exceptProbes}`],
    ['out', 'input', `${family} saddr ${podCidr}${exceptProbes}`],
    ['in', 'forward', inbound],
    ['in', 'input', `${inbound}${exceptProbes}`],
    ['in', 'output', `${family} daddr ${podCidr}${exceptProbes}`],
  ];
}

/** Matches traffic on all interfaces except loopback and kubelab's own, whose names begin with `kl`. */
function uplinkMatches({ controlPorts }: PartitionNode): Match[] {
  const uplinkMatch = (interfaceField: string) => `${interfaceField} != "lo" ${interfaceField} != "kl*"`;
  const ports = `{ ${controlPorts.join(', ')} }`;
  return [
    ['out', 'forward', uplinkMatch('oifname')],
    ['out', 'output', `${uplinkMatch('oifname')} meta l4proto != tcp`],
    ['out', 'output', `${uplinkMatch('oifname')} tcp sport != ${ports}`],
    ['in', 'forward', uplinkMatch('iifname')],
    ['in', 'input', `${uplinkMatch('iifname')} meta l4proto != tcp`],
    ['in', 'input', `${uplinkMatch('iifname')} tcp dport != ${ports}`],
  ];
}
