// Tests log queries of the history service. The number passed to `writeLines` is the lines' timestamp, in ms
// after `startMs`.

import type { LogQuery, LogResponse } from '@kubelab/history/logs';
import t from 'tap';
import type { LogGap } from '../src/logs/search.js';
import { parseSelection } from '../src/logs/selection.js';
import { createPodOrigin, createSimulatedStore, fakeReader, runUntilDone, textsOf } from './log-store.js';
import { createSimulatedHistory, tlsOf } from './simulated-history.js';

const traceId = '4bf92f3577b34da6a3ce929d0e0e4736';
const numberedLines = (count: number, text: string) =>
  Array.from({ length: count }, (_, at) => `${text} ${at}`);

t.test('component logs keep their original timestamps, and only operators can read them', async (t) => {
  const { simulation, startSource, startHistory, queryHistory } = createSimulatedHistory([
    'scheduler-0',
    'node-1',
  ]);
  const scheduler = await runUntilDone(simulation, startSource('scheduler-0'));
  const node = await runUntilDone(simulation, startSource('node-1'));
  const { clock, timers } = simulation.world('test');
  const timeMs = Math.floor(clock.nowMs());
  scheduler.log.info({ trace: `00-${traceId}-00f067aa0ba902b7-01` }, 'bound');
  await runUntilDone(simulation, timers.sleep(1_000));
  node.log.warn({}, 'started');
  await runUntilDone(simulation, startHistory());
  await runUntilDone(simulation, timers.sleep(1_000));
  const queryLogs = (query: LogQuery, tls = tlsOf('operator', 'kubelab:operators')) =>
    runUntilDone(simulation, queryHistory<LogResponse>('logs', query, tls));
  const boundLine = { timeMs, component: 'scheduler-0', traceId, text: /"msg":"bound"/ };
  t.match((await queryLogs({ component: 'scheduler-0' })).lines, [boundLine]);
  t.match((await queryLogs({ traceId })).lines, { 0: boundLine, length: 1 });
  t.match((await queryLogs({ component: 'kubelet' })).lines, { 0: { component: 'node-1' }, length: 1 });
  t.strictSame((await queryLogs({ of: 'pods' })).lines, []);
  t.strictSame((await queryLogs({}, tlsOf('alice'))).lines, []);
  await t.rejects(queryLogs({ component: 'scheduler' }, tlsOf('alice')), { code: 'permissionDenied' });
});

t.test('each field of a filter selects lines', async (t) => {
  const { writeLines, queryHistory, startMs } = await createSimulatedStore();
  const owners = ['replicaset/web-1', 'deployment/web'];
  await writeLines(createPodOrigin('web-1-a', { owners, labels: { app: 'web' } }), 1, [
    'a',
    `trace_id=${traceId}`,
  ]);
  await writeLines(createPodOrigin('web-1-a', { owners, container: 'proxy', labels: { app: 'old' } }), 2, [
    'b',
  ]);
  await writeLines(createPodOrigin('db', { namespace: 'data' }), 3, ['c', `no trace ${traceId}`], 'node-2');
  const cases: [LogQuery, string[]][] = [
    [{ namespace: 'data', grep: '^c' }, ['c']],
    [{ pod: 'web-1-a', container: 'proxy' }, ['b']],
    [{ node: 'node-2', grep: '^.$' }, ['c']],
    [{ owner: 'deployment/web', grep: '(?i)^[A-C]' }, ['a', 'b']],
    ...['Deployment/web', 'deploy/web', 'deployments.apps/web', 'deployments.v1.apps/web', 'deploy web'].map(
      (owner): [object, string[]] => [{ owner, grep: '(?i)^[A-C]' }, ['a', 'b']],
    ),
    [{ owner: 'deployment/we' }, []],
    [{ selector: 'app,app!=web' }, ['b']],
    [{ traceId: traceId.toUpperCase() }, [`trace_id=${traceId}`]],
    [{ traceId, grep: 'other' }, []],
    [{ sinceMs: startMs + 2, untilMs: startMs + 2 }, ['b']],
    [{ of: 'components' }, []],
  ];
  for (const [query, texts] of cases)
    t.strictSame(textsOf(await queryHistory(query)), texts, JSON.stringify(query));
  const line = { timeMs: startMs + 2, namespace: 'default', pod: 'web-1-a', container: 'proxy' };
  t.match((await queryHistory({ grep: '^b' })).lines, [{ node: 'node-1', stream: 'stdout', ...line }]);
});

