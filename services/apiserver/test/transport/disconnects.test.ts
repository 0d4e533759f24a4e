// `abortOnDisconnect` aborts a request's signal if the client disconnects early. It reuses unused signals,
// because creating them is expensive.

import { EventEmitter } from 'node:events';
import fc from 'fast-check';
import t from 'tap';
import { abortOnDisconnect } from '../../src/transport/disconnects.adapter.js';

function startRequest(connection: object, writableFinished: boolean) {
  const response = Object.assign(new EventEmitter(), { writableFinished });
  return { signal: abortOnDisconnect(connection, response).signal, close: () => response.emit('close') };
}

t.test('only consecutive requests of a connection share a signal', async (t) => {
  const connection = {};
  const firstRequest = startRequest(connection, true);
  firstRequest.close();
  t.not(startRequest({}, true).signal, firstRequest.signal);
  t.equal(startRequest(connection, true).signal, firstRequest.signal);
  t.not(
    startRequest(connection, true).signal,
    firstRequest.signal,
    'a pipelined request gets a separate signal',
  );
});

t.test('an abort listener is called if and only if its response closes before it is complete', async (t) => {
  const connection = {};
  const arbitraryRequest = fc.record({ listens: fc.boolean(), isComplete: fc.boolean() });
  const requests = fc.sample(arbitraryRequest, { seed: 1, numRuns: 200 });
  const abortedIndexes: number[] = [];
  for (const [index, { listens, isComplete }] of requests.entries()) {
    const { signal, close } = startRequest(connection, isComplete);
    if (listens) signal.addEventListener('abort', () => abortedIndexes.push(index));
    close();
  }
  t.strictSame(
    abortedIndexes,
    requests.flatMap(({ listens, isComplete }, index) => (listens && !isComplete ? [index] : [])),
  );
});
