// The inputs and results of NetworkPolicy evaluation.

import type { EndpointSlice, Namespace, NetworkPolicy, Pod } from '@kubelab/api';

export interface PolicyInputs {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly Pod[];
  readonly namespaces: readonly Namespace[];
  /**
   * The endpoints of Services. They provide the addresses of kubelab components that do not run as pods, but
   * that policies treat as pods in `kube-system`:
   * - the DNS servers have the label `k8s-app: kube-dns` and port 53,
   * - the ingress controller has the label `app.kubernetes.io/name: kubelab-ingress`, and the ports 80 and
   *   443.
   */
  readonly slices?: readonly EndpointSlice[];
}

export type Protocol = 'TCP' | 'UDP' | 'SCTP';

/** One side of a connection: a pod, or the address of something else, such as a node. */
export type Party = { readonly pod: Pod } | { readonly address: string };

/**
 * A connection as the target sees it: after a Service's address and port were translated to those of a pod.
 */
export interface Connection {
  readonly from: Party;
  readonly to: Party;
  readonly protocol: Protocol;
  readonly port: number;
}

export type Direction = 'ingress' | 'egress';

/**
 * The reason why a direction of a connection is allowed or denied.
 * - `notIsolated`: no policy selects the pod for this direction.
 * - `notPod`: this side is not a pod with a network of its own, so policies cannot select it.
 * - `rule`: the rule number `rule` (from 0) of `policy` (`namespace/name`) allows it.
 * - `noRule`: `policies` select the pod, and none of their rules matches.
 */
export type Decision =
  | { readonly allowed: true; readonly reason: 'notIsolated' | 'notPod' }
  | { readonly allowed: true; readonly reason: 'rule'; readonly policy: string; readonly rule: number }
  | { readonly allowed: false; readonly reason: 'noRule'; readonly policies: readonly string[] };

/**
 * A connection is allowed if the source's egress and the target's ingress both allow it. Some connections
 * pass whatever the policies say about them. Then `always` gives the reason: the pod connects to itself, or
 * the other side is its own node.
 */
export interface Verdict {
  readonly allowed: boolean;
  readonly always: 'itself' | 'node' | undefined;
  readonly egress: Decision;
  readonly ingress: Decision;
}
