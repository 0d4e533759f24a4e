import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import type {
  AttributeValue,
  Logger,
  PackRecords,
  Span,
  SpanKind,
  SpanRecord,
  Traceparent,
  Tracer,
} from './contract.js';
import type { Journal } from './journal.js';
import { RecentRecords } from './recent-records.js';
import { redactText } from './redaction/credentials.js';
import type { Step, StepRecord } from './steps.js';
import { childTraceparent, isSampled, rootTraceparent } from './trace-context.js';
import { truncateText } from './truncate-text.js';

const spansMaxDefault = 8_192;
const spansBytesMax = 8 * 2 ** 20;
/** Size of a span without its texts. */
const spanBytes = 400;
const attributeBytes = 32;
const linkBytes = 80;
const linksMax = 32;
const samplingRatioDefault = 0.01;
/** A larger difference to the monotonic clock means that the wall clock was changed. */
const clockJumpMs = 5;

export interface TracerOptions {
  readonly component: string;
  readonly instance: string;
  readonly world: Pick<World, 'clock' | 'random'>;
  readonly samplingRatio?: number | undefined;
  readonly spansMax?: number | undefined;
  /**
   * Receives finished spans and incident steps (the entries in a failure's timeline), for the history
   * service.
   */
  readonly journal?: Journal | undefined;
  /** Incident steps of sampled traces are also logged here, so that the log links to the trace. */
  readonly log?: Logger | undefined;
}

/**
 * Creates spans and collects the latest ones in a ring buffer. Ids come from the World, so that a
 * simulated run can be repeated.
 */
export function createTracer(options: TracerOptions): Tracer {
  return new RingTracer(options);
}

class RingTracer implements Tracer {
  readonly #options: TracerOptions;
  readonly #samplingRatio: number;
  readonly #spans: RecentRecords<SpanRecord>;
  readonly #listeners = new Set<(span: SpanRecord) => void>();
  #wallClockOffsetMs: number;

