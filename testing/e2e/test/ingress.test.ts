import { readFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { missingPrograms } from '@kubelab/world/needs';
import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { mustRun, until } from '../src/run.js';

/** Tests Ingresses and LoadBalancer Services. Their backend is an HTTP server in the test process. */
const cluster = embeddedCluster({ nodes: 1 });
const backend = createServer((incoming, outgoing) => {
  outgoing.end(JSON.stringify({ url: incoming.url, headers: incoming.headers }));
});
backend.on('upgrade', (_incoming, socket) => {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n');
  socket.pipe(socket);
});
t.teardown(async () => {
  backend.closeAllConnections();
  backend.close();
  await cluster.remove();
});

interface Ports {
  readonly http: number;
  readonly https: number;
}

let ingressPorts: Ports;

t.before(async () => {
  await cluster.up();
  await new Promise<void>((resolve) => backend.listen(0, '127.0.0.1', resolve));
  const { port } = backend.address() as AddressInfo;
  const kubectl = cluster.kubectl();
  await until(
    'the IngressClass exists',
    async () => (await kubectl.result(['get', 'ingressclass', 'kubelab'])).code === 0,
    { timeoutMs: 20_000 },
  );
  await apply(buildService('web'), buildEndpointSlice('web', port), buildService('empty'));
  await apply(
    buildIngress('web', {
      tls: [{ hosts: ['web.example.com'], secretName: 'web' }],
      rules: [
        { host: 'web.example.com', http: { paths: [pathRule('/', 'web'), pathRule('/empty', 'empty')] } },
        { host: '*.wild.example.com', http: { paths: [pathRule('/', 'web')] } },
      ],
    }),
    buildIngress('other', {
      ingressClassName: 'nginx',
      rules: [{ host: 'other.example.com', http: { paths: [pathRule('/', 'web')] } }],
    }),
  );
  ingressPorts = await until('the controller has its ports', findPorts, { timeoutMs: 20_000 });
});

async function findPorts(): Promise<Ports | false> {
  const args = ['get', 'endpointslice', 'kubelab-ingress', '-n=kube-system', '-o=json'];
  const { code, stdout } = await cluster.kubectl().result(args);
  if (code !== 0) return false;
  const endpointSlice: { ports: { name: string; port: number }[] } = JSON.parse(stdout);
  const portOf = (name: string) => endpointSlice.ports.find((port) => port.name === name)?.port ?? 0;
  return { http: portOf('http'), https: portOf('https') };
}

const metadataFor = (name: string) => ({ name, namespace: 'default' });
const pathRule = (text: string, name: string) => ({
  path: text,
  pathType: 'Prefix',
  backend: { service: { name, port: { number: 80 } } },
});
const buildService = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadataFor(name),
  spec: { ports: [{ port: 80 }], ...spec },
});
const buildEndpointSlice = (name: string, port: number) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  addressType: 'IPv4',
  metadata: { ...metadataFor(name), labels: { 'kubernetes.io/service-name': name } },
  endpoints: [{ addresses: ['127.0.0.1'] }],
  ports: [{ name: '', port }],
});
const buildIngress = (name: string, spec: object) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: metadataFor(name),
  spec,
});

async function apply(...items: readonly object[]): Promise<void> {
  const list = { apiVersion: 'v1', kind: 'List', items };
  await cluster.kubectl().applyText(JSON.stringify(list));
}

interface HttpResult {
  readonly code: number | undefined;
  readonly text: string;
}

function getThroughIngress(host: string, url = '/', headers: IncomingHttpHeaders = {}): Promise<HttpResult> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: ingressPorts.http, path: url, headers: { ...headers, host } };
    const clientRequest = request(options, async (response) => {
      const chunks = await response.toArray();
      resolve({ code: response.statusCode, text: Buffer.concat(chunks).toString() });
    });
    clientRequest.on('error', reject);
    clientRequest.end();
  });
}

t.test('requests reach the Service of their host, with X-Forwarded headers', async (t) => {
  const { code, text } = await getThroughIngress('WEB.example.com:80', '/a?b=c', {
    'x-forwarded-for': '192.0.2.1',
  });
  t.equal(code, 200);
  const { url, headers } = JSON.parse(text);
  t.equal(url, '/a?b=c');
  t.match(headers, {
    host: 'WEB.example.com:80',
    'x-forwarded-proto': 'http',
    'x-forwarded-for': '127.0.0.1',
  });
  t.equal((await getThroughIngress('a.wild.example.com')).code, 200);
});

t.test(
  '404 without a matching rule, 503 without an endpoint; other Ingress classes are ignored',
  async (t) => {
    t.equal((await getThroughIngress('unknown.example.com')).code, 404);
    t.equal((await getThroughIngress('web.example.com', '/empty/x')).code, 503);
    t.equal((await getThroughIngress('other.example.com')).code, 404);
    const status = await cluster.kubectl()('get', 'ingress', 'other', '-o=jsonpath={.status.loadBalancer}');
    t.equal(status, '{}');
  },
);

