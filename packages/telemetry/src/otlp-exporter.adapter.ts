import type { AttributeValue, Logger, SpanRecord, Tracer } from './contract.js';
import type { Metrics } from './metrics.js';
import { otlpClient, otlpUrl } from './otlp-client.adapter.js';
import { parseTraceparent } from './trace-context.js';

const queueMax = 4_096;
const batchMax = 512;
const everyMs = 2_000;

const kinds: Readonly<Record<SpanRecord['kind'], number>> = {
  internal: 1,
  server: 2,
  client: 3,
  producer: 4,
  consumer: 5,
};

export interface ExporterOptions {
  /** OTEL_EXPORTER_OTLP_ENDPOINT: base address of a collector. Spans are sent to its `/v1/traces`. */
  readonly endpoint: string;
  /**
   * OTEL_EXPORTER_OTLP_HEADERS: sent with the spans, such as a collector's key.
   * `name=value,name=value`, percent-encoded.
   */
  readonly headers?: string | undefined;
  readonly tracer: Tracer;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * Sends spans by OTLP/HTTP with JSON (https://opentelemetry.io/docs/specs/otlp/). Spans are dropped and
 * counted if the collector does not accept them in time, or if 4,096 are already waiting, so that
 * tracing never delays the component.
 */
export function exportSpans(options: ExporterOptions): { readonly dropped: number; stop(): Promise<void> } {
  const { endpoint, tracer, log } = options;
  const url = otlpUrl(endpoint, 'traces');
  const headers = { variable: 'OTEL_EXPORTER_OTLP_HEADERS', value: options.headers ?? '' };
  const post = otlpClient({ url, headers, contentType: 'application/json', deadlineMs: 5_000, log });
  let queue: SpanRecord[] = [];
  let dropped = 0;
  let failing = false;
  let sending: Promise<void> = Promise.resolve();
  // The name that OpenTelemetry's SDKs use for their own metric, as written by its Prometheus exporter.
  const exported = options.metrics.counter(
    'otel_sdk_exporter_span_exported_total',
    'Number of exported spans. Those with an error_type were not accepted by the collector.',
    ['error_type'],
  );
  exported.add({ error_type: '' }, 0);
  const drop = (count: number, reason: string) => {
    dropped += count;
    exported.add({ error_type: reason }, count);
  };
  const unsubscribe = tracer.onEnd((span) => {
    if (queue.length >= queueMax) drop(1, 'queue_full');
    else queue.push(span);
  });
  const flush = async () => {
    while (queue.length > 0) {
      const batch = queue.slice(0, batchMax);
      queue = queue.slice(batchMax);
      const { problem: error } = await post(JSON.stringify(otlpOf(batch)));
      if (error !== undefined && !failing)
        log.warn({ error, url }, 'the collector does not accept spans; they are dropped until it does');
      failing = error !== undefined;
      if (failing) return drop(batch.length, 'not_taken');
      exported.add({ error_type: '' }, batch.length);
    }
  };
  const timer = setInterval(() => {
    sending = sending.then(flush);
  }, everyMs);
  timer.unref();
  return {
    get dropped() {
      return dropped;
    },
    stop: async () => {
      clearInterval(timer);
      unsubscribe();
      sending = sending.then(flush);
      await sending;
    },
  };
}

/** Creates an ExportTraceServiceRequest. All spans belong to one component. */
function otlpOf(batch: readonly SpanRecord[]): object {
  const [first] = batch;
  const resource = {
    attributes: attributesOf({
      'service.namespace': 'kubelab',
      'service.name': first?.component ?? '',
      'service.instance.id': first?.instance ?? '',
    }),
  };
  return {
    resourceSpans: [{ resource, scopeSpans: [{ scope: { name: 'kubelab' }, spans: batch.map(spanOf) }] }],
  };
}

function spanOf(span: SpanRecord): object {
  const { traceId, spanId, parentSpanId, name, error } = span;
  return {
    traceId,
    spanId,
    name,
    kind: kinds[span.kind],
    ...(parentSpanId === '' ? {} : { parentSpanId }),
    startTimeUnixNano: nanoseconds(span.startMs),
    endTimeUnixNano: nanoseconds(span.endMs),
    attributes: attributesOf(span.attributes),
    links: span.links.flatMap((link) => {
      const context = parseTraceparent(link);
      return context === undefined ? [] : [{ traceId: context.traceId, spanId: context.spanId }];
    }),
    status: error === '' ? {} : { code: 2, message: error },
  };
}

/** A number cannot hold nanoseconds exactly, so whole milliseconds and the rest are converted separately. */
function nanoseconds(timeMs: number): string {
  const whole = Math.floor(timeMs);
  return String(BigInt(whole) * 1_000_000n + BigInt(Math.round((timeMs - whole) * 1e6)));
}

function attributesOf(attributes: Readonly<Record<string, AttributeValue>>): object[] {
  return Object.entries(attributes).map(([key, value]) => ({ key, value: otlpValue(value) }));
}

function otlpValue(value: AttributeValue): object {
  if (typeof value === 'boolean') return { boolValue: value };
  if (typeof value === 'string') return { stringValue: value };
  return Number.isSafeInteger(value) ? { intValue: String(value) } : { doubleValue: value };
}