  constructor(options: TracerOptions) {
    const { clock } = options.world;
    this.#options = options;
    this.#samplingRatio = options.samplingRatio ?? samplingRatioDefault;
    this.#spans = new RecentRecords({
      countMax: options.spansMax ?? spansMaxDefault,
      bytesMax: spansBytesMax,
    });
    this.#wallClockOffsetMs = clock.nowMs() - clock.monotonicMs();
  }

  start(name: string, kind: SpanKind, parent: Traceparent | undefined): Span | undefined {
    if (!isSampled(parent)) return undefined;
    return this.startWithContext(name, kind, childTraceparent(parent, this.#options.world.random), parent);
  }

  startWithContext(
    name: string,
    kind: SpanKind,
    traceparent: Traceparent,
    parent: Traceparent | undefined,
  ): Span | undefined {
    if (!isSampled(traceparent)) return undefined;
    const onEnd = (span: OpenSpan, error: string) => this.#storeSpan(span, error);
    return new OpenSpan({ name, kind, traceparent, parent, startMs: this.nowMs(), onEnd });
  }

  record(
    name: string,
    parent: Traceparent,
    startMonotonicMs: number,
    attributes: Readonly<Record<string, AttributeValue>>,
  ): void {
    if (!isSampled(parent)) return;
    /** The traceparent of the span itself. */
    const traceparent = childTraceparent(parent, this.#options.world.random);
    const endMs = this.nowMs();
    const startMs = Math.min(endMs, startMonotonicMs + this.#wallClockOffsetMs);
    const onEnd = (span: OpenSpan, error: string) => this.#storeSpan(span, error);
    const span = new OpenSpan({ name, kind: 'internal', traceparent, parent, startMs, onEnd });
    for (const [key, value] of Object.entries(attributes)) span.set(key, value);
    span.end();
  }

  newRootContext(): Traceparent {
    return rootTraceparent(this.#options.world.random, this.#samplingRatio);
  }

  newSampledContext(): Traceparent {
    return rootTraceparent(this.#options.world.random, 1);
  }

  recordStep(step: Step): void {
    const { journal, instance, log } = this.#options;
    if (journal?.isEnabled !== true) return;
    const timeMs = Math.round((step.timeMs ?? this.nowMs()) * 100) / 100;
    const trace = isSampled(step.trace) ? step.trace : undefined;
    const record: StepRecord = {
      ...step,
      text: truncateText(redactText(step.text)),
      instance,
      timeMs,
      trace,
    };
    journal.add('steps', JSON.stringify(record));
    if (trace !== undefined) log?.info({ trace }, record.text);
  }

  spans(traceId?: string): SpanRecord[] {
    const storedSpans = this.#spans.all(traceId);
    return traceId === undefined ? storedSpans : storedSpans.filter((span) => span.traceId === traceId);
  }

  pack(packRecords: PackRecords): void {
    this.#spans.pack(packRecords);
  }

  onEnd(listener: (span: SpanRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The wall time with the monotonic clock's resolution. It follows changes of the wall clock. */
  nowMs(): number {
    const { clock } = this.#options.world;
    const monotonicMs = clock.monotonicMs();
    const nowMs = clock.nowMs();
    if (Math.abs(nowMs - monotonicMs - this.#wallClockOffsetMs) > clockJumpMs)
      this.#wallClockOffsetMs = nowMs - monotonicMs;
    return monotonicMs + this.#wallClockOffsetMs;
  }

  #storeSpan(span: OpenSpan, error: string): void {
    const { component, instance } = this.#options;
    const { name, kind, traceparent, parent, startMs } = span.fields;
    // A traceparent has the form `00-TRACEID-SPANID-FLAGS`, with IDs of 32 and 16 hex digits.
    const record: SpanRecord = {
      traceId: traceparent.slice(3, 35),
      spanId: traceparent.slice(36, 52),
      parentSpanId: parent?.slice(36, 52) ?? '',
      name,
      kind,
      component,
      instance,
      startMs,
      endMs: Math.max(startMs, this.nowMs()),
      attributes: span.attributes,
      links: span.links,
      error,
    };
    const bytes = estimateBytes(record);
    this.#spans.add(record, bytes);
    this.#options.journal?.addLazy('spans', () => JSON.stringify(record), bytes);
    for (const listener of this.#listeners) {
      try {
        listener(record);
      } catch {
        this.#listeners.delete(listener); // A failing listener must not affect the component.
      }
    }
  }
}

function estimateBytes({ name, attributes, links, error }: SpanRecord): number {
  let bytes = spanBytes + name.length + error.length + links.length * linkBytes;
  for (const value of Object.values(attributes))
    bytes += attributeBytes + (typeof value === 'string' ? value.length : 0);
  return bytes;
}

interface SpanFields {
  name: string;
  readonly kind: SpanKind;
  readonly traceparent: Traceparent;
  readonly parent: Traceparent | undefined;
  readonly startMs: number;
  readonly onEnd: (span: OpenSpan, error: string) => void;
}

class OpenSpan implements Span {
  readonly fields: SpanFields;
  readonly attributes: Record<string, AttributeValue> = {};
  readonly links: Traceparent[] = [];
  #hasEnded = false;

  constructor(fields: SpanFields) {
    this.fields = fields;
  }

  get traceparent(): Traceparent {
    return this.fields.traceparent;
  }

  rename(name: string): void {
    this.fields.name = truncateText(name);
  }

  set(name: string, value: AttributeValue): void {
    this.attributes[name] = typeof value === 'string' ? truncateText(value) : value;
  }

  link(cause: Traceparent): void {
    if (this.links.length < linksMax) this.links.push(cause);
  }

  end(error?: unknown): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    const errorMessage = error === undefined ? '' : redactText(messageOf(error));
    this.fields.onEnd(this, truncateText(errorMessage));
  }
}