t.test("a search for a pod does not decode other pods' blocks, even if they mention the pod", async (t) => {
  const { writeLines, store, run } = await createSimulatedStore();
  for (const pod of ['web-1', 'web', 'db']) await writeLines(createPodOrigin(pod), 1, ['calls "web"']);
  const { signal } = new AbortController();
  const { maySelect } = await parseSelection({
    fields: { pod: 'web' },
    reader: fakeReader(() => true),
    signal,
  });
  const reads = store.parts.flatMap(({ log }) =>
    log.segments().map((segment) => log.read(segment, 0, maySelect)),
  );
  t.strictSame(
    (await run(Promise.all(reads))).flat().map(({ head }) => head.cursor?.source),
    ['uid-web'],
  );
});

t.test('invalid requests are refused', async (t) => {
  const { queryHistory } = await createSimulatedStore();
  const requests = [
    { grep: '(' },
    { grep: '(a{1000}){1000}' },
    { grep: '[a-z]{1000}'.repeat(300) },
    { selector: 'a in' },
    { traceId: 'xyz' },
    { of: 'nodes' },
    { pod: 'a', component: 'scheduler' },
    { limit: 10_001 },
    { limit: 1.5 },
    { buckets: 10 },
    { buckets: 241, sinceMs: 0 },
    { after: '1-2-3' },
    { before: 'yesterday' },
    { from: '1-2-3' },
    { from: 'start', before: '1-2-3' },
    { tail: 5 },
    { pod: 7 },
  ];
  for (const request of requests)
    await t.rejects(queryHistory(request), { code: 'invalidArgument' }, JSON.stringify(request).slice(0, 60));
});

t.test('paging backward returns all lines in time order, including lines that arrived late', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore();
  const padding = 'x'.repeat(300);
  const batches = numberedLines(40, 'batch').map((batch) => numberedLines(30, `${padding} ${batch}`));
  // Every two batches share a timestamp, and the pod exceeds each rate limit in turn, so its lines spread
  // over all parts of the store (one for each rate limit).
  for (const [index, texts] of batches.entries())
    await writeLines(createPodOrigin('loud'), 10 + (index >> 1), texts);
  await writeLines(createPodOrigin('partitioned'), 5, ['late']);
  const readLines: string[] = [];
  let before: string | undefined;
  do {
    const response = await queryHistory({ limit: 77, before });
    readLines.unshift(...textsOf(response));
    before = response.older;
  } while (before !== undefined);
  t.equal(readLines.join(), ['late', ...batches.flat()].join());
  t.equal((await queryHistory({ pod: 'partitioned', limit: 1 })).older, undefined);
});

t.test('following the logs page by page returns each line exactly once', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore();
  await writeLines(createPodOrigin('loud'), 1, ['earlier']);
  let { position } = await queryHistory({ limit: 0 });
  const batches = numberedLines(30, 'batch').map((batch) => numberedLines(30, `${'x'.repeat(300)} ${batch}`));
  const readLines: string[] = [];
  const readMore = async () => {
    const response = await queryHistory({ after: position, limit: 23, pod: 'loud' });
    position = response.position;
    // True if the page had any lines.
    return readLines.length < readLines.push(...textsOf(response));
  };
  for (const texts of batches) {
    await writeLines(createPodOrigin('loud'), 2, texts);
    await writeLines(createPodOrigin('other'), 2, ['other']);
    await readMore();
  }
  while (await readMore());
  t.equal(readLines.join(), batches.flat().join());
});

t.test('a response is limited to 4 MiB of JSON', async (t) => {
  const { writeLines, queryHistory } = await createSimulatedStore(256 * 2 ** 20);
  const { position } = await queryHistory();
  await writeLines(createPodOrigin('binary'), 1, numberedLines(100, '\x01'.repeat(10_000)));
  const newestPage = await queryHistory();
  const oldestPage = await queryHistory({ after: position });
  // Each control character takes 6 bytes in JSON, so 69 of the 100 lines fit.
  t.strictSame([newestPage.lines.length, oldestPage.lines.length], [69, 69]);
  t.equal((await queryHistory({ before: newestPage.older })).lines.length, 31);
  t.equal((await queryHistory({ after: oldestPage.position })).lines.length, 31);
});

