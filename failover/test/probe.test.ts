// Runs the built-in HTTP and TCP probe of failover tests against local servers.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer as httpServer } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { listen, startProbe } from './probe-process.js';

const probePath = fileURLToPath(new URL('../../../images/kubelab/probe/probe.mjs', import.meta.url));
const requestCount = 10;
const webServer = (status: number) => httpServer((_, response) => response.writeHead(status).end('hello'));
const tcpEchoServer = () => createServer((socket) => socket.pipe(socket));
/** Responds with status 409 and echoes the request's method, host, token header and body. */
const httpEchoServer = () =>
  httpServer((request, response) => {
    response
      .writeHead(409)
      .write(`${request.method} ${request.headers.host?.split(':')[0]} ${request.headers.token} `);
    request.pipe(response);
  });
const customRequest = { via: 'localhost', method: 'DELETE', headers: { token: 't' }, body: 'é' };

/** Each case has the protocol, the server, the probe's options, and the line that the probe must print. */
const cases: readonly (readonly [string, Server, object, string])[] = [
  ['http', webServer(200), {}, 'ok'],
  ['http', webServer(200), { keepAlive: true, response: 'ell' }, 'ok'],
  ['http', webServer(503), {}, 'fail status 503'],
  ['http', webServer(200), { response: 'bye' }, 'fail unexpected response'],
  [
    'http',
    httpEchoServer(),
    { ...customRequest, statuses: [409], response: 'DELETE shop.invalid t é' },
    'ok',
  ],
  ['http', webServer(200), { statuses: [201] }, 'fail status 200'],
  ['tcp', tcpEchoServer(), {}, 'ok'],
  ['tcp', tcpEchoServer(), { keepAlive: true, send: 'ping', response: 'ping' }, 'ok'],
  // This server never responds, like a frozen pod whose kernel still completes handshakes.
  ['tcp', createServer({ allowHalfOpen: true }), { timeoutMs: 100 }, 'fail timeout'],
];

for (const [protocol, server, options, expectedLine] of cases) {
  t.test(`${protocol} ${JSON.stringify(options)}: ${expectedLine}`, async (t) => {
    const sockets: Socket[] = [];
    await once(server.on('connection', (socket) => sockets.push(socket)).listen(0, '127.0.0.1'), 'listening');
    const url = `${protocol}://${'via' in options ? 'shop.invalid' : '127.0.0.1'}:${listeningPort(server)}`;
    const child = spawn(process.execPath, [
      probePath,
      JSON.stringify({ url, rate: 50, timeoutMs: 20_000, keepAlive: false, ...options }),
    ]);
    const lines: string[] = [];
    const keepsAlive = 'keepAlive' in options;
    createInterface(child.stdout).on('line', (line) => {
      lines.push(line.replace(/ ms=[\d.]+/, ''));
      // With keepAlive, continue until a connection has been reused. On a busy machine, the first requests
      // overlap and so cannot share one.
      const hasEnoughLines =
        lines.length >= (keepsAlive && sockets.length >= lines.length ? 50 * requestCount : requestCount);
      if (hasEnoughLines && !child.killed) child.kill('SIGTERM');
    });
    t.strictSame(await once(child, 'close'), [0, null]);
    t.strictSame([...new Set(lines)], [`kubelab ${expectedLine}`]);
    if (expectedLine === 'ok')
      t.equal(sockets.length < lines.length, keepsAlive, 'only keepAlive reuses connections');
    for (const socket of sockets) socket.destroy();
    server.close();
  });
}

t.test('each operation uses one address of a name, and the operations use all of them', async (t) => {
  const port = await listen(t, webServer(200));
  const fakeDns = `import dns from 'node:dns/promises';
    dns.lookup = async () => ['127.0.0.2', '127.0.0.1'].map((address) => ({ address, family: 4 }));`;
  for (const protocol of ['http', 'tcp']) {
    const probe = startProbe(t, { url: `${protocol}://headless.invalid:${port}`, rate: 100 }, fakeDns);
    t.equal(await probe.next('kubelab fail '), 'ECONNREFUSED');
    await probe.next('kubelab ok');
    await probe.stop();
  }
});
