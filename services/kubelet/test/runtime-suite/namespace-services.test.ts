// Tests kube-proxy's nftables rules for Services with real packets. Each pod responds with `<its IPv4
// address> <client address>`, which shows both the chosen endpoint and any source NAT.

import type { NetworkPolicy, Pod, Service } from '@kubelab/api';
import { NftablesWatch } from '@kubelab/component';
import { buildFilterTable, diffTables, ExternalServices, NodeServices } from '@kubelab/kube-proxy';
import { filterTableName, PolicyIndex, packetFilterCondition } from '@kubelab/network-policy';
import { silentTelemetry } from '@kubelab/telemetry';
import { missingPrograms } from '@kubelab/world/needs';
import t, { type Test } from 'tap';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { findPacketFilterProblem } from '../../src/runtime/namespace/network/packet-filter.js';
import { removePodNetwork, setUpPodNetwork } from '../../src/runtime/namespace/network/pod-network.js';
import { world } from '../cluster.js';
import { testLocalDns } from './local-dns.js';
import type { ProbeRequest } from './network-host.js';
import {
  connectHosts,
  type Host,
  ipv6Of,
  killHosts,
  makeEndpointSlice,
  makeNode,
  makeService,
  networkOf,
  startHost,
  startMachine,
  startPod,
} from './network-lab.js';
import { runScript } from './run-script.js';

/** The timeout for requests that should get no response. */
const shortTimeout: Partial<ProbeRequest> = { waitMs: 400 };
const telemetry = silentTelemetry(world, 'kube-proxy', 'test');
const serviceCidr = '10.95.0.0/16';
const udp: Partial<ProbeRequest> = { protocol: 'UDP' };

/**
 * Repeats a request until each of `responses` has been seen, then returns 'all'. Otherwise returns the first
 * unexpected response, or lists the missing ones.
 */
async function expectResponses(
  { from, to }: { readonly from: Host; readonly to: string },
  responses: readonly string[],
  options?: Partial<ProbeRequest>,
): Promise<string> {
  const missingResponses = new Set(responses);
  for (let attempt = 0; missingResponses.size > 0 && attempt < 200; attempt += 1) {
    const response = await from.request(to, options);
    if (!responses.includes(response)) return response;
    missingResponses.delete(response);
  }
  return missingResponses.size === 0 ? 'all' : `never ${[...missingResponses].join(', ')}`;
}

/** The test addresses for one IP family. */
interface FamilyAddresses {
  readonly family: 'IPv4' | 'IPv6';
  /** Converts the IPv4 address of a node or pod to its address in this family. */
  readonly fromIpv4: (address: string) => string;
  readonly clusterIp: string;
  readonly outsideClientIp: string;
  readonly externalIp: string;
  readonly loadBalancerIp: string;
  /** A CIDR that contains all pods and nodes. */
  readonly clusterCidr: string;
}
const ipv4: FamilyAddresses = {
  family: 'IPv4',
  fromIpv4: (address) => address,
  clusterIp: '10.95.0.1',
  outsideClientIp: '203.0.113.2',
  externalIp: '198.51.100.1',
  loadBalancerIp: '198.51.100.2',
  clusterCidr: '10.94.0.0/16',
};
const ipv6: FamilyAddresses = {
  family: 'IPv6',
  fromIpv4: ipv6Of,
  clusterIp: 'fd00:95::1',
  outsideClientIp: 'fd00:203::2',
  externalIp: '2001:db8::1',
  loadBalancerIp: '2001:db8::2',
  clusterCidr: 'fd00::/32',
};
const joinHostPort = (address: string, port: number) =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;

/**
 * Starts two nodes on one machine, with pods a and b on node 1 and pod c on node 2. `outside` is an external
 * client.
 */
