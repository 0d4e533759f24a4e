/** Finds out why all replicas of a workload ran on one node or in one zone: the manifests, or the test. */
import { matchesSelector } from '@kubelab/api';
import type { ClaimRecord, PodRecord, WorkloadRecord } from '../../evidence/contract.js';
import type { Hypothesis, Row } from '../model.js';
import { hostnameKey, topologySpreadChanges } from '../remedies.js';
import { nameOf } from '../timeline.js';

const zoneKey = 'topology.kubernetes.io/zone';
const spreadAdvice = 'Add a topology spread constraint with whenUnsatisfiable: DoNotSchedule';

type Reason = Pick<Hypothesis, 'evidence' | 'advice'>;
type Placement = Reason & Pick<Hypothesis, 'id' | 'changes' | 'certainty'>;

/** `pods` were available before the fault. Returns nothing if they shared neither a node nor a zone. */
export function explainPlacement(
  row: Row,
  workload: WorkloadRecord,
  pods: readonly PodRecord[],
): Placement[] {
  const zoneOf = (pod: PodRecord): string | undefined =>
    row.nodes.find(({ node }) => node === pod.node)?.zone;
  const [node, ...otherNodes] = new Set(pods.map((pod) => pod.node));
  const [zone, ...otherZones] = new Set(pods.map(zoneOf));
  const isOneNode = otherNodes.length === 0;
  if (!isOneNode && (zone === undefined || otherZones.length > 0)) return [];
  const key = isOneNode ? hostnameKey : zoneKey;
  const observation = `Its ${pods.length} replicas all ran ${isOneNode ? `on ${node}` : `in zone ${zone}`}`;
  const claims = isOneNode ? claimsOf(row, workload) : [];
  const manifestReason = findPlacementRule(workload, key) ?? findExclusiveClaim(claims);
  const setupReason = manifestReason ? undefined : findSetupReason(row, key, claims);
  if (setupReason !== undefined) {
    const evidence = `${observation}, but not because of the manifests: ${setupReason.evidence}.`;
    return [{ id: 'undecided', certainty: 'unknown', evidence, advice: setupReason.advice }];
  }
  const reason = manifestReason ?? findLateBinding(claims);
  return [
    {
      id: isOneNode ? 'replicas-on-one-node' : 'replicas-in-one-zone',
      // The scheduler of another cluster may spread the pods, or may not.
      ...(reason === undefined && { certainty: 'likely' }),
      evidence: `${observation}, because ${reason?.evidence ?? 'no rule requires them to be apart'}.`,
      advice: reason?.advice ?? `${spreadAdvice}.`,
      changes: topologySpreadChanges(workload, key),
    },
  ];
}

function claimsOf({ claims = [] }: Row, { namespace, mounts }: WorkloadRecord): ClaimRecord[] {
  return claims.filter(({ key }) => mounts.some(({ claim }) => key === `${namespace}/${claim}`));
}

function findPlacementRule({ spec, labels }: WorkloadRecord, key: string): Reason | undefined {
  const { nodeAffinity, podAffinity } = spec.affinity ?? {};
  const podTerms = [
    ...(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      (item) => item.podAffinityTerm,
    ),
  ].filter(({ topologyKey }) => topologyKey === key);
  const nodeTerms = [
    ...(nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []),
    ...(nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((item) => item.preference),
  ];
  const namesOneDomain = nodeTerms.some(({ matchExpressions = [] }) =>
    matchExpressions.some((item) => item.key === key && item.operator === 'In' && item.values?.length === 1),
  );
  const isMutual = podTerms.some(({ labelSelector }) => matchesSelector(labelSelector, labels));
  const rule = [
    spec.nodeName && 'nodeName',
    spec.nodeSelector?.[key] && `nodeSelector for ${key}`,
    namesOneDomain && `node affinity for ${key}`,
    podTerms.length > 0 && `pod affinity to ${isMutual ? 'each other' : 'other pods'}`,
  ].find(Boolean);
  return rule
    ? { evidence: `their ${rule} keeps them together`, advice: `${spreadAdvice}, and remove the ${rule}.` }
    : undefined;
}

function findExclusiveClaim(claims: readonly ClaimRecord[]): Reason | undefined {
  const claim = claims.find(({ isShared }) => !isShared);
  return (
    claim && {
      evidence: `they share PVC ${nameOf(claim)}, which only one node can mount`,
      advice:
        'Use a ReadWriteMany volume, or a StatefulSet with a PVC for each replica, and spread the replicas.',
    }
  );
}

function findLateBinding(claims: readonly ClaimRecord[]): Reason | undefined {
  const claim = claims.find(({ waitedForPod }) => waitedForPod);
  return (
    claim && {
      evidence: `the class of PVC ${nameOf(claim)} has volumeBindingMode: WaitForFirstConsumer, so pods follow the first one until it is bound`,
      advice: `${spreadAdvice}, or let the class bind immediately.`,
    }
  );
}

function findSetupReason({ nodes }: Row, key: string, claims: readonly ClaimRecord[]): Reason | undefined {
  const claim = claims.find(({ isPinnedByKubelab }) => isPinnedByKubelab);
  if (claim !== undefined)
    return {
      evidence: `this cluster tied the shared volume of PVC ${nameOf(claim)} to one node`,
      advice:
        'Run this row with kubelab test and without a storage override, so that all nodes share the volume.',
    };
  const domains = nodes
    .filter(({ isReserved }) => !isReserved)
    .map(({ node, zone }) => (key === zoneKey ? zone : node));
  if (new Set(domains).size !== 1) return undefined;
  const domain = key === zoneKey ? 'zone' : 'node';
  return {
    evidence: `the test's cluster has only one ${domain} for the application`,
    advice: `Give the cluster another ${domain}, and rerun the row.`,
  };
}
