import type { FaultRecord } from './contract.js';
import type { FaultPod } from './effect.js';
import type { PodSet } from './pod-fault.js';

/**
 * Describes which pods an active fault disconnects, so that the topology view and traces can show it. Pods
 * are identified as `NAMESPACE/NAME`.
 */
export interface PodCut {
  readonly id: string;
  /** The fault's one-line description. */
  readonly text: string;
  /** The state of the targets, such as `powered off`. */
  readonly state: string;
  /** The pods that are cut off. In a partition, they are the smaller side. */
  readonly targets: ReadonlySet<string>;
  /** Whether the fault blocks a connection that `client` has opened to `server`. */
  blocks(connection: { readonly client: string; readonly server: string }): boolean;
}

interface LabelledPod extends FaultPod {
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Compiles a label selector. The caller provides this function, because this package cannot import the
 * selector parser of @kubelab/api.
 */
type CompileSelector = (selector: string) => (labels: LabelledPod['labels']) => boolean;

type CutScope = Omit<PodCut, 'id' | 'text'>;

export function activePodCuts(
  records: readonly FaultRecord[],
  pods: readonly LabelledPod[],
  compileSelector: CompileSelector,
): PodCut[] {
  return records.flatMap((record) => {
    const scope = record.state === 'active' ? cutScopeOf(record, pods, compileSelector) : undefined;
    return scope === undefined ? [] : { id: record.id, text: record.text, ...scope };
  });
}

function cutScopeOf(
  { fault, nodes = [], pods: resolvedPods = [] }: FaultRecord,
  pods: readonly LabelledPod[],
  compileSelector: CompileSelector,
): CutScope | undefined {
  const podKeysWhere = (predicate: (pod: LabelledPod) => boolean) =>
    new Set(pods.filter(predicate).map(({ namespace, name }) => `${namespace}/${name}`));
  const selectPods = ({ namespace, name, selector = '' }: PodSet) => {
    const matchesLabels = compileSelector(selector);
    return podKeysWhere(
      (pod) => pod.namespace === namespace && (name ?? pod.name) === pod.name && matchesLabels(pod.labels),
    );
  };
  // `nodes` lists the nodes that the fault affects as a whole. Other names in `nodeNames` are ignored.
  const podsOnNodes = (nodeNames: readonly string[]) =>
    podKeysWhere(({ node }) => nodes.includes(node) && nodeNames.includes(node));
  const targets = podKeysWhere(
    ({ node, uid }) => nodes.includes(node) || resolvedPods.some((pod) => pod.uid === uid),
  );
  const blocks: CutScope['blocks'] = ({ client, server }) => targets.has(client) !== targets.has(server);
  switch (fault.kind) {
    case 'powerOff':
      return { state: 'powered off', targets, blocks };
    case 'pause':
      return nodes.length + resolvedPods.length === 0 ? undefined : { state: 'paused', targets, blocks };
    case 'kill':
    case 'stop':
      return nodes.length === 0 ? undefined : { state: 'node is down', targets, blocks };
    case 'isolate':
      return fault.from
        ? { state: `cut from ${fault.from === 'api' ? 'the API' : 'DNS'}`, targets, blocks: () => false }
        : { state: 'isolated', targets, blocks };
    case 'podPartition':
      return partitionScope([selectPods(fault.from), selectPods(fault.to)], fault.oneWay === true);
    case 'partition': {
      // The fault record does not store the group of a node that was selected by a zone or `*`. All such
      // nodes are treated as one side.
      const implicitNodes = nodes.filter((node) => !fault.groups.flat().includes(node));
      const sides = [...fault.groups, implicitNodes].filter((group) =>
        group.some((name) => nodes.includes(name)),
      );
      return implicitNodes.length === nodes.length
        ? undefined
        : partitionScope(sides.map(podsOnNodes), false);
    }
    default:
      return undefined;
  }
}

function partitionScope(sides: readonly ReadonlySet<string>[], isOneWay: boolean): CutScope {
  const clientSides = isOneWay ? sides.slice(0, 1) : sides;
  return {
    state: 'partitioned',
    targets: sides.reduce((smallest, side) => (side.size < smallest.size ? side : smallest)),
    blocks: ({ client, server }) =>
      client !== server &&
      clientSides.some(
        (side) => side.has(client) && sides.some((otherSide) => otherSide !== side && otherSide.has(server)),
      ),
  };
}
