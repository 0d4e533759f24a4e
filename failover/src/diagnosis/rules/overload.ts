/**
 * Diagnosis rules for a failed failover test case (`row`). They attribute timeouts to an overloaded test
 * machine instead of blaming the application.
 */
import { healthyAfterMs } from '../../client/metrics.js';
import { suspectOf } from '../paths.js';
import { type Attempt, type Finding, overlaps, type Row, successRate } from '../row.js';
import { endpointPropagationMs, findOutages, isHit, podsOf } from '../timeline.js';

/**
 * The shares of timeouts and stalls among the client's failed operations (symptoms) above which they count as
 * `most` or `many`. Other errors are allowed, because under overload a backend's timeout can reach the client
 * as an error.
 */
const timeoutShares = { most: 0.6, many: 0.2 };
type TimeoutShare = keyof typeof timeoutShares;

function areTimeouts(share: TimeoutShare, symptoms: readonly Attempt[]): boolean {
  const timeouts = symptoms.filter(({ result }) => result === 'timeout' || result === 'stall');
  return timeouts.length > timeoutShares[share] * symptoms.length;
}

/**
 * Whether each failed operation began while a workload on its path had no pod, or had just lost one. Packets
 * to a removed pod get no response, so these operations also time out on an idle machine.
 */
function beganInOutages(row: Row): boolean {
  const outages = row.workloads.flatMap((workload) => {
    const removals = podsOf(row, workload).flatMap(({ removedMs }) =>
      removedMs === undefined ? [] : { fromMs: removedMs, toMs: removedMs + endpointPropagationMs },
    );
    return [...findOutages(row, workload), ...removals]
      .filter(({ fromMs }) => isHit(row, workload, fromMs))
      .map((period) => ({ workload, ...period }));
  });
  return row.symptoms.every((symptom) =>
    outages.some(
      ({ workload, fromMs, toMs }) =>
        suspectOf(symptom, workload) && symptom.fromMs >= fromMs && symptom.fromMs <= toMs,
    ),
  );
}

export function detectOverload(row: Row, share: TimeoutShare = 'most'): Finding[] {
  const { symptoms, result } = row;
  const overloadReport = row.overload ?? result.incidents.find(({ origin }) => origin === 'overload')?.title;
  // If the errors stop when a fault is healed, the fault caused them rather than overload.
  const coincidesWithFault = result.faults.some(
    (fault) =>
      fault.healedMs !== undefined &&
      symptoms.every((symptom) => overlaps(symptom, { ...fault, toMs: fault.toMs + healthyAfterMs })) &&
      (successRate(row, fault) ?? 0) < 0.6 &&
      (successRate(row, { fromMs: fault.toMs + healthyAfterMs, toMs: result.toMs }) ?? 0) > 0.9,
  );
  if (overloadReport === undefined || coincidesWithFault || !areTimeouts(share, symptoms)) return [];
  if (beganInOutages(row)) return [];
  return [
    {
      id: 'overload',
      certainty: 'likely',
      explainedSymptoms: symptoms,
      evidence: `${share === 'most' ? 'Most' : 'Many'} of these operations timed out or stalled, and kubelab reported: ${overloadReport}.`,
      advice: 'Rerun the row on a machine with idle CPUs before you change the application.',
    },
  ];
}

/** Wraps a rule, and drops its unconfirmed findings if overload could explain the same errors. */
export function unlessOverloaded(rule: (row: Row) => Finding[]): (row: Row) => Finding[] {
  return (row) =>
    rule(row).filter(
      ({ certainty, explainedSymptoms = [] }) =>
        certainty === 'observed' || detectOverload({ ...row, symptoms: explainedSymptoms }).length === 0,
    );
}

/**
 * Wraps a rule that blames the application for errors that last, and reports overload instead if many of them
 * are timeouts on an overloaded machine. Such errors last as long as the overload. They also include closed
 * connections, because callers and servers close a connection after a timeout.
 */
export function preferringOverload(rule: (row: Row) => Finding[]): (row: Row) => Finding[] {
  return (row) =>
    rule(row).map(
      (finding) =>
        detectOverload({ ...row, symptoms: finding.explainedSymptoms ?? [] }, 'many')[0] ?? finding,
    );
}

/**
 * If overload was diagnosed, lowers the certainty of other findings that rest mostly on timeouts from
 * `observed` to `likely`.
 */
export function downgradeTimeoutFindings(findings: readonly Finding[]): readonly Finding[] {
  if (!findings.some(({ id }) => id === 'overload')) return findings;
  return findings.map((finding) =>
    finding.certainty === 'observed' && areTimeouts('most', finding.explainedSymptoms ?? [])
      ? { ...finding, certainty: 'likely' }
      : finding,
  );
}
