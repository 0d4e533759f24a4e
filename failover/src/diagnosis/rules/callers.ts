/**
 * Diagnosis rules for failover tests: they detect errors caused by application logic, such as a missing
 * timeout or reconnect, that persist although ready pods are available. `row` is the failed test case, and
 * its symptoms are the client errors and stalls that are still unexplained.
 */
import { humanDuration } from '@kubelab/chaos';
import type { WorkloadRecord } from '../../evidence/contract.js';
import { type Finding, faultAt, type Row, successRate, symptomsIn } from '../row.js';
import {
  isAvailable,
  isTargeted,
  isUnresponsive,
  periodsWhere,
  podsOf,
  quoteLoggedError,
  servicesOf,
  stateAt,
} from '../timeline.js';
import { statefulReason } from '../workload-settings.js';

const hangMsMin = 20_000;
/** Errors count as persistent if they last this long, while at most 85% of the operations succeed. */
const persistentMsMin = 8_000;

export function detectHungClient(row: Row): Finding[] {
  return row.symptoms
    .filter(({ fromMs, toMs }) => toMs - fromMs >= hangMsMin)
    .map((hang) => ({
      id: 'no-timeout',
      // Not certain, because the client may have been retrying without logging it.
      certainty: 'likely',
      explainedSymptoms: [hang],
      evidence: `One operation was pending for ${humanDuration(hang.toMs - hang.fromMs)} without a result.`,
      advice: 'Give each request a timeout of a few seconds, and retry on a new connection.',
    }));
}

export function detectPersistentErrors(row: Row, workload: WorkloadRecord): Finding[] {
  const pods = podsOf(row, workload);
  const isRoutable = (timeMs: number): boolean =>
    pods.some((pod) => isAvailable(row, pod, timeMs)) &&
    !pods.some((pod) => isUnresponsive(row, pod, timeMs) && stateAt(pod.changes, timeMs)?.isReady);
  return periodsWhere(row, pods, isRoutable).flatMap((routablePeriod): Finding[] => {
    const explainedSymptoms = symptomsIn(row, routablePeriod);
    const errorPeriod = {
      fromMs: Math.max(routablePeriod.fromMs, explainedSymptoms[0]?.fromMs ?? 0),
      toMs: explainedSymptoms.at(-1)?.toMs ?? 0,
    };
    const fault = faultAt(row, errorPeriod.fromMs);
    const isAffected = pods.some((pod) => (fault?.pods ? isTargeted(fault, pod) : pod.changes.length > 1));
    if (
      !isAffected ||
      errorPeriod.toMs - errorPeriod.fromMs < persistentMsMin ||
      (successRate(row, errorPeriod) ?? 0) > 0.85
    )
      return [];
    const evidence = `Operations still failed ${humanDuration(errorPeriod.toMs - (fault?.fromMs ?? row.startMs))} after the fault began, although ${workload.name} had a ready pod.`;
    const baseFinding = { certainty: 'likely', workload, explainedSymptoms } as const;
    const callerKeys = servicesOf(row, workload).flatMap(({ callers }) => callers);
    const callers = row.pods.filter((pod) => callerKeys.includes(pod.key) && !pods.includes(pod));
    const logExcerpt =
      [...callers, ...pods].map((pod) => quoteLoggedError(pod, errorPeriod)).find(Boolean) ?? '';
    const availableCount = pods.filter((pod) =>
      isAvailable(row, pod, (errorPeriod.fromMs + errorPeriod.toMs) / 2),
    ).length;
    if (availableCount < workload.replicas && statefulReason(row, workload) !== undefined) {
      const quorumNote =
        availableCount * 2 <= workload.replicas ? ' The remaining replicas were no majority.' : '';
      const advice = 'Check that another replica is promoted automatically, and that callers switch to it.';
      return [
        { ...baseFinding, id: 'no-failover', evidence: `${evidence}${quorumNote}${logExcerpt}`, advice },
      ];
    }
    const advice = `After an error or a timeout, the callers of ${workload.name} must close the connection, resolve the name again and reconnect.`;
    return [{ ...baseFinding, id: 'no-reconnect', evidence: `${evidence}${logExcerpt}`, advice }];
  });
}

export function detectApiDependency(row: Row): Finding[] {
  return row.result.faults
    .filter((fault) => fault.kind === 'api' && (successRate(row, fault) ?? 0) < 0.9)
    .map((fault) => ({
      id: 'needs-api',
      certainty: 'likely',
      explainedSymptoms: symptomsIn(row, { ...fault, toMs: row.result.toMs }),
      evidence: `Operations failed while only the apiservers were stopped.${row.pods.map((pod) => quoteLoggedError(pod, fault)).find(Boolean) ?? ''}`,
      advice: 'Keep serving from cached data while the API is unavailable.',
    }));
}
