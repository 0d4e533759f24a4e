// Tests the apiserver's HTTPS connection to a real Kubernetes kubelet (a "foreign" kubelet) that has joined
// the cluster. A plain HTTPS server stands in for the kubelet.

import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import { TLSSocket } from 'node:tls';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { listeningPort } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import { httpsLink } from '../../src/kubelets/https-link.js';
import { startReadyServer } from '../harness.js';

const server = await startReadyServer();
t.teardown(() => server.stop());
const validity = { nowMs: Date.now(), days: 1, serialNumber: new Uint8Array(16) };
const subject = { commonName: 'real@1', organizations: [], hosts: ['real'] };
const foreignCertificate = await issueCertificate(
  await createAuthority('real-ca', validity),
  subject,
  validity,
);
const podsPath = '/api/v1/namespaces/default/pods';

/**
 * Starts a fake kubelet that handles requests with `listener`, and creates a Node and a pod that are both
 * called `name`. Returns the kubelet's port.
 */
async function registerNode(
  t: Test,
  name: string,
  listener: RequestListener,
  certificate = foreignCertificate,
): Promise<number> {
  const tls = { cert: certificate.certPem, key: certificate.keyPem, ca: server.caPem, requestCert: true };
  const kubelet = createServer(tls, listener).listen(0, '127.0.0.1');
  await once(kubelet, 'listening');
  t.teardown(async () => {
    await server.call('DELETE', `/api/v1/nodes/${name}`);
    kubelet.close().closeAllConnections();
  });
  const Port: number = listeningPort(kubelet);
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port } },
    nodeInfo: { kubeletVersion: 'v1.34.3' },
  };
  await server.call('POST', '/api/v1/nodes', { body: { metadata: { name }, status } });
  const spec = { nodeName: name, containers: [{ name: 'main', image: 'busybox' }] };
  await server.call('POST', podsPath, { body: { metadata: { name }, spec } });
  return Port;
}

t.test('proxied requests and metrics are fetched with the certificate of the apiserver', async (t) => {
  const cpu = { time: '2026-01-01T00:00:00Z', usageNanoCores: 5 };
  await registerNode(t, 'real', ({ url = '', socket }, response) => {
    const caller = socket instanceof TLSSocket && socket.getPeerCertificate().subject.CN;
    const summary = { node: { nodeName: 'another', cpu, memory: { workingSetBytes: 2_048 } } };
    response.end(JSON.stringify(url.startsWith('/stats/summary') ? summary : { url, caller }));
  });
  const proxyResponse = await server.call('GET', '/api/v1/nodes/real/proxy/configz', { query: { a: 'b' } });
  t.strictSame(JSON.parse(proxyResponse.text), { url: '/configz?a=b', caller: 'apiserver-0' });
  const usage = await server.call('GET', '/apis/metrics.k8s.io/v1beta1/nodes/real');
  t.match(usage.json, { timestamp: cpu.time, usage: { cpu: '5n', memory: '2Ki' } });
});

t.test('kubelet errors are reported with their cause, and redirects are not followed', async (t) => {
  let kubeletStatusCode = 403;
  const requestedUrls: unknown[] = [];
  await registerNode(t, 'strict', ({ url }, response) => {
    requestedUrls.push(url);
    response.writeHead(kubeletStatusCode, { location: '/elsewhere' }).end('no');
  });
  const getLogs = () => server.call('GET', `${podsPath}/strict/log`, { query: { tailLines: '3' } });
  t.match((await getLogs()).json, { code: 500, message: /status 403: no; 'kubelab join-command'/ });
  kubeletStatusCode = 302;
  t.match((await getLogs()).json, { code: 500, message: /status 302/ });
  t.strictSame(requestedUrls, Array(2).fill('/containerLogs/default/strict/main?tailLines=3'));
});

t.test("no request is sent if the node's address presents another component's certificate", async (t) => {
  let requestCount = 0;
  const countRequest: RequestListener = (_request, response) => void response.end(String(++requestCount));
  await registerNode(t, 'mistaken', countRequest, server.identities.reader);
  const proxyResponse = await server.call('GET', '/api/v1/nodes/mistaken/proxy/pods');
  t.match(proxyResponse.json, { code: 503, message: /belongs to another component/ });
  t.equal(requestCount, 0);
});

t.test('a kubelet that does not respond causes an error', async (t) => {
  const address = { host: '127.0.0.1', port: await registerNode(t, 'frozen', () => undefined) };
  const { world, identities } = server;
  const tls = identities['apiserver-0'];
  if (tls === undefined) throw new Error('no certificate');
  const context = {
    world,
    telemetry: silentTelemetry(world, 'apiserver', 'apiserver-0'),
    links: createLinks(),
  };
  const kubeletLink = httpsLink({ context, tls, nodeName: 'frozen', address });
  await t.rejects(kubeletLink.fetchUsage(50), { code: 'unavailable', message: /no answer within 0.05 s/ });
  const stream = kubeletLink.forwardPort({ namespace: 'default', pod: 'frozen', uid: '1' }, 80);
  kubeletLink.close();
  await t.rejects(stream[Symbol.asyncIterator]().next(), { code: 'unavailable' });
});
