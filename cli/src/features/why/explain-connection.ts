import type { EndpointSlice, KubeObject, Namespace, Node, Service } from '@kubelab/api';
import { allowed, PolicyIndex, packetFilterCondition, type Verdict } from '@kubelab/network-policy';
import { findSource, requireNamed, type SourceObjects } from './connection-source.js';
import {
  addressDestination,
  type Destination,
  type Destinations,
  parseTarget,
  podDestination,
  serviceDestinations,
  type Target,
} from './connection-target.js';
import type { LastKnown } from './object-source.js';

export interface WhyConnectionOptions {
  /** The pod that opens the connection, or the Ingress whose controller does. See findSource. */
  readonly from: string;
  /** The destination (see `parseTarget`). For an Ingress, it defaults to the Ingress's backends. */
  readonly to?: string | undefined;
  readonly namespace: string;
  /** The namespace of the target. Default: that of the source. */
  readonly toNamespace?: string | undefined;
  readonly output: 'text' | 'json';
}

/** The API objects that determine whether a connection succeeds. */
export interface ConnectionObjects extends SourceObjects {
  readonly namespaces: readonly Namespace[];
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly nodes: readonly Node[];
}

/** The result for one pod or address that the connection can reach. */
export interface DestinationResult extends Destination {
  readonly open: boolean;
  readonly verdict: Verdict;
}

export interface ConnectionReport {
  readonly from: string;
  readonly to: string;
  /**
   * Whether the connection is possible. Always false if the API is down and only stale objects are available.
   */
  readonly open: boolean;
  /** `wasOpen` is the result for the last known objects, to which `answers` also refer. */
  readonly lastKnown?: (LastKnown & { readonly wasOpen: boolean }) | undefined;
  /** The reason why there is nothing to connect to. */
  readonly problem: string | undefined;
  /** One result for each pod or address behind the destination. */
  readonly answers: readonly DestinationResult[];
  /** Nodes that should block the connection, but cannot filter packets between pods. */
  readonly unfiltered: readonly string[];
  /** Observations that do not decide the result. */
  readonly notes?: readonly string[];
}

/**
 * For `kubelab why`: determines from Services, EndpointSlices and NetworkPolicies whether a connection is
 * possible. Throws UsageError if one of the named objects does not exist.
 */
export function explainConnection(
  objects: ConnectionObjects,
  { from, to, namespace, toNamespace }: WhyConnectionOptions,
): ConnectionReport {
  const policyIndex = new PolicyIndex(objects);
  const source = findSource(objects, policyIndex, { from, namespace });
  const targetNamespace = toNamespace ?? source.namespace;
  const usesDefaultTargets = to === undefined && source.defaults !== undefined;
  const targets = usesDefaultTargets ? source.defaults.targets : [parseTarget(to ?? '')];
  const resolvedTargets = targets.map((target) => {
    const isMissing =
      usesDefaultTargets &&
      !objects.services.some((service) => isNamed(service, target.name, targetNamespace));
    if (isMissing) return { destinations: [], problem: `there is no Service ${target.name}` };
    return destinationsOf(objects, policyIndex, { target, namespace: targetNamespace });
  });
  const problems = resolvedTargets.flatMap(({ problem }) => problem ?? []);
  const unfilteredNodes = new Set<string>();
  const bypassesService = targets.some(({ kind }) => kind !== 'service');
  const results = resolvedTargets
    .flatMap(({ destinations }) => destinations)
    .map((destination): DestinationResult => {
      const { protocol } = destination;
      const pod = objects.pods.find(
        ({ metadata }) => `${metadata.namespace}/${metadata.name}` === destination.name,
      );
      const policyTarget =
        pod === undefined
          ? policyIndex.targetAt(destination.address, destination.port)
          : { to: { pod }, port: destination.port };
      const verdict = allowed(policyIndex, { from: { pod: source.pod }, ...policyTarget, protocol });
      const enforcingNode = verdict.egress.allowed ? pod?.spec?.nodeName : source.pod.spec?.nodeName;
      const isDropped = bypassesService && !verdict.allowed;
      if (isDropped && enforcingNode !== undefined && !canFilter(objects.nodes, enforcingNode))
        unfilteredNodes.add(enforcingNode);
      return { ...destination, open: verdict.allowed && destination.problem === undefined, verdict };
    });
  return {
    from: source.name,
    to: usesDefaultTargets
      ? source.defaults.name
      : targets[0]?.kind === 'address'
        ? `${to}`
        : `${to} in ${targetNamespace}`,
    open: source.problem === undefined && results.some(({ open }) => open),
    problem: problems.length > 0 ? problems.join('; ') : source.problem,
    answers: deduplicate(results),
    unfiltered: [...unfilteredNodes],
  };
}

/** Merges results that differ only in the address, as those for a dual-stack endpoint usually do. */
function deduplicate(results: readonly DestinationResult[]): DestinationResult[] {
  const keyWithoutAddress = ({ address: _, ...rest }: DestinationResult) => JSON.stringify(rest);
  return [
    ...new Map([...results].reverse().map((result) => [keyWithoutAddress(result), result])).values(),
  ].reverse();
}

function isNamed({ metadata }: KubeObject, name: string, namespace: string): boolean {
  return metadata.name === name && metadata.namespace === namespace;
}

function canFilter(nodes: readonly Node[], name: string): boolean {
  const node = nodes.find(({ metadata }) => metadata.name === name);
  return node?.status?.conditions?.find(({ type }) => type === packetFilterCondition)?.status === 'True';
}

function destinationsOf(
  { pods, services, slices }: ConnectionObjects,
  policyIndex: PolicyIndex,
  { target, namespace }: { readonly target: Target; readonly namespace: string },
): Destinations {
  const { kind, name } = target;
  switch (kind) {
    case 'pod':
      return podDestination(requireNamed(pods, { kindName: 'pod', name, namespace }), target);
    case 'service':
      return serviceDestinations(
        requireNamed(services, { kindName: 'service', name, namespace }),
        slices,
        target,
      );
    case 'address':
      return addressDestination(policyIndex, target);
    default:
      return kind satisfies never;
  }
}
