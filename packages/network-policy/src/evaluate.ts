import type { Connection, Decision, Direction, Party, Verdict } from './contract.js';
import { addressesOf, hasOwnNetwork, includesPort, type PolicyIndex } from './policy-index.js';

/**
 * Decides whether the NetworkPolicies allow a connection to be opened. Reply packets of an allowed connection
 * always pass.
 */
export function allowed(index: PolicyIndex, connection: Connection): Verdict {
  const { from, to } = connection;
  const egress = evaluateDirection(index, connection, 'egress');
  const ingress = evaluateDirection(index, connection, 'ingress');
  // `always` is the reason, if any, why the connection is allowed regardless of policies.
  const always = isSamePod(from, to)
    ? 'itself'
    : isNodeOf(from, to) || isNodeOf(to, from)
      ? 'node'
      : undefined;
  return { allowed: always !== undefined || (egress.allowed && ingress.allowed), always, egress, ingress };
}

/**
 * Evaluates one direction: the source pod's policies for `egress`, or the target pod's policies for
 * `ingress`.
 */
function evaluateDirection(index: PolicyIndex, connection: Connection, direction: Direction): Decision {
  const { from, to } = connection;
  const [subject, counterpart] = direction === 'egress' ? [from, to] : [to, from];
  if (!('pod' in subject) || !hasOwnNetwork(subject.pod)) return { allowed: true, reason: 'notPod' };
  const policies = index.policiesSelecting(subject.pod, direction);
  if (policies.length === 0) return { allowed: true, reason: 'notIsolated' };
  const { namespace } = index.factsOf(subject.pod);
  const target = 'pod' in to && hasOwnNetwork(to.pod) ? index.factsOf(to.pod) : undefined;
  for (const { key, rules } of policies) {
    const rule = rules.findIndex(
      ({ peers, ports }) =>
        (ports === undefined || ports.some((port) => includesPort(port, target, connection))) &&
        (peers === undefined || peers.some((peer) => index.matchesPeer(peer, namespace, counterpart))),
    );
    if (rule >= 0) return { allowed: true, reason: 'rule', policy: key, rule };
  }
  return { allowed: false, reason: 'noRule', policies: policies.map(({ key }) => key) };
}

function isSamePod(from: Party, to: Party): boolean {
  if (!('pod' in from && 'pod' in to)) return false;
  const [sender, receiver] = [from.pod.metadata, to.pod.metadata];
  return sender.namespace === receiver.namespace && sender.name === receiver.name;
}

/**
 * Whether `party` is the node on which the pod `counterpart` runs. Such traffic is always allowed, so that
 * the kubelet's probes work.
 */
function isNodeOf(party: Party, counterpart: Party): boolean {
  if (!('pod' in counterpart) || !hasOwnNetwork(counterpart.pod)) return false;
  const { hostIP, hostIPs = [] } = counterpart.pod.status ?? {};
  const nodeAddresses = [hostIP, ...hostIPs.map(({ ip }) => ip)];
  const addresses =
    'address' in party ? [party.address] : hasOwnNetwork(party.pod) ? [] : addressesOf(party.pod);
  return addresses.some((address) => nodeAddresses.includes(address));
}
