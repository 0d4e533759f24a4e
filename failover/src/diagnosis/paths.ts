/**
 * Decides which workloads each failed operation could have reached, and whether its kind of error fits them.
 * These are the operation's suspects. A detector sees an operation only when it examines one of its suspects.
 *
 * For client -> nginx -> api -> db, with a worker that also calls db:
 *
 *     ECONNREFUSED          nginx
 *     status 500, timeout   nginx, api, db
 *     status 502            nginx, api; db only if the fault missed api
 */

import { classifyError } from '../client/errors.js';
import type { Period } from '../contract.js';
import type { WorkloadRecord } from '../evidence/contract.js';
import { includesTime } from '../rules/periods.js';
import { clientName } from '../scope/contract.js';
import { linesNaming, loggedErrors } from './logged-errors.js';
import type { Attempt, LogLine, Row, Suspect } from './model.js';
import { connectionErrorKinds, faultAt, groupEpisodes, isSlow, overlaps } from './row.js';
import {
  allowedDowntimesOf,
  canServe,
  dependenciesOf,
  endpointPropagationMs,
  findOutages,
  isHit,
  isTargeted,
  peerKeysOf,
  podsOf,
  servicesOf,
  stateAt,
  tierOf,
} from './timeline.js';
import { isDataStore } from './workload-settings.js';

/** Saved logs have only a few errors for each second. */
const logToleranceMs = 1_000;
/** A caller may log its own timeout this long after the observer gave up. */
const callerTimeoutMs = 10_000;

interface Link {
  readonly caller: WorkloadRecord;
  readonly callee: WorkloadRecord;
  readonly isDependency: boolean;
  readonly carriesRequests: boolean;
  readonly errors: readonly LogLine[];
  /** When the caller had a stalled connection, or one that it had not needed before the fault. */
  readonly connections: readonly Period[];
  /** The callee's outages with which timeouts began and ended, so that requests must have waited for it. */
  readonly blockages: readonly Period[];
}

export function withSuspects(row: Row): Row {
  const links = row.workloads.flatMap((caller) => findLinks(row, caller));
  const symptoms = row.symptoms.map((symptom) => ({
    ...symptom,
    suspects: findSuspects(row, links, symptom).filter(
      ({ workload }) => !includesTime(allowedDowntimesOf(row, workload), symptom.toMs),
    ),
  }));
  return { ...row, symptoms, episodes: groupEpisodes(symptoms) };
}

export function suspectOf({ suspects }: Attempt, workload: object | undefined): Suspect | undefined {
  return suspects?.find((suspect) => suspect.workload === workload);
}

export function callerErrorAbout(
  symptoms: readonly Attempt[],
  workload: object | undefined,
): LogLine | undefined {
  return symptoms.map((symptom) => suspectOf(symptom, workload)?.callerError).find(Boolean);
}

/** Whether the fault hit none of the operation's other suspects. */
export function isSoleSuspect(row: Row, { suspects = [], toMs }: Attempt, workload: WorkloadRecord): boolean {
  return suspects.every((other) => other.workload === workload || !isHit(row, other.workload, toMs));
}

/** Whether the operation failed because a connection to the workload was refused or broke. */
export function isConnectionFailure(symptom: Attempt, workload: WorkloadRecord): boolean {
  const suspect = suspectOf(symptom, workload);
  return (
    [symptom.result, classifyError(suspect?.callerError?.text ?? '').kind].some((kind) =>
      connectionErrorKinds.includes(kind),
    ) ||
    (isBadGateway(symptom) && !suspect?.isFirstHop)
  );
}

export function isOwnConnectionError({ error }: Attempt): boolean {
  return error?.isOwnConnection === true;
}

function isBadGateway({ error }: Attempt): boolean {
  return error?.status === 502;
}

function isMeasured(row: Row, workload: WorkloadRecord): boolean {
  return typeof tierOf(row, workload)?.isReached === 'boolean';
}

