import type { Decision } from '@kubelab/network-policy';
import { printable } from '@kubelab/telemetry';
import { styled, type Terminal } from '@kubelab/terminal';
import {
  type ConnectionReport,
  type DestinationResult,
  explainConnection,
  type WhyConnectionOptions,
} from '../../features/why/explain-connection.js';
import { observeConnection } from '../../features/why/observe-connection.js';
import type { LiveEvidence } from '../../features/why/read-evidence.js';
import { formatNotes } from './why-object.js';

/**
 * Implements `kubelab why POD --to TARGET`. Explains whether a pod can connect to another pod, a Service or
 * an address. `service` is `NAMESPACE/NAME` if the target is a Service.
 */
export async function whyConnection(
  evidence: LiveEvidence,
  options: WhyConnectionOptions,
  service: string | undefined,
): Promise<ConnectionReport> {
  // `evidence` reads objects from the API or, during an outage, from their last known state.
  const objects = {
    pods: await evidence.list('Pod'),
    namespaces: await evidence.list('Namespace'),
    policies: await evidence.list('NetworkPolicy'),
    services: await evidence.list('Service'),
    slices: await evidence.list('EndpointSlice'),
    nodes: await evidence.list('Node'),
    ingresses: await evidence.list('Ingress'),
    ingressClasses: await evidence.list('IngressClass'),
  };
  // `explainConnection` predicts the result from the objects. `observeConnection` adds what was actually
  // observed.
  return observeConnection(evidence, explainConnection(objects, options), service);
}

/** The maximum number of endpoints that are printed in detail. */
const endpointsShownMax = 10;

export function formatConnectionReport(terminal: Terminal, report: ConnectionReport): string[] {
  const { from, to, open, problem, answers: destinations, unfiltered: unfilteredNodes, lastKnown } = report;
  const isPartlyOpen = open && destinations.some((result) => !result.open);
  const [style, verbPhrase] = open
    ? isPartlyOpen
      ? (['yellow', 'can connect to some endpoints of'] as const)
      : (['green', 'can connect to'] as const)
    : (['red', 'cannot connect to'] as const);
  const lines = [
    lastKnown?.wasOpen
      ? styled(terminal, 'yellow', `It is unknown whether ${from} reaches ${to}; in the last known state:`)
      : styled(terminal, style, `${from} ${verbPhrase} ${to}`),
  ];
  if (problem !== undefined) lines.push(`  ${printable(problem)}`);
  for (const result of destinations.slice(0, endpointsShownMax))
    lines.push(...formatDestination(terminal, from, result));
  if (destinations.length > endpointsShownMax)
    lines.push(`  and ${destinations.length - endpointsShownMax} more endpoints`);
  for (const node of unfilteredNodes)
    lines.push(
      `  ${node} does not filter packets between pods, so this works here, but not where policies are enforced`,
    );
  return [...lines, ...formatNotes(report.notes ?? [])];
}

function formatDestination(terminal: Terminal, from: string, result: DestinationResult): string[] {
  const { name, port, protocol, open, problem, verdict } = result;
  const state = open ? styled(terminal, 'green', 'open') : styled(terminal, 'red', 'closed');
  // `always` is set if the connection is allowed regardless of NetworkPolicies.
  const { always, egress, ingress } = verdict;
  return [
    `  ${name} port ${port}/${protocol}: ${state}`,
    ...(problem === undefined ? [] : [`    ${printable(problem)}`]),
    ...(always === 'itself' ? ['    a pod always reaches itself'] : []),
    ...(always === 'node' ? ['    a pod and its own node always reach each other'] : []),
    ...(always === undefined
      ? [`    egress of ${from}: ${decisionText(egress)}`, `    ingress of ${name}: ${decisionText(ingress)}`]
      : []),
  ];
}

function decisionText(decision: Decision): string {
  const { reason } = decision;
  switch (reason) {
    case 'notIsolated':
      return 'allowed, because no NetworkPolicy selects it';
    case 'notPod':
      return 'allowed, because NetworkPolicies select only pods with a network of their own';
    case 'rule':
      return `allowed by rule ${decision.rule + 1} of NetworkPolicy ${decision.policy}`;
    case 'noRule':
      return decision.policies.length === 1
        ? `blocked by NetworkPolicy ${decision.policies[0]}, which has no rule for this connection`
        : `blocked: no rule of the NetworkPolicies ${decision.policies.join(', ')} allows it`;
    default:
      return reason satisfies never;
  }
}
