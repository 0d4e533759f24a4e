import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { Duplex, Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { pipeBody } from '../../src/streaming/pipe-body.adapter.js';
import { DialingAgent } from '../../src/webhook/dialing-agent.adapter.js';

t.test('piping a body under backpressure does not leak event listeners', async (t) => {
  let receivedBytes = 0;
  let peakListenerCount = 0;
  const slowDestination = new Writable({
    highWaterMark: 1,
    write(chunk: Uint8Array, _encoding, done) {
      receivedBytes += chunk.byteLength;
      peakListenerCount = Math.max(peakListenerCount, this.listenerCount('close'));
      setImmediate(done);
    },
  });
  async function* body() {
    for (let part = 0; part < 50; part += 1) yield new Uint8Array(10);
  }
  await pipeBody(body(), slowDestination);
  t.equal(receivedBytes, 500);
  t.ok(peakListenerCount < 5, `${peakListenerCount} listeners`);
});

t.test(
  'a body continues if its first chunk fills the buffer of the request but not of its socket',
  async (t) => {
    let sentBytes = 0;
    const socket = new Duplex({
      writableHighWaterMark: 2 ** 20,
      read: () => {},
      write: (chunk, _encoding, done) => {
        sentBytes += chunk.length;
        setImmediate(done);
      },
    });
    const request = httpRequest({ method: 'PUT', createConnection: () => socket });
    const body = async function* () {
      for (let count = 0; count < 3; count += 1) yield Buffer.alloc(100_000);
    };
    await Promise.all([pipeBody(body(), request), once(request, 'finish')]);
    t.ok(sentBytes > 300_000);
  },
);

async function startEchoServer(t: Test) {
  const server = createServer(async (request, response) => response.end(`got ${await text(request)}`));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close().closeAllConnections());
  return { server, port: (server.address() as AddressInfo).port };
}

for (const method of ['DELETE', 'GET', 'POST'])
  t.test(`the streamed body of a ${method} request reaches the server`, async (t) => {
    const { port } = await startEchoServer(t);
    const request = httpRequest({ host: '127.0.0.1', port, method });
    void pipeBody(Readable.from([Buffer.from('{"dryRun":'), Buffer.from('["All"]}')]), request);
    const [response] = await once(request, 'response');
    t.equal(await text(response), 'got {"dryRun":["All"]}');
  });

t.test('a half-open connection is not used again after the server has closed it', async (t) => {
  const { server, port } = await startEchoServer(t);
  const sockets: Socket[] = [];
  const agent = new DialingAgent(async () => {
    const socket = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    sockets.push(socket);
    return socket;
  });
  t.teardown(() => agent.destroy());
  const get = async () => text((await once(httpRequest({ agent }).end(), 'response'))[0]);
  await get();
  server.closeIdleConnections();
  await once(sockets[0] as Socket, 'end');
  t.equal(await get(), 'got ');
  t.equal(sockets.length, 2);
});
