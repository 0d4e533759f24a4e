import { type Event, is, isAbout, isExit, mayBeDatedLate, roleOf } from './events.js';
import type { Evidence } from './evidence.js';
import { type Disturbance, downtimeOf, type Failure } from './failures.js';
import { collectPerMembership, membershipsOf } from './membership.js';
import { isComponentKind, nameOf, servesApi } from './names.js';
import { failedPeriod, hasSuccessWithin } from './samples.js';
import { covers, forever, intersectSpans, mergeSpans, overlap, type Span, subtractSpans } from './spans.js';
import { lateReportMs, reactionMs, sampleGapMs } from './tolerances.js';

/**
 * An API outage. `fromMs` is the start of the first stalled request, and `earliestMs` is the time of the last
 * success before it.
 */
export interface Outage extends Span {
  readonly earliestMs: number;
  /** Nothing dates the start, and the last success was long before the first stalled request. */
  readonly isStartUnknown?: boolean;
}

export interface ApiOutages {
  /** Clients could not write, for any reason. */
  readonly writes: readonly Outage[];
  readonly reads: readonly Outage[];
  /** The API endpoint could pass no connection to an apiserver. */
  readonly refusedSpans: readonly Span[];
  /**
   * The parts of `writes` that only the API endpoint has seen: an apiserver completed requests to etcd, but
   * did not respond to new connections.
   */
  readonly unansweredSpans: readonly Span[];
  /** For each apiserver exit (`onset`), the first period in which the API endpoint waited for it. */
  readonly futileWaits: readonly Disturbance[];
  /** An apiserver kept its connections, but completed no write, or responded to no new connection. */
  readonly byServer: readonly (Outage & { readonly server: string })[];
  /** The part of `byServer` that the apiservers have reported: their writes to etcd did not complete. */
  readonly etcdStalls: readonly (Span & { readonly server: string })[];
  /** Some requests or new connections were slow, on an apiserver that had not failed. */
  readonly slowSpans: readonly (Span & { readonly server: string })[];
  /** Single writes and consistent lists that took long. */
  readonly slowRequests: readonly (Span & { readonly request: 'write' | 'list' })[];
}

const toOutage = ({ fromMs, toMs }: Span): Outage => ({ earliestMs: fromMs, fromMs, toMs });

/**
 * Derives the API outages from events and failures. A request needs the API endpoint, a ready apiserver and
 * etcd. The API is down while any of the three is down.
 */
