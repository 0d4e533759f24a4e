// Tests the parts of a rootless cluster: ID mappings, forwarding of host ports into the cluster, and the
// egress proxy, through which components reach the host's network.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { connect, createServer, Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Service } from '@kubelab/api';
import { createRemotePortCheck } from '@kubelab/cloud-controller-manager';
import { createRealWorld } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { addressKey } from '../src/rootless/contract.js';
import { parseAuthority, serveEgress } from '../src/rootless/egress.adapter.js';
import { forwardHostSocket } from '../src/rootless/gateway.adapter.js';
import { findFreeRange, identityMappings, subordinateMappings } from '../src/rootless/id-ranges.js';
import { pipeSockets as joinSockets } from '../src/rootless/pipe-sockets.adapter.js';
import { publishedAddresses } from '../src/rootless/published-services.js';

const world = createRealWorld({ host: 'rootless-test' });

t.test('in the user namespace, the user is root and has their ranges from /etc/subuid', async (t) => {
  const subuidLines = [
    'root:1:5',
    '# ann:7:7',
    'ann:100000:65536',
    'bob:165536:65536',
    '1001:300000:10',
    'ann:5:0',
  ];
  t.strictSame(subordinateMappings(subuidLines.join('\n'), { name: 'ann', id: 1001 }), [
    { inside: 0, outside: 1001, count: 1 },
    { inside: 1, outside: 100_000, count: 65_536 },
    { inside: 65_537, outside: 300_000, count: 10 },
  ]);
  t.strictSame(subordinateMappings('', { name: undefined, id: 1001 }), [
    { inside: 0, outside: 1001, count: 1 },
  ]);
  t.strictSame(subordinateMappings('undefined:1:1', { name: undefined, id: 1 }), [
    { inside: 0, outside: 1, count: 1 },
  ]);
});

t.test('in its user namespace root keeps its ids, except the highest id if all ids are mapped', async (t) => {
  t.strictSame(identityMappings('         0          0 4294967295\n'), [
    { inside: 0, outside: 0, count: 4_294_967_294 },
  ]);
  t.strictSame(identityMappings('   0   1000   1\n   1 100000 65536\n'), [
    { inside: 0, outside: 0, count: 1 },
    { inside: 1, outside: 1, count: 65_536 },
  ]);
});

t.test('the suggested id range overlaps no existing range', async (t) => {
  t.equal(findFreeRange('', ''), '100000-165535');
  t.equal(findFreeRange('ann:100000:65536\n', '# none\nbob:300000:10\n'), '300010-365545');
  t.equal(findFreeRange('root:1:5'), '100000-165535');
});

t.test('NodePorts and addresses of load balancers are published', async (t) => {
  const makeService = (spec: Service['spec'], ingress: { ip?: string; ipMode?: string }[] = []): Service => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name: 'web' },
    ...(spec === undefined ? {} : { spec }),
    status: { loadBalancer: { ingress } },
  });
  const addressKeys = (object: Service) => publishedAddresses(object).map(addressKey);
  const port = { port: 80, nodePort: 30_080 };
  t.strictSame(addressKeys(makeService({ type: 'NodePort', ports: [port] })), ['127.0.0.1:30080']);
  t.strictSame(
    addressKeys(makeService({ type: 'ClusterIP', ports: [{ port: 80 }] }, [{ ip: '127.160.0.1' }])),
    [],
  );
  const balancerSpec = { type: 'LoadBalancer', ports: [port] };
  t.strictSame(addressKeys(makeService(balancerSpec, [{ ip: '127.160.0.1' }])), [
    '127.0.0.1:30080',
    '127.160.0.1:80',
  ]);
  t.strictSame(
    addressKeys(makeService(balancerSpec, [{ ip: '127.160.0.1', ipMode: 'Proxy' }, { ip: '192.0.2.1' }, {}])),
    ['127.0.0.1:30080'],
  );
  // Cluster DNS has one port number for both protocols.
  const dnsPorts = (['UDP', 'TCP', 'SCTP'] as const).map((protocol) => ({
    port: 53,
    nodePort: 30_053,
    protocol,
  }));
  t.strictSame(addressKeys(makeService({ type: 'LoadBalancer', ports: dnsPorts }, [{ ip: '127.160.0.1' }])), [
    '127.0.0.1:30053/UDP',
    '127.160.0.1:53/UDP',
    '127.0.0.1:30053',
    '127.160.0.1:53',
  ]);
});

const listenOnFreePort = (server: Server): Promise<number> =>
  new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });

