// Telemetry apart from its logger, so that a command which logs nothing does not load pino.

import type { World } from '@kubelab/world';
import type { Logger, Telemetry } from './contract.js';
import { createJournal } from './journal.js';
import { createMessageCollector } from './message-collector.js';
import { Metrics } from './metrics.js';
import { saveFailures } from './saved-failures.js';
import { createTracer } from './tracer.js';

export interface CollectorOptions {
  readonly component: string;
  readonly instance: string;
  readonly world: Pick<World, 'clock' | 'random'>;
  /** The fraction of new traces that are sampled. Default 0.01. */
  readonly samplingRatio?: number | undefined;
  /** Buffers logs, spans and incident steps until the history service collects them. Default: false. */
  readonly keepsJournal?: boolean | undefined;
  /** A peer whose messages leave no record, because it must not affect a simulation. */
  readonly ignoredPeer?: string | undefined;
}

export type CreateLogger = (options: CollectorOptions, journal: Telemetry['journal']) => Logger;

const discard = (): void => undefined;
const silentLogger: Logger = {
  debug: discard,
  info: discard,
  warn: discard,
  error: discard,
  child: () => silentLogger,
};

/** Creates a message collector, tracer, journal and metrics. Without `createLogger`, logs are discarded. */
export function assembleTelemetry(options: CollectorOptions, createLogger?: CreateLogger): Telemetry {
  const { component, instance, world } = options;
  const journal = createJournal(world.clock, options.keepsJournal === true);
  const log = createLogger?.(options, journal) ?? silentLogger;
  const tracer = createTracer({ ...options, journal, log });
  const messages = createMessageCollector(world.clock, { ignoredPeer: options.ignoredPeer });
  const { counter } = journal;
  if (counter !== undefined) messages.follow((message) => counter.addMessage(message));
  if (journal.isEnabled) messages.follow(saveFailures(journal));
  return { component, instance, log, messages, tracer, journal, metrics: new Metrics() };
}

/** Discards all logs, for tests and short commands. */
export function silentTelemetry(
  world: Pick<World, 'clock' | 'random'>,
  component: string,
  instance: string,
): Telemetry {
  return assembleTelemetry({ component, instance, world });
}
