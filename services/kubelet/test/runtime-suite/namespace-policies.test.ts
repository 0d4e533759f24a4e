// Tests NetworkPolicy enforcement with real packets. Pods a, b and c run in each of the namespaces x, y and
// z, and every connection is compared with the result of `allowed`, which evaluates the same policies in
// memory.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Namespace, NetworkPolicy, NetworkPolicySpec, Pod } from '@kubelab/api';
import { buildFilterTable, diffTables, type FilterTable } from '@kubelab/kube-proxy';
import { allowed, filterTableName, PolicyIndex } from '@kubelab/network-policy';
import t from 'tap';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { findPacketFilterProblem } from '../../src/runtime/namespace/network/packet-filter.js';
import {
  attachPod,
  type PodNetwork,
  removePodNetwork,
  setUpPodNetwork,
} from '../../src/runtime/namespace/network/pod-network.js';
import { world } from '../cluster.js';
import { testPodFaults } from './pod-faults.js';
import type { Probe } from './prober.js';
import { runScript } from './run-script.js';

/**
 * The third octet of the first node's pod CIDR. Both nodes run on this host, and a random value avoids
 * collisions with other test runs.
 */
const subnetOctet = 1 + world.random.int(249);
const nodes = [subnetOctet, subnetOctet + 1].map((number) => {
  const podCidr = `10.94.${number}.0/24`;
  const randomSuffix = world.random
    .int(2 ** 31)
    .toString(16)
    .padStart(8, '0');
  const network: PodNetwork = { name: `kl-${randomSuffix}`, podCidr, serviceCidr: '' };
  return {
    name: `node-${number}`,
    ip: `10.94.${number}.1`,
    network,
    table: `ip ${filterTableName(podCidr)}`,
  };
});
const proberPath = fileURLToPath(new URL('./prober.js', import.meta.url));
/** A generous timeout for connections that should succeed, so that a busy machine does not fail the test. */
const allowedTimeoutMs = 20_000;
const blockedTimeoutMs = 250;

const namespaces: readonly Namespace[] = ['x', 'y', 'z'].map((name) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: { ns: name } },
}));
const podKeys = namespaces.flatMap(({ metadata }) => ['a', 'b', 'c'].map((pod) => `${metadata.name}/${pod}`));

const nodeOf = (podIndex: number) => {
  const node = nodes[podIndex % nodes.length];
  assert.ok(node);
  return node;
};
const makePod = (key: string, podIndex: number): Pod => {
  const [namespace = '', name = ''] = key.split('/');
  const { name: nodeName, ip: hostIP } = nodeOf(podIndex);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { pod: name } },
    // The port `http` has a different number in the pods named `c`.
    spec: {
      nodeName,
      containers: [{ name: 'main', ports: [{ name: 'http', containerPort: name === 'c' ? 81 : 80 }] }],
    },
    status: { podIP: hostIP.replace(/1$/, String(10 + podIndex)), hostIP },
  };
};
const pods = podKeys.map(makePod);
const addressOf = ({ status }: Pod) => status?.podIP ?? '';

const selectPod = (pod: string) => ({ podSelector: { matchLabels: { pod } } });
const inNamespace = (ns: string) => ({ namespaceSelector: { matchLabels: { ns } } });
const allPods = { podSelector: {} };
const makePolicy = (spec: NetworkPolicySpec, namespace = 'x', name = 'policy'): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name, namespace },
  spec,
});
const denyIngress = makePolicy({ ...allPods, policyTypes: ['Ingress'] }, 'x', 'deny-ingress');
const denyEgress = makePolicy({ ...allPods, policyTypes: ['Egress'] }, 'y', 'deny-egress');

