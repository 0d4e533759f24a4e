import { statusErrors } from '@kubelab/api';
import { noBytes, type StreamHandler, serveWire, type UnaryHandler, WireError } from '@kubelab/wire';
import t from 'tap';
import { connectCluster } from '../src/connect.js';
import { mayHaveHappened } from '../src/wire-transport.js';
import { readAll, simulatedHost, textOf } from './support.js';

const get = { method: 'GET', path: '/api' } as const;
const message = (text: string) => ({ head: { code: 200 }, payload: Buffer.from(text) });
const sending =
  (texts: string[], error?: WireError): StreamHandler =>
  (stream) => {
    for (const text of texts) stream.send(message(text));
    if (error === undefined) stream.end();
    else stream.fail(error);
  };

/**
 * Starts a simulated apiserver with the given handlers, and connects a transport to it. The default stream
 * handler sends "large" in two chunks.
 */
async function connectToFakeServer(unary: UnaryHandler, stream = sending(['lar', 'ge'])) {
  const host = simulatedHost();
  const { tls, simulation, finish } = host;
  const address = { host: 'server', port: 1 };
  const services = [{ unary: { 'api.request': unary }, stream: { 'api.stream': stream } }];
  await finish(serveWire(simulatedHost('server', simulation), { address, tls, services }));
  const { transport } = await connectCluster(host, { addresses: [address], tls, kubeconfig: undefined });
  return { transport, ...host };
}

t.test('requests and responses arrive unchanged, except for undefined query parameters', async (t) => {
  const { transport, finish } = await connectToFakeServer(({ head, payload }) => {
    t.strictSame(head, { method: 'PUT', path: '/api', query: { a: '1' }, headers: {} });
    return { head: { code: 201, headers: { age: 3 } }, payload };
  });
  const query = { a: '1', b: undefined };
  const { body, ...head } = await finish(
    transport.request({ ...get, method: 'PUT', query, body: Buffer.from('x') }),
  );
  t.strictSame([head, textOf(body)], [{ code: 201, headers: { age: '3' } }, 'x']);
});

t.test('reads are retried, and writes only if they were certainly not executed', async (t) => {
  // The first call fails with the row's error. The expected outcome is the body of the retry ("second"), the
  // body read as a stream ("large"), or the status code and whether the request may have been executed.
  for (const [method, code, options, expected] of [
    ['GET', 'unavailable', { mayHaveExecuted: true }, 'second'],
    ['POST', 'unavailable', { mayHaveExecuted: true }, '503 true'],
    ['POST', 'unavailable', { retryable: true }, 'second'],
    ['GET', 'internal', {}, '503 true'],
    ['GET', 'deadlineExceeded', {}, '504 true'],
    ['GET', 'resourceExhausted', { mayHaveExecuted: true }, 'large'],
    ['GET', 'resourceExhausted', { retryable: true }, 'second'],
    ['POST', 'resourceExhausted', { mayHaveExecuted: true }, '429 true'],
  ] as const) {
    let callCount = 0;
    const { transport, finish } = await connectToFakeServer(() => {
      callCount += 1;
      if (callCount === 1) throw new WireError(code, 'failed', options);
      return message('second');
    });
    const outcome = transport.request({ ...get, method }).then(
      ({ body }) => textOf(body),
      (error) => `${error.code} ${mayHaveHappened(error)}`,
    );
    t.equal(await finish(outcome), expected, `${method} ${code}`);
  }
  t.strictSame([statusErrors.timeout(''), statusErrors.internal('')].map(mayHaveHappened), [true, false]);
});

t.test('retries are 100 ms apart, and end before the deadline', async (t) => {
  let callCount = 0;
  const { transport, finish } = await connectToFakeServer(() => {
    callCount += 1;
    throw new WireError('unavailable', 'starting', { retryable: true });
  });
  const error = await finish(transport.request({ deadlineMs: 390, ...get })).catch((error) => error);
  t.strictSame([callCount, error.code, mayHaveHappened(error)], [4, 503, false]);
});

t.test('an unanswered request times out at its deadline', async (t) => {
  const { transport, finish, advanceTime, simulation } = await connectToFakeServer(() => new Promise(() => {}));
  await advanceTime(1_000);
  await t.rejects(finish(transport.request({ deadlineMs: 2_000, ...get })), { code: 504 });
  t.equal(Math.round(simulation.nowMs / 1000), 3);
});

t.test('a response without a code is an ApiError', async (t) => {
  for (const head of [null, 5, {}]) {
    const { transport, finish } = await connectToFakeServer(() => ({ head, payload: noBytes }));
    await t.rejects(finish(transport.request(get)), { code: 500 });
  }
});

t.test('a stream yields its chunks, and throws an ApiError if it fails', async (t) => {
  const readStream = async (handler: StreamHandler) => {
    const { transport, finish } = await connectToFakeServer(() => message(''), handler);
    return finish(readAll(transport.stream(get)));
  };
  t.strictSame(await readStream(sending(['', 'a', 'b'])), ['a', 'b']);
  const error = new WireError('unavailable', 'stopping');
  for (const handler of [sending([]), sending([], error), sending(['a'], error)])
    await t.rejects(readStream(handler), { code: 503 });
});
