import { type Node, nodeKind } from '@kubelab/api';
import { LiveValue } from '@kubelab/wire';
import t from 'tap';
import { createMachineProvider } from '../src/machine/provider.js';
import type { CloudProvider, InstanceMetadata } from '../src/provider.js';
import { CloudCluster } from './harness.js';

const loadBalancers = { range: '127.160.0.0/16' };
const uninitializedTaint = {
  key: 'node.cloudprovider.kubernetes.io/uninitialized',
  value: 'true',
  effect: 'NoSchedule',
};
const userTaint = { key: 'example.com/mine', effect: 'NoSchedule' };

/** Marks a node as unreachable, as the node lifecycle controller does. */
function markUnreachable(cluster: CloudCluster, name: string): Promise<Node> {
  const conditions = [{ type: 'Ready', status: 'Unknown' }];
  return cluster.patch(nodeKind, name, { status: { conditions } }, 'status');
}

t.test('a node gets its provider ID, and its other fields are unchanged', async (t) => {
  const cluster = await CloudCluster.start(t);
  const { metadata, spec } = await cluster.addNode('node-1');
  cluster.startControllers(createMachineProvider({ loadBalancers, nodes: ['node-1'] }));
  const getNode = () => cluster.get<Node>(nodeKind, 'node-1');
  await cluster.waitUntil(
    'the provider ID is set',
    async () => (await getNode()).spec?.providerID === 'kubelab://node-1',
  );
  t.strictSame((await getNode()).metadata.labels, metadata.labels);
  t.strictSame({ ...(await getNode()).spec, providerID: undefined }, { ...spec, providerID: undefined });
  t.strictSame(cluster.errors, []);
});

t.test(
  'a node with the taint `uninitialized` gets labels and addresses, and loses only this taint',
  async (t) => {
    const cluster = await CloudCluster.start(t);
    await cluster.addNode('node-1', { spec: { taints: [uninitializedTaint, userTaint] } });
    const metadata: InstanceMetadata = {
      providerId: 'test://1',
      instanceType: 'large',
      zone: 'a',
      region: 'r',
      addresses: [{ type: 'ExternalIP', address: '192.0.2.1' }],
    };
    const cloud: CloudProvider = {
      name: 'test',
      instances: { getMetadata: async () => metadata, exists: async () => true },
    };
    cluster.startControllers(cloud);
    const getNode = () => cluster.get<Node>(nodeKind, 'node-1');
    await cluster.waitUntil(
      'the node is initialized',
      async () => (await getNode()).spec?.taints?.length === 1,
    );
    const { spec, status, metadata: nodeMetadata } = await getNode();
    t.strictSame(spec?.taints, [userTaint]);
    t.equal(spec?.providerID, 'test://1');
    t.strictSame(status?.addresses, metadata.addresses);
    t.match(nodeMetadata.labels, {
      'node.kubernetes.io/instance-type': 'large',
      'topology.kubernetes.io/zone': 'a',
      'topology.kubernetes.io/region': 'r',
    });
    t.strictSame(cluster.errors, []);
  },
);

t.test("a Node is deleted only if it was removed from the provider's list and is not Ready", async (t) => {
  const cluster = await CloudCluster.start(t);
  for (const name of ['node-1', 'node-2', 'by-hand']) await cluster.addNode(name);
  cluster.startControllers(createMachineProvider({ loadBalancers, nodes: ['node-1', 'node-2'] }));
  const listNodeNames = async () =>
    (await cluster.list<Node>(nodeKind)).map(({ metadata }) => metadata.name).sort();
  await cluster.waitUntil('both listed nodes have a provider ID', async () => {
    const nodes = await cluster.list<Node>(nodeKind);
    return nodes.filter(({ spec }) => spec?.providerID !== undefined).length === 2;
  });
  for (const name of ['node-1', 'by-hand']) await markUnreachable(cluster, name);
  await cluster.stopControllers();
  cluster.startControllers(createMachineProvider({ loadBalancers, nodes: ['node-1'] }));
  await cluster.advance(60_000);
  t.strictSame(await listNodeNames(), ['by-hand', 'node-1', 'node-2'], 'node-2 is still ready');
  await markUnreachable(cluster, 'node-2');
  await cluster.waitUntil('node-2 is gone', async () => (await listNodeNames()).length === 2);
  t.strictSame(await listNodeNames(), ['by-hand', 'node-1']);
  t.strictSame(cluster.errors, []);
});

t.test('changes to the node list apply without a restart, and external nodes are ignored', async (t) => {
  const cluster = await CloudCluster.start(t);
  for (const name of ['node-1', 'node-2', 'joined']) await cluster.addNode(name);
  await markUnreachable(cluster, 'joined');
  const nodes = new LiveValue<readonly string[]>(['node-1']);
  cluster.startControllers(createMachineProvider({ loadBalancers, nodes }));
  const providerIdOf = async (name: string) => (await cluster.get<Node>(nodeKind, name)).spec?.providerID;
  await cluster.waitUntil('node-1 is known', async () => (await providerIdOf('node-1')) !== undefined);
  await markUnreachable(cluster, 'node-1');
  nodes.set(['node-1', 'node-2']);
  await cluster.waitUntil(
    'the added node is known',
    async () => (await providerIdOf('node-2')) !== undefined,
  );
  nodes.set(['node-2']);
  await cluster.waitUntil(
    'node-1 is gone',
    async () => (await cluster.find(nodeKind, 'node-1')) === undefined,
  );
  t.equal(await providerIdOf('joined'), undefined);
  t.strictSame(cluster.errors, []);
});

t.test('a taint that is added during initialization stays', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1', { spec: { taints: [uninitializedTaint] } });
  let resolveMetadata: ((metadata: InstanceMetadata) => void) | undefined;
  let pendingMetadata: Promise<InstanceMetadata> | undefined;
  const getMetadata = () => {
    pendingMetadata ??= new Promise((resolve) => {
      resolveMetadata = resolve;
    });
    return pendingMetadata;
  };
  cluster.startControllers({ name: 'test', instances: { getMetadata, exists: async () => true } });
  await cluster.waitUntil('the provider is called', async () => resolveMetadata !== undefined);
  await cluster.patch(nodeKind, 'node-1', { spec: { taints: [uninitializedTaint, userTaint] } });
  resolveMetadata?.({ providerId: 'test://1' });
  const getNodeSpec = async () => (await cluster.get<Node>(nodeKind, 'node-1')).spec;
  await cluster.waitUntil(
    'the node is initialized',
    async () => (await getNodeSpec())?.providerID !== undefined,
  );
  t.strictSame((await getNodeSpec())?.taints, [userTaint]);
});
