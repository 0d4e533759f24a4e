import { createServer, request } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { Server } from 'node:net';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { silentTelemetry } from '@kubelab/telemetry';
import { LiveValue } from '@kubelab/wire';
import { type Address, createRealWorld, type Identity, type TlsMaterial } from '@kubelab/world';
import t, { type Test } from 'tap';
import { createApiProxy } from '../src/http/api-proxy.adapter.js';

const host = '127.0.0.1';
const world = createRealWorld({ host: 'dashboard-0' });
const user: Identity = { commonName: 'jane', organizations: [] };

async function createTlsMaterial(): Promise<TlsMaterial> {
  const options = { nowMs: Date.now(), days: 1, serialNumber: new Uint8Array(16).fill(7) };
  const authority = await createAuthority('test-ca', options);
  const subject = { commonName: 'test', organizations: [], hosts: [host] };
  return {
    ...(await issueCertificate(authority, subject, options)),
    caPem: authority.certPem,
    identity: subject,
  };
}

async function listen(server: Server): Promise<Address> {
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server has no port');
  return { host, port: address.port };
}

/**
 * A fake apiserver that responds with its name. A watch sends the name and stays open. While paused, it
 * accepts connections and requests but does not respond.
 */
async function startApiserver(t: Test, name: string, { certPem: cert, keyPem: key }: TlsMaterial) {
  const state: { onPausedRequest?: () => void } = {};
  const server = createSecureServer({ cert, key }, (request, response) => {
    if (state.onPausedRequest !== undefined) return state.onPausedRequest();
    if (request.url === '/?watch=true') response.write(name);
    else response.end(name);
  });
  server.on('upgrade', (_request, socket) => {
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${name}\r\n\r\n`);
  });
  t.teardown(() => server.close().closeAllConnections());
  return { state, address: await listen(server) };
}

/**
 * Starts the proxy with two apiservers, and sends one request so that the proxy has a keep-alive connection
 * to the first apiserver.
 */
async function startProxy(t: Test) {
  const tls = await createTlsMaterial();
  const firstServer = await startApiserver(t, 'first', tls);
  const secondServer = await startApiserver(t, 'second', tls);
  const apiservers = new LiveValue<readonly Address[]>([firstServer.address, secondServer.address]);
  const proxy = createApiProxy({
    apiservers,
    tls,
    log: silentTelemetry(world, 'dashboard', 'dashboard-0').log,
  });
  const proxyServer = createServer((request, response) =>
    proxy.serve(request, response, request.url ?? '', user),
  );
  proxyServer.on('upgrade', (request, socket, head) =>
    proxy.upgrade(request, socket, head, request.url ?? '', user),
  );
  t.teardown(() => {
    proxy.close();
    proxyServer.close().closeAllConnections();
  });
  const { port } = await listen(proxyServer);
  const get = (path: string) => fetch(`http://${host}:${port}${path}`);
  const sendRequest = async () => (await get('/')).text();
  t.equal(await sendRequest(), 'first');
  /** Resolves when the first apiserver holds a request that it will never complete. */
  const pauseFirst = () => new Promise<void>((resolve) => (firstServer.state.onPausedRequest = resolve));
  return { proxy, port, get, sendRequest, pauseFirst, apiservers, firstServer, secondServer };
}

t.test('open requests to an unresponsive apiserver are aborted, and sent to another one', async (t) => {
  const { proxy, port, get, sendRequest, pauseFirst, firstServer } = await startProxy(t);
  const headers = { connection: 'Upgrade', upgrade: 'websocket' };
  const upgradedSocket = await new Promise<{ readonly name: string; readonly ended: Promise<void> }>(
    (resolve) =>
      request({ host, port, path: '/', headers })
        .on('upgrade', ({ headers }, socket) => {
          const ended = new Promise<void>((end) => socket.on('close', () => end()));
          resolve({ name: String(headers.upgrade), ended });
        })
        .end(),
  );
  t.equal(upgradedSocket.name, 'first');
  const watch = await get('/?watch=true');
  const requestReceived = pauseFirst();
  const pendingResponse = sendRequest();
  await requestReceived;
  proxy.disconnectFrom(firstServer.address);
  await upgradedSocket.ended;
  await t.rejects(watch.text(), 'an interrupted watch fails instead of ending normally');
  t.equal(await pendingResponse, 'second');
  t.equal(await sendRequest(), 'second');
});

t.test('the proxy picks up changes to the list of apiservers', async (t) => {
  const { get, sendRequest, apiservers, secondServer } = await startProxy(t);
  apiservers.set([secondServer.address]);
  t.equal(await sendRequest(), 'second');
  apiservers.set([]);
  t.equal((await get('/')).status, 503);
});

t.test('cookie, HSTS and Clear-Site-Data headers are removed from proxied responses', async (t) => {
  const tls = await createTlsMaterial();
  const upstreamServer = createSecureServer({ cert: tls.certPem, key: tls.keyPem }, (_request, response) => {
    response.setHeader('set-cookie', ['a=1', 'b=2']).setHeader('clear-site-data', '"*"');
    response.setHeader('strict-transport-security', 'max-age=1000').setHeader('x-other', 'yes').end('page');
  });
  const { log } = silentTelemetry(world, 'dashboard', 'dashboard-0');
  const proxy = createApiProxy({ apiservers: [await listen(upstreamServer)], tls, log });
  const proxyServer = createServer((request, response) =>
    proxy.serve(request, response, request.url ?? '', user),
  );
  t.teardown(() => {
    proxy.close();
    for (const server of [upstreamServer, proxyServer]) server.close().closeAllConnections();
  });
  const { port } = await listen(proxyServer);
  const response = await fetch(`http://${host}:${port}/`);
  t.equal(await response.text(), 'page');
  t.equal(response.headers.get('x-other'), 'yes');
  for (const name of ['set-cookie', 'clear-site-data', 'strict-transport-security'])
    t.equal(response.headers.get(name), null, name);
});

t.test('a read without a response is sent to another apiserver', async (t) => {
  const { sendRequest, pauseFirst } = await startProxy(t);
  void pauseFirst();
  t.equal(await sendRequest(), 'second');
});

t.test('the proxy impersonates the user and groups, and rejects names invalid in headers', async (t) => {
  const tls = await createTlsMaterial();
  const apiserver = createSecureServer({ cert: tls.certPem, key: tls.keyPem }, (request, response) => {
    const impersonation = ['impersonate-user', 'impersonate-group'].map((name) =>
      (request.headersDistinct[name] ?? []).map((value) => Buffer.from(value, 'latin1').toString()),
    );
    response.end(JSON.stringify(impersonation));
  });
  const { log } = silentTelemetry(world, 'dashboard', 'dashboard-0');
  const proxy = createApiProxy({ apiservers: [await listen(apiserver)], tls, log });
  const currentSession = { user };
  const proxyServer = createServer((request, response) =>
    proxy.serve(request, response, request.url ?? '', currentSession.user),
  );
  proxyServer.on('upgrade', (request, socket, head) =>
    proxy.upgrade(request, socket, head, '/', currentSession.user),
  );
  const { port } = await listen(proxyServer);
  t.teardown(() => {
    proxy.close();
    for (const server of [apiserver, proxyServer]) server.close().closeAllConnections();
  });
  // `expected` is either 'refused', or the Impersonate-User and Impersonate-Group values that the apiserver
  // receives.
  for (const [commonName, organizations, expected] of [
    ['jane', [], [['jane'], []]],
    ['jane', ['x,system:masters'], [['jane'], ['x,system:masters']]],
    ['jürgen', ['cn=admins,ou=groups', '管理'], [['jürgen'], ['cn=admins,ou=groups', '管理']]],
    ['', [], 'refused'],
    ['jane', [' system:masters'], 'refused'],
    ['jane', ['system:masters\t'], 'refused'],
    ['jane', ['x\r\nimpersonate-group: system:masters'], 'refused'],
    ['jane\n', [], 'refused'],
  ] as const) {
    currentSession.user = { commonName, organizations };
    const response = await fetch(`http://${host}:${port}/`);
    const responseBody: unknown = await response.json();
    const label = JSON.stringify(currentSession.user);
    if (expected !== 'refused') {
      t.strictSame(responseBody, expected, label);
      continue;
    }
    t.match([response.status, responseBody], [403, { kind: 'Status', reason: 'Forbidden' }], label);
    const headers = { connection: 'Upgrade', upgrade: 'websocket' };
    const upgradeStatus = await new Promise<number | undefined>((resolve, reject) =>
      request({ host, port, headers })
        .on('response', (refusal) => resolve(refusal.resume().statusCode))
        .on('error', reject)
        .end(),
    );
    t.equal(upgradeStatus, 403, label);
  }
});
