import t from 'tap';
import {
  dependenciesOf,
  descriptions,
  hostNodeOf,
  instancesOf,
  localPort,
  parseInstanceName,
  portOf,
  stopStageOf,
  type Topology,
} from '../src/index.js';

const largestTopology: Topology = {
  etcdMembers: 9,
  apiservers: 2,
  electedInstances: 2,
  nodes: 20,
  dnsServers: 2,
  hollowKubelets: 1,
  containers: true,
  nodePorts: { first: 30_080, last: 30_099 },
};
const instances = instancesOf(largestTopology);
const findDuplicates = (items: readonly unknown[]) =>
  items.filter((item, position) => items.indexOf(item) !== position);

t.test('no two ports on 127.0.0.1 have the same number', async (t) => {
  const supervisorPortOffset = 52;
  const portNumbers = instances.flatMap((instance) =>
    Object.keys(instance.description.ports).map((name) => localPort(instance, name, 0)),
  );
  t.strictSame(findDuplicates([...portNumbers, supervisorPortOffset]), []);
});

t.test('container addresses are unique, and containers that share a node use different ports', async (t) => {
  // The value `machine` means that the container shares a node's network, and has no address of its own.
  const addresses = instances.flatMap(({ index, description: { container } }) =>
    container.ipLastByte === 'machine' ? [] : [container.ipLastByte + index],
  );
  t.strictSame(findDuplicates(addresses), []);
  t.ok(
    Math.min(...addresses) >= 10 && Math.max(...addresses) <= 100,
    'the addresses outside of 10 to 100 are reserved for Docker and the machines',
  );
  const ports = instances
    .filter((instance) => hostNodeOf(instance) === 1)
    .flatMap(({ description }) => Object.values(description.ports).map(({ containerPort }) => containerPort));
  t.strictSame(findDuplicates(ports), []);
});

t.test('a kind only waits for kinds that are listed before it', async (t) => {
  for (const [position, description] of descriptions.entries()) {
    const earlierKinds: string[] = descriptions.slice(0, position).map(({ kind }) => kind);
    t.strictSame(
      dependenciesOf(description).filter((kind) => !earlierKinds.includes(kind)),
      [],
      description.kind,
    );
  }
});

t.test('clients stop first, then the apiservers, then the store', async (t) => {
  t.strictSame(['scheduler', 'endpoint', 'apiserver', 'etcd-raft'].map(stopStageOf), [0, 0, 1, 2]);
});

t.test('the components of a node are listed together', async (t) => {
  const names = instancesOf({ ...largestTopology, nodes: 2 }).map(({ name }) => name);
  t.match(names.join(' '), 'scheduler-1 node-1 kube-proxy-1 node-2 kube-proxy-2 ');
});

t.test('an instance is found by its name', async (t) => {
  t.strictSame(
    instances.map(({ name }) => parseInstanceName(name)),
    instances,
  );
  for (const name of ['kubelet-1', 'node', 'node-', 'manager-0', 'node-1x', ''])
    t.equal(parseInstanceName(name), undefined, name);
});

t.test('a port that a component does not have is an error', async (t) => {
  for (const description of descriptions) t.throws(() => portOf(description, 'wrong'), /has no port 'wrong'/);
});