async function startSharedMachine(t: Test) {
  const machine = await startMachine('machine');
  const networks = [networkOf(1, serviceCidr), networkOf(2, serviceCidr)] as const;
  for (const network of networks) await setUpPodNetwork(machine.world, network);
  // kube-proxy sets the IPv6 addresses of Services on an interface (services/kube-proxy/src/addresses.ts).
  await runScript(machine.world, 'ip addr add "$1/128" dev lo nodad', [ipv6.clusterIp]);
  // The last argument is the last octet of the pod's IP address.
  const [a, b, c] = await Promise.all([
    startPod(machine, networks[0], 11),
    startPod(machine, networks[0], 12),
    startPod(machine, networks[1], 13),
  ]);
  const outside = await startHost('outside');
  await connectHosts(
    [machine, '203.0.113.1/24', 'fd00:203::1/64'],
    [outside, `${ipv4.outsideClientIp}/24`, `${ipv6.outsideClientIp}/64`],
  );
  await runScript(
    outside.world,
    'ip route add default via 203.0.113.1; ip -6 route add default via fd00:203::1',
  );
  const nodes = [makeNode(1), makeNode(2)];
  const tableWatch = new NftablesWatch({ world: machine.world, log: telemetry.log });
  const proxies = nodes.map(
    ({ metadata }, index) =>
      new NodeServices({
        world: machine.world,
        telemetry,
        watch: tableWatch,
        network: 'loopback',
        listNodes: () => nodes,
        nodeName: metadata.name,
        nodeIp: `10.94.${index + 1}.1`,
        nodeIpv6: `fd00:0:0:${index + 1}::1`,
      }),
  );
  /** Applies the Services on both nodes. `endpoints` maps each Service name to pod IPv4 addresses. */
  const applyServices = async (
    services: readonly Service[],
    endpoints: Readonly<Record<string, readonly string[]>>,
  ) => {
    const slices = Object.entries(endpoints).flatMap(([name, addresses]) => [
      makeEndpointSlice(name, addresses),
      makeEndpointSlice(name, addresses, 'IPv6'),
    ]);
    for (const [index, proxy] of proxies.entries())
      await proxy.apply({ services, slices }, { node: nodes[index], hostPorts: [] });
  };
  const stopProxies = async () => {
    tableWatch.stop();
    await Promise.all(proxies.map((proxy) => proxy.stop()));
  };
  t.teardown(stopProxies);
  return { machine, networks, a, b, c, outside, applyServices, stopProxies };
}

type SharedMachine = Awaited<ReturnType<typeof startSharedMachine>>;

/** The IPv4 addresses of pods a, b and c. */
const [ipA, ipB, ipC] = ['10.94.1.11', '10.94.1.12', '10.94.2.13'];
const nodePorts = [
  { name: 'tcp', port: 80, nodePort: 30_080 },
  { name: 'udp', port: 80, nodePort: 30_080, protocol: 'UDP' as const },
];

async function testSharedMachine(t: Test): Promise<void> {
  const sharedMachine = await startSharedMachine(t);
  for (const addresses of [ipv4, ipv6])
    await t.test(addresses.family, (inner) => testFamily(inner, sharedMachine, addresses));
  const { machine, b, applyServices, networks, stopProxies } = sharedMachine;

  await t.test('rules that another program removes are restored', async (t) => {
    await applyServices([makeService('web', { clusterIP: ipv4.clusterIp })], { web: [ipA] });
    await runScript(machine.world, 'nft flush ruleset');
    const requestService = () => b.request(joinHostPort(ipv4.clusterIp, 80), shortTimeout);
    const expected = `${ipA} ${ipB}`;
    for (let attempt = 0; attempt < 200 && (await requestService()) !== expected; attempt += 1)
      await world.timers.sleep(100);
    t.equal(await requestService(), expected);
  });

  await stopProxies();
  await t.test('DNS servers on the same machine', (inner) => testLocalDns(inner, sharedMachine));
  await t.test('userspace mode: external addresses', (inner) => testExternalAddresses(inner, sharedMachine));

  await t.test('the tables are removed with their nodes', async (t) => {
    t.match(await runScript(machine.world, 'nft list tables'), 'kube-proxy_10.94.2.1');
    for (const network of networks) await removePodNetwork(machine.world, network);
    t.notMatch(await runScript(machine.world, 'nft list tables'), /10\.94/);
  });
}

/** No userspace proxy runs here, so the addresses that are left to it refuse connections. */
async function testExternalAddresses(t: Test, { machine, b, c }: SharedMachine): Promise<void> {
  const status = { conditions: [{ type: packetFilterCondition, status: 'True' }] };
  const nodes = [makeNode(1), makeNode(2)].map((node) => ({ ...node, status }));
  const machineIp = '203.0.113.1';
  const service = makeService(
    'web',
    {
      type: 'LoadBalancer',
      clusterIP: ipv4.clusterIp,
      clusterIPs: [ipv4.clusterIp, ipv6.clusterIp],
      externalIPs: [ipv4.externalIp, ipv6.externalIp, machineIp],
    },
    { loadBalancer: { ingress: [{ ip: ipv4.loadBalancerIp }] } },
  );
  const slices = [makeEndpointSlice('web', [ipA]), makeEndpointSlice('web', [ipA], 'IPv6')];
  for (const [index, node] of nodes.entries()) {
    const rules = new ExternalServices({
      world: machine.world,
      telemetry,
      network: 'loopback',
      listNodes: () => nodes,
      nodeName: node.metadata.name,
      nodeIp: `10.94.${index + 1}.1`,
      nodeIpv6: `fd00:0:0:${index + 1}::1`,
    });
    await rules.apply({ services: [service], slices }, node);
    await rules.stop();
  }
  t.equal(await b.request(`${ipv4.externalIp}:80`), `${ipA} ${ipB}`);
  t.equal(await c.request(`${ipv4.externalIp}:80`, udp), `${ipA} ${ipC}`);
  t.equal(await c.request(`${ipv4.loadBalancerIp}:80`), `${ipA} ${ipC}`);
  t.equal(await b.request(joinHostPort(ipv6.externalIp, 80)), `${ipA} ${ipv6Of(ipB)}`);
  for (const address of [machineIp, ipv4.clusterIp])
    t.equal(await b.request(`${address}:80`), 'ECONNREFUSED', `${address} is left to the proxy`);
}

