import {
  type Connection,
  describeAttempt,
  type Hop,
  hasNextHop,
  serviceOf,
  shortKey,
} from '@kubelab/telemetry/connections';

/** One line of the dashboard's timeline of a connection, from the DNS query through each proxy to the pod. */
export interface ConnectionStep {
  /** The time since the first step. */
  readonly afterMs: number;
  readonly actor: string;
  readonly text: string;
  readonly isFailed?: boolean;
}

export function buildConnectionSteps({ questions: dnsQueries, hops }: Connection): ConnectionStep[] {
  const [firstHop] = hops;
  // `afterMs` holds absolute times at first. The last line of this function makes them relative.
  const steps: ConnectionStep[] = dnsQueries.map(({ timeMs, server, type, name, answer: responseCode }) => ({
    afterMs: timeMs,
    actor: server,
    text:
      responseCode === 'NOERROR'
        ? `resolves ${name} (${type})`
        : `returns ${responseCode} for ${name} (${type})`,
  }));
  const actor = firstHop.clientPod === undefined ? 'A client' : `Pod ${shortKey(firstHop.clientPod)}`;
  steps.push({
    afterMs: firstHop.startMs,
    actor,
    text: `connects from ${firstHop.source} to ${firstHop.destination}`,
  });
  for (const [hopIndex, hop] of hops.entries()) {
    steps.push({ afterMs: hop.startMs, actor: hop.by, text: describeHop(hop) });
    for (const attempt of hop.attempts) {
      const { result, policy, name } = attempt;
      const afterMs = hop.startMs + attempt.afterMs;
      // Skip a successful attempt if another hop follows, because that hop's step already shows who accepted
      // the connection.
      if (result === 'connected' && hops[hopIndex + 1] !== undefined) continue;
      if (policy !== undefined && attempt === hop.attempts.at(-1))
        steps.push({
          afterMs,
          actor: 'Verdict:',
          text: result === 'denied' ? `${name} is forbidden, because ${policy}` : policy,
          isFailed: result === 'denied',
        });
      if (result === 'denied' && policy !== undefined) continue;
      const text = describeAttempt(attempt);
      const [subject, description] = text.startsWith(name)
        ? [name, text.slice(name.length + 1)]
        : ['Fault:', text];
      steps.push({ afterMs, actor: subject, text: description, isFailed: result !== 'connected' });
    }
  }
  const firstStepAtMs = Math.min(...steps.map(({ afterMs }) => afterMs));
  return steps.map((step) => ({ ...step, afterMs: step.afterMs - firstStepAtMs }));
}

function describeHop(hop: Hop): string {
  const service = `Service ${shortKey(serviceOf(hop))}`;
  if (hop.role === 'load-balancer') return 'chooses a node';
  if (hasNextHop(hop)) return 'forwards the connection to the ingress controller';
  if (hop.isHostPort === true) return `serves a hostPort of ${shortKey(hop.service)}`;
  if (hop.role !== 'ingress') return `chooses an endpoint of ${service}`;
  if (hop.ingress === undefined) return 'finds no Ingress for the request';
  return `follows Ingress ${shortKey(hop.ingress)}: ${hop.rule} routes to ${service}`;
}
