// The methods of history-0. A request is the head of a message. A response can be large and is passed on to
// browsers, so it is JSON in the payload. The dashboard's page posts the same requests to
// `/dashboard/past/NAME`. Times are milliseconds since the epoch.

import type { TrafficCounts } from '@kubelab/telemetry/counts';
import type { CallOptions, WireClient } from '@kubelab/wire';
import { anyCertificate, type Callers, type UnaryMethod, unary } from '@kubelab/wire/methods';
import type { Identity } from '@kubelab/world';
import type { Availability } from './availability.js';
import type * as changes from './changes.js';
import type { CountQuery } from './counts.js';
import type { IncidentList, IncidentResponse } from './incidents.js';
import type { LastKnownObjects, LastKnownQuery } from './last-known.js';
import type { LogQuery, LogResponse } from './logs.js';
import type { IncidentMessages, LatestLogs, MessageQuery, StoredMessages } from './messages.js';
import type { DependencyList, FailedConnection, Reachability, Traffic } from './service-traffic.js';
import type { SocketsResponse } from './sockets.js';
import type { HistoryStatus } from './status.js';
import type { UsageQuery, UsageResponse } from './usage.js';

/** The dashboard's server names the user on whose behalf it calls. No other caller may do so. */
export interface OnBehalf {
  readonly as?: Identity | undefined;
}

/** `json` only carries the types, and never has a value. */
interface HistoryMethod<Request, Response> extends UnaryMethod<OnBehalf, null> {
  readonly json?: { readonly request: Request; readonly response: Response };
}

// The user can differ from the peer, so the handlers check the permissions.
const operatorUsers: Callers = { ...anyCertificate, text: 'kubelab:operators, also through the dashboard' };
const permittedUsers: Callers = { ...anyCertificate, text: 'users whom RBAC permits' };

/* @__NO_SIDE_EFFECTS__ */
function read<Request, Response>(name: string, callers: Callers): HistoryMethod<Request, Response> {
  return unary(`history.${name}`, { callers, isReadOnly: true, isOwnTraffic: true });
}

type Empty = Readonly<Record<string, never>>;
type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };
type Period = changes.PeriodQuery;
type Location = changes.ObjectLocation;
type TraceQuery = Period & Optional<{ routine: boolean; limit: number; search: string; failed: boolean }>;

const dockerEvents: HistoryMethod<{ readonly output: string }, Empty> = unary('history.dockerEvents', {
  callers: operatorUsers,
  isOwnTraffic: true,
});

export const historyMethods = {
  status: read<Empty, HistoryStatus>('status', operatorUsers),
  incidents: read<Period, IncidentList>('incidents', operatorUsers),
  incident: read<{ readonly id: number | 'last' }, IncidentResponse>('incident', operatorUsers),
  availability: read<Period, Availability>('availability', operatorUsers),
  /** Adds Docker's latest events to the evidence for incidents. */
  dockerEvents,
  counts: read<CountQuery, TrafficCounts>('counts', operatorUsers),
  messages: read<MessageQuery, StoredMessages>('messages', operatorUsers),
  latestMessages: read<{ latest: number }, LatestLogs>('latestMessages', operatorUsers),
  incidentMessages: read<MessageQuery & Optional<{ before: number }>, IncidentMessages>(
    'incidentMessages',
    operatorUsers,
  ),
  traces: read<TraceQuery, changes.TraceList>('traces', operatorUsers),
  spans: read<{ readonly traceIds: readonly string[] }, changes.SpanList>('spans', operatorUsers),
  /** The scheduler's record of the decision that placed a pod. */
  decision: read<{ readonly uid: string }, { readonly decision?: unknown }>('decision', operatorUsers),
  sockets: read<Optional<{ namespace: string; pod: string }>, SocketsResponse>('sockets', operatorUsers),
  traffic: read<{ readonly service: string }, Traffic>('traffic', operatorUsers),
  failedConnections: read<Empty, readonly FailedConnection[]>('failedConnections', operatorUsers),
  dependencies: read<{ readonly namespace: string }, DependencyList>('dependencies', operatorUsers),
  reachability: read<Empty, Reachability>('reachability', operatorUsers),
  logs: read<LogQuery, LogResponse>('logs', permittedUsers),
  usage: read<UsageQuery, UsageResponse>('usage', permittedUsers),
  objects: read<LastKnownQuery, LastKnownObjects>('objects', permittedUsers),
  changes: read<changes.ChangeQuery, changes.ChangeList>('changes', permittedUsers),
  differences: read<changes.ChangeQuery & Record<'from' | 'to', number>, changes.DifferenceList>(
    'differences',
    permittedUsers,
  ),
  rollouts: read<Period & Optional<{ namespace: string }>, changes.RolloutList>('rollouts', permittedUsers),
  revisions: read<Location & Optional<{ limit: number }>, changes.ObjectRevisions>(
    'revisions',
    permittedUsers,
  ),
  object: read<Location & { readonly revision: number }, changes.ObjectAtRevision>('object', permittedUsers),
  edits: read<Omit<Location, 'name'> & Optional<{ name: string }>, changes.EditList>('edits', permittedUsers),
  events: read<changes.EventQuery, changes.EventList>('events', permittedUsers),
};

export type HistoryMethodName = keyof typeof historyMethods;
type JsonOf<Name extends HistoryMethodName> = NonNullable<(typeof historyMethods)[Name]['json']>;
export type HistoryRequest<Name extends HistoryMethodName> = JsonOf<Name>['request'];
export type HistoryResponse<Name extends HistoryMethodName> = JsonOf<Name>['response'];

/** Calls a method of history-0, wherever the caller runs. */
export type QueryHistory = <Name extends HistoryMethodName>(
  name: Name,
  request: HistoryRequest<Name>,
) => Promise<HistoryResponse<Name>>;

export function isHistoryMethodName(name: string): name is HistoryMethodName {
  return Object.hasOwn(historyMethods, name);
}

export async function callHistory<Name extends HistoryMethodName>(
  client: Pick<WireClient, 'request'>,
  name: Name,
  request: HistoryRequest<Name>,
  { as, ...options }: CallOptions & OnBehalf = {},
): Promise<HistoryResponse<Name>> {
  // The round trip through JSON drops undefined fields. It also replaces an `as` within the request.
  const head: OnBehalf = JSON.parse(JSON.stringify({ ...request, as }));
  const { payload } = await client.request(
    historyMethods[name],
    { head, payload: new Uint8Array() },
    options,
  );
  return JSON.parse(new TextDecoder().decode(payload));
}
