/** Detects errors from pods that do not shut down gracefully. Every export is a detector. */
import { humanDuration } from '@kubelab/chaos';
import type { PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import { loggedErrors, loggedLines, mainError, quote } from '../logged-errors.js';
import type { Attempt, Hypothesis, Row } from '../model.js';
import {
  callerErrorAbout,
  isConnectionFailure,
  isOwnConnectionError,
  isSoleSuspect,
  suspectOf,
} from '../paths.js';
import { sidecarDelayChanges, suggestSecondReplica, suggestShutdownDelay } from '../remedies.js';
import { fillsEpisodes, isBrokenOff, symptomsIn, timestampToleranceMs, widen } from '../row.js';
import { findStartQueues } from '../start-queues.js';
import {
  allowedDowntimesOf,
  callersOf,
  canServe,
  electionMsMax,
  endpointPropagationMs,
  eventsOf,
  findTermination,
  nameOf,
  peerKeysOf,
  podsOf,
  servicesOf,
  stateAt,
  statusDelayMs,
} from '../timeline.js';
import {
  findServingContainer,
  graceSeconds,
  isSingleStore,
  keepsData,
  preStopSeconds,
} from '../workload-settings.js';

const electionPattern = /leader|\belect(ion|ed)|(no|not|new) (writable ?)?(primary|master)|read-?only/i;
/** A path such as /leaderboard says nothing about the error. */
const urlPattern = /(\b\w{1,16}:\/|\s)\/[^\s"]*/g;
const loopbackPattern = /(localhost|127\.0\.0\.1|::1\]?)(:|\W+port\W)\d+|unix:/;

interface Shutdown {
  readonly pod: PodRecord;
  readonly deletedAtMs: number;
  readonly exitedAtMs: number;
  /** Whether the container got SIGKILL at the end of its grace period. */
  readonly wasKilled: boolean;
  readonly hasHookFailed: boolean;
  /** The time from the deletion to SIGTERM, or 0 if it is unknown. */
  readonly sigtermDelayMs: number;
}

function findShutdowns(row: Row, workload: WorkloadRecord): Shutdown[] {
  const { container } = findServingContainer(row, workload);
  if (servicesOf(row, workload).length === 0) return [];
  return podsOf(row, workload).flatMap((pod) => {
    const graceMs = graceSeconds(workload) * 1_000;
    const termination = findTermination(pod, container.name, { graceMs, endMs: row.result.toMs });
    if (termination === undefined) return [];
    const { deletedAtMs, exitedAtMs, isOverdue } = termination;
    if (deletedAtMs < row.startMs || !canServe(row, pod, deletedAtMs - 1)) return [];
    const hasHookFailed = eventsOf(row, pod, /^FailedPreStopHook/).some(
      // Counts only early failures, because a hook that is cut off by the grace period also reports a
      // failure.
      ({ timeMs }) => timeMs < deletedAtMs + Math.min(endpointPropagationMs, graceMs - timestampToleranceMs),
    );
    const hookMs = hasHookFailed ? 0 : (preStopSeconds(container) ?? 0) * 1_000;
    const wasKilled = termination.wasKilled || (isOverdue && (hookMs > graceMs || graceMs === 0));
    const sigtermDelayMs = Math.min(hookMs, graceMs);
    return { pod, deletedAtMs, exitedAtMs, wasKilled, hasHookFailed, sigtermDelayMs };
  });
}

/** The shutdowns after which another pod should have served the requests. */
function findHandovers(row: Row, workload: WorkloadRecord): Shutdown[] {
  return isSingleStore(row, workload) ? [] : findShutdowns(row, workload);
}

/**
 * A pod that stops breaks connections. Other errors count only if they cannot come from another tier, or from
 * an election among the remaining replicas. Requests that waited for a starting pod never count.
 */
function shutdownSymptoms(row: Row, workload: WorkloadRecord): Attempt[] {
  const isStateless = !keepsData(row, workload);
  const queued = new Set(findStartQueues(row, workload).flatMap(({ timeouts }) => timeouts));
  return row.symptoms.filter(
    (symptom) =>
      !queued.has(symptom) &&
      (isConnectionFailure(symptom, workload) || (isStateless && isSoleSuspect(row, symptom, workload))),
  );
}

export function detectAbruptShutdown(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const symptoms = shutdownSymptoms(row, workload);
  const { container } = findServingContainer(row, workload);
  const shutdowns = findHandovers(row, workload);
  // Selects errors that began before the endpoint removal had propagated. Later requests reach the pod only
  // over existing connections.
  const findRoutedErrors = ({ deletedAtMs, sigtermDelayMs }: Shutdown): Attempt[] =>
    symptoms.filter(
      ({ fromMs, toMs }) =>
        fromMs <= deletedAtMs + endpointPropagationMs &&
        toMs >= deletedAtMs + sigtermDelayMs - timestampToleranceMs,
    );
  const areConfined = fillsEpisodes(row, shutdowns.flatMap(findRoutedErrors));
  return shutdowns.map((shutdown): Hypothesis => {
    const { pod, deletedAtMs, exitedAtMs, sigtermDelayMs, wasKilled, hasHookFailed } = shutdown;
    const routedErrors = findRoutedErrors(shutdown);
    const errorsAtExit = routedErrors.filter(({ toMs }) => toMs >= exitedAtMs - statusDelayMs);
    const isRejected = ({ fromMs, result }: Attempt): boolean =>
      fromMs >= deletedAtMs || result === 'refused';
    const shutdownDuration = humanDuration(exitedAtMs - deletedAtMs);
    const isQuickExit = exitedAtMs - deletedAtMs <= endpointPropagationMs;
    const hasBrokenConnections = routedErrors.some((error) => isConnectionFailure(error, workload));
    const certainty = hasBrokenConnections ? 'observed' : 'likely';
    const support = hasBrokenConnections || areConfined ? 'mechanism' : 'timing';
    const remedy = suggestShutdownDelay(row, workload, hasHookFailed);
    const base = { support, certainty, workload, ...remedy } as const;
    if (wasKilled && errorsAtExit.length > 0) {
      const evidence = `${nameOf(pod)} was stopped with requests in progress when its grace period of ${graceSeconds(workload)} s ended.`;
      return { ...base, id: 'grace-period-too-short', explains: errorsAtExit, evidence };
    }
    if (
      sigtermDelayMs < endpointPropagationMs &&
      routedErrors.some(isRejected) &&
      (isQuickExit || errorsAtExit.length < routedErrors.length)
    ) {
      const isRefused = container.readinessProbe && routedErrors.some(({ result }) => result === 'refused');
      const hookText = hasHookFailed
        ? 'Its preStop hook failed.'
        : 'Its preStop hook did not keep it serving.';
      return {
        ...base,
        id: 'no-shutdown-delay',
        certainty: exitedAtMs - deletedAtMs <= statusDelayMs || isRefused ? certainty : 'likely',
        explains: routedErrors,
        evidence: `Requests failed right after ${nameOf(pod)} was deleted, while its endpoint was still being removed. It exited after ${shutdownDuration}. ${container.lifecycle?.preStop ? hookText : 'It has no preStop hook.'}${quote(callerErrorAbout(routedErrors, workload))}`,
      };
    }
    const explains = errorsAtExit.filter(
      (symptom) => isBrokenOff(symptom) && symptom.toMs <= exitedAtMs + statusDelayMs,
    );
    return {
      ...base,
      id: 'requests-dropped',
      certainty: explains.some(({ fromMs }) => fromMs < deletedAtMs) ? certainty : 'likely',
      explains,
      evidence: `Requests in progress failed when ${nameOf(pod)} exited, ${shutdownDuration} after its deletion.`,
    };
  });
}

/**
 * Detects sidecars that stop while the main container is still serving. All containers of a pod get SIGTERM
 * independently, each after its own preStop hook.
 */
export function detectEarlySidecar(row: Row, workload: WorkloadRecord): Hypothesis[] {
  const { container } = findServingContainer(row, workload);
  const sidecars = workload.spec.containers.filter(
    (item) =>
      item !== container &&
      (preStopSeconds(item) ?? Number.POSITIVE_INFINITY) <= (preStopSeconds(container) ?? 0),
  );
  if (sidecars.length === 0) return [];
  return findHandovers(row, workload).flatMap((shutdown): Hypothesis[] => {
    const { pod, deletedAtMs, exitedAtMs, sigtermDelayMs } = shutdown;
    const period = { fromMs: deletedAtMs - timestampToleranceMs, toMs: exitedAtMs };
    const server = { ...pod, logs: pod.logs.filter((log) => log.container === container.name) };
    const line = loggedErrors([server], period).find(({ text }) => loopbackPattern.test(text));
    const symptoms = symptomsIn(row, period).filter((symptom) => !isOwnConnectionError(symptom));
    // Without a log line, all errors must come between the sidecar's SIGTERM and the endpoint's removal.
    const endMs = deletedAtMs + Math.min(sigtermDelayMs, endpointPropagationMs);
    const fitsTiming =
      sigtermDelayMs > 0 &&
      sidecars.some((sidecar) => preStopSeconds(sidecar) === 0) &&
      symptoms.every((symptom) => symptom.toMs <= endMs && isSoleSuspect(row, symptom, workload));
    if (line === undefined && !fitsTiming) return [];
    const named = sidecars.filter(({ ports }) =>
      ports?.some(({ containerPort }) => line?.text.includes(`:${containerPort}`)),
    );
    const stopped = named.length > 0 ? named : sidecars;
    return [
      {
        id: 'sidecar-exits-first',
        support: line === undefined ? 'mechanism' : 'logged-mechanism',
        certainty: line === undefined ? 'likely' : 'observed',
        workload,
        explains: symptoms,
        evidence: `In ${nameOf(pod)}, ${stopped.map(({ name }) => name).join(' and ')} got SIGTERM while container ${container.name} still handled requests.${quote(line)}`,
        advice:
          'Use a native sidecar (an init container with restartPolicy: Always), or delay its shutdown with a preStop sleep.',
        changes: sidecarDelayChanges(row, workload, stopped),
      },
    ];
  });
}

function namesElection(text: string): boolean {
  return electionPattern.test(text.replace(urlPattern, ''));
}

export function detectLeaderShutdown(row: Row, workload: WorkloadRecord): Hypothesis[] {
  if (workload.replicas === 1) return [];
  return findHandovers(row, workload).flatMap(({ pod, deletedAtMs, exitedAtMs }): Hypothesis[] => {
    const period = { fromMs: deletedAtMs, toMs: exitedAtMs + electionMsMax };
    const symptoms = symptomsIn(row, period).filter((symptom) => !isConnectionFailure(symptom, workload));
    const peers = keepsData(row, workload) ? podsOf(row, workload).filter(({ key }) => key !== pod.key) : [];
    const line = loggedLines(peers, period).find(({ text }) => namesElection(text));
    const isReported = symptoms.some(
      (symptom) =>
        namesElection(symptom.message) && (peers.length > 0 || isSoleSuspect(row, symptom, workload)),
    );
    if (line === undefined && !isReported) return [];
    return [
      {
        id: 'no-leader-handover',
        support: isReported ? 'logged-mechanism' : 'log',
        certainty: 'likely',
        workload,
        explains: symptoms,
        evidence: `After ${nameOf(pod)} was deleted, requests failed during a change of leader.${quote(line)}`,
        advice:
          'Hand over leadership before the leader exits, for example in a preStop hook, and let callers retry. A preStop sleep only postpones the election.',
      },
    ];
  });
}

/** A rollout with a surge always has a ready pod, but still replaces the only instance of a data store. */
export function detectReplacedStore(row: Row, workload: WorkloadRecord): Hypothesis[] {
  if (!isSingleStore(row, workload) || allowedDowntimesOf(row, workload).length > 0) return [];
  return findShutdowns(row, workload).map(({ pod, deletedAtMs, exitedAtMs }) => {
    const period = { fromMs: deletedAtMs - timestampToleranceMs, toMs: exitedAtMs + endpointPropagationMs };
    const symptoms = symptomsIn(row, period).filter((symptom) => isSoleSuspect(row, symptom, workload));
    return {
      id: 'single-replica',
      support: fillsEpisodes(row, symptoms) ? 'mechanism' : 'timing',
      certainty: 'likely',
      workload,
      explains: symptoms,
      evidence: `Requests failed when the only replica, ${nameOf(pod)}, was replaced.${quote(callerErrorAbout(symptoms, workload))}`,
      ...suggestSecondReplica(row, workload),
    };
  });
}

export function detectLingeringConnections(row: Row, workload: WorkloadRecord): Hypothesis[] {
  // A direct probe opens a new connection for each operation.
  const symptoms = shutdownSymptoms(row, workload).filter(
    (symptom) => row.tier === undefined || !suspectOf(symptom, workload)?.isFirstHop,
  );
  const shutdowns = findHandovers(row, workload);
  // These operations began when the pod was no longer an endpoint.
  const findLateErrors = ({ deletedAtMs, exitedAtMs }: Shutdown): Attempt[] =>
    symptomsIn({ symptoms }, widen({ fromMs: exitedAtMs, toMs: exitedAtMs }, statusDelayMs)).filter(
      ({ fromMs }) => Math.min(fromMs, exitedAtMs) > deletedAtMs + endpointPropagationMs,
    );
  const areConfined = fillsEpisodes(row, shutdowns.flatMap(findLateErrors).filter(isBrokenOff));
  return shutdowns.map((shutdown) => {
    const { pod, deletedAtMs, exitedAtMs, wasKilled } = shutdown;
    return {
      id: 'connections-not-drained',
      support: areConfined ? 'mechanism' : 'timing',
      certainty: 'likely',
      workload,
      explains: findLateErrors(shutdown),
      evidence: `Requests failed when ${nameOf(pod)} ${wasKilled ? 'was killed' : 'exited'}, although it had been terminating for ${humanDuration(exitedAtMs - deletedAtMs)}.`,
      advice: `${wasKilled ? 'Make sure that the server gets SIGTERM and handles it. ' : ''}Close keep-alive connections between requests before exiting. Let callers resolve the name again and retry.`,
    };
  });
}

/**
 * The callers of a store keep their connections, so an exit fails their next requests, however long the pod
 * has been terminating. Unlike those of an election, these errors end at once.
 */
export function detectCutConnections(row: Row, workload: WorkloadRecord): Hypothesis[] {
  if (!keepsData(row, workload)) return [];
  const peerKeys = peerKeysOf(row, workload);
  const symptoms = row.symptoms.filter((symptom) => !suspectOf(symptom, workload)?.isFirstHop);
  const hypotheses = findHandovers(row, workload).flatMap(
    ({ pod, deletedAtMs, exitedAtMs }): Hypothesis[] => {
      const callers = callersOf(row, workload).filter(({ sockets }) =>
        stateAt(sockets, deletedAtMs)?.connected.some((key) => peerKeys.includes(key)),
      );
      if (callers.length === 0) return [];
      const period = widen({ fromMs: exitedAtMs, toMs: exitedAtMs }, statusDelayMs);
      return [
        {
          id: 'connections-not-drained',
          support: 'timing',
          workload,
          explains: symptomsIn({ symptoms }, period),
          evidence: `Requests failed when ${nameOf(pod)} exited, while its callers held connections to ${workload.name}.${quote(mainError(loggedErrors(callers, period)))}`,
          advice: `Let the callers of ${workload.name} retry on a new connection, or let the server hand its clients over before it exits. A preStop sleep does not close existing connections.`,
        },
      ];
    },
  );
  return fillsEpisodes(
    row,
    hypotheses.flatMap(({ explains = [] }) => explains),
  )
    ? hypotheses
    : [];
}
