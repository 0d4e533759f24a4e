// Checks that packets for pod and Service addresses never leak to a machine's default route. Each test builds
// two machines and a router from network namespaces, sends datagrams, and counts those that reach the
// router's external interface. The assertions labelled 'the counter works' are controls: they show that
// packets do leak without the protection.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { createRealWorld, type World } from '@kubelab/world';
import t, { type Test } from 'tap';
import type { ClusterOptions } from '../src/cluster/cluster-options.js';
import { containerRanges } from '../src/cluster/container-layout.js';
import { blockRanges, unblockRanges } from '../src/processes/blocked-ranges.js';
import {
  blockRangesScript,
  createNetworkNamespace,
  createTwoMachines,
  includeIcmpErrorsInLeaks,
  readProjectFile,
  sysctlCommandsOf,
} from './two-machines.js';

async function testContainerCluster(t: Test) {
  const { firstMachine, secondMachine, countLeaks } = await createTwoMachines(t);
  const { clusterCidr, serviceCidr, loadBalancerCidr } = containerRanges;
  const addresses = [clusterCidr, serviceCidr, loadBalancerCidr].map((range) =>
    range.replace('0.0/16', '2.7'),
  );
  t.equal(countLeaks(...addresses), 3, 'the counter works');
  const unprivilegedCommand = `setpriv --bounding-set=-net_admin --inh-caps=-all '${blockRangesScript}'`;
  t.throws(() => firstMachine.run(unprivilegedCommand), 'a component without NET_ADMIN has to wait');
  firstMachine.run(`'${blockRangesScript}'; ${unprivilegedCommand}`);
  t.equal(countLeaks(...addresses), 0);
  t.equal(countLeaks('198.51.100.1'), 1, 'other networks are still reached');
  firstMachine.run('ip route add 10.244.2.0/24 via 192.0.2.2');
  t.equal(countLeaks('10.244.2.7'), 0, 'nothing leaves through a node that has just started');
  secondMachine.run(`'${blockRangesScript}'; ip route add 10.244.2.7 via 192.0.2.254`);
  t.equal(countLeaks('10.244.2.7', '10.244.2.8'), 1, 'a pod that has a route can forward its packets');
}

async function testIcmpErrors(t: Test, file: string) {
  const { router, firstMachine, secondMachine, countLeaks } = await createTwoMachines(t);
  includeIcmpErrorsInLeaks(router);
  firstMachine.run(
    `'${blockRangesScript}'; ip addr add 10.244.1.5 dev lo; ip route add 10.244.2.0/24 via 192.0.2.2 src 10.244.1.5`,
  );
  t.ok(countLeaks('10.244.2.7') > 0, 'the counter works');
  for (const { run } of [firstMachine, secondMachine]) run(sysctlCommandsOf(file));
  firstMachine.run(`ip route flush type unreachable; '${blockRangesScript}'`);
  t.equal(countLeaks('10.244.2.8', '10.244.2.9'), 0);
  secondMachine.run(`'${blockRangesScript}'; ip route add 10.244.2.7 via 192.0.2.254`);
  t.equal(countLeaks('10.244.2.7'), 1, 'a node that has started forwards the packets');
}

async function testInterruptedScript(t: Test) {
  const { firstMachine, secondMachine, countLeaks } = await createTwoMachines(t);
  firstMachine.run(`'${blockRangesScript}'; ip route add 10.244.2.0/24 via 192.0.2.2`);
  // Stops the script right after it has installed its rules.
  secondMachine.run(`sysctl -w net.ipv4.ip_forward=1
    sh -c 'nft() { command nft "$@"; kill -KILL $$; }; . "$0"' '${blockRangesScript}' || nft list table ip kubelab-hops`);
  t.equal(countLeaks('10.244.2.7'), 0);
}

async function testResponsePackets(t: Test) {
  const { router, firstMachine, secondMachine, countLeaks } = await createTwoMachines(t);
  includeIcmpErrorsInLeaks(router);
  firstMachine.run(`${sysctlCommandsOf('docker-compose.yml')}; '${blockRangesScript}'
    ip addr add 10.244.1.5 dev lo; ip route add 192.0.2.2 dev eth0 src 10.244.1.5`);
  t.equal(countLeaks('192.0.2.2'), 1, 'the counter works');
  secondMachine.run(sysctlCommandsOf('docker-compose.yml'));
  t.equal(countLeaks('192.0.2.2'), 0);
}

async function testOtherNetworks(t: Test) {
  const { firstMachine, secondMachine, countLeaksFrom } = await createTwoMachines(t);
  for (const [machine, script] of [
    [firstMachine, blockRangesScript],
    [secondMachine, join(blockRangesScript, '../compose/raise-ttl.sh')],
  ] as const) {
    machine.run(sysctlCommandsOf('docker-compose.yml'));
    t.equal(countLeaksFrom(machine, ['198.51.100.1']), 0);
    machine.run(`'${script}'; '${script}'`);
    t.equal(countLeaksFrom(machine, ['198.51.100.1']), 1, script);
  }
}

