import t from 'tap';
import { loopbackAddresses, networkOf, ports } from '../src/cluster/addresses.js';
import { defaultPort, nodesMax, portSpan } from '../src/cluster/cluster-options.js';
import { components } from '../src/cluster/topology.js';

t.test('all ports derive from the endpoint port, are distinct and lie within portSpan', async (t) => {
  const specs = components({ port: 7000, nodes: nodesMax, hollowNodes: 1, dataDirectory: '/data' });
  const portNumbers = [...specs.flatMap((spec) => spec.ports), ports(7000).supervisor.port];
  t.equal(new Set(portNumbers).size, portNumbers.length);
  t.equal(Math.min(...portNumbers), 7000);
  t.ok(Math.max(...portNumbers) <= 7000 + portSpan);
});

t.test('clusters with different ports have different addresses', async (t) => {
  const { node, podCidr, serviceCidr, kubernetesService } = loopbackAddresses(defaultPort);
  t.strictSame(
    [node(2), podCidr(2), serviceCidr, kubernetesService],
    ['127.32.0.2', '127.64.2.0/24', '127.96.0.0/16', '127.96.0.1'],
  );
  const clusterAddresses = [6443, 7443, 8443, 16_443, 6443 + portSpan + 1].map((port) =>
    loopbackAddresses(port),
  );
  t.equal(new Set(clusterAddresses.map((addresses) => addresses.serviceCidr)).size, clusterAddresses.length);
  // Samples every 97th base port. The pod range must always be between 127.64 and 127.95.
  for (let port = 1; port < 65_535 - portSpan; port += 97) {
    const secondOctet = Number(loopbackAddresses(port).podCidr(1).split('.')[1]);
    t.ok(secondOctet >= 64 && secondOctet < 96, `${port}`);
  }
});

t.test('pods with their own namespaces have addresses outside of the loopback network', async (t) => {
  const cluster = { port: defaultPort, nodes: 2, hollowNodes: 0, dataDirectory: '/data' };
  const { node, podCidr, serviceCidr } = networkOf({ ...cluster, runtime: 'namespace' });
  t.strictSame([node(2), podCidr(2), serviceCidr], ['10.64.2.1', '10.64.2.0/24', '10.96.0.0/16']);
  t.equal(networkOf(cluster).node(2), '127.32.0.2');
  const argsOf = (runtime: 'process' | 'namespace') =>
    components({ ...cluster, runtime })
      .find(({ name }) => name === 'node-2')
      ?.args.join(' ') ?? '';
  t.match(
    argsOf('namespace'),
    /--pod-cidr 10\.64\.2\.0\/24 --runtime namespace --service-cidr 10\.96\.0\.0\/16/,
  );
  t.match(argsOf('process'), /--runtime process/);
});

t.test("components that need the host network get the egress proxy's socket", async (t) => {
  const cluster = { port: defaultPort, nodes: 1, hollowNodes: 0, dataDirectory: '/data' };
  const specs = components({ ...cluster, runtime: 'namespace', egressSocket: '/data/egress' });
  t.strictSame(
    specs.filter(({ args }) => args.includes('--egress-socket')).map(({ name }) => name),
    ['cloud-controller-manager-0', 'node-1', 'dns-0', 'dns-1'],
  );
});

t.test('with both IP families, nodes and Services have ranges of each', async (t) => {
  const cluster = { port: defaultPort, nodes: 2, hollowNodes: 0, dataDirectory: '/data' };
  const specs = components({ ...cluster, runtime: 'namespace', ipFamilies: 'ipv4,ipv6' });
  const argsOf = (componentName: string) =>
    specs.find(({ name }) => name === componentName)?.args.join(' ') ?? '';
  t.match(argsOf('apiserver-0'), '--service-cluster-ip-range 10.96.0.0/16,fd6b:7562:6500:96::/112 ');
  t.match(argsOf('node-2'), '--node-ip 10.64.2.1,fd6b:7562:6500:2::1 ');
  t.match(argsOf('node-2'), '--pod-cidr 10.64.2.0/24,fd6b:7562:6500:2::/64 ');
  t.match(argsOf('kube-proxy-2'), '--node-ip 10.64.2.1,fd6b:7562:6500:2::1 ');
});
