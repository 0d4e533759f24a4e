import { tmpdir } from 'node:os';
import { type Node, nodeKind } from '@kubelab/api';
import { Client } from '@kubelab/client';
import t, { type Test } from 'tap';
import { readMachine } from '../src/machine/machine.adapter.js';
import { Heartbeat } from '../src/node/heartbeat.js';
import { eventually, log, PodApi, world } from './cluster.js';

function setUp(t: Test) {
  const api = new PodApi();
  const client = new Client(api);
  const messages: string[] = [];
  const heartbeat = new Heartbeat({
    events: { record: (_node, { message }) => void messages.push(message) },
    world,
    log,
    client,
    nodeName: 'node-1',
    nodeIp: '127.0.0.1',
    podCidrs: ['127.64.1.0/24'],
    dataDirectory: tmpdir(),
    kubeletPort: 10_250,
    machine: readMachine(),
    capacity: { pods: '110' },
    thresholds: [],
    runtimeInfo: { handlers: [], version: 'test://1', conditions: [] },
  });
  t.teardown(() => heartbeat.stop());
  const getReadyStatus = async () => {
    const { status } = await client.for<Node>(nodeKind).get(undefined, 'node-1');
    return status?.conditions?.find(({ type }) => type === 'Ready')?.status;
  };
  return { api, client, heartbeat, messages, getReadyStatus };
}

t.test('registration is retried until the API accepts it', async (t) => {
  const { api, heartbeat, getReadyStatus } = setUp(t);
  api.injectError = (method) => (method === 'POST' ? 500 : undefined);
  heartbeat.start();
  await eventually('a second attempt', () => api.writeCount('POST nodes') >= 2);
  t.equal(heartbeat.isRegistered, false);
  api.injectError = undefined;
  await eventually('registered', () => heartbeat.isRegistered);
  t.equal(await getReadyStatus(), 'True');
  t.hasStrict(api.get('leases', 'kube-node-lease/node-1'), { spec: { holderIdentity: 'node-1' } });
});

t.test('a shutdown continues if the API fails, and otherwise marks the node as not ready', async (t) => {
  const { api, heartbeat, getReadyStatus } = setUp(t);
  api.injectError = () => 500;
  await t.resolves(heartbeat.reportShutdown());
  api.injectError = undefined;
  await heartbeat.reportShutdown();
  t.equal(await getReadyStatus(), 'False');
});

t.test('a deleted Node is registered again, even if the watch does not report the deletion', async (t) => {
  const { api, heartbeat, getReadyStatus } = setUp(t);
  api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } });
  api.injectError = (method) => (method === 'PATCH' ? 500 : undefined);
  heartbeat.start();
  await eventually('the cache has the Node', () => heartbeat.nodeInformer.synced);
  api.delayWatches();
  api.remove('nodes', 'node-1');
  api.injectError = undefined;
  await eventually('registered', () => heartbeat.isRegistered);
  t.equal(await getReadyStatus(), 'True');
});

t.test('an extended resource is allocatable while it is in the capacity', async (t) => {
  const { client, heartbeat } = setUp(t);
  heartbeat.start();
  await eventually('registered', () => heartbeat.isRegistered);
  const nodes = client.for<Node>(nodeKind);
  for (const amount of ['4', '2', null]) {
    const patch = { status: { capacity: { 'example.com/dongle': amount } } };
    await nodes.patch({ name: 'node-1', subresource: 'status' }, 'strategic', patch);
    await eventually(`${amount} are allocatable`, async () => {
      const { status } = await nodes.get(undefined, 'node-1');
      return (status?.allocatable?.['example.com/dongle'] ?? null) === amount;
    });
    t.pass(`${amount} are allocatable`);
  }
});

t.test('Events report that the node is ready, cordoned, uncordoned and not ready', async (t) => {
  const { api, client, heartbeat, messages } = setUp(t);
  const untilEvent = (reason: string) =>
    eventually(reason, () => messages.at(-1) === `Node node-1 status is now: ${reason}`);
  const setUnschedulable = (unschedulable: boolean) =>
    client.for<Node>(nodeKind).patch({ name: 'node-1' }, 'strategic', { spec: { unschedulable } });
  api.injectError = (method) => (method === 'PATCH' ? 500 : undefined);
  heartbeat.start();
  await eventually('the cache has the Node', () => heartbeat.nodeInformer.get('node-1') !== undefined);
  api.injectError = undefined;
  await untilEvent('NodeReady');
  t.ok(messages.splice(0).includes('Node node-1 status is now: NodeHasSufficientMemory'));
  await setUnschedulable(true);
  await untilEvent('NodeNotSchedulable');
  await setUnschedulable(false);
  await untilEvent('NodeSchedulable');
  await heartbeat.reportShutdown();
  await untilEvent('NodeNotReady');
  t.equal(messages.length, 3);
});
