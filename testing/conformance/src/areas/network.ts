// Conformance checks for Services, endpoints, the apiserver proxy and DNS. Each check receives a `Lab`: an
// API client with a separate namespace, named `lab.id`. Expected values are partial patterns, so `{}` matches
// any object.

import { propertiesOf } from '@kubelab/world/helpers';
import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, formatValue, including, nslookupAddressPattern } from '../match.js';
import { runInPod, startPod, untilRunning } from '../pods.js';
import { sampleFor } from '../samples.js';
import { checkDeleteCollection, checkStatusSubresource, testCondition } from '../verbs.js';

const baseCheck = checkFactoryFor('network');
const check = (title: string, run: (lab: Lab) => Promise<void>) => baseCheck(title, run);
const checkOnNodes = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });
const sliceLabel = 'kubernetes.io/service-name';

export function createService(lab: Lab, spec: object = {}, name = 'web'): Promise<ApiObject> {
  return lab.create('services', { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } });
}

const serverScript = `const http = require('http'), os = require('os');
const answer = (port) => (request, response) => {
  let body = '';
  request.on('data', (chunk) => (body += chunk)).on('end', () => {
    response.setHeader('content-type', request.url.includes('page') ? 'text/html' : 'text/plain');
    if (request.url.includes('page')) return response.end('<a href="/rewriteme">link</a>');
    response.end([process.env.NAME, port, request.method, request.url, body].join(' '));
  });
};
for (const port of [8080, 8081]) http.createServer(answer(port)).listen(port);
process.on('SIGTERM', () => process.exit(0));`;

const ports = [
  { name: 'http', containerPort: 8_080 },
  { name: 'other', containerPort: 8_081 },
];

/** Returns the two default ports, or a single port with the fields of `port` if that is given. */
const portsWith = (port?: object) => (port === undefined ? ports : [{ containerPort: 8_080, ...port }]);

/** Starts a pod that responds to HTTP with its name, the port, the method, the path and the body. */
export async function startServer(
  lab: Lab,
  name = 'web',
  labels: object = { app: 'web' },
  spec: object = {},
  port?: object,
): Promise<ApiObject> {
  await startPod(lab, {
    name,
    spec,
    metadata: { name, labels },
    container: {
      image: 'node:22-alpine',
      command: undefined,
      args: ['-e', serverScript],
      ports: portsWith(port),
      env: [{ name: 'NAME', value: name }],
      readinessProbe: { httpGet: { port: 8_080, path: '/' }, periodSeconds: 1 },
    },
  });
  return untilRunning(lab, name);
}

/** Starts a client pod that requests `url` until the response matches `expectedPattern`. */
export async function untilResponds(
  lab: Lab,
  url: string,
  expectedPattern: RegExp,
  name = 'client',
  spec: object = {},
): Promise<void> {
  const script = `const until = Date.now() + 15000;
const wanted = new RegExp(process.argv[2]);
const ask = () => fetch(process.argv[1], { signal: AbortSignal.timeout(2000) }).then((answer) => answer.text())
  .then((text) => { if (!wanted.test(text)) throw new Error(text); console.log('answered'); })
  .catch((error) => { if (Date.now() > until) { console.log(String(error)); process.exit(1); } setTimeout(ask, 100); });
ask();`;
  const container = {
    image: 'node:22-alpine',
    command: undefined,
    args: ['-e', script, url, expectedPattern.source],
  };
  expect(await runInPod(lab, [], { name, container, spec }), 'answered\n');
}

export function untilEndpoints(lab: Lab, subsets: unknown, name = 'web'): Promise<ApiObject> {
  return lab.untilMatches('endpoints', name, { subsets });
}

