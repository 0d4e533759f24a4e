// Tests how an informer resumes and retries watches. `streamOf` builds a watch response from its chunks and
// its HTTP status.

import { type KubeObject, podKind } from '@kubelab/api';
import t from 'tap';
import { Client } from '../src/client.js';
import { Informer, keyOf, splitKey } from '../src/informer.js';
import { MemoryApi } from '../src/memory-api.js';
import { jsonLine, jsonResponse, ScriptedTransport, simulatedHost, streamOf } from './support.js';

const makePod = (name: string, metadata: Partial<KubeObject['metadata']> = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, ...metadata },
});

function setUpInformer() {
  const host = simulatedHost();
  const transport = new ScriptedTransport();
  transport.onRequest = () => jsonResponse({ metadata: { resourceVersion: '1' }, items: [] });
  return { transport, informer: new Informer(new Client(transport), podKind, host), ...host };
}

t.test('keys have a namespace only if the object has one', async (t) => {
  t.strictSame(
    [undefined, '', 'shop'].map((namespace) => keyOf(makePod('a', { namespace }))),
    ['a', 'a', 'shop/a'],
  );
  t.strictSame(['a', 'shop/a'].map(splitKey), [
    { namespace: undefined, name: 'a' },
    { namespace: 'shop', name: 'a' },
  ]);
});

t.test('a watch resumes after its last event or bookmark, and lists again only after 410', async (t) => {
  const { transport, informer, advanceTime } = setUpInformer();
  const streams = [
    streamOf([jsonLine({ type: 'ADDED', object: makePod('a', { resourceVersion: '2' }) })]),
    streamOf([jsonLine({ type: 'DELETED', object: makePod('unknown', { resourceVersion: '3' }) })]),
    streamOf([jsonLine({ type: 'BOOKMARK', object: makePod('', { resourceVersion: '7' }) })]),
    streamOf([], 500),
    streamOf([], 410),
  ];
  transport.onStream = () => {
    if (streams.length === 0) informer.stop();
    return streams.shift() ?? streamOf([]);
  };
  const changes: string[] = [];
  informer.addHandlers({
    changed: (changedPod) => changes.push(`+${keyOf(changedPod)}`),
    deleted: (deletedPod) => changes.push(`-${keyOf(deletedPod)}`),
  });
  informer.start();
  await advanceTime(5_000);
  t.equal(
    transport.requests.map(({ query }) => query?.resourceVersion ?? 'list').join(' '),
    'list 1 2 3 7 7 list 1',
  );
  t.strictSame(changes, ['+a', '-a']);
});

t.test('a watch reopens within 50 ms if it ends normally, fails after an event, or gets 503', async (t) => {
  const eventThenInvalidLine = [jsonLine({ type: 'ADDED', object: makePod('a') }), jsonLine(null)];
  for (const stream of [streamOf([]), streamOf(eventThenInvalidLine), streamOf([], 503)]) {
    const { transport, informer, advanceTime } = setUpInformer();
    transport.onStream = () => stream;
    informer.start();
    await advanceTime(1_000);
    // A retry every 25 to 50 ms makes about 20 to 40 requests per second.
    t.ok(transport.requests.length > 20 && transport.requests.length <= 42);
  }
});

t.test('a failed list is retried with backoff', async (t) => {
  for (const code of [403, 404, 503]) {
    const { transport, informer, advanceTime } = setUpInformer();
    transport.onRequest = () => jsonResponse('refused', code);
    informer.start();
    await advanceTime(11_000);
    // With exponential backoff from 50 ms, only a few requests fit into these eleven seconds.
    t.ok(transport.requests.length < 13);
    t.equal(informer.synced, false);
  }
});

t.test('an informer ignores the old events of a lagging apiserver, and lists consistently', async (t) => {
  const { transport, informer, advanceTime } = setUpInformer();
  const items = [makePod('a', { uid: 'new', resourceVersion: '8' })];
  transport.onRequest = () => jsonResponse({ metadata: { resourceVersion: '9' }, items });
  const oldEvents = [
    { type: 'MODIFIED', object: makePod('a', { uid: 'old', resourceVersion: '3' }) },
    { type: 'DELETED', object: makePod('a', { uid: 'old', resourceVersion: '4' }) },
    { type: 'ADDED', object: makePod('deleted-later', { resourceVersion: '5' }) },
    { type: 'BOOKMARK', object: makePod('', { resourceVersion: '6' }) },
  ];
  transport.onStream = () => streamOf(oldEvents.map(jsonLine));
  informer.start();
  await advanceTime(200);
  t.strictSame(informer.list(), items);
  t.strictSame([...new Set(transport.requests.map(({ query }) => query?.resourceVersion))], [undefined, '9']);
});

t.test('handlers and indexes added after the sync get the existing objects and later changes', async (t) => {
  const host = simulatedHost();
  const api = new MemoryApi();
  const informer = new Informer(new Client(api), podKind, host);
  for (const name of 'abc') api.put('pods', makePod(name, { finalizers: ['x', 'y'] }));
  informer.start();
  await host.runUntilSettled(informer.whenSynced());
  await host.runUntilSettled(Promise.all([informer.whenSynced(), informer.whenCurrent()]));
  const changedKeys: string[] = [];
  informer.addHandlers({ changed: (object) => changedKeys.push(keyOf(object)) });
  const index = informer.addIndex(({ metadata }) => metadata.finalizers ?? []);
  api.put('pods', makePod('a', { finalizers: ['y', 'z'] }));
  api.remove('pods', 'c');
  await host.advanceTime(1);
  t.strictSame(
    [...'xyz'].map((key) => index.get(key).map(keyOf).join()),
    ['b', 'a,b', 'a'],
  );
  t.strictSame([changedKeys.join(), informer.size], ['a,b,c,a', 2]);
});
