import { once } from 'node:events';
import { createServer } from 'node:http';
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2';
import { Agent, type RequestOptions, request } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { Readable } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { BodyMemory } from '../../src/request/body-memory.js';
import { readBody } from '../../src/transport/exchange.adapter.js';
import { OpenStreams } from '../../src/transport/open-streams.js';
import { startReadyServer } from '../harness.js';

/**
 * Tests the HTTP/2 server as Go clients use it: all requests and watches of a client share one connection.
 */
async function sendRequest(
  client: ClientHttp2Session,
  headers: OutgoingHttpHeaders,
  body?: string,
): Promise<{ readonly head: Record<string, unknown>; readonly bytes: Buffer }> {
  const stream = client.request(headers, { endStream: body === undefined });
  if (body !== undefined) stream.end(body);
  const [head] = await once(stream, 'response');
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return { head, bytes: Buffer.concat(chunks) };
}

/** Sends one request and returns the types of the frames of its response (RFC 9113, 6). */
async function fetchFrameTypes(socket: Socket, path: string, etag: string): Promise<number[]> {
  const encodeFrame = (type: number, flags: number, stream: number, body: Buffer) =>
    Buffer.concat([Buffer.from([0, 0, body.length, type, flags, 0, 0, 0, stream]), body]);
  const encodeString = (value: string) => Buffer.concat([Buffer.from([value.length]), Buffer.from(value)]);
  // GET, https, path, host, and If-None-Match, by their numbers in the static table (RFC 7541, appendix A).
  const pseudoHeaders = [
    Buffer.from([0x82, 0x87, 0x04]),
    encodeString(path),
    Buffer.from([0x01]),
    encodeString('server'),
  ];
  const headers = [...pseudoHeaders, Buffer.from([0x0f, 0x1a]), encodeString(etag)];
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  // Send SETTINGS (type 4), then HEADERS (type 1) with END_STREAM and END_HEADERS (flags 5) on stream 1.
  socket.write(
    Buffer.concat([encodeFrame(4, 0, 0, Buffer.alloc(0)), encodeFrame(1, 5, 1, Buffer.concat(headers))]),
  );
  await new Promise((resolve) => setTimeout(resolve, 500));
  socket.destroy();
  const receivedBytes = Buffer.concat(chunks);
  // Each frame has a 9-byte header: length (3 bytes), type, flags and stream ID (4 bytes).
  const types: number[] = [];
  for (let index = 0; index + 9 <= receivedBytes.length; index += 9 + receivedBytes.readUIntBE(index, 3))
    if (receivedBytes.readUInt32BE(index + 5) === 1) types.push(receivedBytes[index + 3] ?? 0);
  return types;
}