async function testFamily(t: Test, sharedMachine: SharedMachine, addresses: FamilyAddresses): Promise<void> {
  const { machine, a, b, c, outside, applyServices } = sharedMachine;
  const { family, fromIpv4 } = addresses;
  const webService = makeService('web', {
    clusterIP: addresses.clusterIp,
    type: 'NodePort',
    ports: nodePorts,
  });
  const serviceAddress = joinHostPort(addresses.clusterIp, 80);
  const [nodePort1, nodePort2] = ['10.94.1.1', '10.94.2.1'].map((address) =>
    joinHostPort(fromIpv4(address), 30_080),
  ) as [string, string];

  await t.test('all endpoints respond, and see the address of the client', async (t) => {
    await applyServices([webService], { web: [ipA, ipC] });
    for (const options of [{}, udp]) {
      const expectedResponses = (client: string) => [`${ipA} ${client}`, `${ipC} ${client}`];
      t.equal(
        await expectResponses({ from: b, to: serviceAddress }, expectedResponses(fromIpv4(ipB)), options),
        'all',
        'the client is a pod',
      );
      t.equal(
        await expectResponses(
          { from: outside, to: nodePort1 },
          expectedResponses(addresses.outsideClientIp),
          options,
        ),
        'all',
      );
      t.equal(
        await expectResponses(
          { from: outside, to: nodePort2 },
          expectedResponses(addresses.outsideClientIp),
          options,
        ),
        'all',
      );
      const [, client = ''] = (await machine.request(serviceAddress, options)).split(' ');
      t.ok([fromIpv4('10.94.1.1'), fromIpv4('10.94.2.1')].includes(client), `the node itself, as ${client}`);
    }
  });

  await t.test('a pod reaches itself through its Service, with the address of its node', async (t) => {
    await applyServices([webService], { web: [ipA] });
    t.equal(await a.request(serviceAddress), `${ipA} ${fromIpv4('10.94.1.1')}`);
    t.equal(await a.request(serviceAddress, udp), `${ipA} ${fromIpv4('10.94.1.1')}`);
  });

  await t.test(
    'a port that the Service lacks is refused, even if a host program listens on it',
    async (t) => {
      const hostProgramAddress = joinHostPort(addresses.clusterIp, 8080);
      await applyServices([], {});
      t.match(await b.request(hostProgramAddress), /^machine /);
      await applyServices([webService], { web: [ipA] });
      t.equal(await b.request(hostProgramAddress), 'ECONNREFUSED');
    },
  );

  await t.test('an address without endpoints refuses connections immediately', async (t) => {
    await applyServices([webService], {});
    for (const from of [b, machine]) {
      t.equal(await from.request(serviceAddress), 'ECONNREFUSED');
      t.equal(await from.request(serviceAddress, udp), 'ECONNREFUSED');
    }
    t.equal(await outside.request(nodePort1), 'ECONNREFUSED');
  });

  await t.test('traffic policy Local: each node has its own rules', async (t) => {
    const localService = makeService('web', {
      ...webService.spec,
      internalTrafficPolicy: 'Local',
      externalTrafficPolicy: 'Local',
    });
    await applyServices([localService], { web: [ipC] });
    t.equal(await c.request(serviceAddress), `${ipC} ${fromIpv4('10.94.2.1')}`);
    t.equal(await b.request(serviceAddress, shortTimeout), 'no answer');
    t.equal(await outside.request(nodePort2), `${ipC} ${addresses.outsideClientIp}`);
    t.equal(await outside.request(nodePort1, shortTimeout), 'no answer');
    t.equal(await b.request(nodePort1), `${ipC} ${fromIpv4(ipB)}`, 'pods of the node reach all endpoints');
  });

  await t.test('sessionAffinity: a client keeps its endpoint while the endpoint is ready', async (t) => {
    const stickyService = makeService('web', { ...webService.spec, sessionAffinity: 'ClientIP' });
    await applyServices([stickyService], { web: [ipA, ipC] });
    const firstResponse = await b.request(serviceAddress);
    for (let attempt = 0; attempt < 12; attempt += 1) t.equal(await b.request(serviceAddress), firstResponse);
    const otherEndpoint = firstResponse.startsWith(ipA) ? ipC : ipA;
    await applyServices([stickyService], { web: [otherEndpoint] });
    t.equal(await b.request(serviceAddress), `${otherEndpoint} ${fromIpv4(ipB)}`);
  });

  await t.test('a UDP client with a fixed port is rerouted when its endpoint is removed', async (t) => {
    const skip = missingPrograms('conntrack');
    if (skip !== undefined) return void t.pass(t.name, { skip });
    const fixedPort = { ...udp, localPort: 4_444 };
    await applyServices([webService], { web: [ipA] });
    t.equal(await b.request(serviceAddress, fixedPort), `${ipA} ${fromIpv4(ipB)}`);
    await applyServices([webService], { web: [ipC] });
    t.equal(await b.request(serviceAddress, fixedPort), `${ipC} ${fromIpv4(ipB)}`);
  });

  await t.test('loadBalancerSourceRanges and externalIPs', async (t) => {
    const loadBalancer = makeService(
      'web',
      {
        clusterIP: addresses.clusterIp,
        type: 'LoadBalancer',
        externalIPs: [addresses.externalIp],
        loadBalancerSourceRanges: [addresses.clusterCidr],
      },
      { loadBalancer: { ingress: [{ ip: addresses.loadBalancerIp }] } },
    );
    await applyServices([loadBalancer], { web: [ipA] });
    t.equal(
      await outside.request(joinHostPort(addresses.externalIp, 80)),
      `${ipA} ${addresses.outsideClientIp}`,
    );
    t.equal(await b.request(joinHostPort(addresses.externalIp, 80)), `${ipA} ${fromIpv4(ipB)}`);
    t.equal(await outside.request(joinHostPort(addresses.loadBalancerIp, 80), shortTimeout), 'no answer');
    t.equal(await b.request(joinHostPort(addresses.loadBalancerIp, 80)), `${ipA} ${fromIpv4(ipB)}`);
  });

  await t.test('NetworkPolicies apply to the endpoint behind a Service', async (t) => {
    await applyServices([webService], { web: [ipA] });
    const pods = [ipA, ipB, ipC].map(
      (podIP, index): Pod => ({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: `pod-${index}`, namespace: 'default', labels: { at: String(index) } },
        spec: { nodeName: podIP === ipC ? 'node-2' : 'node-1', containers: [] },
        status: { podIP, podIPs: [{ ip: podIP }, { ip: ipv6Of(podIP) }] },
      }),
    );
    const onlyFromC: NetworkPolicy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'only-from-c', namespace: 'default' },
      spec: {
        podSelector: { matchLabels: { at: '0' } },
        ingress: [{ from: [{ podSelector: { matchLabels: { at: '2' } } }], ports: [{ port: 8080 }] }],
      },
    };
    const index = new PolicyIndex({ policies: [onlyFromC], pods, namespaces: [] });
    const desiredTable = buildFilterTable({
      index,
      podCidr: family === 'IPv6' ? 'fd00:0:0:1::/64' : '10.94.1.0/24',
      nodes: [fromIpv4('10.94.1.1'), fromIpv4('10.94.2.1')],
      isLocal: ({ spec }) => spec?.nodeName === 'node-1',
    });
    const table = `${family === 'IPv6' ? 'ip6' : 'ip'} ${filterTableName('10.94.1.0')}`;
    const { apply: commands } = diffTables(table, undefined, desiredTable);
    await runScript(machine.world, 'printf "%s\\n" "$1" | nft -f -', [commands]);
    t.equal(await c.request(serviceAddress), `${ipA} ${fromIpv4(ipC)}`);
    t.equal(await b.request(serviceAddress, shortTimeout), 'no answer');
    t.equal(await outside.request(nodePort1, shortTimeout), 'no answer');
    t.match(await machine.request(serviceAddress), ipA, 'the node reaches its pods');
  });
}

