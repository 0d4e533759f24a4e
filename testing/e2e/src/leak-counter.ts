import { containerRanges } from '@kubelab/supervisor/cluster';
import { mustRun } from './run.js';

const tableName = 'ip kubelab-e2e-leaks';
const sinkDevice = 'kubelab-leaks';
const clusterRanges = [
  containerRanges.clusterCidr,
  containerRanges.serviceCidr,
  containerRanges.loadBalancerCidr,
];
const flowsMax = 100;

/**
 * Detects cluster traffic that leaks to the host's network. Installs an nftables chain at `hook` that counts
 * and drops packets to pod and Service IPs that match `filter`. Needs root.
 */
export async function installLeakCounter(hook: 'forward' | 'prerouting', filter: string) {
  const packetMatch = `${filter} ip daddr { ${clusterRanges.join(', ')} }`;
  await mustRun('nft', [
    `add table ${tableName}; delete table ${tableName}
    table ${tableName} {
      set flows {
        type inet_proto . ipv4_addr . inet_service . ipv4_addr . inet_service; flags dynamic; size ${flowsMax}
      }
      chain leaks {
        type filter hook ${hook} priority -10
        ${packetMatch} add @flows { meta l4proto . ip saddr . th sport . ip daddr . th dport }
        ${packetMatch} counter drop
      }
    }`,
  ]);
  // If the host has no default route, add routes to a dummy bridge. Packets without a route never reach the
  // forward hook, and would not be counted.
  const needsRoutes = hook === 'forward' && (await mustRun('ip', ['route', 'show', 'default'])) === '';
  if (needsRoutes) {
    await mustRun('sh', ['-c', `ip link show ${sinkDevice} || ip link add ${sinkDevice} up type bridge`]);
    for (const range of clusterRanges) await mustRun('ip', ['route', 'replace', range, 'dev', sinkDevice]);
  }
  const dumpTable = () => mustRun('nft', [`list table ${tableName}`]);
  return {
    count: async () => Number(/packets (\d+)/.exec(await dumpTable())?.[1]),
    /** Returns the flows of the packets so far, such as `tcp 172.31.77.102:40000 > 10.244.1.5:8080`. */
    flows: async () =>
      [...(await dumpTable()).matchAll(/(\w+) \. ([\d.]+) \. (\d+) \. ([\d.]+) \. (\d+)/g)].map(
        ([, protocol, from, fromPort, to, toPort]) => `${protocol} ${from}:${fromPort} > ${to}:${toPort}`,
      ),
    remove: async () => {
      await mustRun('nft', [`delete table ${tableName}`]);
      if (needsRoutes) await mustRun('ip', ['link', 'delete', sinkDevice]);
    },
  };
}
