import { Resolver } from 'node:dns/promises';
import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { until } from '../src/run.js';

/** Tests DNS resolution of Services, from pods and from the host. */
const cluster = embeddedCluster({ nodes: 1 });
t.teardown(() => cluster.remove());
t.before(() => cluster.up());

const waitOptions = { timeoutMs: 60_000, everyMs: 50 };
const labels = { app: 'echo' };
const containers = [{ name: 'echo', image: 'kubelab/echo', ports: [{ containerPort: 8080 }] }];
const buildService = (name: string, spec: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: {
    selector: labels,
    ports: [
      { name: 'http', port: 8080 },
      { name: 'low', port: 80, targetPort: 8080 },
    ],
    ...spec,
  },
});
const objects = [
  buildService('echo', {}),
  buildService('each', { clusterIP: 'None' }),
  buildService('other', { type: 'ExternalName', externalName: 'echo.default.svc.cluster.local', ports: [] }),
  { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'echo-0', labels }, spec: { containers } },
];
const fqdnOf = (name: string) => `${name}.default.svc.cluster.local`;

/** Returns a resolver that queries the endpoint of the built-in `kube-dns` Service. */
async function createResolver(): Promise<Resolver> {
  const kubectl = cluster.kubectl();
  const jsonPath = '{.items[0].endpoints[0].addresses[0]}:{.items[0].ports[0].port}';
  const getSlicesArgs = ['get', 'endpointslices', '-n', 'kube-system', `-o=jsonpath=${jsonPath}`];
  const serverAddress = await until(
    'the server is an endpoint of kube-dns',
    async () => {
      const { stdout } = await kubectl.result([
        ...getSlicesArgs,
        '-l',
        'kubernetes.io/service-name=kube-dns',
      ]);
      return /^[\d.]+:\d+$/.test(stdout) && stdout;
    },
    waitOptions,
  );
  const resolver = new Resolver({ timeout: 5_000, tries: 2 });
  resolver.setServers([serverAddress]);
  return resolver;
}

t.test('Services have A, SRV and PTR records', async (t) => {
  const kubectl = cluster.kubectl();
  const resolver = await createResolver();
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
  t.equal((await kubectl.result(['apply', '-f', '-'], list)).code, 0);
  await kubectl('wait', '--for=condition=Ready', 'pod/echo-0', '--timeout=60s');
  const clusterIp = await kubectl('get', 'service', 'echo', '-o=jsonpath={.spec.clusterIP}');
  const podIp = await kubectl('get', 'pod', 'echo-0', '-o=jsonpath={.status.podIP}');
  t.strictSame(await resolver.resolve4(fqdnOf('echo')), [clusterIp]);
  t.strictSame(await resolver.resolve4(fqdnOf('other')), [clusterIp]);
  const headlessIps = await until(
    'the headless Service resolves',
    () => resolver.resolve4(fqdnOf('each')),
    waitOptions,
  );
  t.strictSame(headlessIps, [podIp]);
  t.match(await resolver.resolveSrv(`_http._tcp.${fqdnOf('echo')}`), [{ name: fqdnOf('echo'), port: 8080 }]);
  t.strictSame(await resolver.reverse(clusterIp), [fqdnOf('echo')]);
  await t.rejects(resolver.resolve4(fqdnOf('nobody')), { code: 'ENOTFOUND' });
  await t.rejects(resolver.resolve6(fqdnOf('echo')), { code: 'ENODATA' });
});

t.test('a Node.js program in a pod reaches port 80 of a Service by its short name', async (t) => {
  const script =
    "fetch('http://echo').then(async (answer) => console.log(answer.status, await answer.text()))";
  const response = await until(
    'the Service responds',
    async () => {
      const { code: exitCode, stdout } = await cluster
        .kubectl()
        .result(['exec', 'echo-0', '--', 'node', '-e', script]);
      return exitCode === 0 && stdout;
    },
    waitOptions,
  );
  t.match(response, /^200 .*echo-0/s);
});

t.test('deleted Services are not found by name', async (t) => {
  const resolver = await createResolver();
  await cluster.kubectl()('delete', 'service', 'echo');
  await until(
    'the name no longer resolves',
    () =>
      resolver.resolve4(fqdnOf('echo')).then(
        () => false,
        (error: NodeJS.ErrnoException) => error.code === 'ENOTFOUND',
      ),
    waitOptions,
  );
  t.pass();
});