t.test('the histogram counts all matching lines, whatever the limit is', async (t) => {
  const { writeLines, queryHistory, startMs } = await createSimulatedStore();
  for (const atMs of [0, 100, 199, 200, 400, 401])
    await writeLines(createPodOrigin('a'), atMs, ['hit', 'miss', 'hit']);
  const response = await queryHistory({
    grep: 'hit',
    limit: 1,
    buckets: 3,
    sinceMs: startMs + 100,
    untilMs: startMs + 400,
  });
  t.strictSame(response.histogram, { fromMs: startMs + 100, bucketMs: 100, counts: [4, 2, 2] });
});

t.test(
  'lines, histogram and dropped-line reports include only pods whose logs the user may read',
  async (t) => {
    const { writeLines, queryHistory, gaps, run, startMs } = await createSimulatedStore();
    const { position } = await queryHistory();
    const origins = [
      createPodOrigin('mine'),
      createPodOrigin('theirs'),
      createPodOrigin('any', { namespace: 'team' }),
    ];
    for (const origin of origins) {
      await writeLines(origin, 1, [origin.pod]);
      const gapFields = { source: origin.pod, lane: 'logs', count: 7, timeMs: startMs };
      const gap: LogGap = { origin: { node: 'node-1', ...origin }, ...gapFields };
      await run(gaps.add(gap));
    }
    for (const lane of ['logs', 'spans'])
      await run(gaps.add({ source: 'node-1', lane, count: 1, timeMs: startMs }));
    const reader = fakeReader(
      ({ verb, resource, subresource, namespace, name }) =>
        `${verb} ${resource}/${subresource}` === 'get pods/log' &&
        (namespace === 'team' || (namespace === 'default' && name === 'mine')),
    );
    const response = await queryHistory({ buckets: 1, sinceMs: startMs }, reader);
    t.strictSame(textsOf(response), ['mine', 'any']);
    t.strictSame(response.histogram?.counts, [2]);
    t.strictSame(
      response.gaps,
      ['mine', 'any'].map((source) => ({ source, lane: 'logs', count: 7, timeMs: startMs })),
    );
    t.strictSame(textsOf(await queryHistory({ after: position }, reader)), ['mine', 'any']);
    t.strictSame(textsOf(await queryHistory({ namespace: 'default', pod: 'mine' }, reader)), ['mine']);
    await t.rejects(queryHistory({ namespace: 'default', pod: 'theirs' }, reader), {
      code: 'permissionDenied',
    });
    await t.rejects(queryHistory({ namespace: 'default' }, reader), { code: 'permissionDenied' });
    t.match((await queryHistory({ component: 'kubelet' })).gaps, {
      0: { source: 'node-1', lane: 'logs' },
      length: 1,
    });
    t.match((await queryHistory({ namespace: 'team' })).gaps, { 0: { source: 'any' }, length: 1 });
  },
);

t.test('a log flood evicts no lines of quiet or busy pods, nor its own earlier lines', async (t) => {
  const { writeLines, queryHistory, store } = await createSimulatedStore();
  await writeLines(createPodOrigin('quiet'), 0, ['quiet']);
  await writeLines(createPodOrigin('flood'), 0, ['before the flood']);
  const flood = numberedLines(100, 'x'.repeat(1_000));
  for (let step = 0; step < 200; step++) {
    await writeLines(createPodOrigin('flood'), step * 200, flood);
    await writeLines(createPodOrigin('busy'), step * 200, ['y'.repeat(1_000)]);
  }
  t.strictSame(textsOf(await queryHistory({ pod: 'quiet' })), ['quiet']);
  t.equal((await queryHistory({ pod: 'busy' })).lines.length, 200);
  t.equal((await queryHistory({ grep: 'before the flood' })).lines.length, 1);
  const retainedCount =
    (await queryHistory({ pod: 'flood', limit: 0, buckets: 1, sinceMs: 0 })).histogram?.counts[0] ?? 0;
  t.ok(
    retainedCount > 1_333 && retainedCount < 2_000,
    `the flood fills only the space reserved for floods: ${retainedCount} lines`,
  );
  await writeLines(createPodOrigin('flood'), 120_000, ['calm again']);
  // The fixture numbers its writes, and this test has made 403.
  t.strictSame(
    store.cursor('uid-flood'),
    { position: 'at 403', number: 403 },
    'the cursor is that of the latest write, whichever part it went to',
  );
});