async function testSwarm(t: Test) {
  const { router, firstMachine, secondMachine, countLeaks } = await createTwoMachines(t);
  includeIcmpErrorsInLeaks(router);
  for (const { run } of [firstMachine, secondMachine]) run(sysctlCommandsOf('deploy/swarm/stack.yml'));
  firstMachine.run(`'${blockRangesScript}'; ip addr add 10.244.1.5 dev lo
    ip route add 10.244.2.0/24 via 192.0.2.2 src 10.244.1.5`);
  t.equal(countLeaks('10.244.2.7'), 0, 'nothing leaks through a container that has not run the script');
  secondMachine.run('echo 1 >/proc/sys/net/ipv4/ip_forward');
  t.ok(countLeaks('10.244.2.8') > 0, 'the counter works');
  secondMachine.run(`${sysctlCommandsOf('deploy/swarm/stack.yml')}; '${blockRangesScript}'; ip addr add 10.244.2.7 dev lo
    ip route add 10.244.1.0/24 via 192.0.2.1`);
  t.throws(
    () => firstMachine.run('echo >/dev/tcp/10.244.2.7/9'),
    /refused/,
    'a pod of the process runtime is reachable',
  );
}

async function testDocumentedRoute(t: Test) {
  const { firstMachine, countLeaks } = await createTwoMachines(t);
  const hollowPodIps = ['10.128.0.2', '10.167.15.2'];
  t.equal(countLeaks(...hollowPodIps), 2, 'the counter works');
  firstMachine.run(/`sudo (ip route .*?)`/.exec(readProjectFile('docs/reference/ports.md'))?.[1] ?? 'false');
  t.equal(countLeaks(...hollowPodIps), 0);
}

async function testProcessCluster(t: Test) {
  const { firstMachine, countLeaks, countLeaksFrom } = await createTwoMachines(t);
  const realWorld = createRealWorld({ host: 'test' });
  const run: World['processes']['run'] = (options) =>
    realWorld.processes.run({
      ...options,
      command: 'nsenter',
      args: [firstMachine.nsenterFlag, options.command, ...options.args],
    });
  const world = { ...realWorld, processes: { ...realWorld.processes, run } };
  const cluster: ClusterOptions = {
    port: 6443,
    nodes: 2,
    hollowNodes: 0,
    dataDirectory: '/data',
    runtime: 'namespace',
    ipFamilies: 'ipv4,ipv6',
  };
  const sameRangesCluster = { ...cluster, port: 6444 };
  const listUnreachableRoutes = () =>
    firstMachine.run('ip route show type unreachable; ip -6 route show type unreachable');
  for (const options of [cluster, sameRangesCluster]) await blockRanges(world, options);
  await unblockRanges(world, sameRangesCluster);
  t.equal(
    countLeaks('10.64.2.7', '10.96.0.10'),
    0,
    'the ranges stay blocked after another cluster with the same ranges stops',
  );
  t.match(listUnreachableRoutes(), 'fd6b:7562:6500::/48');
  // The second call checks that unblocking is idempotent.
  for (const options of [cluster, cluster]) await unblockRanges(world, options);
  t.equal(listUnreachableRoutes(), '');
  t.equal(countLeaks('10.64.2.7'), 1, 'the counter works');

  const joinableCluster = { ...cluster, runtime: 'process', advertiseAddress: '192.0.2.1' } as const;
  await blockRanges(world, joinableCluster);
  t.equal(countLeaks('10.64.128.7'), 0, 'the process runtime blocks the pod range of joined nodes');
  await unblockRanges(world, joinableCluster);
  t.equal(listUnreachableRoutes(), '');

  // Each hollow (simulated) node has a /24 from 10.128.0.0 on, so 259 nodes end with 10.129.2.0/24.
  const hollowCluster = { ...cluster, hollowNodes: 259 };
  const originalRules = firstMachine.run('ip rule add priority 9 from 10.64.0.0/16 table 9; ip rule');
  for (const options of [hollowCluster, hollowCluster]) await blockRanges(world, options);
  t.equal(countLeaks('10.128.0.2'), 1, 'host programs can still reach the hollow pod range');
  const pod = await createNetworkNamespace(t);
  firstMachine.run(
    `ip link add pod up type veth peer name eth0 netns ${pod.pid}; ip addr add 10.64.1.1/24 dev pod`,
  );
  pod.run(`ip link set eth0 up; ip addr add 10.64.1.2/24 dev eth0; ip route add default via 10.64.1.1
    echo >/dev/tcp/10.64.1.1/9 || :`);
  t.equal(
    countLeaksFrom(pod, ['10.128.0.2', '10.128.255.2', '10.129.2.2']),
    0,
    'packets from a real pod to hollow pods do not leak',
  );
  t.equal(countLeaksFrom(pod, ['10.129.3.2']), 1, 'no hollow node has this address');
  await unblockRanges(world, hollowCluster);
  t.equal(firstMachine.run('ip rule'), originalRules);
}

if (spawnSync('unshare', ['--net', 'nft', 'list', 'tables']).status === 0) {
  t.test('no packet for pods or Services leaves a cluster of containers', testContainerCluster);
  for (const file of ['docker-compose.yml', 'deploy/swarm/namespace.yml'])
    t.test(`no ICMP error for a pod leaves while a machine of ${file} starts`, (t) =>
      testIcmpErrors(t, file),
    );
  t.test('no packet for a pod leaves while its node installs the rules', testInterruptedScript);
  t.test("a starting machine's response to a pod does not leave docker compose", testResponsePackets);
  t.test('a machine that has started reaches other networks, with and without nftables', testOtherNetworks);
  t.test('no ICMP error for a pod leaves Swarm if pods are processes', testSwarm);
  t.test('the route of docs/reference/ports.md blocks the range of hollow pods', testDocumentedRoute);
  t.test('no packet for pods or Services leaves a machine on which no node runs', testProcessCluster);
} else t.pass('no packet leaves the cluster', { skip: 'needs root and nftables' });
