import { createServer } from 'node:http';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import {
  buildTraceTree,
  childTraceparent,
  createTracer,
  exportSpans,
  isSampled,
  Metrics,
  newTraceparent,
  readExportSettings,
  rootTraceparent,
  silentTelemetry,
} from '../src/index.js';

const world = createRealWorld({ host: 'test' });
const createTestTracer = (options: { spansMax?: number; samplingRatio?: number } = {}) =>
  createTracer({ component: 'tester', instance: 'tester-0', world, ...options });

t.test('the last flag of a trace context says whether it is sampled', async (t) => {
  const contextPrefix = `00-${'a'.repeat(32)}-${'b'.repeat(16)}`;
  for (const [flags, sampled] of [
    ['00', false],
    ['01', true],
    ['02', false],
    ['03', true],
    ['0a', false],
    ['ff', true],
  ] as const)
    t.equal(isSampled(`${contextPrefix}-${flags}`), sampled, flags);
  t.equal(isSampled(undefined), false);
  t.equal(isSampled('00-1'), false);
  t.equal(isSampled(newTraceparent(world.random)), false, 'a trace for logs only is not sampled');
});

t.test('new traces are sampled by ratio, based on their ids', async (t) => {
  const sampledFraction = (ratio: number) => {
    const traceparents = Array.from({ length: 2_000 }, () => rootTraceparent(world.random, ratio));
    return traceparents.filter(isSampled).length / traceparents.length;
  };
  t.equal(sampledFraction(0), 0);
  t.equal(sampledFraction(1), 1);
  const measuredFraction = sampledFraction(0.5);
  t.ok(measuredFraction > 0.4 && measuredFraction < 0.6, `${measuredFraction} of 0.5`);
  const fixedRandom = { bytes: (length: number) => new Uint8Array(length).fill(7) };
  t.equal(
    rootTraceparent(fixedRandom, 0.5),
    rootTraceparent(fixedRandom, 0.5),
    'the same random bytes give the same context',
  );
});

t.test('spans that are not sampled are neither created nor stored', async (t) => {
  const tracer = createTestTracer();
  const parent = newTraceparent(world.random);
  t.equal(tracer.start('one', 'internal', parent), undefined);
  t.equal(tracer.start('one', 'internal', undefined), undefined);
  t.equal(tracer.startWithContext('one', 'server', parent, undefined), undefined);
  tracer.record('one', parent, 0, {});
  t.strictSame(tracer.spans(), []);
});

t.test('spans keep their parent, times, attributes, links and errors', async (t) => {
  const tracer = createTestTracer();
  const rootContext = rootTraceparent(world.random, 1);
  const span = tracer.startWithContext('request', 'server', rootContext, undefined);
  const child = tracer.start('work', 'internal', span?.traceparent);
  child?.set('url.path', 'x'.repeat(1_000));
  child?.rename('work done');
  for (let at = 0; at < 50; at += 1) child?.link(childTraceparent(rootContext, world.random));
  child?.end(new Error('it broke'));
  child?.end();
  tracer.record('disk', rootContext, world.clock.monotonicMs() - 10, { 'raft.index': 3 });
  span?.end();
  // In a traceparent, characters 3 to 35 are the trace ID, and 36 to 52 are the span ID.
  const spans = tracer.spans(rootContext.slice(3, 35));
  t.strictSame(
    spans.map(({ name }) => name),
    ['work done', 'disk', 'request'],
    'each span once, in the order in which they ended',
  );
  const [workSpan, diskSpan, request] = spans;
  t.equal(workSpan?.error, 'it broke');
  t.equal(workSpan?.parentSpanId, rootContext.slice(36, 52));
  t.equal(String(workSpan?.attributes['url.path']).length, 512, 'texts are bounded');
  t.equal(workSpan?.links.length, 32, 'links are bounded');
  t.equal(request?.parentSpanId, '');
  t.ok((diskSpan?.endMs ?? 0) - (diskSpan?.startMs ?? 0) >= 9);
  t.strictSame(tracer.spans('0'.repeat(32)), []);
});

t.test('the tracer keeps only the latest spans; a listener that throws is removed', async (t) => {
  const tracer = createTestTracer({ spansMax: 3 });
  let listenerCalls = 0;
  tracer.onEnd(() => {
    listenerCalls += 1;
    throw new Error('mine');
  });
  for (const name of ['a', 'b', 'c', 'd', 'e'])
    tracer.startWithContext(name, 'internal', rootTraceparent(world.random, 1), undefined)?.end();
  t.strictSame(
    tracer.spans().map(({ name }) => name),
    ['c', 'd', 'e'],
  );
  t.equal(listenerCalls, 1);
});

t.test('setting the wall clock changes only later spans', async (t) => {
  let [nowMs, monotonicMs] = [1_000_000, 50];
  const clock = { nowMs: () => nowMs, monotonicMs: () => monotonicMs };
  const tracer = createTracer({ component: 'x', instance: 'x-0', world: { clock, random: world.random } });
  const rootContext = rootTraceparent(world.random, 1);
  tracer.start('before', 'internal', rootContext)?.end();
  [nowMs, monotonicMs] = [2_000_001, 51];
  tracer.start('after', 'internal', rootContext)?.end();
  t.strictSame(
    tracer.spans().map(({ startMs }) => startMs),
    [1_000_000, 2_000_001],
  );
});

