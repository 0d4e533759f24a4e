import { type KubeObject, matchesSelector, type Pod, type Service } from '@kubelab/api';
import { allowed, hasOwnNetwork, includesPort, PolicyIndex, type Protocol } from '@kubelab/network-policy';
import { blame, type Suspect } from './blame.js';
import type { Evidence, Finding, Traffic } from './contract.js';
import { finding, refOf } from './findings.js';
import { sameMomentMs, targetOf } from './ports.js';
import { is } from './workload-state.js';

/** Limit of pods whose policies are searched for the last change. */
const blockedMax = 5;

/** Looks for NetworkPolicies that close a Service to everybody, or that have refused its clients. */
export async function diagnosePolicies(
  evidence: Evidence,
  service: Service,
  pods: readonly Pod[],
  { failures, succeededMs }: Traffic,
): Promise<Finding | undefined> {
  const [pod] = pods.filter(hasOwnNetwork);
  const policies = await evidence.list('NetworkPolicy');
  if (pod === undefined || policies.length === 0) return undefined;
  const wasDenied = failures !== undefined && failures.denied > 0;
  const index = new PolicyIndex({
    policies,
    namespaces: await evidence.list('Namespace'),
    pods: wasDenied ? await evidence.list('Pod') : pods,
  });
  const ports = (service.spec?.ports ?? []).map((port) => ({
    protocol: (port.protocol ?? 'TCP') as Protocol,
    port: targetOf(port, pod) ?? 0,
  }));
  const isClosed = (target: Pod) => {
    const selecting = index.selecting(target, 'ingress');
    const opened = selecting
      .flatMap(({ rules }) => rules)
      .some(
        (rule) =>
          rule.ports?.some((range) =>
            ports.some((port) => includesPort(range, index.factsOf(target), port)),
          ) ?? true,
      );
    return selecting.length > 0 && !opened;
  };
  const names = (target: Pod, direction: 'ingress' | 'egress') =>
    index.selecting(target, direction).map(({ key }) => key);
  const ref = refOf(service);
  if (pods.every(isClosed)) {
    const text = `is closed to all but its pods' own nodes by NetworkPolicy ${names(pod, 'ingress').join(', ')}`;
    return finding('broken', ref, text, await blame(evidence, policiesOf(pod, 'Ingress')));
  }
  if (!wasDenied) return undefined;
  const blocked = index.pods
    .filter((from) =>
      ports.some((port) => !allowed(index, { from: { pod: from }, to: { pod }, ...port }).egress.allowed),
    )
    .slice(0, blockedMax);
  const deciding = new Set([...names(pod, 'ingress'), ...blocked.flatMap((from) => names(from, 'egress'))]);
  if (deciding.size === 0) return undefined;
  const sinceMs = succeededMs && Math.min(succeededMs, failures.fromMs) - sameMomentMs;
  const suspects = [policiesOf(pod, 'Ingress'), ...blocked.map((from) => policiesOf(from, 'Egress'))];
  const changes = await blame(
    evidence,
    ...suspects.map((suspect) => ({ ...suspect, sinceMs, isInferred: deciding.size > 1 })),
  );
  return {
    ...finding(
      'broken',
      ref,
      `has clients that no rule of NetworkPolicy ${[...deciding].join(', ')} allows`,
      changes.slice(-1),
    ),
    remedy: `'kubelab why POD --to service/${ref.name} --to-namespace ${ref.namespace}' shows the rules for one client.`,
  };
}

/** Suspects the edits of the policies that select a pod, and the deletion of one that allowed something. */
function policiesOf({ metadata }: Pod, type: 'Ingress' | 'Egress'): Suspect {
  const rulesOf = (policy: KubeObject | undefined) =>
    is('NetworkPolicy', policy) &&
    policy.spec?.policyTypes?.includes(type) &&
    matchesSelector(policy.spec.podSelector ?? {}, metadata.labels ?? {})
      ? ((type === 'Ingress' ? policy.spec.ingress : policy.spec.egress) ?? [])
      : undefined;
  return {
    kind: 'NetworkPolicy',
    namespace: metadata.namespace ?? '',
    fields: /^spec/,
    creation: 'counts',
    did: (before, after) => rulesOf(after) !== undefined || Boolean(rulesOf(before)?.length),
  };
}
