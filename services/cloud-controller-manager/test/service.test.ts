import { type Service, serviceKind } from '@kubelab/api';
import t from 'tap';
import type { PortProblem } from '../src/machine/load-balancers.js';
import { createMachineProvider } from '../src/machine/provider.js';
import { CloudCluster } from './harness.js';

const range = '127.160.0.0/16';
const finalizer = 'service.kubernetes.io/load-balancer-cleanup';

t.test(
  'each LoadBalancer Service gets a unique address, a finalizer and Events, and can be deleted',
  async (t) => {
    const cluster = await CloudCluster.start(t);
    await cluster.addNode('node-1');
    cluster.startControllers(createMachineProvider({ loadBalancers: { range } }));
    await cluster.createLoadBalancer('a');
    await cluster.createLoadBalancer('b', { ports: [{ port: 53, protocol: 'UDP' }] });
    t.equal(await cluster.waitForAddress('a'), '127.160.0.1');
    t.equal(await cluster.waitForAddress('b'), '127.160.0.2');
    const serviceA = await cluster.get<Service>(serviceKind, 'a');
    t.strictSame(serviceA.metadata.finalizers, [finalizer]);
    t.strictSame(serviceA.status?.loadBalancer, { ingress: [{ ip: '127.160.0.1', ipMode: 'VIP' }] });
    await cluster.waitUntil('the Events are written', async () => (await cluster.events()).length >= 4);
    const ensuredEvents = await cluster.events('EnsuredLoadBalancer');
    t.strictSame(
      await cluster.events('EnsuringLoadBalancer'),
      Array(2).fill('EnsuringLoadBalancer: Ensuring load balancer'),
    );
    t.strictSame(ensuredEvents, Array(2).fill('EnsuredLoadBalancer: Ensured load balancer'));

    await cluster.delete(serviceKind, 'a');
    await cluster.waitUntil(
      'Service a is deleted',
      async () => (await cluster.find(serviceKind, 'a')) === undefined,
    );
    await cluster.createLoadBalancer('c');
    t.equal(await cluster.waitForAddress('c'), '127.160.0.3', 'a released address is not reused at once');
    t.strictSame(cluster.errors, []);
  },
);

t.test(
  'addresses survive a restart, and are released if the type changed while the controller was down',
  async (t) => {
    const cluster = await CloudCluster.start(t);
    await cluster.addNode('node-1');
    cluster.startControllers(createMachineProvider({ loadBalancers: { range: '127.160.0.0/30' } }));
    for (const name of ['a', 'b']) await cluster.createLoadBalancer(name);
    const originalAddresses = [await cluster.waitForAddress('a'), await cluster.waitForAddress('b')];
    await cluster.stopControllers();
    await cluster.patch(serviceKind, 'a', { spec: { type: 'ClusterIP' } });
    await cluster.createLoadBalancer('c');
    const { resourceVersion } = (await cluster.get(serviceKind, 'b')).metadata;
    cluster.startControllers(createMachineProvider({ loadBalancers: { range: '127.160.0.0/30' } }));
    t.equal(
      await cluster.waitForAddress('c'),
      originalAddresses[0],
      'Service c gets the address that Service a released',
    );
    t.equal(await cluster.addressOf('b'), originalAddresses[1]);
    t.equal(
      (await cluster.get(serviceKind, 'b')).metadata.resourceVersion,
      resourceVersion,
      'Service b is not updated',
    );
    const serviceA = await cluster.get<Service>(serviceKind, 'a');
    t.strictSame(serviceA.status?.loadBalancer ?? {}, {});
    t.strictSame(serviceA.metadata.finalizers ?? [], []);
    t.strictSame(cluster.errors, []);
  },
);

t.test('an exhausted address range is reported, and the Service gets the next free address', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  cluster.startControllers(createMachineProvider({ loadBalancers: { range: '127.160.0.0/30' } }));
  for (const name of ['a', 'b', 'c']) await cluster.createLoadBalancer(name);
  await cluster.waitUntil(
    'the failure Event is recorded',
    async () => (await cluster.events('SyncLoadBalancerFailed')).length > 0,
  );
  t.match(await cluster.events('SyncLoadBalancerFailed'), [
    'SyncLoadBalancerFailed: Error syncing load balancer: failed to ensure load balancer: all addresses in 127.160.0.0/30 are taken',
  ]);
  t.equal(await cluster.addressOf('c'), undefined);
  const releasedAddress = await cluster.addressOf('b');
  await cluster.delete(serviceKind, 'b');
  t.equal(await cluster.waitForAddress('c'), releasedAddress);
  t.strictSame(cluster.errors, []);
});

