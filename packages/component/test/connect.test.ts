import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttps } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { componentCertificates, ensurePki } from '@kubelab/pki';
import { loadTls } from '@kubelab/pki/load';
import { createRealWorld, type TlsMaterial } from '@kubelab/world';
import t from 'tap';

const world = createRealWorld({ host: 'scheduler-0' });
/** The fixed GUID from which a WebSocket server computes its accept key (RFC 6455, section 1.3). */
const webSocketGuid = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const directory = mkdtempSync(join(tmpdir(), 'kubelab-connect-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

async function loadCredentials(name: string): Promise<TlsMaterial> {
  const componentCounts = { etcdMembers: 1, apiservers: 1, electedInstances: 1, nodes: 1 };
  const certificateRequests = componentCertificates({
    ...componentCounts,
    addressesOf: () => [],
    kubernetesServiceAddress: '10.96.0.1',
  });
  await ensurePki(world, directory, certificateRequests);
  return loadTls(world, {
    caFile: join(directory, 'ca.crt'),
    certFile: join(directory, `${name}.crt`),
    keyFile: join(directory, `${name}.key`),
  });
}

/**
 * Accepts WebSockets and closes them. `sessionResumptions` records for each one whether it resumed a TLS
 * session.
 */
async function startWebSocketServer(tls: TlsMaterial) {
  const sessionResumptions: boolean[] = [];
  const server = createHttps({
    ca: tls.caPem,
    cert: tls.certPem,
    key: tls.keyPem,
    requestCert: true,
    rejectUnauthorized: true,
  });
  server.on('secureConnection', (socket) => void sessionResumptions.push(socket.isSessionReused()));
  server.on('upgrade', ({ headers }, socket) => {
    const acceptKey = createHash('sha1')
      .update(`${headers['sec-websocket-key']}${webSocketGuid}`)
      .digest('base64');
    const protocol = headers['sec-websocket-protocol'];
    socket.end(
      `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${acceptKey}\r\nSec-WebSocket-Protocol: ${protocol}\r\n\r\n`,
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, sessionResumptions, port: (server.address() as AddressInfo).port };
}

t.test('a second connection resumes the TLS session', async (t) => {
  const { server, sessionResumptions, port } = await startWebSocketServer(
    await loadCredentials('apiserver-0'),
  );
  t.teardown(() => server.close());
  const tls = await loadCredentials('scheduler-0');
  const connectAndGetPeer = async (material: TlsMaterial) => {
    const address = { host: '127.0.0.1', port };
    const connection = await world.network.connect({
      address,
      tls: material,
      messageBytesMax: 1_000,
      timeoutMs: 5_000,
    });
    connection.close(1000, 'done');
    return connection.peer.commonName;
  };
  const firstPeerName = await connectAndGetPeer(tls);
  t.equal(await connectAndGetPeer(tls), firstPeerName, 'a resumed session reports the same peer name');
  await connectAndGetPeer({ ...tls });
  t.strictSame(
    sessionResumptions,
    [false, true, false],
    'a different credentials object starts a new session',
  );
});

t.test('a failed connection attempt has the error code timeout, aborted, tls or refused', async (t) => {
  const tls = await loadCredentials('scheduler-0');
  const acceptedSockets: Socket[] = [];
  const unresponsiveServer = createServer((socket) => void acceptedSockets.push(socket)).listen(
    0,
    '127.0.0.1',
  );
  await once(unresponsiveServer, 'listening');
  const port = (unresponsiveServer.address() as AddressInfo).port;
  const tryConnect = (signal?: AbortSignal, material = tls) =>
    world.network.connect({
      address: { host: '127.0.0.1', port },
      tls: material,
      messageBytesMax: 1_000,
      timeoutMs: 200,
      signal,
    });
  await t.rejects(tryConnect(), { code: 'timeout' });
  await t.rejects(tryConnect(AbortSignal.abort()), { code: 'aborted' });
  const controller = new AbortController();
  const pendingAttempt = tryConnect(controller.signal);
  controller.abort();
  await t.rejects(pendingAttempt, { code: 'aborted' });
  const nextConnection = once(unresponsiveServer, 'connection');
  await t.rejects(tryConnect(undefined, { ...tls, keyPem: 'damaged' }), { code: 'tls' });
  const [abandonedSocket]: Socket[] = await nextConnection;
  if (abandonedSocket !== undefined) await once(abandonedSocket.resume(), 'close');
  for (const socket of acceptedSockets) socket.destroy();
  unresponsiveServer.close();
  await once(unresponsiveServer, 'close');
  await t.rejects(tryConnect(), { code: 'refused' });
});
