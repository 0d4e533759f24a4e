// The interfaces through which components log, record the messages that they exchange, and create trace
// spans.

import type { Journal } from './journal.js';
import type { MessageRecord } from './messages/contract.js';
import type { Metrics } from './metrics.js';
import type { Step } from './steps.js';

/**
 * The value of a W3C trace context header: `00-<32 hex trace id>-<16 hex span id>-<2 hex flags>`
 * (https://www.w3.org/TR/trace-context/).
 */
export type Traceparent = string;

/**
 * Writes one line of JSON per call: `{level, time, component, instance, traceId?, msg,
 * ...fields}`. Never pass secrets.
 */
export interface Logger {
  debug(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  error(fields: LogFields, message: string): void;
  child(fields: LogFields): Logger;
}

/** `trace` is logged as `traceId`, and an Error in `error` with its message, code and stack. */
export interface LogFields {
  readonly trace?: Traceparent | undefined;
  readonly error?: unknown;
  readonly [field: string]: unknown;
}

export type { MessageRecord };

/** The messages that a component has in memory. */
export interface MessageLog {
  /** Oldest first. */
  readonly records: readonly MessageRecord[];
  /** The log has every message from this time on, and no earlier one. */
  readonly sinceMs: number;
  /** False if the log begins with the start of the process. */
  readonly hasDropped: boolean;
  /** Set if latestMessages() has left out messages before this time that are not routine. */
  readonly cutMs?: number;
}

/** The decoded content of a message. It must not contain secrets or bytes of applications. */
export interface MessageContent {
  readonly body: unknown;
  /**
   * For a response of an apiserver: the request's content. It is attached to the response because an HTTPS
   * request is recorded before its body arrives.
   */
  readonly request?: unknown;
  /** For a response of an apiserver: the changes that the request made to objects. */
  readonly writes?: readonly WriteDifference[] | undefined;
  /**
   * The store's revisions that the message reports. Readers use them to find the WriteDifference of each
   * revision.
   */
  readonly revisions?: readonly number[] | undefined;
}

export interface WriteDifference {
  readonly revision: number;
  /** `Pod default/web` */
  readonly object: string;
  /** `spec.replicas 1 -> 3` */
  readonly changes: readonly string[];
}

/**
 * Decodes a message, or returns undefined if its content is never shown. Call it immediately or not at all.
 */
export type ReadContent = () => MessageContent | undefined;

export type MessageListener = (message: MessageRecord, readContent?: ReadContent) => void;

/**
 * Keeps a component's latest messages, and passes new messages to followers: the listeners registered with
 * follow().
 */
export interface MessageCollector {
  /**
   * Milliseconds since the epoch, as in logs and spans. It stays correct while the component's own clock is
   * shifted by a fault, so that messages of several components can be sorted.
   */
  nowMs(): number;
  /**
   * The clients that are streaming messages through the `debug.messages` method. While no stream is open,
   * only a sample of application connections is recorded.
   */
  readonly watchers: Set<object>;
  /** The peer whose messages are neither recorded nor saved for the history service. */
  readonly ignoredPeer: string | undefined;
  /** Uses one slot of a ring buffer, so it is cheap if nobody follows. */
  record(message: MessageRecord, readContent?: ReadContent): void;
  /** Whether a follower wants contents. Otherwise `readContent` is never called. */
  isCapturing(): boolean;
  /** The latest records, oldest first; at most `messagesMax` (4,096 by default) and 2 MiB. */
  recent(): MessageRecord[];
  /** Like recent(), with the period that the records cover. */
  readLog(): MessageLog;
  /** Compresses the stored records to save memory. They remain readable. */
  pack(packRecords: PackRecords): void;
  /**
   * Calls `listener` for each record until the returned function is called. A
   * follower that throws is removed.
   */
  follow(listener: MessageListener, options?: { readonly wantsContents: boolean }): () => void;
}

/** OpenTelemetry's span kinds. */
export type SpanKind = 'internal' | 'server' | 'client' | 'producer' | 'consumer';
export type AttributeValue = string | number | boolean;

/** A finished span. Attributes have the names of OpenTelemetry's semantic conventions where they exist. */
export interface SpanRecord {
  readonly traceId: string;
  readonly spanId: string;
  /** Empty for a root. */
  readonly parentSpanId: string;
  readonly name: string;
  readonly kind: SpanKind;
  readonly component: string;
  readonly instance: string;
  /** Wall time of the reporting component in milliseconds since the epoch, with fractions. */
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Readonly<Record<string, AttributeValue>>;
  /** Trace contexts of other causes, in this or other traces. */
  readonly links: readonly Traceparent[];
  /** The error message; empty if there was no error. */
  readonly error: string;
}

/** A span in progress. end() is idempotent. A span that never ends is never recorded. */
export interface Span {
  /** The context to pass on to everything that this span causes. */
  readonly traceparent: Traceparent;
  rename(name: string): void;
  set(name: string, value: AttributeValue): void;
  /** Adds a cause. At most `linksMax` (32) are kept. */
  link(cause: Traceparent): void;
  end(error?: unknown): void;
}

/**
 * Creates a component's spans. Sampling depends on the parent: if it is not sampled, all methods return
 * undefined immediately and allocate nothing. Callers therefore pass constant names and set attributes with
 * `span?.`. newRootContext() decides whether a new trace is sampled.
 */
export interface Tracer {
  start(name: string, kind: SpanKind, parent: Traceparent | undefined): Span | undefined;
  /**
   * Starts a span for a context `traceparent` that was already propagated. Without `parent` it is a root
   * span.
   */
  startWithContext(
    name: string,
    kind: SpanKind,
    traceparent: Traceparent,
    parent: Traceparent | undefined,
  ): Span | undefined;
  /** Records a span that started at `startMonotonicMs` and ends now. */
  record(
    name: string,
    parent: Traceparent,
    startMonotonicMs: number,
    attributes: Readonly<Record<string, AttributeValue>>,
  ): void;
  /** Creates the context of a new trace, which is sampled with the component's ratio. */
  newRootContext(): Traceparent;
  /**
   * Like newRootContext(), but always sampled. A component that acts on a failure uses this, so that the
   * recovery is always traced.
   */
  newSampledContext(): Traceparent;
  /** The time of spans and steps, in milliseconds since the epoch. Injected clock faults do not change it. */
  nowMs(): number;
  /** Records a step: one event in a component's reaction to a failure, which incident reports show. */
  recordStep(step: Step): void;
  /**
   * The collected spans, oldest first; at most `spansMax` (8,192 by default) and 8 MiB. With
   * `traceId` only those of one trace.
   */
  spans(traceId?: string): SpanRecord[];
  /** Compresses the stored spans to save memory. They remain readable. */
  pack(packRecords: PackRecords): void;
  /** Calls `listener` for each finished span, for exporters. A listener that throws is removed. */
  onEnd(listener: (span: SpanRecord) => void): () => void;
}

/**
 * Compresses records and returns a function that restores them, without their undefined properties. That
 * function may return an empty array if no record contains the text `searchText`.
 */
export type PackRecords = <T>(records: readonly T[]) => (searchText: string) => T[];

export interface Telemetry {
  /** This component's metrics, served at /metrics by packages/component. */
  readonly metrics: Metrics;
  readonly component: string;
  readonly instance: string;
  readonly log: Logger;
  readonly messages: MessageCollector;
  readonly tracer: Tracer;
  /** Buffers records until the history service has stored them. */
  readonly journal: Journal;
}
