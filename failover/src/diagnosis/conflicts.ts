/** Decides between findings that explain the same failed operations. */
import { callerErrorAbout } from './paths.js';
import type { Finding } from './row.js';

/** A finding has no errors of its own if others explain more than this share of them. */
const sharedFractionMax = 0.8;

function isCoveredBy({ explainedSymptoms = [] }: Finding, others: readonly Finding[]): boolean {
  const covered = new Set(others.flatMap((other) => other.explainedSymptoms ?? []));
  const sharedCount = explainedSymptoms.filter((symptom) => covered.has(symptom)).length;
  return sharedCount > sharedFractionMax * explainedSymptoms.length;
}

/**
 * An observed cause beats a likely one. Between workloads, a finding wins if it has errors of its own, or if
 * the callers' logs name only its workload. What remains becomes one unknown cause.
 */
export function resolveConflicts(findings: readonly Finding[]): Finding[] {
  const observed = findings.filter(({ certainty }) => certainty === 'observed');
  const candidates = findings.filter(
    (finding) => observed.includes(finding) || !isCoveredBy(finding, observed),
  );
  const uncontested = (group: readonly Finding[]): Finding[] =>
    group.filter((finding) => {
      const rivals = group.filter(({ workload }) => workload !== finding.workload);
      return !isCoveredBy(finding, rivals);
    });
  const winners = uncontested(candidates);
  const remaining = (): Finding[] =>
    candidates.filter((finding) => !winners.includes(finding) && !isCoveredBy(finding, winners));
  const named = remaining().filter(({ explainedSymptoms = [], workload }) =>
    callerErrorAbout(explainedSymptoms, workload),
  );
  winners.push(...uncontested(named));
  const tied = remaining();
  return tied.length === 0 ? winners : [...winners, describeTie(tied)];
}

function describeTie(findings: readonly Finding[]): Finding {
  const names = [...new Set(findings.map(({ workload }) => workload?.name))].join(', ');
  return {
    id: 'unknown',
    certainty: 'unknown',
    candidates: findings.map(({ id, certainty, workload }) => ({ id, certainty, workload })),
    explainedSymptoms: [...new Set(findings.flatMap(({ explainedSymptoms = [] }) => explainedSymptoms))],
    evidence: `The errors fit several workloads: ${names}. ${findings.map(({ evidence }) => evidence).join(' ')}`,
    advice: 'See the rows that disrupt only one of these workloads.',
  };
}
