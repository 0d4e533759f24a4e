import type { Verdict } from './contract.js';

const policyNamesMax = 3;

/**
 * Explains in one sentence why NetworkPolicies allow or deny a connection. Pass undefined for a connection
 * that no policy can affect.
 */
export function verdictText(verdict: Verdict | undefined): string {
  // `always` is set to a reason when the connection is exempt from policies.
  if (verdict?.always === 'itself') return 'a pod may always reach itself';
  if (verdict?.always === 'node') return 'a node and its own pods may always reach each other';
  const reasons = (['egress', 'ingress'] as const).flatMap((direction) => {
    const decision = verdict?.[direction];
    if (decision?.reason === 'rule' && verdict?.allowed === true)
      return `${direction} rule ${decision.rule + 1} of NetworkPolicy ${decision.policy} allows it`;
    if (decision?.reason !== 'noRule') return [];
    const { policies } = decision;
    const overflowNote = policies.length > policyNamesMax ? [`${policies.length - policyNamesMax} more`] : [];
    return `no ${direction} rule of NetworkPolicy ${[...policies.slice(0, policyNamesMax), ...overflowNote].join(' or ')} allows it`;
  });
  return reasons.length === 0 ? 'no NetworkPolicy applies' : reasons.join(', and ');
}
