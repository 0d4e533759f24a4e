import type { AttributeValue, Logger, SpanRecord, Tracer } from './contract.js';
import type { Metrics } from './metrics.js';
import { createOtlpClient } from './otlp-client.adapter.js';
import type { ExportSettings } from './otlp-settings.js';
import { parseTraceparent } from './trace-context.js';

const queueMax = 4_096;
const batchMax = 512;
const exportIntervalMs = 2_000;
const retryDelayMsMax = 30_000;

const otlpSpanKinds: Readonly<Record<SpanRecord['kind'], number>> = {
  internal: 1,
  server: 2,
  client: 3,
  producer: 4,
  consumer: 5,
};

export interface ExporterOptions extends Pick<ExportSettings, 'url' | 'headers'> {
  readonly tracer: Tracer;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * Sends spans by OTLP/HTTP with JSON (https://opentelemetry.io/docs/specs/otlp/). After a temporary
 * failure they are retried with back-off. Spans are dropped and counted if the collector rejects them, or if
 * 4,096 are already waiting, so that tracing never delays the component.
 */
export function exportSpans(options: ExporterOptions): { readonly dropped: number; stop(): Promise<void> } {
  const { url, headers, tracer, log } = options;
  const post = createOtlpClient({ url, headers, contentType: 'application/json', deadlineMs: 5_000, log });
  const queue: SpanRecord[] = [];
  let droppedCount = 0;
  let consecutiveFailures = 0;
  let timer: NodeJS.Timeout | undefined;
  let pendingFlush: Promise<void> = Promise.resolve();
  // The name that OpenTelemetry's SDKs use for their own metric, as written by its Prometheus exporter.
  const exportedCounter = options.metrics.counter(
    'otel_sdk_exporter_span_exported_total',
    'Number of exported spans. Those with an error_type were not accepted by the collector.',
    ['error_type'],
  );
  exportedCounter.add({ error_type: '' }, 0);
  const countDropped = (count: number, reason: string) => {
    droppedCount += count;
    exportedCounter.add({ error_type: reason }, count);
  };
  const unsubscribe = tracer.onEnd((span) => {
    if (queue.length >= queueMax) countDropped(1, 'queue_full');
    else queue.push(span);
  });
  /** Sends the queued spans, and returns the delay until the next attempt. */
  const flush = async (): Promise<number> => {
    while (queue.length > 0) {
      const batch = queue.slice(0, batchMax);
      const response = await post(JSON.stringify(toExportRequest(batch)));
      if ('body' in response) {
        consecutiveFailures = 0;
        exportedCounter.add({ error_type: '' }, batch.length);
      } else {
        if (consecutiveFailures === 0)
          log.warn({ error: response.problem, url }, 'could not export spans to the OTLP collector');
        consecutiveFailures += 1;
        if (response.isRetryable)
          return Math.min(
            retryDelayMsMax,
            response.retryAfterMs ?? exportIntervalMs * 2 ** (consecutiveFailures - 1),
          );
        countDropped(batch.length, 'not_taken');
      }
      queue.splice(0, batch.length);
    }
    return exportIntervalMs;
  };
  const scheduleFlush = (delayMs: number) => {
    timer = setTimeout(() => {
      pendingFlush = flush().then(scheduleFlush);
    }, delayMs).unref();
  };
  scheduleFlush(exportIntervalMs);
  return {
    get dropped() {
      return droppedCount;
    },
    stop: async () => {
      unsubscribe();
      await pendingFlush;
      clearTimeout(timer);
      await flush();
      if (queue.length > 0) countDropped(queue.splice(0).length, 'not_taken');
    },
  };
}

/** Creates an ExportTraceServiceRequest. All spans belong to one component. */
function toExportRequest(batch: readonly SpanRecord[]): object {
  const [firstSpan] = batch;
  const resource = {
    attributes: toOtlpAttributes({
      'service.namespace': 'kubelab',
      'service.name': firstSpan?.component ?? '',
      'service.instance.id': firstSpan?.instance ?? '',
    }),
  };
  return {
    resourceSpans: [{ resource, scopeSpans: [{ scope: { name: 'kubelab' }, spans: batch.map(toOtlpSpan) }] }],
  };
}

function toOtlpSpan(span: SpanRecord): object {
  const { traceId, spanId, parentSpanId, name, error } = span;
  return {
    traceId,
    spanId,
    name,
    kind: otlpSpanKinds[span.kind],
    ...(parentSpanId === '' ? {} : { parentSpanId }),
    startTimeUnixNano: toNanoseconds(span.startMs),
    endTimeUnixNano: toNanoseconds(span.endMs),
    attributes: toOtlpAttributes(span.attributes),
    links: span.links.flatMap((link) => {
      const context = parseTraceparent(link);
      return context === undefined ? [] : [{ traceId: context.traceId, spanId: context.spanId }];
    }),
    status: error === '' ? {} : { code: 2, message: error },
  };
}

/** A number cannot hold nanoseconds exactly, so whole milliseconds and the rest are converted separately. */
function toNanoseconds(timeMs: number): string {
  const wholeMs = Math.floor(timeMs);
  return String(BigInt(wholeMs) * 1_000_000n + BigInt(Math.round((timeMs - wholeMs) * 1e6)));
}

function toOtlpAttributes(attributes: Readonly<Record<string, AttributeValue>>): object[] {
  return Object.entries(attributes).map(([key, value]) => ({ key, value: toOtlpValue(value) }));
}

function toOtlpValue(value: AttributeValue): object {
  if (typeof value === 'boolean') return { boolValue: value };
  if (typeof value === 'string') return { stringValue: value };
  return Number.isSafeInteger(value) ? { intValue: String(value) } : { doubleValue: value };
}
