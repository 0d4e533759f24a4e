// Shared pods, namespaces and helpers for the NetworkPolicy tests.

import type { LabelSelector, Namespace, NetworkPolicy, NetworkPolicySpec, Pod } from '@kubelab/api';
import {
  allowed,
  type Party,
  PolicyIndex,
  type PolicyInputs,
  type Protocol,
  type Verdict,
} from '../src/index.js';

const podNames = ['a', 'b', 'c'];
const namespaceNames = ['x', 'y', 'z'];

export const namespaces: readonly Namespace[] = namespaceNames.map((name) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: { 'kubernetes.io/metadata.name': name, ns: name } },
}));

/**
 * Nine pods: a, b and c in each of the namespaces x, y and z. All have the address 10.244.NODE.N; pods `a`
 * run on node 1 (192.0.2.1), the others on node 2. The port named `http` is 8080 in the pods named `c`, and
 * 80 in all other pods.
 */
export const pods: readonly Pod[] = namespaceNames.flatMap((namespace, namespaceIndex) =>
  podNames.map((name, podIndex) => {
    const nodeNumber = podIndex === 0 ? 1 : 2;
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace, labels: { pod: name } },
      spec: {
        containers: [
          {
            name: 'server',
            ports: [
              { name: 'http', containerPort: name === 'c' ? 8080 : 80 },
              { name: 'dns', containerPort: 53, protocol: 'UDP' },
            ],
          },
        ],
      },
      status: {
        podIP: `10.244.${nodeNumber}.${10 * (namespaceIndex + 1) + podIndex}`,
        hostIP: `192.0.2.${nodeNumber}`,
      },
    };
  }),
);

/** The policy is in namespace x by default. */
export function makePolicy(
  spec: NetworkPolicySpec,
  { name = 'policy', namespace = 'x' } = {},
): NetworkPolicy {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name, namespace }, spec };
}

export const labelSelector = (labels: Record<string, string>): LabelSelector => ({ matchLabels: labels });
export const selectPod = (name: string) => labelSelector({ pod: name });
export const selectNamespace = (name: string) => labelSelector({ ns: name });

/**
 * Evaluates a connection whose sides are given as NAMESPACE/POD or as an address, such as `x/a -> y/b:80`,
 * `x/a -> y/b:53/UDP` or `198.51.100.7 -> x/a:80`.
 */
export function verdictFor(
  policies: readonly NetworkPolicy[],
  text: string,
  objects: Omit<PolicyInputs, 'policies'> = { pods, namespaces },
): Verdict {
  const [, from = '', to = '', port = '', protocol = 'TCP'] =
    /^(\S+) -> ([^:]+):(\d+)(?:\/(\w+))?$/.exec(text) ?? [];
  const parseParty = (name: string): Party => {
    if (!name.includes('/')) return { address: name };
    const pod = objects.pods.find(({ metadata }) => `${metadata.namespace}/${metadata.name}` === name);
    if (pod === undefined) throw new Error(`no pod ${name}`);
    return { pod };
  };
  const index = new PolicyIndex({ ...objects, policies });
  const connection = { from: parseParty(from), to: parseParty(to), port: Number(port) };
  return allowed(index, { ...connection, protocol: protocol as Protocol });
}