const endpointChecks: readonly ConformanceCheck[] = [
  check("the API server's endpoints and slices agree", async (lab) => {
    const inDefault = { namespace: 'default' };
    const { subsets } = await lab.read('endpoints', 'kubernetes', inDefault);
    const [subset] = subsets as { addresses: { ip: string }[]; ports: { port: number }[] }[];
    const slices = (
      await lab.list('endpointslices', { labelSelector: `${sliceLabel}=kubernetes` }, inDefault)
    ).items;
    const addresses = slices.flatMap((slice) =>
      (slice.endpoints as { addresses: string[] }[]).flatMap((endpoint) => endpoint.addresses),
    );
    const slicePorts = slices.flatMap((slice) => (slice.ports as { port: number }[]).map(({ port }) => port));
    const sortUnique = (list: readonly unknown[] = []) => [...new Set(list.map(String))].sort();
    expect(sortUnique(addresses), sortUnique(subset?.addresses.map(({ ip }) => ip)), 'addresses');
    const endpointPorts = (subsets as { ports: { port: number }[] }[]).flatMap((subset) =>
      subset.ports.map(({ port }) => port),
    );
    expect(sortUnique(slicePorts), sortUnique(endpointPorts), 'ports');
  }),
  check('the API server has a Service', async (lab) => {
    const apiService = await lab.read('services', 'kubernetes', { namespace: 'default' });
    expect(apiService, { spec: { ports: including({ port: 443, name: 'https' }) } });
  }),
  check('a list of all Services has that of the API server', async (lab) => {
    expect(
      (await lab.listInAllNamespaces('services')).items,
      including({ metadata: { name: 'kubernetes', namespace: 'default' } }),
    );
  }),
  check('a Service without pods has an empty slice', async (lab) => {
    await createService(lab, { selector: { app: 'none' } });
    const labelSelector = `${sliceLabel}=web`;
    await lab.untilListMatches('endpointslices', labelSelector, [
      { endpoints: (list: unknown) => !Array.isArray(list) || list.length === 0 },
    ]);
    await lab.remove('services', 'web');
    await lab.untilListMatches('endpointslices', labelSelector, []);
  }),
  check('a Service without pods has empty Endpoints', async (lab) => {
    await createService(lab, { selector: { app: 'none' } });
    await untilEndpoints(lab, absent);
    await lab.remove('services', 'web');
    await lab.untilGone('endpoints', 'web');
  }),
  check('Endpoints made by hand are copied to a slice', async (lab) => {
    await createService(lab);
    const subset = (ip: string) => ({ subsets: [{ addresses: [{ ip }], ports: [{ port: 80 }] }] });
    await lab.create('endpoints', { metadata: { name: 'web' }, ...subset('10.1.2.3') });
    const slice = (address: string) => [{ endpoints: [{ addresses: [address] }], ports: [{ port: 80 }] }];
    await lab.untilListMatches('endpointslices', `${sliceLabel}=web`, slice('10.1.2.3'));
    await lab.patch('endpoints', 'web', subset('10.2.3.4'));
    await lab.untilListMatches('endpointslices', `${sliceLabel}=web`, slice('10.2.3.4'));
    await lab.remove('endpoints', 'web');
    await lab.untilListMatches('endpointslices', `${sliceLabel}=web`, []);
  }),
  checkOnNodes("a Service's slices list its pods", async (lab) => {
    await createService(lab, { selector: { app: 'pod' } });
    const { metadata } = await startPod(lab);
    const addresses = [fieldAt(await untilRunning(lab), 'status.podIP')];
    const targetRef = { kind: 'Pod', name: 'pod', uid: metadata.uid };
    await lab.untilListMatches('endpointslices', `${sliceLabel}=web`, [
      { endpoints: [{ addresses, targetRef }] },
    ]);
    await lab.remove('services', 'web');
    await lab.untilListMatches('endpointslices', `${sliceLabel}=web`, []);
  }),
  checkOnNodes("a Service's Endpoints list its pods", async (lab) => {
    await createService(lab, { selector: { app: 'pod' } });
    await startPod(lab);
    const ip = fieldAt(await untilRunning(lab), 'status.podIP');
    await untilEndpoints(lab, [{ addresses: [{ ip, targetRef: { name: 'pod' } }], ports: [{ port: 80 }] }]);
    await lab.remove('services', 'web');
    await lab.untilGone('endpoints', 'web');
  }),
  checkOnNodes('endpoints appear soon after their Service', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    const latenciesMs: number[] = [];
    for (let index = 0; index < 20; index += 1) {
      const startedAtMs = performance.now();
      await createService(lab, { selector: { app: 'pod' } }, `web-${index}`);
      await untilEndpoints(lab, [{ addresses: [{}] }], `web-${index}`);
      latenciesMs.push(performance.now() - startedAtMs);
    }
    latenciesMs.sort((a, b) => a - b);
    expect(
      [latenciesMs[10], latenciesMs[18]],
      [(ms: number) => ms < 20_000, (ms: number) => ms < 50_000],
      'median and 90th percentile',
    );
  }),
];

const makeManualSlice = (name: string, ip: unknown, port: number) => ({
  ports: [{ name, port }],
  metadata: { name, labels: { [sliceLabel]: 'web' } },
  addressType: 'IPv4',
  endpoints: [{ addresses: [ip], conditions: { ready: true } }],
});

