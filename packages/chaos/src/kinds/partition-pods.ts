// Computes how `partition --whole-node` cuts the network between pods. Each of the `groups` is one side of
// the partition, as a list of component instance names.
import { kindOf } from '../components.js';
import type { ClusterService, Effect, TargetResolver } from '../effect.js';
import {
  hostNetworkWarnings,
  proxyCutEffects,
  requireLookupResults,
  unsupportedReason,
} from '../lookup-results.js';
import type { NetworkCut, Peer } from '../node-fault.js';

type Groups = readonly (readonly string[])[];

const clusterServices: readonly { readonly service: ClusterService; readonly kind: string }[] = [
  { service: 'api', kind: 'apiserver' },
  { service: 'dns', kind: 'dns' },
];

const filterByKind = (instances: readonly string[], kind: string) =>
  instances.filter((name) => kindOf(name) === kind);

export const nodesAmong = (instances: readonly string[]): string[] => filterByKind(instances, 'kubelet');

/** Returns the effects that make kubelets and kube-proxies block pod traffic between the groups. */
export function podCutEffects(groups: Groups, oneWay: boolean, cluster: TargetResolver): Effect[] {
  return groups.flatMap((group, index) => {
    const peers = peersToBlock(separatedInstances(groups, index, oneWay), cluster);
    // A one-way partition blocks only the traffic from the first group to the other groups.
    const oneWayDirection = index === 0 ? 'out' : 'in';
    const fault: NetworkCut = { action: 'cut', peers, direction: oneWay ? oneWayDirection : 'both' };
    const capableNodes = nodesAmong(group).filter(
      (node) => unsupportedReason(cluster, node, 'cut') === undefined,
    );
    const from = { ranges: addressRangesOf(group, cluster) };
    const to = {
      ranges: oneWay && index > 0 ? [] : addressRangesOf(groups.slice(index + 1).flat(), cluster),
    };
    return [
      ...capableNodes.map((node): Effect => ({ kind: 'node', at: node, fault })),
      ...(from.ranges.length > 0 && to.ranges.length > 0
        ? proxyCutEffects(cluster, { from, to }, oneWay)
        : []),
    ];
  });
}

export function podCutWarnings(groups: Groups, oneWay: boolean, cluster: TargetResolver): string[] {
  if (nodesAmong(groups.flat()).length === 0) return ['--whole-node has no effect: no group contains a node'];
  return groups.flatMap((group, index) =>
    nodesAmong(group).flatMap((node) => {
      const problem = unsupportedReason(cluster, node, 'cut');
      if (problem !== undefined) return [`the pods of ${node} keep their direct connections: ${problem}`];
      const separatedNames = separatedInstances(groups, index, oneWay);
      const stillReachableWarnings = clusterServices
        .filter(({ kind }) => filterByKind(separatedNames, kind).length > 0)
        .filter(
          ({ service, kind }) =>
            !hasAllOfKind(separatedNames, kind, cluster) ||
            requireLookupResults(cluster).peers(service).length === 0,
        )
        .map(
          ({ kind }) =>
            `the pods of ${node} still reach every ${kind}: to cut them off, all instances must be in other groups and the API must be available`,
        );
      return [...stillReachableWarnings, ...hostNetworkWarnings(cluster, node)];
    }),
  );
}

/** The instances from which a group is separated. */
function separatedInstances(groups: Groups, index: number, oneWay: boolean): string[] {
  return groups
    .filter((_, otherIndex) => otherIndex !== index && (!oneWay || index === 0 || otherIndex === 0))
    .flat();
}

function hasAllOfKind(instances: readonly string[], kind: string, cluster: TargetResolver): boolean {
  return filterByKind(cluster.instanceNames, kind).every((name) => instances.includes(name));
}

function addressRangesOf(instances: readonly string[], cluster: TargetResolver): string[] {
  return nodesAmong(instances).flatMap((node) => {
    // The result is the kubelet's report about its node, or an error message if the node could not be
    // queried.
    const facts = requireLookupResults(cluster).nodeFacts(node);
    return typeof facts === 'string' ? [] : facts.ranges;
  });
}

/**
 * Returns the addresses to block in order to separate pods from the instances in `instances`. The API and DNS
 * each have one Service address, which is blocked only if `instances` contains all instances behind it.
 */
function peersToBlock(instances: readonly string[], cluster: TargetResolver): Peer[] {
  const unreachableServices = clusterServices.filter(({ kind }) => hasAllOfKind(instances, kind, cluster));
  return [
    ...addressRangesOf(instances, cluster).map((range) => ({ range })),
    ...unreachableServices.flatMap(({ service }) => requireLookupResults(cluster).peers(service)),
  ];
}
