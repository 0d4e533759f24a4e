/** Conditions about permissions: of connections, and of requests to the API. */
import {
  isObject,
  type Namespace,
  type NetworkPolicy,
  namespaceKind,
  networkPolicyKind,
  type Pod,
  podKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { allowed, PolicyIndex } from '@kubelab/network-policy';
import type { Condition, PodSet, Seen } from './scenario.js';

export async function policiesMeet(condition: Condition & { is: 'policies' }, client: Client): Promise<Seen> {
  const { allow, from, to, port } = condition;
  const [sources, targets, policies, namespaces] = await Promise.all([
    runningPods(from, client),
    runningPods(to, client),
    client.for<NetworkPolicy>(networkPolicyKind).list(),
    client.for<Namespace>(namespaceKind).list(),
  ]);
  if (sources.length === 0 || targets.length === 0)
    return { holds: false, saw: `no pod with ${(sources.length === 0 ? from : to).selector} runs` };
  const pods = [...sources, ...targets];
  const index = new PolicyIndex({ pods, policies: policies.items, namespaces: namespaces.items });
  const holds = sources.every((source) =>
    targets.every(
      (target) =>
        allowed(index, { from: { pod: source }, to: { pod: target }, protocol: 'TCP', port }).allowed ===
        allow,
    ),
  );
  return { holds, saw: `${from.selector} ${holds === allow ? 'may' : 'may not'} connect to ${to.selector}` };
}

async function runningPods({ namespace, selector }: PodSet, client: Client): Promise<Pod[]> {
  const { items } = await client.for<Pod>(podKind).list({ namespace, labelSelector: selector });
  return items.filter(
    ({ metadata, status }) => metadata.deletionTimestamp === undefined && status?.phase === 'Running',
  );
}

/** chaos-0 needs the permission to create LocalSubjectAccessReviews in the account's namespace. */
export async function accountMeets(condition: Condition & { is: 'account' }, client: Client): Promise<Seen> {
  const { name, may, request } = condition;
  const { namespace, verb, resource } = request;
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'LocalSubjectAccessReview',
    metadata: { namespace },
    spec: {
      user: `system:serviceaccount:${namespace}:${name}`,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
      resourceAttributes: request,
    },
  };
  const { code, body } = await client.transport.request({
    method: 'POST',
    path: `/apis/${review.apiVersion}/namespaces/${namespace}/localsubjectaccessreviews`,
    body: new TextEncoder().encode(JSON.stringify(review)),
  });
  if (code >= 300)
    return { holds: false, saw: `chaos-0 cannot create a ${review.kind} in ${namespace}: status ${code}` };
  const answer: unknown = JSON.parse(new TextDecoder().decode(body));
  const isAllowed = isObject(answer) && isObject(answer.status) && answer.status.allowed === true;
  return { holds: isAllowed === may, saw: `${name} ${isAllowed ? 'may' : 'may not'} ${verb} ${resource}` };
}