/** Checks that two manually created EndpointSlices route a Service's two ports to these pods. */
async function checkManualSlices(lab: Lab, podNames: readonly [string, string]): Promise<void> {
  const servers = await Promise.all([...new Set(podNames)].map((name) => startServer(lab, name)));
  const addresses = servers.map((server) => fieldAt(server, 'status.podIP'));
  const servicePorts = [
    { name: 'one', port: 80, targetPort: 8_080 },
    { name: 'two', port: 81, targetPort: 8_081 },
  ];
  const webService = await createService(lab, { ports: servicePorts });
  const [firstIp, secondIp = firstIp] = addresses;
  await lab.create('endpointslices', makeManualSlice('one', firstIp, 8_080));
  await lab.create('endpointslices', makeManualSlice('two', secondIp, 8_081));
  const ip = fieldAt(webService, 'spec.clusterIP');
  await Promise.all([
    untilResponds(lab, `http://${ip}:80/`, new RegExp(`^${podNames[0]} 8080`), 'first-client'),
    untilResponds(lab, `http://${ip}:81/`, new RegExp(`^${podNames[1]} 8081`), 'second-client'),
  ]);
}

/** Calls pods/web/proxy and services/web/proxy, with every method. */
async function checkProxy(lab: Lab, path: string): Promise<void> {
  await startServer(lab);
  await createService(lab, { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8_080 }] });
  await untilEndpoints(lab, [{ addresses: [{}] }]);
  for (const proxyPath of [
    lab.path('pods', 'web:8080', { sub: 'proxy' }),
    lab.path('services', 'web:80', { sub: 'proxy' }),
  ])
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
      const { code, text } = await lab.rawRequest(method, `${proxyPath}${path}`);
      if (code !== 200 || !text.startsWith(`web 8080 ${method} ${path}`))
        throw new Error(`${method} ${proxyPath}${path}: ${code} ${formatValue(text)}`);
    }
}

const routingChecks: readonly ConformanceCheck[] = [
  baseCheck('slices made by hand lead to two pods', (lab) => checkManualSlices(lab, ['web', 'other']), {
    needs: ['nodes'],
    sinceMinorVersion: 34,
  }),
  baseCheck(
    'slices made by hand lead to two ports of a pod',
    (lab) => checkManualSlices(lab, ['web', 'web']),
    {
      needs: ['nodes'],
      sinceMinorVersion: 34,
    },
  ),
  checkOnNodes('the proxy relays every method', async (lab) => {
    await checkProxy(lab, '/');
    const { code, headers } = await lab.rawRequest('GET', lab.path('pods', 'web:8080', { sub: 'proxy' }));
    expect([code, headers.location], [301, /\/proxy\/$/], 'without the last slash');
  }),
  checkOnNodes('the proxy relays every method to a path', (lab) => checkProxy(lab, '/some/path')),
  checkOnNodes('the proxy finds ports and rewrites links', async (lab) => {
    await startServer(lab);
    const namedPorts = [
      { name: 'first', port: 80, targetPort: 'http' },
      { name: 'second', port: 81, targetPort: 'other' },
    ];
    await createService(lab, { selector: { app: 'web' }, ports: namedPorts });
    await untilEndpoints(lab, (list: unknown) => Array.isArray(list) && list.length > 0);
    const getViaProxy = async (plural: string, name: string, path = '/') =>
      (
        await lab.rawRequest(
          'GET',
          `${lab.path(plural, name, { sub: 'proxy' }).replaceAll('%3A', ':')}${path}`,
        )
      ).text;
    for (const [name, port] of [
      ['web:first', 8_080],
      ['web:second', 8_081],
      ['http:web:81', 8_081],
    ] as const)
      expect(await getViaProxy('services', name), new RegExp(`^web ${port}`), name);
    expect(await getViaProxy('pods', 'http:web:8081'), /^web 8081/);
    const link = `${lab.path('pods', 'web:8080', { sub: 'proxy' }).replaceAll('%3A', ':')}/rewriteme`;
    expect(
      await getViaProxy('pods', 'web:8080', '/page'),
      (text: string) => text.replaceAll('%3A', ':').includes(link),
      'the link',
    );
  }),
  checkOnNodes('a Service leads to its pods while they come and go', async (lab) => {
    const webService = await createService(lab, {
      selector: { app: 'web' },
      ports: [{ port: 80, targetPort: 8_080 }],
    });
    const url = `http://${fieldAt(webService, 'spec.clusterIP')}/`;
    await startServer(lab, 'one');
    await untilResponds(lab, url, /^one /, 'first-client');
    await startServer(lab, 'two');
    await untilEndpoints(lab, [{ addresses: [{}, {}] }]);
    await lab.remove('pods', 'one');
    await untilEndpoints(lab, [{ addresses: [{ targetRef: { name: 'two' } }] }]);
    await untilResponds(lab, url, /^two /, 'second-client');
    await lab.remove('pods', 'two');
    await untilEndpoints(lab, absent);
  }),
];

