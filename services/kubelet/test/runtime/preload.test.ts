// Tests bind-pod-address.cjs, which the process runtime preloads into Node.js programs so that their sockets
// use the pod IP.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const preloadPath = fileURLToPath(new URL('../../../assets/bind-pod-address.cjs', import.meta.url));
/** Connects to each HOST:PORT and prints the address that the server saw. */
const clientScript = `
const { connect } = require('node:net');
for (const [host, port, localAddress] of process.argv.slice(1).map((one) => one.split(':')))
  connect({ host, port: Number(port), localAddress }).on('data', (data) => console.log(host, String(data)));`;

t.test('connections to pods and Services use the pod IP as their source address', async (t) => {
  const server = createServer((socket) => socket.end(socket.remoteAddress ?? ''));
  server.listen(0, '0.0.0.0');
  await once(server, 'listening');
  t.teardown(() => server.close());
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  // The targets are a Service IP, a pod IP, localhost, and a Service IP with an explicit source address.
  const targets = [
    `127.96.9.9:${port}`,
    `127.64.9.3:${port}`,
    `127.0.0.1:${port}`,
    `127.96.9.8:${port}:127.9.9.9`,
  ];
  const child = spawn(process.execPath, ['--require', preloadPath, '-e', clientScript, '--', ...targets], {
    env: { POD_IP: '127.64.9.2', KUBERNETES_SERVICE_HOST: '127.96.0.1' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const outputLines = (await text(child.stdout)).trim().split('\n').sort();
  t.strictSame(outputLines, [
    '127.0.0.1 127.0.0.1',
    '127.64.9.3 127.64.9.2',
    '127.96.9.8 127.9.9.9',
    '127.96.9.9 127.64.9.2',
  ]);
});

t.test('servers that listen on all addresses are bound to the pod IP', async (t) => {
  const serverScript = `
    const { createServer } = require('node:net');
    const hosts = [{}, { host: null }, { host: '::' }, { host: '127.0.0.1' }];
    for (const [at, host] of hosts.entries()) {
      const server = createServer();
      server.listen({ port: 0, ...host }, () => {
        console.log(at, server.address().address);
        server.close();
      });
    }`;
  const child = spawn(process.execPath, ['--require', preloadPath, '-e', serverScript], {
    env: { POD_IP: '127.64.9.2' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const outputLines = (await text(child.stdout)).trim().split('\n').sort();
  t.strictSame(outputLines, ['0 127.64.9.2', '1 127.64.9.2', '2 127.64.9.2', '3 127.0.0.1']);
});