t.test('HTTP/2', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { admin } = server.identities;
  const url = `https://127.0.0.1:${server.apiserver.secureAddress.port}`;
  const client = connect(url, { ca: server.caPem, cert: admin?.certPem, key: admin?.keyPem });
  t.teardown(() => client.destroy());
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  const createConfigMap = (name: string, data: object = {}) =>
    sendRequest(
      client,
      { ':method': 'POST', ':path': configMapsPath, 'content-type': 'application/json' },
      JSON.stringify({ metadata: { name }, data }),
    );

  t.test('100 concurrent requests succeed', async (t) => {
    const responses = await Promise.all(
      Array.from({ length: 100 }, (_, index) => createConfigMap(`many-${index}`)),
    );
    t.strictSame(new Set(responses.map(({ head }) => head[':status'])), new Set([201]));
    const { head, bytes } = await sendRequest(client, { ':path': configMapsPath });
    t.match(head, { ':status': 200, 'content-type': 'application/json', 'content-length': bytes.length });
    const list: { items: unknown[] } = JSON.parse(bytes.toString());
    t.ok(list.items.length >= 100);
  });

  t.test('a watch shares its connection with other requests', async (t) => {
    const watch = client.request({ ':path': `${configMapsPath}?watch=1&fieldSelector=metadata.name%3Dseen` });
    await once(watch, 'response');
    t.equal((await createConfigMap('seen')).head[':status'], 201);
    const [event] = await once(watch, 'data');
    t.match(JSON.parse(event), { type: 'ADDED', object: { metadata: { name: 'seen' } } });
    watch.close();
    await once(watch, 'close');
  });

  t.test('the server handles HEAD, unknown methods, unread bodies and large responses', async (t) => {
    const head = await sendRequest(client, { ':method': 'HEAD', ':path': configMapsPath });
    t.strictSame([head.head[':status'], head.bytes.length], [200, 0]);
    t.equal((await sendRequest(client, { ':method': 'TRACE', ':path': '/version' })).head[':status'], 405);
    const { etag } = (await sendRequest(client, { ':path': '/openapi/v2' })).head;
    const notModified = await sendRequest(client, { ':path': '/openapi/v2', 'if-none-match': String(etag) });
    t.strictSame([notModified.head[':status'], notModified.bytes.length], [304, 0]);
    // Go's clients treat an empty response as failed if a reset (type 3) follows its headers (type 1).
    const tls = { ca: server.caPem, cert: admin?.certPem, key: admin?.keyPem, ALPNProtocols: ['h2'] };
    const socket = connectTls({ host: '127.0.0.1', port: Number(new URL(url).port), ...tls });
    t.strictSame(await fetchFrameTypes(socket, '/openapi/v2', String(etag)), [1]);
    const unknownPathRequest = { ':method': 'POST', ':path': '/nothing' };
    t.equal((await sendRequest(client, unknownPathRequest, 'x'.repeat(500_000))).head[':status'], 404);
    await createConfigMap('large', { text: 'x'.repeat(500_000) });
    const gzipResponse = await sendRequest(client, {
      ':path': `${configMapsPath}/large`,
      'accept-encoding': 'gzip',
    });
    t.equal(gzipResponse.head['content-encoding'], 'gzip');
    t.match(JSON.parse(gunzipSync(gzipResponse.bytes).toString()), { metadata: { name: 'large' } });
  });

  t.test('the server accepts Expect: 100-continue, and requests with many headers', async (t) => {
    const headers = { ':method': 'POST', ':path': configMapsPath, 'content-type': 'application/json' };
    const stream = client.request({ ...headers, expect: '100-continue' });
    const pendingResponse = once(stream, 'response');
    await once(stream, 'continue');
    stream.end(JSON.stringify({ metadata: { name: 'late' } }));
    const [responseHeaders] = await pendingResponse;
    t.equal(responseHeaders[':status'], 201);
    const manyHeaders = Object.fromEntries(Array.from({ length: 500 }, (_, index) => [`x-${index}`, 'a']));
    t.equal((await sendRequest(client, { ':path': '/version', ...manyHeaders })).head[':status'], 200);
  });

  t.test('the proxy forwards repeated headers, and reports a truncated response', async (t) => {
    const backend = createServer((request, response) => {
      if (request.url === '/broken') {
        response.write('a part', () => response.destroy());
        return;
      }
      const repeatHeader = (name: string, first: string, second: string) => [name, first, name, second];
      const options = repeatHeader('x-content-type-options', 'nosniff', 'nosniff');
      response.writeHead(200, [...options, ...repeatHeader('set-cookie', 'a=1', 'b=2')]).end();
    });
    backend.listen(0, '127.0.0.1');
    await once(backend, 'listening');
    t.teardown(() => backend.close());
    const { port } = backend.address() as AddressInfo;
    await server.call('POST', '/api/v1/nodes', { body: { metadata: { name: 'near' } } });
    const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }];
    const status = { addresses, daemonEndpoints: { kubeletEndpoint: { Port: 10250 } } };
    const mergePatchHeaders = { 'content-type': 'application/merge-patch+json' };
    await server.call('PATCH', '/api/v1/nodes/near/status', { body: { status }, headers: mergePatchHeaders });
    const { head } = await sendRequest(client, { ':path': `/api/v1/nodes/near:${port}/proxy/` });
    t.match(head, { ':status': 200, 'x-content-type-options': 'nosniff, nosniff' });
    t.strictSame(head['set-cookie'], ['a=1', 'b=2']);
    const truncatedRequest = sendRequest(client, { ':path': `/api/v1/nodes/near:${port}/proxy/broken` });
    await t.rejects(truncatedRequest, { code: 'ERR_HTTP2_STREAM_ERROR' }, 'a truncated response is an error');
  });

  t.test('authentication and impersonation', async (t) => {
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const reviewSelf = async (session: ClientHttp2Session, headers: OutgoingHttpHeaders) => {
      const allHeaders = { ':method': 'POST', ':path': path, 'content-type': 'application/json', ...headers };
      return JSON.parse((await sendRequest(session, allHeaders, '{}')).bytes.toString());
    };
    const selfReview = await reviewSelf(client, {});
    t.equal(selfReview.status.userInfo.username, 'kubernetes-admin');
    const groups = ['cn=admins,ou=groups', 'others'];
    const impersonatedReview = await reviewSelf(client, {
      'impersonate-user': 'jane',
      'impersonate-group': groups,
    });
    t.match(impersonatedReview.status.userInfo, {
      username: 'jane',
      groups: [...groups, 'system:authenticated'],
    });
    const anonymousSession = connect(url, { ca: server.caPem });
    t.teardown(() => anonymousSession.destroy());
    t.equal((await sendRequest(anonymousSession, { ':path': configMapsPath })).head[':status'], 403);
    const invalidTokenRequest = { ':path': configMapsPath, authorization: 'Bearer nonsense' };
    t.equal((await sendRequest(anonymousSession, invalidTokenRequest)).head[':status'], 401);
  });
});