const readUntilClose = (socket: Socket): Promise<string> =>
  new Promise((resolve) => {
    let receivedText = '';
    socket.on('data', (chunk: Buffer) => {
      receivedText += chunk.toString('utf8');
    });
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(`${error.code}`));
    socket.on('close', () => resolve(receivedText));
  });

t.test('a client that closes its sending side first receives the whole response', async (t) => {
  // Responds with the length of everything that it received.
  const target = createServer({ allowHalfOpen: true }, (socket) => {
    let byteCount = 0;
    socket.on('data', (chunk: Buffer) => {
      byteCount += chunk.length;
    });
    socket.on('end', () => void socket.end(`${byteCount}`));
  });
  const port = await listenOnFreePort(target);
  // Like a server that is received over IPC, this server starts without allowHalfOpen.
  const hostSocket = createServer();
  const stopForwarding = forwardHostSocket(world, hostSocket, { host: '127.0.0.1', port });
  const client = connect({
    port: await listenOnFreePort(hostSocket),
    host: '127.0.0.1',
    allowHalfOpen: true,
  });
  client.end(Buffer.alloc(3_000_000));
  t.equal(await readUntilClose(client), '3000000');
  target.close();
  const refusedClient = connect({ port: listeningPort(hostSocket), host: '127.0.0.1' });
  t.equal(
    await readUntilClose(refusedClient),
    'ECONNRESET',
    'the client is reset if the target is not listening',
  );
  stopForwarding();
});

t.test('a connection outlives its published port', async (t) => {
  const target = createServer((socket) => socket.pipe(socket));
  t.teardown(() => target.close());
  const hostSocket = createServer();
  const stopForwarding = forwardHostSocket(world, hostSocket, {
    host: '127.0.0.1',
    port: await listenOnFreePort(target),
  });
  const client = connect({ port: await listenOnFreePort(hostSocket), host: '127.0.0.1' });
  await once(target, 'connection');
  stopForwarding();
  t.equal(await readUntilClose(client.end('still open')), 'still open');
});

t.test('datagrams are forwarded, and each client gets its own responses', async (t) => {
  const bindUdp = async () => {
    const socket = createSocket('udp4');
    await new Promise<void>((resolve) => void socket.bind(0, '127.0.0.1', resolve));
    return socket;
  };
  const [target, hostSocket] = [await bindUdp(), await bindUdp()];
  target.on('message', (data, { port }) => target.send(`${data}!`, port, '127.0.0.1'));
  const { port } = hostSocket.address();
  const stopForwarding = forwardHostSocket(world, hostSocket, {
    host: '127.0.0.1',
    port: target.address().port,
  });
  const clients = await Promise.all(['a', 'b'].map(bindUdp));
  const responses = clients.map(async (client, at) => {
    const response = once(client, 'message');
    client.send(`client ${at}`, port, '127.0.0.1');
    return String((await response)[0]);
  });
  t.strictSame(await Promise.all(responses), ['client 0!', 'client 1!']);
  const closeEvent = once(hostSocket, 'close');
  stopForwarding();
  await closeEvent;
  for (const socket of [target, ...clients]) socket.close();
});

t.test(
  'the egress socket opens connections with CONNECT, checks host ports, and rejects other requests',
  async (t) => {
    // The path of a socket is limited to 107 bytes.
    const directory = mkdtempSync(join(tmpdir(), 'kubelab-'));
    t.teardown(() => rmSync(directory, { recursive: true, force: true }));
    const path = join(directory, 'egress');
    const egress = await serveEgress(path, ['127.96.0.0/16']);
    t.equal(statSync(path).mode & 0o777, 0o600, 'only the owner can open the socket');
    const target = createServer({ allowHalfOpen: true }, (socket) => void socket.pipe(socket));
    const port = await listenOnFreePort(target);
    const sendRequest = (text: string) => {
      const client = connect({ path, allowHalfOpen: true });
      client.end(text);
      return readUntilClose(client);
    };
    const connectResponse = await sendRequest(`CONNECT 127.0.0.1:${port} HTTP/1.1\r\nhost: x\r\n\r\nhello`);
    t.match(connectResponse, /^HTTP\/1.1 200 .*\r\n\r\nhello$/);
    t.match(
      await sendRequest(`GET http://127.0.0.1:${port}/ HTTP/1.1\r\nhost: x\r\n\r\n`),
      /^HTTP\/1.1 405 /,
    );
    t.match(await sendRequest('CONNECT 127.0.0.1 HTTP/1.1\r\nhost: x\r\n\r\n'), /^HTTP\/1.1 400 /);
    t.match(await sendRequest('no HTTP at all\r\n\r\n'), /^HTTP\/1.1 400 /);
    t.match(
      await sendRequest(`CONNECT x:1 HTTP/1.1\r\nhost: ${'x'.repeat(9_000)}\r\n\r\n`),
      /^HTTP\/1.1 431 /,
    );
    t.match(
      await sendRequest('CONNECT 127.96.0.7:5000 HTTP/1.1\r\nhost: x\r\n\r\n'),
      /^HTTP\/1.1 502 EHOSTUNREACH/,
    );
    const tryHostPort = createRemotePortCheck(path);
    t.equal(await tryHostPort('127.0.0.1', port, 'TCP'), 'inUse');
    t.equal(await tryHostPort('127.0.0.2', port, 'TCP'), undefined);
    await t.rejects(tryHostPort('0.0.0.0', port, 'TCP'), /only CONNECT and GET/);
    await new Promise((resolve) => target.close(resolve));
    t.match(
      await sendRequest(`CONNECT 127.0.0.1:${port} HTTP/1.1\r\nhost: x\r\n\r\n`),
      /^HTTP\/1.1 502 ECONNREFUSED/,
    );
    await egress.close();
    t.notOk(existsSync(path));
    t.strictSame(parseAuthority('[2001:db8::1]:443'), { host: '2001:db8::1', port: 443 });
    for (const invalidAuthority of ['x', 'x:0', 'x:65536', 'a b:1', 'x:1/path', ''])
      t.equal(parseAuthority(invalidAuthority), undefined, invalidAuthority);
  },
);