/** The test cases, applied in order. Each replaces the previous policies, which also tests rule updates. */
const policySets: Readonly<Record<string, readonly NetworkPolicy[]>> = {
  'nothing enters x': [denyIngress],
  'nothing enters x or leaves y': [denyIngress, denyEgress],
  'two selectors in one peer': [
    makePolicy({ ...allPods, ingress: [{ from: [{ ...inNamespace('y'), ...selectPod('b') }] }] }),
  ],
  'two peers, and a denial that changes nothing': [
    denyIngress,
    makePolicy({ ...allPods, ingress: [{ from: [inNamespace('y'), selectPod('b')] }] }),
  ],
  'all pods, on one port': [
    makePolicy({ ...allPods, ingress: [{ from: [{ namespaceSelector: {} }], ports: [{ port: 81 }] }] }),
  ],
  'a named port, which differs between pods': [
    makePolicy({ ...allPods, ingress: [{ ports: [{ port: 'http' }] }] }),
  ],
  'a named port of the targets of egress': [
    makePolicy({
      ...allPods,
      policyTypes: ['Egress'],
      egress: [{ to: [inNamespace('z')], ports: [{ port: 'http' }] }],
    }),
  ],
  'UDP only, and a range of TCP ports': [
    makePolicy({ podSelector: selectPod('a').podSelector, ingress: [{ ports: [{ protocol: 'UDP' }] }] }),
    makePolicy(
      { podSelector: selectPod('b').podSelector, ingress: [{ ports: [{ port: 80, endPort: 81 }] }] },
      'x',
      'b',
    ),
  ],
  'blocks of addresses with exceptions': [
    makePolicy({
      ...allPods,
      ingress: [
        {
          from: [
            {
              ipBlock: {
                cidr: `10.94.${subnetOctet}.0/24`,
                except: [`10.94.${subnetOctet}.14/32`, `10.94.${subnetOctet}.16/31`],
              },
            },
          ],
        },
        { from: [{ ipBlock: { cidr: `10.94.${subnetOctet}.16/32` } }] },
      ],
    }),
  ],
  'both sides must allow it': [
    makePolicy({ ...allPods, policyTypes: ['Egress'], egress: [{ to: [inNamespace('y')] }] }),
    makePolicy(
      {
        ...allPods,
        ingress: [{ from: [selectPod('a')] }, { from: [{ ...inNamespace('x'), ...selectPod('b') }] }],
      },
      'y',
    ),
  ],
};

/** Simulates a pod by starting prober.ts in a new network namespace. */
async function startPod(address: string, connectPod: (pid: number) => Promise<void>): Promise<ChildProcess> {
  const child = spawn(
    'unshare',
    ['--net', 'sh', '-c', 'echo; read -r line; exec "$0" "$@"', process.execPath, proberPath],
    {
      stdio: ['pipe', 'pipe', 'inherit', 'ipc'],
    },
  );
  assert.ok(child.stdout && child.stdin && child.pid !== undefined);
  await once(child.stdout, 'data'); // The shell has entered the namespace, and waits for a line of input before it starts the prober.
  await connectPod(child.pid);
  child.stdin.write(`${address}\n`);
  await once(child, 'message');
  return child;
}

async function probe(child: ChildProcess, probes: readonly Probe[]): Promise<readonly boolean[]> {
  child.send([...probes]);
  const [response] = await once(child, 'message');
  return response;
}

const runNft = (commands: string) => runScript(world, 'printf "%s\\n" "$1" | nft -f -', [commands]);