export function apiOutagesIn(
  events: readonly Event[],
  failures: readonly Failure[],
  { components, apiConnections = [] }: Evidence,
): ApiOutages {
  // A membership lists the instances of a component kind that existed during one period.
  const memberships = membershipsOf('apiserver', events, components);
  // Ignore periods in which an apiserver only appeared unresponsive. Once it responds again, it reports real
  // pauses and write stalls itself.
  const failuresOf = (name: string) =>
    failures.filter(
      ({ component, onset, end }) =>
        component === name &&
        (!isComponentKind(name, 'apiserver') || onset.untilMs || end?.kind !== 'component.answering'),
    );
  const downtimesOf = (list: readonly Failure[]) => list.flatMap(downtimeOf).map(toOutage);
  // An event names an apiserver and the operation that it has timed, such as "apiserver-0/writes".
  const slowOperations = events
    .filter((event) => is(event, 'api.hung'))
    .map(({ name, timeMs, untilMs = timeMs }) => {
      const [server = '', operation] = name.split('/');
      return { server, operation, fromMs: timeMs, toMs: untilMs };
    });
  const servers = [...new Set(memberships.flatMap(({ names }) => names))].map((server) => ({
    server,
    exits: failuresOf(server).filter(({ mode }) => mode === 'down'),
    silences: downtimesOf(failuresOf(server).filter(({ mode }) => mode === 'unresponsive')),
    writes: stallsOf(events, server, 'writes'),
    reads: stallsOf(events, server, 'reads'),
    handshakes: slowOperations
      .filter((slow) => slow.server === server && slow.operation === 'handshakes')
      .map(toOutage),
  }));
  const endpointOutages = collectPerMembership(membershipsOf('endpoint', events, components), (names) =>
    intersectSpans(names.map((name) => downtimesOf(failuresOf(name)))),
  );
  // While other connections succeed, failed ones are errors of single requests, and no outage.
  const failing = apiConnections.filter(({ failed }) => failed > 0);
  const refusals = mergeSpans(failing.map(failedPeriod), sampleGapMs).filter((run) =>
    failing.some(({ succeeded, fromMs }) => succeeded === 0 && covers(run, fromMs)),
  );
  const served = apiConnections.filter(
    (sample) => sample.failed === 0 || refusals.some((run) => hasSuccessWithin(run, sample)),
  );
  const refusedSpans = subtractSpans(refusals, mergeSpans(served, sampleGapMs));
  const findOutages = (...operations: readonly ('writes' | 'reads' | 'handshakes')[]) => {
    const outagesOf = (each: (typeof servers)[number]) => [
      ...operations.flatMap((name) => each[name]),
      ...downtimesOf(each.exits),
      ...each.silences,
    ];
    const ofServers = collectPerMembership(memberships, (names) =>
      intersectOutages(servers.filter(({ server }) => names.includes(server)).map(outagesOf)),
    );
    return mergeOutages([...ofServers, ...[...endpointOutages, ...refusedSpans].map(toOutage)]);
  };
  const writes = findOutages('writes', 'handshakes');
  return {
    writes,
    reads: findOutages('reads', 'handshakes'),
    refusedSpans,
    unansweredSpans: subtractSpans(writes, findOutages('writes')),
    futileWaits: failures.flatMap((exit) => {
      const wait = servers
        .find(({ exits }) => exits.includes(exit))
        ?.handshakes.find((stall) => overlap(stall, exit));
      return wait === undefined ? [] : { ...wait, onset: exit.onset };
    }),
    byServer: servers.flatMap(({ server, writes, silences, handshakes, exits }) => {
      const whileRunning = handshakes.filter((stall) => !exits.some((exit) => overlap(exit, stall)));
      return mergeOutages([...writes, ...silences, ...whileRunning]).map((outage) => ({ ...outage, server }));
    }),
    etcdStalls: servers.flatMap(({ server, writes }) => writes.map((stall) => ({ ...stall, server }))),
    slowSpans: slowOperations.filter(
      (slow) => !failuresOf(slow.server).some((failure) => overlap(failure, slow)),
    ),
    slowRequests: slowOperations.flatMap(({ operation, fromMs, toMs }) =>
      operation === 'handshakes' ? [] : { fromMs, toMs, request: operation === 'writes' ? 'write' : 'list' },
    ),
  };
}

export const componentsIn = ({ name, targets }: Event): string[] => [name, ...targets];

/** Whether the event is a failure of a component that API requests pass through, or an action on one. */
export const hitsApiPath = (event: Event): boolean =>
  is(event, 'cluster.ended') ||
  (['action', 'failure'].includes(roleOf(event)) && componentsIn(event).some(servesApi));

export const isApiSymptom = (event: Event): boolean =>
  is(event, 'raft.majorityLost', 'raft.campaign') ||
  (isAbout(event, 'raft', 'api') && roleOf(event) === 'symptom');

/**
 * An idle apiserver notices an outage only with its next request. This moves the start of each outage back to
 * the failure that happened since the last success, preferably that of the leader.
 */
