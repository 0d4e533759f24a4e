// Tests the parts of the apiserver that limit and measure load: request timeouts, watch event queues, shared
// revision reads and metrics.

import { Metrics } from '@kubelab/telemetry';
import t from 'tap';
import { EventQueue, queuedEventsMax } from '../src/endpoints/event-queue.js';
import { createInProcessTransport } from '../src/index.js';
import { readTimeoutMs, withRequestTimeout } from '../src/request/request-timeout.js';
import { RevisionFetcher } from '../src/storage/revision-fetcher.js';
import { admin, eventually, startReadyServer } from './harness.js';

t.test('a request may set a shorter timeout, as a Go duration', async (t) => {
  const cases: readonly (readonly [string, number | RegExp])[] = [
    ['', 60_000],
    ['10s', 10_000],
    ['1m30s', 60_000],
    ['1.5s', 1_500],
    ['250ms', 250],
    ['0', 60_000],
    ['-1s', 60_000],
    ['10', /^invalid timeout specified in the request URL - time: missing unit in duration "10"$/],
    ['x', /time: invalid duration "x"$/],
    ['5s x', /time: unknown unit "s x" in duration "5s x"$/],
  ];
  for (const [text, expected] of cases)
    if (typeof expected === 'number') t.equal(readTimeoutMs({ timeout: [text] }), expected, text);
    else t.throws(() => readTimeoutMs({ timeout: [text] }), { code: 400, message: expected }, text);
});

t.test('a slow watcher is disconnected with an error, and its buffered events are freed', async (t) => {
  const queue = new EventQueue();
  queue.onOverflow = () => queue.finish(Buffer.from('too slow'));
  for (let index = 0; index <= queuedEventsMax; index += 1) queue.push(Buffer.from('event'), undefined);
  const receivedEvents: string[] = [];
  for await (const { bytes } of queue.drain()) receivedEvents.push(Buffer.from(bytes).toString());
  t.strictSame(receivedEvents, ['too slow']);
});

t.test('events bypass the queue only while its reader waits, so they keep their order', async (t) => {
  const queue = new EventQueue();
  const receivedEvents: string[] = [];
  const push = (text: string) => queue.push(Buffer.from(text), undefined);
  // The queue offers events to `trySend` for direct delivery, which this test records as "taken". Rejected
  // events, here "large", are queued and then "read".
  queue.trySend = ({ bytes }) => `${bytes}` !== 'large' && receivedEvents.push(`taken ${bytes}`) > 0;
  push('early');
  const readerDone = (async () => {
    for await (const { bytes } of queue.drain()) receivedEvents.push(`read ${bytes}`);
  })();
  await new Promise(setImmediate);
  for (const text of ['first', 'large', 'behind']) push(text);
  await new Promise(setImmediate);
  push('last');
  queue.finish(undefined);
  await readerDone;
  t.strictSame(receivedEvents, ['read early', 'taken first', 'read large', 'read behind', 'taken last']);
});

t.test('reads that arrive during a request for the etcd revision share the next request', async (t) => {
  const pendingResolvers: ((revision: number) => void)[] = [];
  const revisionCheck = new RevisionFetcher(() => new Promise((resolve) => pendingResolvers.push(resolve)));
  const firstRead = revisionCheck.getCurrent();
  const [secondRead, thirdRead] = [revisionCheck.getCurrent(), revisionCheck.getCurrent()];
  t.equal(pendingResolvers.length, 1);
  pendingResolvers[0]?.(5);
  t.equal(await firstRead, 5);
  await new Promise((resolve) => setImmediate(resolve));
  t.equal(pendingResolvers.length, 2, 'later callers wait for a second request');
  pendingResolvers[1]?.(7);
  t.strictSame(await Promise.all([secondRead, thirdRead]), [7, 7]);
  const failingCheck = new RevisionFetcher(() => Promise.reject(new Error('away')));
  await t.rejects(failingCheck.getCurrent(), /away/);
  await t.rejects(failingCheck.getCurrent(), /away/);
});

t.test('metrics have cumulative buckets, escaped labels and a limited number of series', async (t) => {
  const metrics = new Metrics();
  const histogram = metrics.histogram('s', 'Seconds.', ['v'], [1, 2]);
  for (const value of [0.5, 1.5, 3]) histogram.observe({ v: 'a"b\n\\' }, value);
  const label = 'v="a\\"b\\n\\\\"';
  t.equal(
    metrics.text(),
    `# HELP s Seconds.\n# TYPE s histogram\ns_bucket{${label},le="1"} 1\ns_bucket{${label},le="2"} 2\ns_bucket{${label},le="+Inf"} 3\ns_sum{${label}} 5\ns_count{${label}} 3\n`,
  );
  const overflowingCounter = metrics.counter('c', 'Many.', ['n']);
  // A metric keeps at most 2,000 series. The remaining 3,000 values are counted under "other".
  for (let index = 0; index < 5_000; index += 1) overflowingCounter.add({ n: String(index) });
  t.match(metrics.text(), /c\{n="other"\} 3000\n/);
});

t.test('under load', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call, world } = server;

  t.test('requests that take too long get status 504', async (t) => {
    const endlessRequest = new Promise<never>(() => {});
    await t.rejects(withRequestTimeout(world, 20, endlessRequest), {
      code: 504,
      message: 'Timeout: request did not complete within the allotted timeout',
    });
    t.equal((await call('GET', '/api/v1/pods', { query: { timeout: 'soon' } })).code, 400);
  });

  t.test('metrics have the names of kube-apiserver', async (t) => {
    await call('GET', '/api/v1/namespaces/default/pods');
    await call('GET', '/api/v1/namespaces/default/pods/none');
    const { text } = await call('GET', '/metrics');
    const labels =
      'verb="LIST",dry_run="",group="",version="v1",resource="pods",subresource="",scope="namespace",component="apiserver"';
    t.match(text, `apiserver_request_total{${labels},code="200"} 1\n`);
    t.match(text, `apiserver_request_duration_seconds_bucket{${labels},le="60"} 1\n`);
    t.match(
      text,
      /apiserver_request_total\{verb="GET",.*resource="pods",.*scope="resource",.*code="404"\} 1\n/,
    );
    t.match(text, /apiserver_storage_objects\{resource="namespaces"\} [4-9]\n/);
    t.match(text, /apiserver_current_inflight_requests\{request_kind="readOnly"\} 1\n/);
    t.match(text, /etcd_request_duration_seconds_count\{operation="get"\} \d+\n/);
  });

  t.test('an open watch counts as a long-running request, and its events are counted', async (t) => {
    const transport = createInProcessTransport(world, server.apiserver.handler, admin);
    const path = '/api/v1/namespaces/default/configmaps';
    const stream = await transport.stream({
      method: 'GET',
      path,
      query: { watch: '1', resourceVersion: '0' },
    });
    const events = stream[Symbol.asyncIterator]();
    await call('POST', path, { body: { metadata: { name: 'seen' } } });
    await events.next();
    const fetchMetrics = async () => (await call('GET', '/metrics')).text;
    t.match(await fetchMetrics(), /apiserver_longrunning_requests\{verb="WATCH",.*\} 1\n/);
    t.match(
      await fetchMetrics(),
      /apiserver_watch_events_total\{group="",version="v1",kind="ConfigMap"\} 1\n/,
    );
    stream.cancel();
    await events.next();
    await eventually('the watch is no longer counted', async () =>
      /apiserver_longrunning_requests\{verb="WATCH",.*\} 0\n/.test(await fetchMetrics()),
    );
  });
});
