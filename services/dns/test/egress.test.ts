import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRealWorld } from '@kubelab/world';
import { decode, encode } from 'dns-packet';
import t from 'tap';
import { NetworkUpstreamClient } from '../src/forward/upstream-client.adapter.js';
import { type Query, readQuery } from '../src/wire/query.js';
import { startUpstream } from './upstream.js';

const world = createRealWorld({ host: 'dns-test' });

function buildQuery(name: string): Query {
  const request = readQuery(encode({ type: 'query', id: 1, questions: [{ type: 'A', name }] }));
  if (request?.kind !== 'query') throw new Error('no query');
  return request.query;
}

t.test('with an egress socket, upstream queries go through that socket', async (t) => {
  const upstream = await startUpstream(t, { 'example.com': '192.0.2.7' });
  // The socket is created in the system's temporary directory, because tap's test directory may exceed the
  // length limit of a socket path.
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-egress-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const socketPath = join(folder, 'egress');
  const connectRequests: string[] = [];
  // A fake egress proxy: an HTTP CONNECT server on a Unix socket that only allows 127.0.0.1.
  const proxy = createServer();
  proxy.on('connect', ({ url = '', headers }, client) => {
    connectRequests.push(`${url} ${headers['kubelab-protocol'] ?? 'TCP'}`);
    const [host, port] = url.split(':');
    if (host !== '127.0.0.1') {
      client.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
      return;
    }
    const upstreamSocket = connect({ host, port: Number(port) }, () =>
      client.write('HTTP/1.1 200 OK\r\n\r\n'),
    );
    upstreamSocket.pipe(client).pipe(upstreamSocket);
    upstreamSocket.on('error', () => client.destroy());
    client.on('error', () => upstreamSocket.destroy());
  });
  await new Promise<void>((resolve) => proxy.listen(socketPath, resolve));
  t.teardown(() => proxy.close());
  const upstreamClient = new NetworkUpstreamClient(world, { egressSocket: socketPath });
  const answer = await upstreamClient.query(upstream.address, buildQuery('example.com'), 'udp');
  t.match(decode(answer.message).answers, [{ data: '192.0.2.7' }]);
  await upstreamClient.query(upstream.address, buildQuery('example.com'), 'tcp');
  t.strictSame(connectRequests, [
    `127.0.0.1:${upstream.address.port} UDP`,
    `127.0.0.1:${upstream.address.port} TCP`,
  ]);
  const refusedQuery = upstreamClient.query(
    { host: '192.0.2.1', port: 53 },
    buildQuery('example.com'),
    'udp',
  );
  await t.rejects(refusedQuery, /refused 192\.0\.2\.1: HTTP\/1\.1 502/);
});