t.test('loadBalancerIP selects a free address of the range', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  cluster.startControllers(createMachineProvider({ loadBalancers: { range } }));
  await cluster.createLoadBalancer('a', { loadBalancerIP: '127.160.9.9' });
  t.equal(await cluster.waitForAddress('a'), '127.160.9.9');
  await cluster.patch(serviceKind, 'a', { spec: { loadBalancerIP: '127.160.9.10' } });
  await cluster.waitUntil('a has moved', async () => (await cluster.addressOf('a')) === '127.160.9.10');
  await cluster.createLoadBalancer('b', { loadBalancerIP: '192.0.2.1' });
  await cluster.createLoadBalancer('c', { loadBalancerIP: '127.160.9.10' });
  await cluster.waitUntil(
    'Services b and c have failure Events',
    async () => (await cluster.events('SyncLoadBalancerFailed')).length === 2,
  );
  const failures = (await cluster.events('SyncLoadBalancerFailed')).map((text) => text.split(': ').at(-1));
  t.strictSame(failures.sort(), [
    'loadBalancerIP 127.160.9.10 belongs to another Service',
    'loadBalancerIP 192.0.2.1 is not one of the addresses in 127.160.0.0/16',
  ]);
  t.strictSame(cluster.errors, []);
});

t.test('Services of other controllers are left alone', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  cluster.startControllers(createMachineProvider({ loadBalancers: { range } }));
  await cluster.createLoadBalancer('classed', { loadBalancerClass: 'example.com/other' });
  await cluster.createLoadBalancer('taken-over');
  await cluster.waitForAddress('taken-over');
  const ingress = [{ ip: '192.0.2.7', ipMode: 'VIP' }];
  await cluster.patch(serviceKind, 'taken-over', { status: { loadBalancer: { ingress } } }, 'status');
  await cluster.advance(120_000);
  const takenOverService = await cluster.get<Service>(serviceKind, 'taken-over');
  t.strictSame(takenOverService.status?.loadBalancer?.ingress, ingress);
  t.strictSame(takenOverService.metadata.finalizers ?? [], []);
  const otherClassService = await cluster.get<Service>(serviceKind, 'classed');
  t.strictSame(otherClassService.status?.loadBalancer ?? {}, {});
  t.strictSame(otherClassService.metadata.finalizers ?? [], []);
  t.strictSame(cluster.errors, []);
});

t.test(
  'the address appears only when it can be used: a node is ready, and a port can be opened',
  async (t) => {
    const cluster = await CloudCluster.start(t);
    let portProblem: PortProblem | undefined = 'notAllowed';
    cluster.startControllers(
      createMachineProvider({ loadBalancers: { range, tryPort: async () => portProblem } }),
    );
    await cluster.createLoadBalancer('a');
    await cluster.waitUntil(
      'the lack of a ready node is reported',
      async () => (await cluster.events('UnAvailableLoadBalancer')).length > 0,
    );
    t.equal(await cluster.addressOf('a'), undefined);
    await cluster.addNode('node-1');
    const getFailureEvents = () => cluster.events('SyncLoadBalancerFailed');
    await cluster.waitUntil('the port is refused', async () => (await getFailureEvents()).length > 0);
    t.match(
      (await getFailureEvents())[0],
      'sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80 | sudo tee -a /etc/sysctl.d/99-kubelab.conf',
    );
    t.equal(await cluster.addressOf('a'), undefined);
    portProblem = undefined;
    t.equal(await cluster.waitForAddress('a'), '127.160.0.1');
    portProblem = 'inUse'; // kube-proxy uses the port, because it serves the published address.
    await cluster.patch(serviceKind, 'a', { spec: { ports: [{ name: 'other', port: 81 }] } });
    await cluster.advance(30_000);
    t.equal(await cluster.addressOf('a'), '127.160.0.1');
    t.equal((await getFailureEvents()).length, 1);
    t.strictSame(cluster.errors, []);
  },
);

t.test('the suggested sysctl command allows all ports of the Service', async (t) => {
  const { loadBalancers } = createMachineProvider({
    loadBalancers: { range, tryPort: async () => 'notAllowed' },
  });
  const service: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'default' },
    spec: { ports: [{ port: 443 }, { port: 80 }] },
  };
  const errorMessage = await loadBalancers?.ensure(service, []).catch(String);
  t.strictSame(String(errorMessage).match(/port_start=\d+/g), ['port_start=80', 'port_start=80']);
});

t.test('after a change of the range, Services get new addresses', async (t) => {
  const cluster = await CloudCluster.start(t);
  await cluster.addNode('node-1');
  cluster.startControllers(createMachineProvider({ loadBalancers: { range } }));
  await cluster.createLoadBalancer('a');
  await cluster.waitForAddress('a');
  await cluster.stopControllers();
  cluster.startControllers(createMachineProvider({ loadBalancers: { range: '127.161.0.0/16' } }));
  await cluster.waitUntil('a has moved', async () => (await cluster.addressOf('a')) === '127.161.0.1');
  t.strictSame(cluster.errors, []);
});