export function dateOutages(api: ApiOutages, events: readonly Event[]): ApiOutages {
  const failures = events.filter(hitsApiPath);
  const symptoms = events.filter((event) => isApiSymptom(event) && !isAbout(event, 'api'));
  const date = (outage: Outage, index: number, outages: readonly Outage[]): Outage => {
    const idle = { fromMs: Math.max(outage.earliestMs, outages[index - 1]?.toMs ?? 0), toMs: outage.fromMs };
    const lostLeaders = symptoms
      .filter((event) =>
        covers({ ...idle, toMs: Math.min(outage.toMs, idle.toMs + lateReportMs) }, event.timeMs),
      )
      .flatMap(({ causes }) => causes.map(({ subject }) => nameOf(subject)));
    const candidates = failures.filter(({ timeMs }) => covers(idle, timeMs));
    const onset =
      candidates.find((event) => componentsIn(event).some((name) => lostLeaders.includes(name))) ??
      candidates.at(-1);
    const fromMs = (onset ?? symptoms.find(({ timeMs }) => covers(idle, timeMs)))?.timeMs ?? outage.fromMs;
    const isStartUnknown = onset ? mayBeDatedLate(onset) : fromMs - idle.fromMs > reactionMs;
    return { ...outage, fromMs, isStartUnknown };
  };
  const writes = api.writes.map(date);
  // An apiserver's stall starts with that of the whole API, even if it had no request in flight at that time.
  const byServer = api.byServer.map((stall) => {
    const { fromMs } = writes.find((outage) => overlap(outage, stall)) ?? stall;
    const ownFailure = failures.find(
      ({ name, timeMs }) =>
        name === stall.server && covers({ fromMs: stall.earliestMs, toMs: stall.fromMs }, timeMs),
    );
    const startMs = Math.min(stall.fromMs, fromMs, ownFailure?.timeMs ?? fromMs);
    return { ...stall, fromMs: Math.max(stall.earliestMs, startMs) };
  });
  return { ...api, writes, reads: api.reads.map(date), byServer };
}

/** A stall lasts until the next success, or until the process exits. */
function stallsOf(events: readonly Event[], server: string, requestKind: string): Outage[] {
  const meter = `${server}/${requestKind}`;
  const stalls: Outage[] = [];
  let openStall: Outage | undefined;
  for (const event of events) {
    if (event.name !== meter && !(event.name === server && isAbout(event, 'component'))) continue;
    if (is(event, 'api.stalled')) {
      openStall ??= { earliestMs: event.earliestMs, fromMs: event.timeMs, toMs: forever };
    } else if (openStall !== undefined && (is(event, 'api.served', 'component.started') || isExit(event))) {
      stalls.push({ ...openStall, toMs: event.timeMs });
      openStall = undefined;
    }
  }
  return openStall === undefined ? stalls : [...stalls, openStall];
}

/**
 * Returns the periods in which no apiserver completed a request. Each period starts with the first stalled
 * request.
 */
function intersectOutages(outagesByServer: readonly (readonly Outage[])[]): Outage[] {
  // A stall begins after the last success, so that a single success keeps two stalls apart.
  const possibleSpans = outagesByServer.map((list) =>
    list.map(({ earliestMs, fromMs, toMs }) => ({ fromMs: Math.min(fromMs, earliestMs + 1), toMs })),
  );
  const allOutages = outagesByServer.flat();
  return intersectSpans(possibleSpans).flatMap((span) => {
    // Ignore apiservers that were already down. They do not show when the last remaining apiserver failed.
    const newOutages = allOutages.filter((outage) => overlap(outage, span) && outage.fromMs >= span.fromMs);
    const fromMs = Math.min(...newOutages.map((outage) => outage.fromMs));
    return fromMs < span.toMs ? [{ earliestMs: span.fromMs, fromMs, toMs: span.toMs }] : [];
  });
}

function mergeOutages(outages: readonly Outage[]): Outage[] {
  const earliestByStart = new Map(outages.map(({ fromMs, earliestMs }) => [fromMs, earliestMs]));
  return mergeSpans(outages).map((span) => ({
    ...span,
    earliestMs: earliestByStart.get(span.fromMs) ?? span.fromMs,
  }));
}
