import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { Duplex, Writable } from 'node:stream';
import t from 'tap';
import { pipeBody } from '../../src/streaming/pipe-body.js';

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
