// Tests the random choice of a strict cluster, and that a SYN keeps its endpoint in nftables mode.

import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { buildServiceTable } from '../src/nftables/service-table.js';
import { diffTables } from '../src/nftables/table-change.js';
import { Balancer } from '../src/proxy/balancer.js';
import type { Backend } from '../src/rules/endpoints.js';

const deadBackend = { name: 'dead', host: '10.244.2.2', port: 80, nodeName: 'node-2' };
const healthyBackend = { ...deadBackend, name: 'healthy', host: '10.244.2.3' };
const listener = {
  key: 'web',
  host: '10.96.0.7',
  port: 80,
  service: 'default/web',
  backends: [deadBackend, healthyBackend],
  affinityMs: undefined,
};

t.test('a strict proxy chooses at random', async (t) => {
  const balancer = new Balancer({ ...createSimulation({ seed: 1 }).world('proxy'), isStrict: true });
  const client = '10.244.1.2';
  const sampleChoices = (affinityMs?: number) =>
    Array.from({ length: 400 }, () => balancer.choose({ ...listener, affinityMs }, client, 0)?.name);
  // Each backend gets about half of the 400 connections.
  t.ok(Math.abs(sampleChoices().filter((name) => name === 'dead').length - 200) < 40);
  // Round robin would never choose the same backend three times in a row.
  t.match(sampleChoices().join(), 'dead,dead,dead');
  t.equal(balancer.choose({ ...listener, backends: [] }, client, 0), undefined);
  t.equal(new Set(sampleChoices(1_000)).size, 1, 'session affinity still applies');
});

/** Drops a pod's SYNs after DNAT, replaces the endpoint, and lists the destinations of the SYNs. */
const handshakeScript = `
set -e
trap 'kill $(jobs -p)' EXIT
unshare --net sleep 30 & pod=$!
until [ "$(readlink /proc/$pod/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do sleep 0.02; done
ip link add node type veth peer name pod netns $pod
ip address add 10.244.1.1/24 dev node; ip link set node up
nsenter -t $pod -n sh -c 'ip address add 10.244.1.2/24 dev pod; ip link set pod up; ip route add default via 10.244.1.1'
nft 'table ip cut { set seen { type ipv4_addr; flags dynamic; }
  chain cut { type filter hook prerouting priority 0; tcp dport 80 add @seen { ip daddr } counter drop; }; }'
dropped() { nft list chain ip cut cut | grep -o 'packets [0-9]*'; }
wait_for_syn() { until [ "$(dropped)" != "$1" ]; do sleep 0.1; done; }
echo "$1" | nft -f -
nsenter -t $pod -n bash -c 'exec 3<>/dev/tcp/10.96.0.7/80' &
wait_for_syn 'packets 0'
echo "$2" | nft -f -
wait_for_syn "$(dropped)"
nft list set ip cut seen
`;

t.test('a retransmitted SYN goes to the same endpoint, even without a conntrack entry', async (t) => {
  const unshareFlags = ['--user', '--map-root-user', '--net'];
  const env = { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' };
  if (
    spawnSync('unshare', [...unshareFlags, 'sh', '-c', 'nft list tables && ip link add type veth'], { env })
      .status !== 0
  ) {
    t.pass(t.name, { skip: 'needs user namespaces, iproute2 and nftables' });
    return;
  }
  const findSynDestinations = async (pinsSynRetransmits: boolean) => {
    const tableForBackend = (backend: Backend) =>
      buildServiceTable({
        listeners: [{ ...listener, backends: [backend] }],
        nodeName: 'node-1',
        nodeIp: '10.244.1.1',
        localPodCidrs: ['10.244.1.0/24'],
        colocatedNodes: new Map(),
        pinsSynRetransmits,
      });
    const initialRules = diffTables('ip proxy', undefined, tableForBackend(deadBackend)).apply;
    const ruleUpdate = diffTables(
      'ip proxy',
      tableForBackend(deadBackend),
      tableForBackend(healthyBackend),
    ).apply;
    const args = [...unshareFlags, 'bash', '-c', handshakeScript, 'bash', initialRules, ruleUpdate];
    const { stdout } = await promisify(execFile)('unshare', args, { env, timeout: 25_000 });
    return stdout.match(/10\.[\d.]+/g)?.sort();
  };
  // With pinning, all SYNs go to the first endpoint. Without it, the retransmission goes to the new endpoint.
  t.strictSame(await Promise.all([true, false].map(findSynDestinations)), [
    [deadBackend.host],
    [deadBackend.host, healthyBackend.host],
  ]);
});