function hasRequestCall(row: Row, caller: string | undefined, callee: WorkloadRecord): boolean {
  const name = tierOf(row, callee)?.workload;
  return (row.scope?.calls ?? []).some(
    ({ from, to, kind }) => from === caller && to === name && kind === 'request',
  );
}

function findLinks(row: Row, caller: WorkloadRecord): Link[] {
  const errors = loggedErrors(podsOf(row, caller), row.result);
  const dependencies = dependenciesOf(row, caller);
  return row.workloads
    .filter((callee) => callee !== caller)
    .map((callee) => ({
      caller,
      callee,
      isDependency: dependencies.includes(callee),
      carriesRequests:
        isMeasured(row, caller) && isMeasured(row, callee)
          ? hasRequestCall(row, tierOf(row, caller)?.workload, callee)
          : dependencies.includes(callee),
      errors: linesNaming(row, callee, errors),
      connections: findActiveConnections(row, caller, peerKeysOf(row, callee)),
      blockages: dependencies.includes(callee) ? findBlockages(row, callee) : [],
    }));
}

function findActiveConnections(row: Row, caller: WorkloadRecord, peerKeys: readonly string[]): Period[] {
  const pods = podsOf(row, caller);
  const hasPeer = (keys: readonly string[]): boolean => keys.some((key) => peerKeys.includes(key));
  const wasConnected = pods.some(({ sockets }) => hasPeer(stateAt(sockets, row.startMs)?.connected ?? []));
  return pods.flatMap(({ sockets, removedMs = row.result.toMs }) =>
    sockets.flatMap(({ timeMs, connected, stalled }, index) =>
      hasPeer(wasConnected ? stalled : connected)
        ? { fromMs: timeMs, toMs: sockets[index + 1]?.timeMs ?? removedMs }
        : [],
    ),
  );
}

function findBlockages(row: Row, callee: WorkloadRecord): Period[] {
  const timeoutShare = (fromMs: number, toMs: number): number => {
    const attempts = row.attempts.filter((attempt) => attempt.fromMs >= fromMs && attempt.fromMs < toMs);
    return attempts.filter(isSlow).length / Math.max(1, attempts.length);
  };
  return findOutages(row, callee).filter(({ fromMs, toMs }) => {
    const before = timeoutShare(fromMs - callerTimeoutMs, fromMs - endpointPropagationMs);
    const after = timeoutShare(toMs + callerTimeoutMs, toMs + 2 * callerTimeoutMs);
    const atStart = timeoutShare(fromMs - endpointPropagationMs, fromMs + endpointPropagationMs);
    // A busy machine also causes a few timeouts at other times.
    return Math.min(atStart, timeoutShare((fromMs + toMs) / 2, toMs)) > 3 * Math.max(before, after);
  });
}

function findSuspects(row: Row, links: readonly Link[], symptom: Attempt): Suspect[] {
  const entries = findEntries(row, symptom);
  const suspects = new Map(entries.map((entry) => [entry.workload, entry]));
  // The iteration includes the workloads that it adds.
  for (const caller of suspects.keys()) {
    const callees = followLinks(row, caller, links, symptom);
    for (const callee of callees) {
      const known = suspects.get(callee.workload);
      suspects.set(callee.workload, {
        ...callee,
        ...known,
        callerError: known?.callerError ?? callee.callerError,
      });
    }
  }
  const target = findHiddenTarget(row, [...suspects.keys()], symptom);
  if (target !== undefined) suspects.set(target, { workload: target, isFirstHop: entries.length === 0 });
  const all = [...suspects.values()];
  // A proxy responds with 502 when its connection to an HTTP server fails.
  const servers = isBadGateway(symptom) ? all.filter(({ workload }) => !isDataStore(row, workload)) : [];
  return servers.some(({ workload, isFirstHop }) => !isFirstHop && isHit(row, workload, symptom.toMs))
    ? servers
    : all;
}