/**
 * Tests two nodes on separate machines. The external client `outside` is connected to the first machine and
 * has no routes to pods.
 */
async function testTwoMachines(t: Test): Promise<void> {
  const [nodeA, nodeB, outside] = await Promise.all([
    startMachine('one'),
    startMachine('two'),
    startHost('outside'),
  ]);
  await connectHosts([nodeA, '198.18.0.1/24'], [nodeB, '198.18.0.2/24']);
  await connectHosts([nodeA, '203.0.113.1/24'], [outside, '203.0.113.2/24']);
  await runScript(nodeA.world, 'ip route add 10.94.2.0/24 via 198.18.0.2');
  await runScript(nodeB.world, 'ip route add 10.94.1.0/24 via 198.18.0.1');
  const networks = [networkOf(1, ''), networkOf(2, '')] as const;
  await Promise.all([setUpPodNetwork(nodeA.world, networks[0]), setUpPodNetwork(nodeB.world, networks[1])]);
  const [a] = await Promise.all([startPod(nodeA, networks[0], 11), startPod(nodeB, networks[1], 13)]);
  const proxy = new NodeServices({
    world: nodeA.world,
    telemetry,
    network: 'interface',
    listNodes: () => [],
    nodeName: 'node-1',
    nodeIp: '198.18.0.1',
  });
  t.teardown(() => proxy.stop());
  const ports = [{ name: 'tcp', port: 80, nodePort: 30_080 }];
  const apply = (policy: 'Cluster' | 'Local', endpoints: readonly string[]) =>
    proxy.apply(
      {
        services: [
          makeService('web', {
            clusterIP: '10.95.0.1',
            type: 'NodePort',
            ports,
            externalTrafficPolicy: policy,
          }),
        ],
        slices: [makeEndpointSlice('web', endpoints)],
      },
      { node: makeNode(1), hostPorts: [] },
    );
  await apply('Cluster', [ipC]);
  t.equal(
    await outside.request('203.0.113.1:30080'),
    `${ipC} 198.18.0.1`,
    'responses return through the node',
  );
  t.equal(await a.request('10.95.0.1:80'), `${ipC} ${ipA}`, 'pods keep their address');
  await apply('Local', [ipA, ipC]);
  t.equal(await expectResponses({ from: outside, to: '203.0.113.1:30080' }, [`${ipA} 203.0.113.2`]), 'all');
  await apply('Local', [ipC]);
  t.equal(await outside.request('203.0.113.1:30080', shortTimeout), 'no answer');
  await apply('Cluster', [ipC]);
  await testConnectionsFromNode(t, nodeA);
}