t.test('a stopping server completes in-flight requests, and closes its watches', async (t) => {
  const server = await startReadyServer();
  const { admin } = server.identities;
  const url = `https://127.0.0.1:${server.apiserver.secureAddress.port}`;
  const tls = { ca: server.caPem, cert: admin?.certPem, key: admin?.keyPem };
  const client = connect(url, tls);
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  const jsonHeaders = { 'content-type': 'application/json' };
  const watch = client.request({ ':path': `${configMapsPath}?watch=1` });
  const http2Create = client.request({
    ':method': 'POST',
    ':path': configMapsPath,
    ...jsonHeaders,
    expect: '100-continue',
  });
  const agent = new Agent({ keepAlive: true });
  const http1Request = (path: string, options: RequestOptions) =>
    request(`${url}${path}`, { ...tls, agent, ...options });
  const http1Watch = http1Request(`${configMapsPath}?watch=1`, {});
  const http1Create = http1Request(configMapsPath, {
    method: 'POST',
    headers: { ...jsonHeaders, expect: '100-continue' },
  });
  http1Watch.end();
  http1Create.flushHeaders();
  const [[http1Events]] = await Promise.all([
    once(http1Watch, 'response'),
    once(watch, 'response'),
    once(http2Create, 'continue'),
    once(http1Create, 'continue'),
  ]);

  const goaway = once(client, 'goaway');
  const serverStopped = server.stop();
  t.strictSame(
    (await goaway).slice(0, 2),
    [0, 3],
    'GOAWAY has no error code, and names stream 3 as the last accepted stream',
  );
  await Promise.all(
    [watch, http1Events].map(async (stream) => {
      for await (const _ of stream);
    }),
  );
  t.equal(watch.rstCode, 0);
  const responses = Promise.all([once(http2Create, 'response'), once(http1Create, 'response')]);
  http2Create.end(JSON.stringify({ metadata: { name: 'a' } }));
  http1Create.end(JSON.stringify({ metadata: { name: 'b' } }));
  const [[head], [response]] = await responses;
  t.strictSame([head[':status'], response.statusCode], [201, 201]);
  http2Create.resume();
  response.resume();
  await serverStopped;
});

t.test('a stopping server closes watches and followed logs, but does not truncate downloads', async (t) => {
  const streams = new OpenStreams();
  async function* body() {}
  const response = { code: 200, headers: {}, body: body() };
  const logReply = { ...response, streamContent: 'bytes' } as const;
  const cases = [
    ['a watch', { ...response, streamContent: 'events' }, {}, true],
    ['a followed log', logReply, { follow: ['true'] }, true],
    ['a log', logReply, {}, false],
    ['a download from a pod', response, {}, false],
  ] as const;
  const requests = cases.map(([, reply, query]) => {
    const request = new AbortController();
    streams.add(request, reply, query);
    return request;
  });
  streams.abortAll();
  for (const [index, [name, , , isAborted]] of cases.entries())
    t.equal(requests[index]?.signal.aborted, isAborted, name);
});

t.test('a client that sends its body too slowly gets 504', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('apiserver-0');
  const bodyMemoryPool = new BodyMemory(100_000);
  const reservation = bodyMemoryPool.newReservation();
  async function* trickle() {
    for (;;) {
      yield Buffer.alloc(20_000);
      await world.timers.sleep(50_000);
    }
  }
  const rejectionCheck = t.rejects(readBody({ world }, Readable.from(trickle()), 1_000_000, reservation), {
    code: 504,
    message: 'Timeout: request did not complete within the allotted timeout',
  });
  await simulation.run({ untilMs: 300_000 });
  await rejectionCheck;
  t.doesNotThrow(
    () => bodyMemoryPool.newReservation().add(99_000),
    'a body that arrives after the timeout takes no memory',
  );
});
