import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import t from 'tap';
import {
  encodeHeaderValue,
  headersDeadline,
  parseRequestUrl,
  serveHttpSafely,
  truncateCloseReason,
} from '../src/index.js';

/** Sends `lines` as a request and resolves to the whole response. */
async function sendRawRequest(port: number, lines: readonly string[]): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port });
  socket.write(`${lines.join('\r\n')}\r\n\r\n`);
  const responseChunks: string[] = [];
  socket.on('data', (part) => responseChunks.push(String(part)));
  await once(socket, 'close');
  return responseChunks.join('');
}

const upgradeRequest = (path: string) => [
  `GET ${path} HTTP/1.1`,
  'host: a',
  'connection: upgrade',
  'upgrade: websocket',
];
const plainRequest = (path: string) => [`GET ${path} HTTP/1.1`, 'host: a', 'connection: close'];

t.test('an error in a handler affects only its own client', async (t) => {
  const reportedErrors: string[] = [];
  const failRequest = ({ url }: IncomingMessage): Promise<void> => {
    if (url === '/late') return Promise.reject(new Error('late'));
    throw new Error('at once');
  };
  const server = createServer();
  serveHttpSafely(server, {
    request: (request, response) => {
      if (request.url === '/begun') response.writeHead(200).write('x');
      return failRequest(request);
    },
    upgrade: (request, socket) => {
      if (request.url === '/begun') socket.write('HTTP/1.1 101 Switching Protocols\r\n\r\n');
      return failRequest(request);
    },
    onError: (error) => reportedErrors.push(String(error)),
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  for (const path of ['/', '/late']) {
    t.match(await sendRawRequest(port, plainRequest(path)), /^HTTP\/1.1 400 /, path);
    t.match(await sendRawRequest(port, upgradeRequest(path)), /^HTTP\/1.1 400 /, `upgrade of ${path}`);
  }
  t.notMatch(
    await sendRawRequest(port, plainRequest('/begun')),
    /400/,
    'a response that has begun is cut off',
  );
  t.notMatch(await sendRawRequest(port, upgradeRequest('/begun')), /400/);
  t.equal(reportedErrors.length, 6, 'each failure is reported');
  t.match(await sendRawRequest(port, ['no request']), /^HTTP\/1.1 400 /);
  // `sendRawRequest` rejects if the connection is reset.
  t.match(
    await sendRawRequest(port, plainRequest(`/${'x'.repeat(8 * 2 ** 20)}`)),
    /^HTTP\/1.1 431 /,
    'a long URL',
  );
});

t.test('unfinished headers close the connection without waiting for the default check of 30 s', async (t) => {
  const server = createServer(headersDeadline(100));
  t.teardown(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('GET / HTTP/1.1\r\n');
  const [response] = await once(socket, 'data', { signal: AbortSignal.timeout(20_000) });
  socket.destroy();
  t.match(String(response), /^HTTP\/1.1 408 /);
});

t.test('unusual request targets are parsed as paths', async (t) => {
  const cases = {
    '//': '//',
    '//evil.example/api': '//evil.example/api',
    '/a?b=//': '/a',
    'http://x/api': '/api',
  };
  for (const [url, path] of Object.entries(cases)) t.equal(parseRequestUrl({ url }).pathname, path, url);
  t.throws(() => parseRequestUrl({ url: '*' }), TypeError);
});

t.test('header values are encoded as UTF-8, and close reasons are cut between characters', async (t) => {
  t.equal(Buffer.from(encodeHeaderValue('Zoë 漢'), 'latin1').toString(), 'Zoë 漢');
  t.equal(truncateCloseReason('short'), 'short');
  // A WebSocket close reason holds 123 bytes, and each of these characters takes 3.
  t.equal(truncateCloseReason('漢'.repeat(100)), '漢'.repeat(41));
});
