import { once } from 'node:events';
import { createServer, type RequestListener, request } from 'node:http';
import { type AddressInfo, connect, Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { createTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import type { Route } from '../src/ingress/backends.js';
import { RequestReporter } from '../src/ingress/request-report.adapter.js';
import { IngressServer } from '../src/ingress/server.adapter.js';

const host = '127.0.0.1';

const world = createRealWorld({ host: 'test' });
const telemetry = createTelemetry({ component: 'ingress', instance: 'test', world, keepsJournal: true });
const reports = new RequestReporter(world.timers, telemetry);
t.teardown(() => reports.flush());

const maxHeaderSize = 100_000;
/** Responds with the method, the URL, the Upgrade header (`undefined` if there is none) and the body. */
const echoRequest: RequestListener = async (request, response) => {
  response.end(`${request.method} ${request.url} ${request.headers.upgrade} ${await text(request)};`);
};

/**
 * Starts an Ingress server with one working backend, and returns the HTTP port. The path `/dead` has an
 * additional backend, which comes first and refuses connections.
 */
async function startIngress(
  t: { teardown(cleanUp: () => void): void },
  backendHandler = echoRequest,
): Promise<number> {
  const backend = createServer({ maxHeaderSize }, backendHandler);
  await new Promise<void>((resolve) => backend.listen(0, host, resolve));
  const { port } = backend.address() as AddressInfo;
  const server = new IngressServer({
    host,
    defaultCertificate: undefined,
    findCertificate: () => undefined,
    reports,
    onInvalidCertificate: () => {},
    findRoute: (_host, rule) => {
      const liveBackend = { host, port, name: 'web-1' };
      const routesByPath: Record<string, Partial<Route>> = {
        '/dead': { backends: [{ host: '127.64.9.9', port, name: 'web-0' }, liveBackend] },
        '/two': { backends: [liveBackend, liveBackend] },
        '/empty': { backends: [] },
        '/denied': { isDenied: () => true },
        '/half-denied': {
          backends: [{ ...liveBackend, name: 'web-0' }, liveBackend],
          isDenied: ({ name }) => name === 'web-0',
        },
      };
      return {
        service: 'default/web',
        ingress: 'default/shop',
        rule,
        backends: [liveBackend],
        ...routesByPath[rule],
      };
    },
  });
  t.teardown(() => {
    server.close();
    backend.close();
  });
  return (await server.listen()).http;
}

t.test('each request is counted for its Service, and recorded with its backend', async (t) => {
  const port = await startIngress(t);
  for (const path of ['/dead', '/dead', '/empty', '/denied']) {
    const client = connect({ host, port });
    client.write(`GET ${path}?token=secret HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`);
    await text(client);
  }
  const hops = telemetry.messages.recent().map(({ hop }) => hop);
  t.match(hops, [
    { outcome: 'refused', status: 502, attempts: [{ name: 'web-0', result: 'refused' }] },
    { outcome: 'ok', status: 200, sentBytes: 63, attempts: [{ name: 'web-1' }] },
    { outcome: 'refused', status: 503, reason: /no ready endpoint/ },
    { outcome: 'denied', status: 502, ingress: 'default/shop' },
  ]);
  t.notMatch(JSON.stringify(hops), 'secret');
  reports.flush();
  const counts =
    telemetry.journal.read('connections', 0, 10_000)?.lines.map((line) => JSON.parse(line)) ?? [];
  const totals = ['succeeded', 'failed', 'denied'].map((field) =>
    counts.reduce((sum, count) => sum + (count[field] ?? 0), 0),
  );
  // The denied request also counts as failed.
  t.strictSame(totals, [1, 3, 1]);
});

t.test('a backend that a NetworkPolicy blocks gets its share of the requests, which fail', async (t) => {
  const url = `http://${host}:${await startIngress(t)}/half-denied`;
  const statuses: number[] = [];
  while (statuses.length < 4) statuses.push((await fetch(url, { method: 'HEAD' })).status);
  t.strictSame(statuses, [502, 200, 502, 200]);
});

t.test('a request that offers HTTP/2 is served with HTTP/1.1', async (t) => {
  const client = connect({ host, port: await startIngress(t) });
  const upgradeHeaders =
    'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n';
  client.write(`GET /a HTTP/1.1\r\nHost: a\r\n${upgradeHeaders}\r\n`);
  client.write(`POST /b HTTP/1.1\r\nHost: a\r\n${upgradeHeaders}Content-Length: 8\r\n\r\nfirst`);
  let responseText = '';
  client.on('data', (data) => {
    responseText += String(data);
  });
  while (!responseText.includes('GET /a undefined ;')) await once(client, 'data');
  // Sends the last three bytes of the POST body, directly followed by the next request.
  client.write(' ofGET /c HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  await once(client, 'close');
  t.match(responseText, /POST \/b undefined first of;/, 'the backend gets the body');
  t.match(responseText, /GET \/c undefined ;/, 'the connection stays open');
});

t.test('headers are forwarded immediately in both directions, before any body', async (t) => {
  const port = await startIngress(t, (request, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    request.pipe(response);
  });
  const client = request({ host, port, method: 'POST', agent: false });
  client.flushHeaders();
  const [response] = await once(client, 'response');
  t.equal(response.headers['content-type'], 'text/event-stream');
  client.end('data: first\n\n');
  t.equal(await text(response), 'data: first\n\n');
});

t.test('requests and responses may have 64 KiB of headers', async (t) => {
  const port = await startIngress(t, ({ headers }, response) => {
    response.writeHead(200, { 'set-cookie': headers.cookie }).end();
  });
  const sendRequest = async (cookieBytes: number) => {
    const headers = { cookie: 'c'.repeat(cookieBytes) };
    const [response] = await once(
      request({ host, port, headers, maxHeaderSize, agent: false }).end(),
      'response',
    );
    response.resume();
    return [response.statusCode, response.headers['set-cookie']?.[0]?.length];
  };
  t.strictSame(await sendRequest(60_000), [200, 60_000]);
  t.strictSame(await sendRequest(66_000), [431, undefined]);
});

t.test('the server keeps serving after accept() errors', async (t) => {
  const getListenCalls = t.capture(Server.prototype, 'listen', Server.prototype.listen);
  const port = await startIngress(t);
  const [, ...ingressListenCalls] = getListenCalls(); // The first listener is the backend.
  // Each server gets two errors, to show that its error listener stays registered.
  for (const { receiver } of [...ingressListenCalls, ...ingressListenCalls])
    if (receiver instanceof Server) receiver.emit('error', new Error('accept EMFILE'));
  const client = connect({ host, port });
  client.write('GET /a HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  t.match(await text(client), /GET \/a/);
});

t.test('a request whose backend fails is not sent to another backend', async (t) => {
  const receivedMethods: unknown[] = [];
  const port = await startIngress(t, ({ method, socket }) => {
    receivedMethods.push(method);
    socket.destroy();
  });
  for (const method of ['POST', 'GET'])
    t.equal((await fetch(`http://${host}:${port}/two`, { method })).status, 502);
  t.strictSame(receivedMethods, ['POST', 'GET']);
});
