// Tests the network setup for external nodes that join a kubelab cluster: `--advertise-address`, and the
// routing commands that the new node runs.

import { spawnSync } from 'node:child_process';
import type { Node } from '@kubelab/api';
import { type ClusterOptions, components } from '@kubelab/supervisor/cluster';
import {
  blockRangesScript,
  createTwoMachines,
  includeIcmpErrorsInLeaks,
  sysctlCommandsOf,
} from '@kubelab/supervisor/two-machines';
import t from 'tap';
import { chooseAdvertiseAddress, requireAdvertisable } from '../src/features/join/advertise.js';
import { composeJoinNetwork, hostJoinNetwork, networkCommands } from '../src/features/join/join-network.js';

const cluster: ClusterOptions = {
  port: 6443,
  nodes: 1,
  hollowNodes: 0,
  dataDirectory: '/d',
  runtime: 'namespace',
};

function makeNode(podCIDR: string, address: string, kubeletVersion: string): Node {
  const status = { addresses: [{ type: 'InternalIP', address }], nodeInfo: { kubeletVersion } };
  return JSON.parse(JSON.stringify({ metadata: { name: 'a' }, spec: { podCIDR }, status }));
}
const routesIn = (commands: readonly string[]) =>
  commands.flatMap((line) => /^ip route replace (.*)/.exec(line)?.[1] ?? []);

t.test('--advertise-address takes an address for other machines, and later starts keep it', async (t) => {
  t.equal(chooseAdvertiseAddress('192.168.1.5', '10.0.0.1'), '192.168.1.5');
  t.equal(chooseAdvertiseAddress(undefined, '10.0.0.1'), '10.0.0.1');
  t.equal(chooseAdvertiseAddress('none', '10.0.0.1'), undefined);
  for (const invalidAddress of [
    '',
    '0.0.0.0',
    '127.0.0.2',
    '169.254.1.1',
    '224.0.0.1',
    '10.0.0.256',
    '010.0.0.1',
    '::1',
    'pc',
  ])
    t.throws(
      () => chooseAdvertiseAddress(invalidAddress, undefined),
      /must be an IPv4 address/,
      invalidAddress,
    );
  const advertisedCluster = { ...cluster, advertiseAddress: '192.0.2.77' };
  await t.rejects(requireAdvertisable({ uid: 1_000 }, advertisedCluster), /runs in an isolated network/);
  await t.rejects(requireAdvertisable({ uid: 0 }, advertisedCluster), /does not have the address 192.0.2.77/);
});

t.test('only the API and DNS are served at the advertised address', async (t) => {
  const flagsWithAddress = components({ ...cluster, advertiseAddress: '192.0.2.77' }).flatMap(
    ({ name, args }) =>
      args.flatMap((value, index) => (value.includes('192.0.2.77') ? [`${name} ${args[index - 1]}`] : [])),
  );
  t.strictSame(flagsWithAddress.filter((line) => line.endsWith('listen')).sort(), [
    'apiserver-0 --secure-listen',
    'apiserver-1 --secure-listen',
    'dns-0 --dns-listen',
    'dns-1 --dns-listen',
  ]);
  t.ok(flagsWithAddress.includes('endpoint-0 --forward'));
});

t.test('a new node gets routes to the pods of all other nodes', async (t) => {
  const nodes = [
    makeNode('10.64.1.0/24', '10.64.1.1', 'v1.33.0+kubelab'),
    makeNode('10.64.128.0/24', '192.0.2.8', 'v1.34.3'),
  ];
  t.strictSame(routesIn(networkCommands(hostJoinNetwork(cluster, '192.0.2.7'), nodes)), [
    '10.64.0.0/16 via 192.0.2.7',
    '10.64.128.0/24 via 192.0.2.8',
  ]);
  const composeNodes = [
    makeNode('10.244.1.0/24', '172.30.64.101', 'v1.33.0+kubelab'),
    makeNode('10.244.128.0/24', 'not an address', 'v1.34.3'),
    makeNode('0.0.0.0/0', '172.30.64.201', 'v1.34.3'),
    makeNode('10.244.0.0/14', '172.30.64.202', 'v1.34.3'),
  ];
  t.strictSame(routesIn(networkCommands(composeJoinNetwork('172.30.64.10:6443'), composeNodes)), [
    'unreachable 10.244.0.0/16',
    '10.244.1.0/24 via 172.30.64.101',
  ]);
});

const runInNetworkNamespace = (script: string) =>
  spawnSync('unshare', ['--net', 'bash', '-ec', script], { encoding: 'utf8' });
const canFilter = runInNetworkNamespace('iptables -S; nft list tables').status === 0;

t.test('a new node never sends packets for pod or Service IPs to its default route', async (t) => {
  if (!canFilter) return void t.pass(t.name, { skip: 'needs root, iptables and nftables' });
  const sendPacketsScript =
    'for to in 10.96.0.10 10.97.0.5 10.244.2.7; do echo >/dev/udp/$to/9 || :; done; nft list table ip test';
  const { stdout, stderr } = runInNetworkNamespace(`ip link set lo up; ip link add out up type bridge
    ip addr add 192.0.2.1/24 dev out; ip route add default dev out
    nft 'table ip test { chain out { type filter hook postrouting priority 0; oif out udp dport 9 counter drop; }; }'
    ${sendPacketsScript}
    ${networkCommands(composeJoinNetwork('192.0.2.2:6443'), []).join('\n')}
    ${sendPacketsScript}
    iptables -t nat -A OUTPUT -d 10.96.0.10 -j DNAT --to-destination 192.0.2.2
    ${sendPacketsScript}`);
  t.strictSame(stdout.match(/(?<=packets )\d+/g), ['3', '3', '4'], 'only a translated packet passes', {
    stderr,
  });
});

t.test("a starting Compose node never forwards a new node's pod traffic out of the cluster", async (t) => {
  if (!canFilter) return void t.pass(t.name, { skip: 'needs root, iptables and nftables' });
  const {
    router,
    firstMachine: joinedNode,
    secondMachine: composeNode,
    countLeaks,
  } = await createTwoMachines(t);
  includeIcmpErrorsInLeaks(router);
  composeNode.run(sysctlCommandsOf('docker-compose.yml'));
  const nodes = [makeNode('10.244.2.0/24', '192.0.2.2', 'v1.34.0+kubelab')];
  const commands = networkCommands(composeJoinNetwork('192.0.2.2:6443'), nodes).join('\n');
  joinedNode.run(`nft() { false; }; ${commands}`);
  t.equal(countLeaks('10.244.2.6'), 1, 'without nftables, the node still gets its routes');
  joinedNode.run(commands);
  t.equal(countLeaks('10.244.2.7'), 0);
  joinedNode.run(
    'ip addr add 10.244.128.5 dev lo; ip route replace 10.244.2.0/24 via 192.0.2.2 src 10.244.128.5',
  );
  t.equal(countLeaks('10.244.2.8'), 0, "no ICMP error addressed to the new node's pod leaves the cluster");
  composeNode.run(`'${blockRangesScript}'; ip route add 10.244.2.9 via 192.0.2.254`);
  t.equal(countLeaks('10.244.2.9'), 1, 'a Compose node that has started forwards the packets');
});
