/** Keeps a slow test machine from being reported as a mistake of the application. */
import { healthyMs } from '../../client/metrics.js';
import { type Attempt, type Finding, overlaps, type Row, successRate } from '../row.js';

/** A lack of CPU time causes timeouts, and a few error responses if an inner tier times out. */
function areMostlySlow(symptoms: readonly Attempt[]): boolean {
  return (
    symptoms.filter(({ result }) => result === 'timeout' || result === 'stall').length > 0.6 * symptoms.length
  );
}

export function overloadedMachine(row: Row): Finding[] {
  const { symptoms, result } = row;
  const report = row.overload ?? result.incidents.find(({ origin }) => origin === 'overload')?.title;
  // An overload does not end when a fault is healed.
  const followsFault = result.faults.some(
    (fault) =>
      fault.healedMs !== undefined &&
      symptoms.every((symptom) => overlaps(symptom, { ...fault, toMs: fault.toMs + healthyMs })) &&
      (successRate(row, fault) ?? 0) < 0.6 &&
      (successRate(row, { fromMs: fault.toMs + healthyMs, toMs: result.toMs }) ?? 0) > 0.9,
  );
  if (report === undefined || followsFault || !areMostlySlow(symptoms)) return [];
  return [
    {
      id: 'overload',
      certainty: 'likely',
      explains: symptoms,
      evidence: `Most of these operations were only too slow, and kubelab reported: ${report}.`,
      advice: 'Rerun the row on a machine with idle CPUs before you change the application.',
    },
  ];
}

/** Drops the guesses about errors that an overloaded machine explains as well. */
export function unlessOverloaded(rule: (row: Row) => Finding[]): (row: Row) => Finding[] {
  return (row) =>
    rule(row).filter(
      ({ certainty, explains = [] }) =>
        certainty === 'observed' || overloadedMachine({ ...row, symptoms: explains }).length === 0,
    );
}

/** If the machine caused some of a row's timeouts, the other timeouts prove nothing either. */
export function downgradeTimeoutFindings(findings: readonly Finding[]): readonly Finding[] {
  if (!findings.some(({ id }) => id === 'overload')) return findings;
  return findings.map((finding) =>
    finding.certainty === 'observed' && areMostlySlow(finding.explains ?? [])
      ? { ...finding, certainty: 'likely' }
      : finding,
  );
}
