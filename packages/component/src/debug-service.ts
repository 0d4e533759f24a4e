import { dnsAnswers } from '@kubelab/chaos';
import type { SpanRecord, Telemetry } from '@kubelab/telemetry';
import { latestMessages } from '@kubelab/telemetry/contents';
import {
  combineServices,
  type HandlerOf,
  handlerOf,
  headOnly,
  implement,
  type LinkFault,
  type Links,
  type RequestOf,
  release,
  type Unchecked,
  WireError,
  type WireService,
} from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { isRecord, listOf } from '@kubelab/world/helpers';
import type { RunningComponent } from './contract.js';
import { debugEndpoints } from './debug-endpoints.js';
import type { DiskFault, DnsFault, WorldFaults } from './faulty-world.js';
import type { HostCondition } from './host/conditions.js';
import { journalStream } from './journal-service.js';
import { messageLog, messagesFeed } from './messages-feed.js';
import { type ComponentFaults, type DebugStatus, debugMethods, type FeedRequest } from './methods.js';
import { type Feed, streamFeed } from './stream-feed.js';

/** Limit of spans in one response. */
const spansMax = 8_192;

export interface DebugOptions {
  readonly world: World;
  readonly name: string;
  readonly component: string;
  readonly telemetry: Telemetry;
  /** The network faults that are injected on this component's connections. */
  readonly links: Links;
  /**
   * The injected disk, clock and DNS faults (faulty-world.ts). If omitted, the component does not support
   * those faults.
   */
  readonly worldFaults?: WorldFaults;
  readonly isStrict?: boolean | undefined;
  /** Returns the running component, or undefined while it is starting. */
  readonly running: () =>
    | Pick<
        RunningComponent,
        'role' | 'ready' | 'program' | 'proxyMode' | 'hostConditions' | 'isShortOfCpu' | 'isThrottled'
      >
    | undefined;
  /** Adds the host's conditions to the component's own. */
  readonly examineHost?: (ownConditions: readonly HostCondition[]) => Promise<readonly HostCondition[]>;
  /** Describes this process. */
  readonly processInfo: () => { readonly pid: number; readonly memoryBytes: number };
}

/**
 * The service through which operators read a component's status, traces and messages, and inject faults. It
 * also serves `/healthz`, `/readyz` and `/metrics` over HTTPS.
 */
export function debugService(options: DebugOptions): WireService {
  const { world, links, telemetry } = options;
  const service = implement(debugMethods, {
    status: statusHandler(options),
    ready: () => headOnly(options.running()?.ready() ?? false),
    metrics: () => ({ head: null, payload: new TextEncoder().encode(telemetry.metrics.text()) }),
    spans: ({ head }) => headOnly(requestedSpans(telemetry, head.traceId)),
    followSpans: (stream, { head }) =>
      streamFeed(world, stream, spansFeed(options, parseSinceMs(head)), head.follow !== false),
    messages: messagesHandler(options),
    journal: journalStream(world, telemetry.journal),
    faults: () => headOnly(currentFaults(options)),
    setLinks: ({ head }) => {
      const { to, faults } = parseLinkRequest(head);
      links.set(to, faults);
      return headOnly(null);
    },
    clearLinks: ({ head: { to } }) => {
      links.clear(typeof to === 'string' ? to : undefined);
      return headOnly(null);
    },
    setDisk: ({ head }) => {
      requireWorldFaults(options).disk = parseDiskRequest(head);
      return headOnly(null);
    },
    setClock: ({ head }) => {
      requireWorldFaults(options).skewMs = parseSkew(head.skewMs);
      return headOnly(null);
    },
    setDns: ({ head }) => {
      if (options.component !== 'dns')
        throw new WireError('unimplemented', `${options.name} is not a DNS server`);
      requireWorldFaults(options).dns = parseDnsFaults(head.faults);
      return headOnly(null);
    },
  });
  return { ...service, httpPages: debugEndpoints(options) };
}

/** Adds fields to the status of a debug service, for a component that has not finished starting. */
export function withStatusFields(debug: WireService, fields: Partial<DebugStatus>): WireService {
  const { status } = debugMethods;
  const readStatus = handlerOf(debug, status);
  const extended = implement(
    { status },
    {
      status: async (request, context) =>
        headOnly({ ...(await readStatus(request, context)).head, ...fields }),
    },
  );
  const methods = debug.methods?.filter(({ method }) => method !== status) ?? [];
  return combineServices({ ...debug, methods }, extended);
}

function statusHandler(options: DebugOptions): HandlerOf<typeof debugMethods.status> {
  const { clock } = options.world;
  const startedAtMs = clock.monotonicMs();
  const startTime = new Date(clock.nowMs()).toISOString();
  return async () => {
    const ownConditions = options.running()?.hostConditions?.() ?? [];
    const conditions = (await options.examineHost?.(ownConditions)) ?? ownConditions;
    const component = options.running();
    const { pid, memoryBytes } = options.processInfo();
    return headOnly({
      name: options.name,
      component: options.component,
      release,
      role: component?.role() ?? '',
      ready: component?.ready() ?? false,
      uptimeMs: Math.round(clock.monotonicMs() - startedAtMs),
      startTime,
      pid,
      memoryBytes: memoryBytes + (component?.program?.memoryBytes() ?? 0),
      ...(conditions.length > 0 && { conditions }),
      ...(component?.isShortOfCpu?.() && { isShortOfCpu: true }),
      ...(component?.isThrottled?.() && { isThrottled: true }),
      ...(options.isStrict && { strict: true }),
      ...(component?.proxyMode && { proxyMode: component.proxyMode }),
      ...(component?.program && {
        program: component.program.name,
        lastError: component.program.failure() ?? null,
      }),
    });
  };
}

