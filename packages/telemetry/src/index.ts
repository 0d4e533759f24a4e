export { assembleTelemetry, type CreateLogger, silentTelemetry } from './assemble.js';
export type * from './contract.js';
export { formatLogLine } from './format.js';
export { type Journal, type Lane, lanes } from './journal.js';
export { logFileMiB } from './log-file.adapter.js';
export { createMessageCollector } from './message-collector.js';
export { hasKind, kindNamesOf, matchesComponent, matchesKind } from './message-selection.js';
export { type Counter, type Distribution, type Histogram, Metrics, type MetricValues } from './metrics.js';
export { pathAttributes } from './path-attributes.js';
export { printable } from './printable.js';
export { registerProcessMetrics } from './process-metrics.adapter.js';
export * from './recording.js';
export { SavedMessages } from './saved-messages.js';
export * from './steps.js';
export { createTelemetry, jsonLogger, type LogLevel, type TelemetryOptions } from './telemetry.js';
export {
  childTraceparent,
  isSampled,
  newTraceparent,
  parseTraceparent,
  rootTraceparent,
  sampledTraceparent,
  traceIdOf,
} from './trace-context.js';
export { buildTraceTree, type TraceNode } from './trace-tree.js';
export { createTracer } from './tracer.js';
export { truncateText } from './truncate-text.js';