t.test('nftables rules enforce NetworkPolicies between pods', async (t) => {
  const skipReason =
    (await findNamespaceRuntimeProblems(world)).at(0) ?? (await findPacketFilterProblem(world));
  if (skipReason !== undefined)
    return void t.pass(t.name, { skip: `needs namespaces and nftables: ${skipReason}` });
  const probers: ChildProcess[] = [];
  t.teardown(async () => {
    for (const child of probers) child.kill('SIGKILL');
    for (const { network } of nodes) await removePodNetwork(world, network);
  });
  for (const { network } of nodes) await setUpPodNetwork(world, network);
  const startAttachedPod = (address: string, podIndex: number) =>
    startPod(address, (pid) => attachPod(world, nodeOf(podIndex).network, { pid, address }));
  probers.push(
    ...(await Promise.all(pods.map((pod, podIndex) => startAttachedPod(addressOf(pod), podIndex)))),
  );

  const appliedTables = new Map<string, FilterTable>();
  const applyPolicies = async (index: PolicyIndex, isKnown = (_pod: Pod) => true) => {
    for (const { name, table, network } of nodes) {
      const isLocal = (pod: Pod) => pod.spec?.nodeName === name && isKnown(pod);
      const { podCidr } = network;
      const desiredTable = buildFilterTable({ index, podCidr, nodes: nodes.map(({ ip }) => ip), isLocal });
      const { apply: applyCommands, cleanUp } = diffTables(table, appliedTables.get(name), desiredTable);
      if (applyCommands !== '') await runNft(applyCommands);
      if (cleanUp !== '') await runNft(cleanUp);
      appliedTables.set(name, desiredTable);
    }
  };

  for (const [title, policies] of Object.entries(policySets))
    await t.test(`connectivity matches the policies: ${title}`, async (t) => {
      const index = new PolicyIndex({ policies, pods, namespaces });
      await applyPolicies(index);
      const mismatches = await Promise.all(
        pods.map(async (from, podIndex) => {
          const queries = pods.flatMap((to) =>
            (
              [
                ['TCP', 80],
                ['TCP', 81],
                ['UDP', 80],
              ] as const
            ).map(([protocol, port]) => {
              const isAllowed = allowed(index, {
                from: { pod: from },
                to: { pod: to },
                protocol,
                port,
              }).allowed;
              const waitMs = isAllowed ? allowedTimeoutMs : blockedTimeoutMs;
              const name = `${podKeys[podIndex]} -> ${to.metadata.namespace}/${to.metadata.name}:${port}/${protocol}`;
              return { address: addressOf(to), port, protocol, waitMs, isOpen: isAllowed, name };
            }),
          );
          const child = probers[podIndex];
          assert.ok(child);
          const responses = await probe(child, queries);
          return queries.flatMap(({ name, isOpen: isAllowed }, n) =>
            responses[n] === isAllowed ? [] : [`${name} should be ${isAllowed ? 'open' : 'closed'}`],
          );
        }),
      );
      t.strictSame(mismatches.flat(), []);
    });

  await t.test('the node reaches its pods, whatever the policies are', async (t) => {
    await applyPolicies(new PolicyIndex({ policies: [denyIngress, denyEgress], pods, namespaces }));
    const socket = connect({ host: addressOf(pods[0] ?? makePod('x/a', 0)), port: 80 });
    await once(socket, 'connect');
    t.equal(socket.localAddress, nodeOf(0).ip);
    socket.destroy();
  });

  await t.test('traffic to a new pod is blocked until its policies are known', async (t) => {
    // The client is y/a and the new pod is z/a. No policy selects either pod.
    const [clientPod, newPod] = [pods[3], pods[6]];
    const child = probers[3];
    assert.ok(clientPod && newPod && child);
    const index = new PolicyIndex({ policies: [denyIngress], pods, namespaces });
    const probeNewPod = (waitMs: number) =>
      probe(child, [{ address: addressOf(newPod), port: 80, protocol: 'TCP', waitMs }]);
    await applyPolicies(index, (pod) => pod !== newPod);
    t.strictSame(await probeNewPod(blockedTimeoutMs), [false]);
    await applyPolicies(index);
    t.strictSame(await probeNewPod(allowedTimeoutMs), [true]);
  });

  await t.test('injected delays and partitions affect traffic between pods', async (t) => {
    await applyPolicies(new PolicyIndex({ policies: [], pods, namespaces }));
    await testPodFaults(t, {
      pods,
      nodes: nodes.map(({ name, network }) => ({ name, podCidr: network.podCidr })),
      probe: (from, probes) => probe(probers[pods.indexOf(from)] ?? assert.fail('no such pod'), probes),
    });
  });
});