function messagesHandler({ world, telemetry }: DebugOptions): HandlerOf<typeof debugMethods.messages> {
  const { messages } = telemetry;
  return async (stream, { head }) => {
    const sinceMs = parseSinceMs(head);
    if (head.asLog !== true)
      return streamFeed(world, stream, messagesFeed(messages, sinceMs, head), head.follow !== false);
    const wholeLog = messageLog(messages, typeof head.kind === 'string' ? head.kind : '', sinceMs);
    const log = typeof head.latest === 'number' ? latestMessages(wholeLog, head.latest) : wholeLog;
    stream.send({ head: [], payload: new TextEncoder().encode(JSON.stringify(log)) });
    await stream.waitUntilWritable();
  };
}

function spansFeed({ telemetry: { tracer } }: DebugOptions, sinceMs: number): Feed<SpanRecord> {
  return {
    recentRecords: tracer.spans().filter((span) => span.endMs > sinceMs),
    subscribe: (listener) => tracer.onEnd(listener),
  };
}

/** Returns the spans of one trace. All spans together would not fit into one response header. */
function requestedSpans({ tracer }: Telemetry, traceId: unknown): readonly SpanRecord[] {
  if (typeof traceId !== 'string')
    throw new WireError('invalidArgument', 'expected { traceId: 32 hexadecimal digits }');
  return tracer.spans(traceId).slice(-spansMax);
}

function parseSinceMs({ since }: Unchecked<FeedRequest>): number {
  return typeof since === 'number' ? since : 0;
}

function currentFaults({ links, worldFaults }: DebugOptions): ComponentFaults {
  const { disk, skewMs = 0, dns = [] } = worldFaults ?? {};
  const optionalFaults = { ...(disk === undefined ? {} : { disk }), ...(dns.length === 0 ? {} : { dns }) };
  return { links: links.list(), ...optionalFaults, skewMs };
}

function requireWorldFaults({ worldFaults, name }: DebugOptions): WorldFaults {
  if (worldFaults !== undefined) return worldFaults;
  throw new WireError('unimplemented', `${name} does not support disk or clock faults`);
}

function parseDiskRequest({ fsyncDelayMs, full }: Unchecked<DiskFault>): DiskFault | undefined {
  if (fsyncDelayMs !== undefined && !(typeof fsyncDelayMs === 'number' && fsyncDelayMs >= 0))
    throw new WireError('invalidArgument', 'expected { fsyncDelayMs?: number, full?: true }');
  const fault = {
    ...(typeof fsyncDelayMs === 'number' && fsyncDelayMs > 0 ? { fsyncDelayMs } : {}),
    ...(full === true ? ({ full: true } as const) : {}),
  };
  return Object.keys(fault).length === 0 ? undefined : fault;
}

function parseDnsFaults(value: unknown): readonly DnsFault[] {
  // A missing list becomes one invalid entry, so that the check below rejects it.
  const faults: readonly unknown[] = Array.isArray(value) ? value : [undefined];
  return faults.map((fault) => {
    const { delayMs, answer: rawAnswer, names } = isRecord(fault) ? fault : {};
    const answer = dnsAnswers.find((candidate) => candidate === rawAnswer);
    const isValidDelay = delayMs === undefined || (typeof delayMs === 'number' && delayMs >= 0);
    const areValidNames = names === undefined || (Array.isArray(names) && names.every(isString));
    if (!isRecord(fault) || !isValidDelay || !areValidNames || answer !== rawAnswer)
      throw new WireError('invalidArgument', 'expected { faults: [{ delayMs?, answer?, names? }] }');
    return {
      ...(typeof delayMs === 'number' ? { delayMs } : {}),
      ...(answer === undefined ? {} : { answer }),
      ...(Array.isArray(names) ? { names: names.filter(isString) } : {}),
    };
  });
}

function isString(value: unknown): value is string {
  return typeof value === 'string';
}

function parseSkew(skewMs: unknown): number {
  if (typeof skewMs === 'number' && Number.isFinite(skewMs)) return skewMs;
  throw new WireError('invalidArgument', 'expected { skewMs: number }');
}

type LinkRequest = RequestOf<typeof debugMethods.setLinks>;

function parseLinkRequest(head: Unchecked<LinkRequest>): LinkRequest {
  const rawFaults = listOf(head.faults);
  if (typeof head.to !== 'string' || rawFaults.length === 0 || !rawFaults.every(isRecord)) {
    throw new WireError(
      'invalidArgument',
      'expected { to: NAME or *, faults: [{ blocked, delayMs, jitterMs, lossRate, ... }] }',
    );
  }
  return { to: head.to, faults: rawFaults.map(parseLinkFault) };
}

const numericLinkFields = [
  'delayMs',
  'jitterMs',
  'lossRate',
  'duplicateRate',
  'reorderRate',
  'bandwidthBytesPerSecond',
] as const;

function parseLinkFault(fault: Readonly<Record<string, unknown>>): LinkFault {
  const pickNumber = (field: string) => (typeof fault[field] === 'number' ? { [field]: fault[field] } : {});
  const kinds = Array.isArray(fault.kinds) ? { kinds: fault.kinds.map(String) } : {};
  return Object.assign({ blocked: fault.blocked === true }, kinds, ...numericLinkFields.map(pickNumber));
}