/**
 * Tests that NetworkPolicies apply to connections from a node to a pod on another node. Only connections from
 * a node to its local pods bypass the policies.
 */
async function testConnectionsFromNode(t: Test, host: Host): Promise<void> {
  await runScript(host.world, 'ip addr add 10.95.0.1/32 dev lo'); // As kube-proxy does (addresses.ts).
  const c: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'c', namespace: 'default' },
    spec: { nodeName: 'node-2', containers: [] },
    status: { podIP: ipC },
  };
  const allowOnlyFrom = async (cidr: string) => {
    const policy: NetworkPolicy = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'only-from', namespace: 'default' },
      spec: { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr } }] }] },
    };
    const desiredTable = buildFilterTable({
      index: new PolicyIndex({ policies: [policy], pods: [c], namespaces: [] }),
      podCidr: '10.94.1.0/24',
      nodes: ['198.18.0.1', '198.18.0.2'],
      checksOtherNodes: true,
      isLocal: () => false,
    });
    const { apply: commands } = diffTables('ip kubelab_10.94.1.0', undefined, desiredTable);
    await runScript(host.world, 'printf "%s\\n" "$1" | nft -f -', [commands]);
  };
  t.equal(await host.request('10.95.0.1:80'), `${ipC} 198.18.0.1`);
  await allowOnlyFrom('198.18.0.2/32');
  t.equal(await host.request('10.95.0.1:80', shortTimeout), 'no answer', 'a policy isolates the pod');
  await allowOnlyFrom('198.18.0.1/32');
  t.equal(await host.request('10.95.0.1:80'), `${ipC} 198.18.0.1`, "a policy allows the node's address");
}

const skipReason =
  (await findNamespaceRuntimeProblems(world)).at(0) ?? (await findPacketFilterProblem(world));
if (skipReason !== undefined) t.pass(t.name, { skip: `needs namespaces and nftables: ${skipReason}` });
else {
  t.teardown(killHosts);
  t.test('Services of two nodes that share the network of a machine', testSharedMachine);
  t.test('Services of nodes that run on separate machines', testTwoMachines);
}