/**
 * Sends twelve requests from one pod to a Service with two pods, and returns the names of the pods that
 * responded. `name` is the name of the client pod.
 */
export async function collectResponders(lab: Lab, address: unknown, name: string): Promise<Set<string>> {
  const script = `(async () => { for (let count = 0; count < 12; count += 1)
  console.log((await (await fetch(process.argv[1], { headers: { connection: 'close' } })).text()).split(' ')[0]); })()`;
  const args = ['-e', script, `http://${address}/`];
  const container = { image: 'node:22-alpine', command: undefined, args };
  return new Set((await runInPod(lab, [], { name, container })).trim().split('\n'));
}

const sessionAffinityCheck = checkOnNodes(
  'a Service keeps a client at one pod while it is asked to',
  async (lab) => {
    const spec = {
      selector: { app: 'web' },
      ports: [{ port: 80, targetPort: 8_080 }],
      sessionAffinity: 'ClientIP',
    };
    const address = fieldAt(await createService(lab, spec), 'spec.clusterIP');
    await Promise.all([startServer(lab, 'one'), startServer(lab, 'two')]);
    await untilEndpoints(lab, [{ addresses: [{}, {}] }]);
    await lab.sleep(1_000);
    expect((await collectResponders(lab, address, 'kept')).size, 1, 'pods with affinity');
    await lab.patch('services', 'web', { spec: { sessionAffinity: 'None' } });
    await lab.sleep(1_000);
    expect((await collectResponders(lab, address, 'spread')).size, 2, 'pods without affinity');
  },
);

async function checkTypeChange(
  lab: Lab,
  initialSpec: object,
  specChanges: object,
  pattern: object,
): Promise<void> {
  await createService(lab, { ...initialSpec, selector: { app: 'none' } });
  const applyChange = (current: ApiObject) => ({
    ...current,
    spec: { ...propertiesOf(current.spec), ...specChanges },
  });
  expect(await lab.replace('services', 'web', applyChange), { spec: pattern });
}

const externalNameSpec = { type: 'ExternalName', externalName: 'example.com' };
const clearedClusterIp = { clusterIP: '', clusterIPs: null };

const serviceChecks: readonly ConformanceCheck[] = [
  check('Services take a load balancer and conditions at /status', async (lab) => {
    await createService(lab, { type: 'LoadBalancer' });
    await checkStatusSubresource(lab, 'services', 'web', {
      loadBalancer: { ingress: [{ ip: '203.0.113.1' }] },
    });
    const applyChange = (current: ApiObject) => ({
      ...current,
      status: { ...propertiesOf(current.status), conditions: [testCondition] },
    });
    const expectedPattern = { status: { conditions: [{ type: testCondition.type }] } };
    expect(await lab.replace('services', 'web', applyChange, { sub: 'status' }), expectedPattern);
  }),
  check('Endpoints are deleted together by label', (lab) =>
    checkDeleteCollection(lab, sampleFor('endpoints')),
  ),
  check('a Service gives its address back for an external name', (lab) =>
    checkTypeChange(
      lab,
      {},
      { ...externalNameSpec, ...clearedClusterIp },
      { ...externalNameSpec, clusterIP: (ip: unknown) => !ip },
    ),
  ),
  check('a Service gets an address in place of its external name', (lab) =>
    checkTypeChange(
      lab,
      externalNameSpec,
      { type: 'ClusterIP', externalName: '' },
      { clusterIP: /^[\da-f.:]+$/ },
    ),
  ),
  check('a Service gets a node port in place of its external name', (lab) =>
    checkTypeChange(
      lab,
      externalNameSpec,
      { type: 'NodePort', externalName: '' },
      { clusterIP: /^[\da-f.:]+$/, ports: [{ nodePort: (port: number) => port > 0 }] },
    ),
  ),
  check('a Service gives its node port back for an external name', (lab) =>
    checkTypeChange(
      lab,
      { type: 'NodePort' },
      { ...externalNameSpec, ...clearedClusterIp, ports: [{ port: 80 }] },
      { clusterIP: (ip: unknown) => !ip, ports: [{ nodePort: (port: unknown) => !port }] },
    ),
  ),
  baseCheck(
    'the default ServiceCIDR can be read',
    async (lab) => {
      expect(await lab.read('servicecidrs', 'kubernetes'), {
        spec: { cidrs: (list: unknown[]) => list.length > 0 },
      });
      expect(await lab.read('servicecidrs', 'kubernetes', { sub: 'status' }), {
        metadata: { name: 'kubernetes' },
      });
      expect((await lab.list('servicecidrs')).items, including({ metadata: { name: 'kubernetes' } }));
    },
    { sinceMinorVersion: 34 },
  ),
];

