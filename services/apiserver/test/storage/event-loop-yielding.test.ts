// Checks that decoding and encoding a large list yield to the event loop regularly, so that other requests
// are not blocked.

import { podKind } from '@kubelab/api';
import t from 'tap';
import { listReply } from '../../src/endpoints/list-body.js';
import { negotiateForm } from '../../src/endpoints/negotiate.js';
import { collectBody } from '../../src/request/body-streams.js';
import { bytesOf } from '../../src/storage/keys.js';
import { decodeAll } from '../../src/storage/stored-object.js';
import { TimeSlice } from '../../src/storage/time-slice.js';

const podCount = 1_000;
const storedPods = Array.from({ length: podCount }, (_, index) => ({
  key: bytesOf(`/registry/core/pods/default/p-${String(index).padStart(4, '0')}`),
  value: bytesOf(
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `p-${index}`, namespace: 'default', annotations: { long: 'x'.repeat(500) } },
      spec: { containers: [{ name: 'c', image: 'nginx:1' }] },
    }),
  ),
  createRevision: 1,
  modRevision: 2,
  version: 1,
  lease: 0n,
}));

/**
 * A clock that advances by 1 ms each time it is read, so the test does not depend on this machine's speed. A
 * turn is the time between two yields, and its length in ms counts the pieces of work done.
 */
function createCountingClock() {
  let nowMs = 0;
  let turnCount = 0;
  let longestTurnMs = 0;
  let turnStartMs = 0;
  return {
    turnCount: () => turnCount,
    longestTurnMs: () => longestTurnMs,
    monotonicMs: () => {
      nowMs += 1;
      return nowMs;
    },
    yieldToEventLoop: async () => {
      turnCount += 1;
      longestTurnMs = Math.max(longestTurnMs, nowMs - turnStartMs);
      turnStartMs = nowMs;
    },
  };
}

t.test('a large etcd range response is decoded in several event loop turns', async (t) => {
  const clock = createCountingClock();
  const { objects } = await decodeAll(podKind, storedPods, new TimeSlice(clock));
  t.equal(objects.length, podCount);
  t.ok(clock.turnCount() >= podCount / 10, `${clock.turnCount()} turns`);
  t.ok(clock.longestTurnMs() <= 10, `${clock.longestTurnMs()} pieces in one turn`);
});

t.test('a long list of any format is streamed in chunks of limited size', async (t) => {
  const { objects } = await decodeAll(podKind, storedPods, new TimeSlice(createCountingClock()));
  const mediaTypes = [
    'application/yaml',
    'application/vnd.kubernetes.protobuf',
    'application/json;as=Table;g=meta.k8s.io;v=v1',
    'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
  ];
  const call = {
    method: 'GET',
    path: '/api/v1/pods',
    query: {},
    headers: {},
    body: new Uint8Array(0),
    user: { name: 'x', groups: [] },
    trace: '00-00000000000000000000000000000001-0000000000000001-01',
    signal: new AbortController().signal,
  } as const;
  for (const accept of mediaTypes) {
    const clock = createCountingClock();
    const form = negotiateForm(accept, podKind);
    const metadata = { resourceVersion: '2' };
    const { body } = await listReply({ call, kind: podKind, form, metadata, nowMs: 0, ...clock }, objects);
    if (body instanceof Uint8Array) {
      t.fail(`${accept}: one piece`);
      continue;
    }
    let largestChunkBytes = 0;
    const measuredBody = (async function* () {
      for await (const chunk of body) {
        largestChunkBytes = Math.max(largestChunkBytes, chunk.bytes.byteLength);
        yield chunk;
      }
    })();
    const fullBody = await collectBody(measuredBody);
    t.ok(clock.turnCount() >= podCount / 10, `${accept}: ${clock.turnCount()} turns`);
    t.ok(clock.longestTurnMs() <= 10, `${accept}: ${clock.longestTurnMs()} pieces in one turn`);
    t.ok(largestChunkBytes <= 160 * 1024, `${accept}: ${largestChunkBytes} bytes at once`);
    t.ok(fullBody.byteLength > podCount * 100);
  }
});