t.test('the egress socket carries datagrams, and disconnects when the target refuses them', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-'));
  const egress = await serveEgress(join(directory, 'egress'));
  t.teardown(async () => {
    await egress.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const target = createSocket('udp4').bind(0, '127.0.0.1');
  await once(target, 'listening');
  target.on('message', (message, { port, address }) => target.send(`${message}!`, port, address));
  const client = connect(join(directory, 'egress'));
  let receivedText = '';
  client.on('data', (data) => {
    receivedText += String(data);
  });
  client.write(
    `CONNECT 127.0.0.1:${target.address().port} HTTP/1.1\r\nKubelab-Protocol: UDP\r\n\r\n\0\x01a\0\x02b`,
  );
  // Each datagram has a two-byte length prefix. The second datagram, 'bc', is split across two writes.
  while (!receivedText.includes('a!')) await once(client, 'data');
  client.write('c');
  while (!receivedText.includes('bc!')) await once(client, 'data');
  t.equal(receivedText, 'HTTP/1.1 200 Connection established\r\n\r\n\0\x02a!\0\x03bc!');
  await new Promise<void>((resolve) => target.close(resolve));
  client.write('\0\x01d');
  await once(client, 'close');
});

t.test('the egress proxy and published ports survive running out of file descriptors', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const servers: Server[] = [];
  const { listen } = Server.prototype;
  t.teardown(() => Reflect.set(Server.prototype, 'listen', listen));
  Reflect.set(Server.prototype, 'listen', function (this: Server, ...args: Parameters<typeof listen>) {
    servers.push(this);
    return listen.apply(this, args);
  });
  const egress = await serveEgress(join(directory, 'egress'));
  const publishedServer = createServer();
  const port = await listenOnFreePort(publishedServer);
  const stopForwarding = forwardHostSocket(world, publishedServer, { host: '127.0.0.1', port });
  t.equal(servers.length, 2);
  // Node.js emits an error for each failed accept(2). Emit two, to check that the handler stays installed.
  for (const _ of [1, 2])
    for (const server of servers)
      t.ok(server.emit('error', Object.assign(new Error('accept EMFILE'), { code: 'EMFILE' })));
  stopForwarding();
  await egress.close();
});

t.test('a client that fails during a half-close leaks no socket', async (t) => {
  const backend = createServer({ allowHalfOpen: true }, (socket) =>
    socket.on('error', () => undefined).pause(),
  );
  const frontend = createServer({ allowHalfOpen: true });
  const [backendPort, frontendPort] = [await listenOnFreePort(backend), await listenOnFreePort(frontend)];
  t.teardown(() => [backend, frontend].map((server) => server.close()));
  const server = connect({ port: backendPort, host: '127.0.0.1', allowHalfOpen: true });
  const caller = connect({ port: frontendPort, host: '127.0.0.1', allowHalfOpen: true });
  const [client] = (await once(frontend, 'connection')) as [Socket];
  joinSockets(client, server);
  const closeEvent = once(server, 'close');
  server.end(); // A shutdown is pending, so the system refuses to reset the connection.
  client.emit('error', new Error('read ECONNRESET'));
  await closeEvent;
  t.ok(server.destroyed);
  client.destroy();
  caller.destroy();
});