function findEntries(row: Row, { error }: Attempt): Suspect[] {
  if (row.tier !== undefined)
    return row.workloads
      .filter((workload) => tierOf(row, workload)?.workload === row.tier)
      .map((workload) => ({ workload, isFirstHop: true }));
  const { entries = [], workloads } = row;
  const entry = entries.find(({ url }) => url === error?.url);
  const clientKeys = row.pods.filter(({ isClient }) => isClient).map(({ key }) => key);
  const choices = [
    (workload: WorkloadRecord) => servicesOf(row, workload).some(({ key }) => key === entry?.service),
    (workload: WorkloadRecord) => hasRequestCall(row, clientName, workload),
    (workload: WorkloadRecord) =>
      servicesOf(row, workload).some(
        ({ isEntry, callers }) => isEntry || callers.some((key) => clientKeys.includes(key)),
      ),
  ];
  const isEntry = choices.find((choice) => workloads.some(choice));
  const isFirstHop = !(entry ?? entries[0])?.usesIngress;
  return workloads.filter((workload) => isEntry?.(workload)).map((workload) => ({ workload, isFirstHop }));
}

function followLinks(row: Row, caller: WorkloadRecord, links: readonly Link[], symptom: Attempt): Suspect[] {
  const { fromMs, toMs, result } = symptom;
  const pods = podsOf(row, caller);
  const isDownAt = (timeMs: number): boolean => !pods.some((pod) => canServe(row, pod, timeMs));
  const wasHit = isHit(row, caller, toMs);
  const fault = faultAt(row, toMs);
  const wasMissed =
    !wasHit || pods.some((pod) => fault?.pods && !isTargeted(fault, pod) && canServe(row, pod, fault.fromMs));
  if (!wasMissed && isDownAt(fromMs) && isDownAt(toMs)) return [];
  // A tier that went down although the fault missed one of its pods may have followed any dependency.
  const hasFollowed =
    wasMissed && [fromMs - endpointPropagationMs, toMs].some(isDownAt) && !isDownAt(row.startMs);
  if (isOwnConnectionError(symptom) && !hasFollowed) return [];
  const loggedByMs = toMs + (result === 'timeout' ? callerTimeoutMs : logToleranceMs);
  const ownLinks = links.filter((link) => link.caller === caller);
  const isBlocked = ({ blockages }: Link): boolean =>
    isSlow(symptom) && blockages.some((item) => overlaps(item, symptom));
  const waitsForKnownTier = ownLinks.some((link) => link.carriesRequests && isBlocked(link));
  return ownLinks.flatMap((link) => {
    const { callee, carriesRequests, isDependency, errors, connections } = link;
    const callerError = errors.find(
      ({ timeMs }) => timeMs >= fromMs - logToleranceMs && timeMs <= loggedByMs,
    );
    const isConnected = connections.some((period) => period.fromMs <= toMs && period.toMs >= fromMs);
    // The caller's logs and connections also cover other users' requests, so they show a path only if the
    // caller's own fault cannot explain the error.
    const isUsed = (!wasHit && (callerError || isConnected)) || (isBlocked(link) && !waitsForKnownTier);
    return carriesRequests || isUsed || (hasFollowed && isDependency)
      ? { workload: callee, isFirstHop: false, callerError }
      : [];
  });
}

/**
 * Returns the only workload that the fault hit, if the call graph cannot show whether the client needs it:
 * its traffic was not measured, or it is a worker that fetches its jobs from a tier on the path.
 */
function findHiddenTarget(
  row: Row,
  path: readonly WorkloadRecord[],
  symptom: Attempt,
): WorkloadRecord | undefined {
  if (row.tier !== undefined || (path.length > 0 && isOwnConnectionError(symptom))) return undefined;
  const [target, ...others] = row.workloads.filter((workload) => isHit(row, workload, symptom.toMs));
  if (target === undefined || others.length > 0 || path.includes(target)) return undefined;
  if (path.length > 0 && faultAt(row, symptom.toMs)?.node !== undefined) return undefined;
  const isWorker =
    servicesOf(row, target).length === 0 && dependenciesOf(row, target).some((other) => path.includes(other));
  return isWorker || !isMeasured(row, target) ? target : undefined;
}
