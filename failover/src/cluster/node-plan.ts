import {
  compileRequiredAffinity,
  type Node,
  type NodeSelectorRequirement,
  type PodSpec,
  podResources,
  quantityValue,
} from '@kubelab/api';
import { nodesMax } from '@kubelab/supervisor/cluster';
import type { NodeSettingsInput } from '@kubelab/supervisor/node-settings';
import { countNeededNodes, hostnameLabel, type PodGroup, topologyKeysOf } from './placement.js';

/** One node is reserved for the failover test's client pod. */
const workersMax = nodesMax - 1;

type Labels = Record<string, string>;

export interface Machine {
  /** The labels that every kubelet sets. */
  readonly labels: Readonly<Labels>;
  readonly cpus: number;
  readonly memoryBytes: number;
}

interface PlannedNode {
  readonly name: string;
  readonly builtInLabels: Readonly<Labels>;
  labels: Labels;
  /**
   * The workloads assigned to this node. Labels that are added later must still satisfy their node selectors.
   */
  readonly groups: PodGroup[];
}

/**
 * Plans the nodes of a failover test's temporary cluster, so that each workload (pod group) can be scheduled,
 * roll out, and survive the loss of a node. Groups share nodes unless their selectors contradict each other.
 * Unsatisfiable placement rules are left for the scheduler to report.
 */
export function planNodes(
  groups: readonly PodGroup[],
  machine: Machine,
  nodesMin: number,
): NodeSettingsInput[] {
  const candidates = Array.from({ length: workersMax }, (_, index): PlannedNode => {
    const name = `node-${index + 1}`;
    return { name, builtInLabels: { ...machine.labels, [hostnameLabel]: name }, labels: {}, groups: [] };
  });
  for (const group of groups) assignGroup(group, countNeededNodes(group, groups), candidates);
  const nodeCount = Math.max(nodesMin, candidates.findLastIndex((node) => node.groups.length > 0) + 1);
  const capacity = capacityFor(groups, machine);
  return candidates.slice(0, nodeCount).map((node, index) => {
    for (const [key, value] of topologyLabelsOf(groups, index))
      tryAddLabels(node, { [key]: value }, node.groups);
    return { labels: node.labels, ...capacity };
  });
}

function assignGroup(group: PodGroup, neededCount: number, nodes: readonly PlannedNode[]): void {
  const { spec } = group;
  const requiredAffinity = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = (requiredAffinity?.nodeSelectorTerms ?? [{}]).map(
    ({ matchExpressions }) => matchExpressions ?? [],
  );
  const { apart: separatingKeys } = topologyKeysOf(spec);
  // If the placement rules allow only certain zones, no spare zone can be added. Each zone gets a spare node
  // instead.
  const zoneRequirements = terms
    .flat()
    .filter(({ key, operator }) => operator === 'In' && separatingKeys.includes(key));
  const targetCount = Math.max(
    neededCount,
    ...zoneRequirements.map(({ values }) => 2 * (values?.length ?? 0)),
  );
  let assignedCount = 0;
  for (const node of nodes) {
    if (assignedCount >= targetCount) return;
    const fits = terms.some((term) => {
      const labels = Object.fromEntries(
        term.flatMap((requirement) => labelSatisfying(requirement, assignedCount)),
      );
      return tryAddLabels(node, { ...labels, ...spec.nodeSelector }, [...node.groups, group]);
    });
    if (!fits) continue;
    node.groups.push(group);
    assignedCount += 1;
  }
}

function labelSatisfying(
  { key, operator, values }: NodeSelectorRequirement,
  index: number,
): [string, string][] {
  const value = values?.[index % values.length] ?? '';
  if (operator === 'In') return [[key, value]];
  if (operator === 'Exists') return [[key, domainName(index)]];
  if (operator === 'Gt') return [[key, String(Number(value) + 1)]];
  return operator === 'Lt' ? [[key, String(Number(value) - 1)]] : [];
}

/** Adds the labels that the node does not have yet, if the node is then eligible for all groups. */
function tryAddLabels(node: PlannedNode, wantedLabels: Labels, groups: readonly PodGroup[]): boolean {
  const addedLabels = Object.entries(wantedLabels).filter(([key]) => !Object.hasOwn(node.builtInLabels, key));
  const labels = { ...Object.fromEntries(addedLabels), ...node.labels };
  const metadata = { name: node.name, labels: { ...labels, ...node.builtInLabels } };
  const fits = groups.every(({ spec }) => isEligible({ apiVersion: 'v1', kind: 'Node', metadata }, spec));
  if (fits) node.labels = labels;
  return fits;
}

function isEligible(node: Node, spec: PodSpec): boolean {
  if (spec.nodeName && spec.nodeName !== node.metadata.name) return false;
  const requiredAffinity = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (requiredAffinity && !requiredAffinity.nodeSelectorTerms) return false;
  const matches = compileRequiredAffinity({ apiVersion: 'v1', kind: 'Pod', metadata: { name: '' }, spec });
  return matches?.(node) ?? true;
}

/**
 * Returns the topology labels, such as the zone, of the node at `index`. Each node gets a different value,
 * unless the key is required only by pod affinity.
 */
function topologyLabelsOf(groups: readonly PodGroup[], index: number): Map<string, string> {
  const keys = groups.map(({ spec }) => topologyKeysOf(spec));
  const domains = new Map<string, string>();
  // Later roles override earlier ones: preferred rules, then required affinity (`together`), then required
  // anti-affinity or spread.
  for (const keyRole of ['preferred', 'together', 'apart'] as const) {
    for (const key of keys.flatMap((groupKeys) => groupKeys[keyRole]))
      domains.set(key, domainName(keyRole === 'together' ? 0 : index));
  }
  return domains;
}

/** Returns the name of a topology domain, such as a zone: a, b, c and so on. */
const domainName = (index: number): string => String.fromCodePoint(0x61 + index);

/**
 * If the pods request more than the test machine has, returns an inflated node capacity that fits all pods
 * plus a surge pod per workload.
 */
function capacityFor(
  groups: readonly PodGroup[],
  machine: Machine,
): Pick<NodeSettingsInput, 'cpu' | 'memory'> {
  const sumRequests = (resource: string) =>
    groups.reduce((sum, { spec, replicas }) => {
      // A missing request defaults to the limit.
      const amounts = (['requests', 'limits'] as const).map((field) =>
        quantityValue(podResources(spec, field)[resource] ?? '0'),
      );
      return sum + Math.max(...amounts) * (replicas + 1);
    }, 0);
  return {
    ...(sumRequests('cpu') > machine.cpus && { cpu: String(Math.ceil(sumRequests('cpu'))) }),
    ...(sumRequests('memory') > machine.memoryBytes && {
      memory: `${Math.ceil(sumRequests('memory') / 2 ** 30)}Gi`,
    }),
  };
}
