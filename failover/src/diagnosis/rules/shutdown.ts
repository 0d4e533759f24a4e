/**
 * Diagnosis rules for a failed failover test case (`row`). They detect client errors caused by pods that do
 * not shut down gracefully.
 */
import { humanDuration } from '@kubelab/chaos';
import type { PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import { containerChange, suggestShutdownDelay } from '../remedies.js';
import { type Attempt, type Finding, type Row, symptomsIn } from '../row.js';
import {
  canServe,
  endpointPropagationMs,
  eventsOf,
  isInUse,
  nameOf,
  podsOf,
  servicesOf,
} from '../timeline.js';
import { findServingContainer, graceSeconds, preStopSeconds } from '../workload-settings.js';

/** The client may notice an exit this long before the pod's status shows it. */
const statusDelayMs = 1_500;
const timestampToleranceMs = 300;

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
  if (servicesOf(row, workload).length === 0 && !isInUse(row, workload)) return [];
  return podsOf(row, workload).flatMap((pod) => {
    // `changes` lists the pod's recorded states, and `removedMs` is the time at which it left the API.
    const deletedAtMs = pod.changes.find(({ isTerminating }) => isTerminating)?.timeMs ?? pod.removedMs ?? 0;
    if (deletedAtMs < row.startMs || !canServe(row, pod, deletedAtMs - 1)) return [];
    const exit = pod.changes
      .flatMap(({ timeMs, containers }) => containers.map((item) => ({ timeMs, ...item })))
      .find(
        ({ timeMs, name, state }) =>
          timeMs >= deletedAtMs && name === container.name && state === 'Terminated',
      );
    const graceMs = graceSeconds(workload) * 1_000;
    const exitedAtMs = exit?.timeMs ?? pod.removedMs ?? row.result.toMs;
    const hasHookFailed = eventsOf(row, pod, /^FailedPreStopHook/).some(
      // Counts only early failures, because a hook that is cut off by the grace period also reports a
      // failure.
      ({ timeMs }) => timeMs < deletedAtMs + Math.min(endpointPropagationMs, graceMs - timestampToleranceMs),
    );
    const hookMs = hasHookFailed ? 0 : (preStopSeconds(container) ?? 0) * 1_000;
    const isOverdue = exitedAtMs - deletedAtMs >= graceMs - statusDelayMs;
    const wasKilled = isOverdue && (exit?.lastExit?.code === 137 || hookMs > graceMs || graceMs === 0);
    return {
      pod,
      deletedAtMs,
      exitedAtMs,
      wasKilled,
      hasHookFailed,
      sigtermDelayMs: Math.min(hookMs, graceMs),
    };
  });
}

export function detectAbruptShutdown(row: Row, workload: WorkloadRecord): Finding[] {
  const { container } = findServingContainer(row, workload);
  return findShutdowns(row, workload).map((shutdown): Finding => {
    const { pod, deletedAtMs, exitedAtMs, sigtermDelayMs, wasKilled, hasHookFailed } = shutdown;
    // Selects errors that began before the endpoint removal had propagated. Later requests reach the pod only
    // over existing connections.
    const routedErrors = row.symptoms.filter(
      ({ fromMs, toMs }) =>
        fromMs <= deletedAtMs + endpointPropagationMs &&
        toMs >= deletedAtMs + sigtermDelayMs - timestampToleranceMs,
    );
    const errorsAtExit = routedErrors.filter(({ toMs }) => toMs >= exitedAtMs - statusDelayMs);
    const isRejected = ({ fromMs, result }: Attempt): boolean =>
      fromMs >= deletedAtMs || result === 'refused';
    const shutdownDuration = humanDuration(exitedAtMs - deletedAtMs);
    const certainty = isInUse(row, workload) ? 'observed' : 'likely';
    const baseFinding = {
      certainty,
      workload,
      ...suggestShutdownDelay(row, workload, hasHookFailed),
    } as const;
    if (wasKilled && errorsAtExit.length > 0) {
      const evidence = `${nameOf(pod)} was stopped with requests in progress when its grace period of ${graceSeconds(workload)} s ended.`;
      return { ...baseFinding, id: 'grace-period-too-short', explainedSymptoms: errorsAtExit, evidence };
    }
    const isQuickExit = exitedAtMs - deletedAtMs <= endpointPropagationMs;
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
        ...baseFinding,
        id: 'no-shutdown-delay',
        certainty: exitedAtMs - deletedAtMs <= statusDelayMs || isRefused ? certainty : 'likely',
        explainedSymptoms: routedErrors,
        evidence: `Requests failed right after ${nameOf(pod)} was deleted, while its endpoint was still being removed. It exited after ${shutdownDuration}. ${container.lifecycle?.preStop ? hookText : 'It has no preStop hook.'}`,
      };
    }
    const explainedSymptoms = errorsAtExit.filter(
      ({ result, toMs }) => result === 'error' && toMs <= exitedAtMs + statusDelayMs,
    );
    return {
      ...baseFinding,
      id: 'requests-dropped',
      certainty: explainedSymptoms.some(({ fromMs }) => fromMs < deletedAtMs) ? certainty : 'likely',
      explainedSymptoms,
      evidence: `Requests in progress failed when ${nameOf(pod)} exited, ${shutdownDuration} after its deletion.`,
    };
  });
}

/**
 * Detects sidecars that stop while the main container is still serving. All containers of a pod get SIGTERM
 * independently, each after its own preStop hook.
 */
export function detectEarlySidecar(row: Row, workload: WorkloadRecord): Finding[] {
  const hooklessContainers = workload.spec.containers.filter(
    ({ lifecycle }) => lifecycle?.preStop === undefined,
  );
  return findShutdowns(row, workload)
    .filter(({ sigtermDelayMs }) => sigtermDelayMs > 0 && hooklessContainers.length > 0)
    .map(({ pod, deletedAtMs, sigtermDelayMs }) => {
      const lifecycle = { preStop: { sleep: { seconds: Math.ceil(sigtermDelayMs / 1_000) } } };
      const containerNames = hooklessContainers.map(({ name }) => name).join(', ');
      return {
        id: 'no-shutdown-delay',
        certainty: 'likely',
        workload,
        explainedSymptoms: symptomsIn(row, { fromMs: deletedAtMs, toMs: deletedAtMs + sigtermDelayMs }),
        evidence: `Requests failed while ${nameOf(pod)} ran its preStop hook. These containers have none, and got SIGTERM at once: ${containerNames}.`,
        advice: 'Delay their shutdown too, or make them init containers with restartPolicy: Always.',
        changes: hooklessContainers.map((container) => containerChange(workload, container, { lifecycle })),
      };
    });
}

export function detectLingeringConnections(row: Row, workload: WorkloadRecord): Finding[] {
  return findShutdowns(row, workload)
    .filter(({ deletedAtMs, exitedAtMs }) => exitedAtMs - deletedAtMs > endpointPropagationMs)
    .map(({ pod, deletedAtMs, exitedAtMs, wasKilled }) => ({
      id: 'connections-not-drained',
      certainty: 'likely',
      workload,
      explainedSymptoms: symptomsIn(row, {
        fromMs: exitedAtMs - statusDelayMs,
        toMs: exitedAtMs + statusDelayMs,
      }),
      evidence: `Requests failed when ${nameOf(pod)} ${wasKilled ? 'was killed' : 'exited'}, although it had been terminating for ${humanDuration(exitedAtMs - deletedAtMs)}.`,
      advice: `${wasKilled ? 'Make sure that the server gets SIGTERM and handles it. ' : ''}Close keep-alive connections between requests before exiting. Let callers resolve the name again and retry.`,
    }));
}
