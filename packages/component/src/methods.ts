// The debug methods, which every component serves together with its own. The dashboard's page imports this
// file, so it may import only types and `@kubelab/wire/methods`.

import type { Lane, RaftMemberStatus, SpanRecord } from '@kubelab/telemetry';
import type { CapturedRecord } from '@kubelab/telemetry/contents';
import type { LinkFault } from '@kubelab/wire';
import { healthMethods, operators, stream, unary } from '@kubelab/wire/methods';
import type { DiskFault, DnsFault } from './faulty-world.js';
import type { HostCondition } from './host/conditions.js';
import type { JournalHead } from './journal-service.js';

export interface DebugStatus {
  readonly name: string;
  readonly component: string;
  readonly release: string;
  readonly role: string;
  readonly ready: boolean;
  readonly uptimeMs: number;
  readonly startTime: string;
  readonly pid: number;
  readonly memoryBytes: number;
  /** Omitted if there are none. */
  readonly conditions?: readonly HostCondition[];
  /** Set while the component has to wait for a CPU. */
  readonly isShortOfCpu?: boolean;
  /** Set while its container's CPU limit throttles the component. */
  readonly isThrottled?: boolean;
  readonly strict?: boolean;
  readonly proxyMode?: string;
  /** A program that runs in the component's place, and its last output once it has exited. */
  readonly program?: string;
  readonly lastError?: string | null;
  /** Set by an etcd member that has not been added to its cluster yet. */
  readonly waitsToJoin?: boolean;
}

/** All faults that were set through the component's debug service. */
export interface ComponentFaults {
  readonly links: Readonly<Record<string, readonly LinkFault[]>>;
  readonly disk?: DiskFault;
  readonly skewMs: number;
  /** Omitted if there are none. */
  readonly dns?: readonly DnsFault[];
}

/** A feed sends the records after `since`, and then, unless `follow` is false, new ones in batches. */
export interface FeedRequest {
  /** Milliseconds since the epoch. */
  readonly since?: number;
  readonly follow?: boolean;
}

export interface MessagesRequest extends FeedRequest {
  /**
   * Gives new records a `content`, and lists the components that the reader follows. A message from one of
   * them is decoded only by its sender, to avoid duplicate work.
   */
  readonly contentsOf?: readonly string[] | undefined;
  /** Omits the messages received from these components. */
  readonly exceptFrom?: readonly string[] | undefined;
  /** Limits the past messages of each sender, receiver and rank. */
  readonly backlogMax?: number | undefined;
  /** Sends batches only at multiples of this time. */
  readonly batchMs?: number | undefined;
  /** Replaces the feed by one message, whose payload is a MessageLog as JSON. `kind` selects its records. */
  readonly asLog?: boolean;
  readonly kind?: string | null;
  /** With `asLog`: reduces the log with latestMessages(). */
  readonly latest?: number | undefined;
}

/** The last line that the reader has stored in each lane. `run` identifies one run of the process. */
export interface JournalRequest {
  readonly cursors: { readonly [Name in Lane]?: { readonly run: number; readonly last: number } };
}

/** Lets the component discard a lane's lines up to `last`, or asks for its latest traffic counts. */
export type JournalReaderHead = { readonly lane: Lane; readonly last: number } | { readonly report: true };

export type SelfAction = 'kill' | 'restart' | 'stop' | 'pause' | 'expire';

/** self-control.adapter.ts describes the actions. Those beyond `SelfAction` are only for the hold port. */
export interface ProcessRequest {
  readonly action: SelfAction | 'start' | 'resume' | 'renew' | 'freezePods' | 'resumePods';
  readonly wholeNode?: boolean | undefined;
}

export interface HeldStatus {
  /** `down`: stopped. `asleep`: paused. `expired`: running with an expired certificate. */
  readonly held: 'down' | 'asleep' | 'expired';
  /** The component was stopped before it was paused. */
  readonly hasStopped?: boolean;
  /** The expiry time of the certificate. */
  readonly notAfter?: string | undefined;
}

const reads = { callers: operators, isOwnTraffic: true, isReadOnly: true };
const changes = { callers: operators, isOwnTraffic: true };

export const debugMethods = {
  status: unary<null, DebugStatus>('debug.status', reads),
  ready: healthMethods.ready,
  /** The response's payload has the metrics in Prometheus' text format. */
  metrics: unary<null, null>('debug.metrics', reads),
  spans: unary<{ readonly traceId: string }, readonly SpanRecord[]>('debug.spans', reads),
  followSpans: stream<FeedRequest, readonly SpanRecord[]>('debug.spans.follow', reads),
  messages: stream<MessagesRequest, readonly CapturedRecord[]>('debug.messages', reads),
  /** The first message has `{ run }`, and each later one has lines of JSON as its payload. */
  journal: stream<JournalRequest, { readonly run: number } | JournalHead, JournalReaderHead>(
    'debug.journal',
    changes,
  ),
  faults: unary<null, ComponentFaults>('debug.faults', reads),
  /** `to` is a component's name, or `*`. */
  setLinks: unary<{ readonly to: string; readonly faults: readonly LinkFault[] }, null>(
    'debug.links.set',
    changes,
  ),
  clearLinks: unary<{ readonly to?: string }, null>('debug.links.clear', changes),
  /** An empty object means no fault. */
  setDisk: unary<DiskFault, null>('debug.disk.set', changes),
  setClock: unary<{ readonly skewMs: number }, null>('debug.clock.set', changes),
  /** Only DNS servers support it. */
  setDns: unary<{ readonly faults: readonly DnsFault[] }, null>('debug.dns.set', changes),
};

/** Served by components that run as processes of their own. */
export const processMethods = { process: unary<ProcessRequest, null>('debug.process', changes) };

/** Stops the component, and starts it again in the same process (component-runner.ts). */
export const resetMethods = { reset: unary<null, null>('debug.reset', changes) };

/** Served on the hold port of a component that is stopped, paused, or has an expired certificate. */
export const holdMethods = { ...processMethods, status: unary<null, HeldStatus>('debug.status', reads) };

/** Served by etcd members. */
export const raftDebugMethods = { raft: unary<null, RaftMemberStatus>('debug.raft', reads) };