t.test('buildTraceTree nests spans under their parents, and lists orphans separately', async (t) => {
  const tracer = createTestTracer();
  const rootContext = rootTraceparent(world.random, 1);
  const rootSpan = tracer.startWithContext('root', 'server', rootContext, undefined);
  const child = tracer.start('child', 'internal', rootContext);
  tracer.start('grandchild', 'internal', child?.traceparent)?.end();
  child?.end();
  rootSpan?.end();
  tracer.start('lost', 'internal', childTraceparent(rootContext, world.random))?.end();
  const { roots, orphans } = buildTraceTree([...tracer.spans(), ...tracer.spans()]);
  t.strictSame(
    roots.map(({ span, children }) => [
      span.name,
      children.map((child) => [child.span.name, child.children.length]),
    ]),
    [['root', [['child', 1]]]],
  );
  t.strictSame(
    orphans.map(({ span }) => span.name),
    ['lost'],
  );
});

t.test('spans are exported by OTLP; spans that the collector rejects are dropped and counted', async (t) => {
  const bodies: string[] = [];
  const receivedHeaders: unknown[] = [];
  let statusCode = 200;
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk) => {
      body += String(chunk);
    });
    request.on('end', () => {
      bodies.push(`${request.url} ${body}`);
      receivedHeaders.push(request.headers['x-api-key'], request.headers.authorization);
      response.writeHead(statusCode).end('{}');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const { log } = silentTelemetry(world, 'tester', 'tester-0');
  const tracer = createTestTracer();
  const endpoint = `http://127.0.0.1:${port}/`;
  const metrics = new Metrics();
  const headers = 'x-api-key=a=b%2C c, authorization=Bearer%20secret,no value,b\u00fcro=1';
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_EXPORTER_OTLP_HEADERS: headers };
  const settings = readExportSettings('traces', env, log);
  if (settings === undefined) throw new Error('the export is off');
  const exporter = exportSpans({ ...settings, tracer, log, metrics });
  const rootContext = rootTraceparent(world.random, 1);
  const span = tracer.startWithContext('GET pods', 'server', rootContext, undefined);
  span?.set('http.response.status_code', 500);
  span?.set('took', 1.5);
  span?.link(rootContext);
  span?.end('HTTP 500');
  await exporter.stop();
  t.equal(exporter.dropped, 0);
  t.match(bodies[0], /^\/v1\/traces /);
  t.strictSame(receivedHeaders, ['a=b, c', 'Bearer secret'], 'invalid headers are left out');
  const exportRequest = JSON.parse((bodies[0] ?? '').slice('/v1/traces '.length));
  const [resource] = exportRequest.resourceSpans;
  t.match(JSON.stringify(resource.resource), '"service.name","value":{"stringValue":"tester"}');
  const [exportedSpan] = resource.scopeSpans[0].spans;
  // In OTLP, kind 2 is a server span, and status code 2 is an error.
  t.match(exportedSpan, {
    traceId: rootContext.slice(3, 35),
    spanId: rootContext.slice(36, 52),
    kind: 2,
    status: { code: 2 },
  });
  t.match(exportedSpan.startTimeUnixNano, /^\d{19}$/);
  t.match(JSON.stringify(exportedSpan.attributes), '{"intValue":"500"}');
  t.match(JSON.stringify(exportedSpan.attributes), '{"doubleValue":1.5}');
  t.equal(exportedSpan.links[0].spanId, rootContext.slice(36, 52));

  statusCode = 503;
  const failingExporter = exportSpans({ ...settings, tracer, log, metrics });
  tracer.startWithContext('GET', 'server', rootContext, undefined)?.end();
  await failingExporter.stop();
  t.equal(failingExporter.dropped, 1);
  t.match(metrics.text(), /^otel_sdk_exporter_span_exported_total\{error_type=""\} 1$/m);
  t.match(metrics.text(), /^otel_sdk_exporter_span_exported_total\{error_type="not_taken"\} 1$/m);

  const retryingExporter = exportSpans({ ...settings, tracer, log, metrics });
  tracer.startWithContext('retried', 'server', rootContext, undefined)?.end();
  await new Promise((resolve) =>
    server.once('request', (_request, response) => response.on('finish', resolve)),
  );
  statusCode = 200;
  await retryingExporter.stop();
  t.strictSame([retryingExporter.dropped, bodies.filter((body) => body.includes('retried')).length], [0, 2]);
});

t.test("OpenTelemetry's variables select the endpoint of traces, or turn the export off", async (t) => {
  const { log } = silentTelemetry(world, 'tester', 'tester-0');
  const variables = { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://collector/spans' };
  const exportUrlFor = (env: Record<string, string>) => readExportSettings('traces', env, log)?.url;
  t.equal(exportUrlFor({}), undefined);
  t.equal(
    exportUrlFor({ ...variables, OTEL_EXPORTER_OTLP_ENDPOINT: 'http://other' }),
    'http://collector/spans',
  );
  t.equal(exportUrlFor({ ...variables, OTEL_TRACES_EXPORTER: 'none' }), undefined);
  t.equal(exportUrlFor({ ...variables, OTEL_SDK_DISABLED: 'TRUE' }), undefined);
});
