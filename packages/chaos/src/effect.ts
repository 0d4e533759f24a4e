import type { NodeDisturbance, NodeFacts, Peer } from './node-fault.js';
import type { ResolvedSides } from './pod-fault.js';

/**
 * The effects of a fault on specific instances. The chaos engine (chaos-0) stores them with the fault, so
 * that a fault that targets `leader` does not move to the next leader. In each effect, `at` names the
 * instance, and `ends` holds the two sides of a network fault.
 */
export type Effect =
  | {
      readonly kind: 'link';
      /** The name of the component instance that applies the effect. */
      readonly at: string;
      readonly to: string;
      readonly fault: LinkDisturbance & { readonly kinds?: readonly string[] };
    }
  | { readonly kind: 'disk'; readonly at: string; readonly fault: DiskDisturbance }
  | { readonly kind: 'clock'; readonly at: string; readonly skewMs: number }
  | { readonly kind: 'dns'; readonly at: string; readonly fault: DnsDisturbance }
  /** The component gets the whole fault, and selects the requests or packets itself. */
  | { readonly kind: 'traffic'; readonly at: string; readonly ends?: ResolvedSides }
  /** A kubelet drops packets or freezes containers. */
  | { readonly kind: 'node'; readonly at: string; readonly fault: NodeDisturbance }
  /**
   * A kube-proxy stalls the connections that cross a network partition. The injection does not wait for a
   * kube-proxy that is down.
   */
  | { readonly kind: 'proxyCut'; readonly at: string; readonly ends: ResolvedSides; readonly oneWay: boolean }
  /** Executed once: a kubelet kills the containers of the pods with these UIDs. */
  | { readonly kind: 'crash'; readonly at: string; readonly pods: readonly string[] }
  /**
   * The process stays down or paused (`asleep`) while the fault lasts. `killed`: it gets no time to shut
   * down.
   */
  | {
      readonly kind: 'down' | 'asleep';
      readonly at: string;
      readonly wholeNode: boolean;
      readonly killed: boolean;
      /**
       * Set for a power-off fault. Names the kubelet that must cut the node's network before the process is
       * killed.
       */
      readonly silencedBy?: string;
    }
  /**
   * Gives the component an expired certificate, once. The fault ends when the component has a valid
   * certificate again.
   */
  | { readonly kind: 'certificate'; readonly at: string }
  /** Executed once. The fault ends when the component is back. */
  | { readonly kind: 'kill' | 'restart'; readonly at: string }
  | { readonly kind: 'pods'; readonly at: string; readonly fault: PodSelection };

export interface Link {
  readonly from: string;
  readonly to: string;
}

/**
 * Resolves a fault's targets to component instances in a real or a simulated cluster. Throws a FaultError
 * that names `field`.
 */
export interface TargetResolver {
  /** All instances. */
  readonly instanceNames: readonly string[];
  instances(target: string, field: string): readonly string[];
  /** Resolves the field `target`, and refuses an instance that is needed to heal the fault. */
  healableInstances(target: string): readonly string[];
  /** Returns the candidate links that support fault injection. */
  faultableLinks(
    candidates: readonly Link[],
    field: string,
    options?: { readonly mayBeEmpty: boolean },
  ): readonly Link[];
  /** The results of the fault's lookups. */
  readonly lookupResults?: LookupResults | undefined;
}

export interface FaultPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
}

export type ClusterService = 'api' | 'dns';

/** The pods, nodes and Services that the chaos engine must look up before it computes a fault's effects. */
export interface RequiredLookups {
  readonly targets: readonly string[];
  /**
   * Whether chaos-0 asks the targets' kubelets for their address ranges and supported faults (`NodeFacts`).
   */
  readonly needsNodeFacts: boolean;
  readonly services?: readonly ClusterService[] | undefined;
}

export interface LookupResults {
  /** The pods that a target selects. Never empty. */
  pods(target: string): readonly FaultPod[];
  /** The nodes that a `zone=` or `node-of/` target selects. Never empty. */
  nodes(target: string): readonly string[];
  /** Returns an error message if the node could not be queried. */
  nodeFacts(node: string): NodeFacts | string;
  /** The addresses of the Service and its endpoints. Empty if they could not be read. */
  peers(service: ClusterService): readonly Peer[];
}

export interface LinkDisturbance {
  readonly delayMs?: number;
  /** A random delay in addition to delayMs, uniform in [0, jitterMs). */
  readonly jitterMs?: number;
  /** Probabilities from 0 to 1. */
  readonly lossRate?: number;
  readonly duplicateRate?: number;
  readonly reorderRate?: number;
  readonly bandwidthBytesPerSecond?: number;
  /** Blocks all messages, or only the message types that the link fault lists. */
  readonly blocked?: true;
}

export interface DiskDisturbance {
  /** Delays each fdatasync by this time. */
  readonly fsyncDelayMs?: number;
  /** Writes fail because no space is left (ENOSPC). */
  readonly full?: true;
}

export const dnsAnswers = ['none', 'SERVFAIL', 'NXDOMAIN', 'wrong'] as const;

export interface DnsDisturbance {
  readonly delayMs?: number;
  /**
   * `none`: queries get no response. `SERVFAIL`, `NXDOMAIN`: they get this status. `wrong`: they get an
   * address on which nothing listens.
   */
  readonly answer?: (typeof dnsAnswers)[number];
  /**
   * Affects only these names, and those that begin with them: `db` also matches `db.shop.svc.cluster.local`.
   */
  readonly names?: readonly string[];
}

export interface PodSelection {
  readonly namespace: string;
  readonly selector?: string;
  readonly name?: string;
  /** The number of randomly chosen pods among those that the selector matches. Default: 1. */
  readonly count?: number;
}
