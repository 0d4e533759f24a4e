import { Writable } from 'node:stream';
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