/** Runs nslookup in a pod until its output matches `expectedPattern`. */
async function untilResolves(
  lab: Lab,
  name: string,
  expectedPattern: RegExp,
  clientName = 'client',
): Promise<void> {
  await lab.retryUntilNoProblem(async () => {
    const text = await runInPod(lab, ['nslookup', name], { name: `${clientName}-${Date.now()}` }).catch(
      String,
    );
    return expectedPattern.test(text) ? undefined : `${name} is ${formatValue(text)}`;
  }, 'DNS');
}

const checkWithDns = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes', 'DNS'] });

const dnsChecks: readonly ConformanceCheck[] = [
  checkWithDns("pods resolve the API server's name", (lab) =>
    untilResolves(lab, 'kubernetes.default.svc.cluster.local', nslookupAddressPattern),
  ),
  checkWithDns('pods resolve short names of Services', async (lab) => {
    const ip = String(fieldAt(await createService(lab), 'spec.clusterIP'));
    const suffixes = ['', `.${lab.id}`, `.${lab.id}.svc`];
    const script = suffixes.map((suffix) => `getent hosts web${suffix} || nslookup web${suffix}`).join('; ');
    expect(
      await runInPod(lab, ['sh', '-c', script]),
      (text: string) => text.split(ip).length > suffixes.length,
    );
  }),
  checkWithDns('DNS resolves a Service to its address', async (lab) => {
    const ip = String(fieldAt(await createService(lab), 'spec.clusterIP'));
    await untilResolves(lab, `web.${lab.id}.svc.cluster.local`, new RegExp(ip.replaceAll('.', '\\.')));
  }),
  checkWithDns('an external name is an alias in DNS, and then an address', async (lab) => {
    await createService(lab, { type: 'ExternalName', externalName: 'kubernetes.default.svc.cluster.local' });
    const name = `web.${lab.id}.svc.cluster.local`;
    await untilResolves(lab, name, /kubernetes\.default/, 'alias');
    const applyChange = (current: ApiObject) => ({
      ...current,
      spec: { ...propertiesOf(current.spec), type: 'ClusterIP', externalName: '', ports: [{ port: 80 }] },
    });
    const ip = String(fieldAt(await lab.replace('services', 'web', applyChange), 'spec.clusterIP'));
    await untilResolves(lab, name, new RegExp(ip.replaceAll('.', '\\.')), 'address');
  }),
  ...(['hostname', 'subdomain'] as const).map((part) =>
    checkWithDns(`a pod's ${part} is in DNS`, async (lab) => {
      await createService(lab, { clusterIP: 'None', selector: { app: 'pod' } });
      await startPod(lab, { spec: { hostname: 'first', subdomain: 'web' } });
      const ip = String(fieldAt(await untilRunning(lab), 'status.podIP'));
      const name = `${part === 'hostname' ? 'first.' : ''}web.${lab.id}.svc.cluster.local`;
      await untilResolves(lab, name, new RegExp(ip.replaceAll('.', '\\.')));
    }),
  ),
];

const needsIsolation = { needs: ['nodes', 'isolated containers'] as const };

const dnsFileChecks: readonly ConformanceCheck[] = [
  baseCheck(
    '/etc/hosts has the names of a pod',
    async (lab) => {
      const spec = { hostname: 'first', subdomain: 'web' };
      const text = await runInPod(lab, ['cat', '/etc/hosts'], { spec });
      expect(text, new RegExp(`first\\.web\\.${lab.id}\\.svc\\.cluster\\.local\\s+first`));
    },
    needsIsolation,
  ),
  baseCheck(
    'a pod can have name servers of its own',
    async (lab) => {
      const spec = {
        dnsPolicy: 'None',
        dnsConfig: { nameservers: ['1.1.1.1'], searches: ['lab.example.com'] },
      };
      const text = await runInPod(lab, ['cat', '/etc/resolv.conf'], { spec });
      expect(text.trim().split('\n').sort(), ['nameserver 1.1.1.1', 'search lab.example.com']);
    },
    needsIsolation,
  ),
];

export const networkChecks: readonly ConformanceCheck[] = [
  ...endpointChecks,
  ...serviceChecks,
  ...routingChecks,
  sessionAffinityCheck,
  ...dnsChecks,
  ...dnsFileChecks,
];
