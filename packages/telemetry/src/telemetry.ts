import { propertiesOf } from '@kubelab/world/helpers';
import { type DestinationStream, destination, type Logger as PinoLogger, pino } from 'pino';
import { assembleTelemetry, type CollectorOptions, type CreateLogger } from './assemble.js';
import type { LogFields, Logger, Telemetry } from './contract.js';
import { LogFile, logFileMiB } from './log-file.adapter.js';
import { traceIdOf } from './trace-context.js';
import { truncateText } from './truncate-text.js';

const causeDepthMax = 8;
const journalLineLengthMax = 16 * 1024;

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent';

interface LogOptions {
  readonly level?: LogLevel | undefined;
  /** File to which lines are appended; absent: standard output. */
  readonly logPath?: string | undefined;
  /** Size at which the file is renamed and a new one starts; 0: never. */
  readonly logBytesMax?: number | undefined;
  /** Receives the lines instead of a file or standard output. */
  readonly destination?: { write(line: string): void } | undefined;
}

export interface TelemetryOptions extends CollectorOptions, LogOptions {}

/** Creates a component's logger, message collector, tracer, journal and metrics. */
export function createTelemetry(options: TelemetryOptions): Telemetry {
  return assembleTelemetry(options, jsonLogger(options));
}

/** A logger that writes lines of JSON, also to the journal. */
export function jsonLogger(options: LogOptions): CreateLogger {
  return (collectorOptions, journal) => createLogger({ ...collectorOptions, ...options }, journal);
}

function createLogger(options: TelemetryOptions, journal: Telemetry['journal']): Logger {
  const { component, instance, world } = options;
  const sink = options.destination ?? createLogSink(options);
  const write = (line: string) => {
    sink.write(line);
    journal.add('logs', line.length > journalLineLengthMax ? truncateLine(line) : line.slice(0, -1));
  };
  const pinoLogger = pino(
    {
      level: options.level ?? 'info',
      base: { component, instance },
      timestamp: () => `,"time":"${new Date(world.clock.nowMs()).toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    journal.isEnabled ? { write } : sink,
  );
  return wrapPinoLogger(pinoLogger);
}

/** Shortens a log line to its standard fields, plus the beginning of the whole line as text. */
function truncateLine(line: string): string {
  const { level, time, component, instance, msg, traceId } = JSON.parse(line);
  const shortenedLine = line.slice(0, journalLineLengthMax / 2);
  return JSON.stringify({ level, time, component, instance, traceId, msg: truncateText(msg), shortenedLine });
}

function createLogSink({ logPath, logBytesMax = logFileMiB * 2 ** 20 }: TelemetryOptions): DestinationStream {
  // Synchronous, like the log file.
  return logPath === undefined ? destination({ dest: 1, sync: true }) : new LogFile(logPath, logBytesMax);
}

function wrapPinoLogger(pinoLogger: PinoLogger): Logger {
  return {
    debug: (fields, message) =>
      pinoLogger.isLevelEnabled('debug') && pinoLogger.debug(serializeFields(fields), message),
    info: (fields, message) =>
      pinoLogger.isLevelEnabled('info') && pinoLogger.info(serializeFields(fields), message),
    warn: (fields, message) =>
      pinoLogger.isLevelEnabled('warn') && pinoLogger.warn(serializeFields(fields), message),
    error: (fields, message) =>
      pinoLogger.isLevelEnabled('error') && pinoLogger.error(serializeFields(fields), message),
    child: (fields) => wrapPinoLogger(pinoLogger.child(serializeFields(fields))),
  };
}

function serializeFields(fields: LogFields): Record<string, unknown> {
  const { trace, error, ...otherFields } = fields;
  const traceId = traceIdOf(trace);
  return {
    ...otherFields,
    ...(traceId === undefined ? {} : { traceId }),
    ...(error === undefined ? {} : { error: describeError(error) }),
  };
}

/**
 * Returns name, message, code and stack of an error and its causes. The depth is limited, because
 * causes can refer to each other.
 */
function describeError(error: unknown, depth = 0): unknown {
  if (!(error instanceof Error)) return String(error);
  const { code } = propertiesOf(error);
  return {
    name: error.name,
    message: error.message,
    ...(code === undefined ? {} : { code }),
    stack: error.stack,
    ...(error.cause === undefined || depth >= causeDepthMax
      ? {}
      : { cause: describeError(error.cause, depth + 1) }),
  };
}
