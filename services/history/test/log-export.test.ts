import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { createOtlpClient, type OtlpPost, readExportSettings, silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { encodings } from '../src/logs/export/encodings.js';
import { startExport } from '../src/logs/export/exporter.js';
import { type ResourceLogs, resourceLogsOf } from '../src/logs/export/records.js';
import { createPodOrigin, createSimulatedStore } from './log-store.js';

const { log } = silentTelemetry(createRealWorld({ host: 'test' }), 'history', 'history-0');
const traceId = '4bf92f3577b34da6a3ce929d0e0e4736';
const timeMs = 1_798_309_670_123;
type Reply = Awaited<ReturnType<OtlpPost>>;

t.test('the OTEL_* environment variables configure the log receiver', (t) => {
  const generalEnv = {
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector/base/',
    OTEL_EXPORTER_OTLP_HEADERS: 'a=1',
  };
  const logsEnv = { ...generalEnv, OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://loki/otlp/v1/logs' };
  const settingsFor = (otel: Record<string, string | undefined>) => readExportSettings('logs', otel, log);
  t.equal(
    settingsFor({ ...generalEnv, OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: '' }),
    undefined,
    'the general endpoint alone does not enable log export',
  );
  t.equal(settingsFor({ ...generalEnv, OTEL_LOGS_EXPORTER: 'otlp' })?.url, 'http://collector/base/v1/logs');
  t.match(settingsFor(logsEnv), {
    url: /^http:..loki.otlp.v1.logs$/,
    protocol: 'http/protobuf',
    headers: { value: 'a=1' },
  });
  t.equal(settingsFor({ ...logsEnv, OTEL_EXPORTER_OTLP_LOGS_HEADERS: 'b=2' })?.headers.value, 'b=2');
  const unusableEnvs = [
    { OTEL_LOGS_EXPORTER: 'none' },
    { OTEL_LOGS_EXPORTER: 'console' },
    { OTEL_EXPORTER_OTLP_LOGS_PROTOCOL: 'grpc' },
    { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'loki:3100' },
    { OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://user:password@loki' },
  ];
  for (const otel of unusableEnvs)
    t.equal(settingsFor({ ...logsEnv, ...otel }), undefined, JSON.stringify(otel));
  t.end();
});

t.test("a pod log line has the attributes of OpenTelemetry's semantic conventions", (t) => {
  const owners = ['replicaset/web-1', 'deployment/web'];
  const origin = { node: 'node-1', ...createPodOrigin('web-1-a', { owners, labels: { tier: 'front' } }) };
  const texts = ['time=1 level=WARN msg=slow', 'the sea level: high'];
  const [logs] = resourceLogsOf(texts.map((text) => ({ origin, line: { timeMs, text, stream: 'stderr' } })));
  t.strictSame(
    Object.fromEntries(
      logs?.resource.attributes.map(({ key, value }) => [key, ...Object.values(value)]) ?? [],
    ),
    {
      'service.namespace': 'default',
      'service.name': 'web',
      'service.instance.id': 'default.web-1-a.main',
      'k8s.namespace.name': 'default',
      'k8s.pod.name': 'web-1-a',
      'k8s.pod.uid': 'uid-web-1-a',
      'k8s.container.name': 'main',
      'k8s.container.restart_count': 0,
      'k8s.node.name': 'node-1',
      'k8s.replicaset.name': 'web-1',
      'k8s.deployment.name': 'web',
      'k8s.pod.label.tier': 'front',
    },
  );
  const attributes = [{ key: 'log.iostream', value: { stringValue: 'stderr' } }];
  t.has(logs?.scopeLogs[0].logRecords, [
    { timeUnixNano: '1798309670123000000', severityNumber: 13, severityText: 'WARN', attributes },
    { severityNumber: undefined, body: { stringValue: texts[1] } },
  ]);
  t.end();
});

t.test("the protobuf encoding equals that of protobuf.js with OpenTelemetry's definitions", (t) => {
  const line = { timeMs, text: '{"level":"error","msg":"é"}', stream: 'stdout', traceId } as const;
  const attributes = [
    { key: 'zero', value: { intValue: 0 } },
    { key: 'empty', value: { stringValue: '' } },
  ];
  const logs = resourceLogsOf([{ origin: { component: 'node-1' }, line }]);
  const request = encodings['http/protobuf'].encodeRequest(
    logs.map((resourceLogs) => ({ ...resourceLogs, resource: { attributes } })),
  );
  const expected = [
    '0a88010a190a0a0a047a65726f120218000a0b0a05656d70747912020a00126b0a090a076b7562656c6162125e09c0d0',
    'd4fb1de1f41810111a056572726f722a1e0a1c7b226c6576656c223a226572726f72222c226d7367223a22c3a9227d32',
    '180a0c6c6f672e696f73747265616d12080a067374646f75744a104bf92f3577b34da6a3ce929d0e0e4736',
  ];
  t.equal(Buffer.from(request).toString('hex'), expected.join(''));
  // The bytes encode `{ partialSuccess: { rejectedLogRecords: 7 } }`.
  t.equal(encodings['http/protobuf'].readRejectedCount(Uint8Array.of(0x0a, 2, 0x08, 7)), 7);
  t.equal(encodings['http/protobuf'].readRejectedCount(Buffer.from('OK')), 0);
  t.end();
});

t.test('lines are exported once an unavailable receiver recovers, even after a restart', async (t) => {
  const { world, telemetry, folder, store, run, writeLines } = await createSimulatedStore();
  const receivedLines: string[] = [];
  let response: Reply = { problem: new Error('refused'), isRetryable: true };
  let requestCount = 0;
  const post: OtlpPost = async (body) => {
    requestCount += 1;
    const { resourceLogs }: { resourceLogs: ResourceLogs[] } = JSON.parse(String(body));
    const records = resourceLogs.flatMap(({ scopeLogs }) => scopeLogs[0].logRecords);
    if ('body' in response) receivedLines.push(...records.flatMap(({ body: value }) => Object.values(value)));
    return response;
  };
  const otel = {
    OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: 'http://loki',
    OTEL_EXPORTER_OTLP_LOGS_PROTOCOL: 'http/json',
  };
  /** Runs an export for a minute, in which a pod writes these lines. */
  const runExport = async (texts: readonly string[]) => {
    const stop = new AbortController();
    const { metrics } = silentTelemetry(world, 'history', 'history-0');
    const context = { world, telemetry: { ...telemetry, metrics }, folder, otel, stopping: stop.signal };
    const exporter = await run(startExport(context, store, () => post));
    await writeLines(createPodOrigin('web'), 1, texts);
    await run(world.timers.sleep(60_000));
    stop.abort();
    await run(exporter?.done ?? Promise.reject(new Error('no export')));
    return metrics.text();
  };
  await writeLines(createPodOrigin('web'), 1, ['before the export was switched on']);
  const manyLines = Array.from({ length: 5_000 }, (_, at) => String(at));
  await runExport(manyLines);
  t.ok(requestCount > 3 && requestCount < 12, `${requestCount} attempts with growing delays`);
  response = { body: new Uint8Array() };
  t.match(await runExport(['later']), 'otel_sdk_exporter_log_exported_total{error_type=""} 5001');
  t.equal(receivedLines.splice(0).join(), [...manyLines, 'later'].join());
  response = { problem: new Error('HTTP 400'), isRetryable: false };
  t.match(await runExport(['bad']), '{error_type="rejected"} 1');
  response = { body: Buffer.from('{"partialSuccess":{"rejectedLogRecords":"2"}}') };
  t.match(await runExport(['a', 'b', 'c']), '{error_type="rejected"} 2');
  t.strictSame(receivedLines, ['a', 'b', 'c']);
});

t.test('the client sends its headers, and marks HTTP 503 and connection errors as retryable', async (t) => {
  const statusCodes = [503, 400, 200];
  const server = createServer(async (request, response) => {
    const echo = `${request.headers['content-type']} ${request.headers.key} ${await buffer(request)}`;
    response.writeHead(statusCodes.shift() ?? 500, { 'retry-after': '7', connection: 'close' }).end(echo);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${listeningPort(server)}/v1/logs`;
  const headers = { variable: 'HEADERS', value: 'key=a%20b' };
  const post = createOtlpClient({
    url,
    headers,
    contentType: 'application/x-protobuf',
    deadlineMs: 60_000,
    log,
  });
  t.match(await post('x'), { isRetryable: true, retryAfterMs: 7_000 });
  t.match(await post('x'), { isRetryable: false });
  t.strictSame(await post('x'), { body: Buffer.from('application/x-protobuf a b x') });
  await once(server.close(), 'close');
  t.match(await post('x'), { isRetryable: true });
});