t.test('a TLS Secret that is created later is used for its host', async (t) => {
  const skip = missingPrograms('openssl');
  if (skip !== undefined) return void t.pass(t.name, { skip });
  const pathTo = (name: string) => join(cluster.directory, name);
  const outputFlags = ['-keyout', pathTo('tls.key'), '-out', pathTo('tls.crt')];
  const curveFlags = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  await mustRun('openssl', [
    'req',
    '-x509',
    ...curveFlags,
    ...outputFlags,
    '-days',
    '1',
    '-subj',
    '/CN=web.example.com',
  ]);
  await cluster.kubectl()(
    'create',
    'secret',
    'tls',
    'web',
    `--cert=${pathTo('tls.crt')}`,
    `--key=${pathTo('tls.key')}`,
  );
  const ca = readFileSync(pathTo('tls.crt'));
  const fetchStatusAndCommonName = () =>
    new Promise<string | false>((resolve) => {
      const options = {
        host: '127.0.0.1',
        port: ingressPorts.https,
        servername: 'web.example.com',
        ca,
        agent: false,
      };
      const headers = { host: 'web.example.com' };
      const clientRequest = secureRequest(
        { ...options, headers, checkServerIdentity: () => undefined },
        (response) => {
          response.resume();
          resolve(`${response.statusCode} ${(response.socket as TLSSocket).getPeerCertificate().subject.CN}`);
        },
      );
      clientRequest.on('error', () => resolve(false));
      clientRequest.end();
    });
  t.equal(
    await until('the certificate is used', fetchStatusAndCommonName, { timeoutMs: 10_000 }),
    '200 web.example.com',
  );
});

t.test('WebSockets are forwarded', async (t) => {
  const headers = { host: 'web.example.com', connection: 'Upgrade', upgrade: 'websocket' };
  const echoedText = await new Promise<string>((resolve, reject) => {
    const clientRequest = request({ host: '127.0.0.1', port: ingressPorts.http, headers });
    clientRequest.on('upgrade', (_response, socket) => {
      socket.once('data', (data) => {
        socket.destroy();
        resolve(data.toString());
      });
      socket.write('hello');
    });
    clientRequest.on('error', reject);
    clientRequest.end();
  });
  t.equal(echoedText, 'hello');
});

t.test('a LoadBalancer Service is served at its address, and follows changes of its ports', async (t) => {
  const kubectl = cluster.kubectl();
  const { port } = backend.address() as AddressInfo;
  const buildLoadBalancer = (servicePort: number) =>
    buildService('balancer', { type: 'LoadBalancer', ports: [{ port: servicePort }] });
  await apply(buildLoadBalancer(18_181), buildEndpointSlice('balancer', port));
  const getExternalIp = async () =>
    (await kubectl('get', 'service', 'balancer', '-o=jsonpath={.status.loadBalancer.ingress[0].ip}')) ||
    false;
  const host = await until('the Service has an address', getExternalIp, { timeoutMs: 20_000 });
  const portProbe = (servicePort: number) => async () => (await fetch(`http://${host}:${servicePort}/`)).ok;
  t.ok(await until('the first port is served', portProbe(18_181), { timeoutMs: 10_000 }));
  await apply(buildLoadBalancer(18_182));
  t.ok(await until('the new port is served', portProbe(18_182), { timeoutMs: 10_000 }));
  t.equal(await getExternalIp(), host);
});

t.test('a NetworkPolicy decides whether the ingress controller reaches a pod', async (t) => {
  const kubectl = cluster.kubectl();
  const buildPolicy = (rules: readonly object[]) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataFor('web'),
    spec: { podSelector: { matchLabels: { app: 'web' } }, policyTypes: ['Ingress'], ingress: rules },
  });
  // This pod is never scheduled. Its IP is set to the test server's address, so that policies apply to that
  // server.
  await apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadataFor('web'), labels: { app: 'web' } },
    spec: { schedulerName: 'nobody', containers: [{ name: 'web', image: 'web' }] },
  });
  const status = JSON.stringify({ status: { phase: 'Running', podIP: '127.0.0.1' } });
  await kubectl('patch', 'pod', 'web', '--subresource=status', `--patch=${status}`);
  const waitForStatus = (statusCode: number) =>
    until(
      `the answer is ${statusCode}`,
      async () => (await getThroughIngress('web.example.com')).code === statusCode,
      {
        timeoutMs: 10_000,
      },
    );
  await apply(buildPolicy([]));
  await waitForStatus(502);
  t.match(
    (await getThroughIngress('web.example.com')).text,
    /a NetworkPolicy forbids connections from the ingress/,
  );
  const controllerPeer = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'kubelab-ingress' } },
  };
  await apply(buildPolicy([{ from: [controllerPeer] }]));
  await waitForStatus(200);
  await kubectl('delete', 'networkpolicy/web', 'pod/web', '--wait=false');
});

t.test(
  "an Ingress gets the load balancer's address, and deleting the last Ingress removes the load balancer",
  async (t) => {
    const kubectl = cluster.kubectl();
    const ipOutputFlag = '-o=jsonpath={.status.loadBalancer.ingress[0].ip}';
    const address = await until(
      'the Ingress has an address',
      async () => (await kubectl('get', 'ingress', 'web', ipOutputFlag)) || false,
      {
        timeoutMs: 20_000,
      },
    );
    t.equal(address, await kubectl('get', 'service', 'kubelab-ingress', '-n=kube-system', ipOutputFlag));
    await kubectl('delete', 'ingress', 'web');
    const isServiceDeleted = async () =>
      (await kubectl.result(['get', 'service', 'kubelab-ingress', '-n=kube-system'])).code !== 0;
    await until('the Service is gone', isServiceDeleted, { timeoutMs: 20_000 });
    await t.rejects(getThroughIngress('web.example.com'), { code: 'ECONNREFUSED' });
  },
);
