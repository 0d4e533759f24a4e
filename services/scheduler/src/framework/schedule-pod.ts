import type { Snapshot } from '../cache/snapshot.js';
import type { FailedCycle, NodeFilter, Nominations, Plugin, PostFilterResult } from './contract.js';
import { type Diagnosis, formatFitError } from './fit-error.js';
import type { NodeInfo } from './node-info.js';
import type { PodInfo } from './pod-info.js';
import type { Profile } from './profile.js';
import { type NodeScores, scoreNodes } from './score-nodes.js';
import { countStatuses, type RejectedNode, type Status, unresolvable } from './status.js';

/**
 * The search does not stop early before it has found this many feasible nodes (minFeasibleNodesToFind of
 * kube-scheduler).
 */
const feasibleNodesMin = 100;
/** The lower bound of the default percentageOfNodesToScore, which shrinks as the cluster grows. */
const percentageMin = 5;

/**
 * The result of a scheduling cycle: a node was chosen (`fits`), no node is feasible (`unfit`), or a plugin
 * failed.
 */
export type Decision =
  | {
      readonly kind: 'fits';
      readonly node: NodeInfo;
      readonly feasibleNodes: readonly NodeInfo[];
      readonly refused: readonly RejectedNode[];
      /** Undefined if only one node was feasible, because nothing had to be scored. */
      readonly nodeScores: NodeScores | undefined;
    }
  | {
      readonly kind: 'unfit';
      readonly message: string;
      readonly diagnosis: Diagnosis;
      /** The plugins that rejected the pod. Their hints determine when the pod is retried. */
      readonly plugins: ReadonlySet<string>;
      readonly nominatedNode: string | undefined;
    }
  | { readonly kind: 'error'; readonly message: string; readonly plugin: string };

export interface CycleContext {
  readonly profile: Profile;
  readonly snapshot: Snapshot;
  readonly nominations: Nominations;
  readonly random: { int(maxExclusive: number): number };
  /**
   * The node index at which the search starts. Each cycle advances the index, so that the next cycle
   * continues where the search stopped.
   */
  readonly searchCursor: { index: number };
  /** Only computes the decision, without preemption. */
  readonly dryRun?: boolean;
}

/**
 * Returns how many feasible nodes are enough
 * (https://kubernetes.io/docs/concepts/scheduling-eviction/scheduler-perf-tuning/): 10 % of 5,000
 * nodes, 5 % of more than 5,600.
 */
export function feasibleNodesToFind(nodes: number, percentage: number | undefined): number {
  if (nodes < feasibleNodesMin) return nodes;
  const adaptivePercentage = Math.max(percentageMin, 50 - Math.floor(nodes / 125));
  const targetCount = Math.floor((nodes * (percentage ?? adaptivePercentage)) / 100);
  return Math.min(nodes, Math.max(feasibleNodesMin, targetCount));
}

/**
 * Runs the scheduling cycle: filter, score, choose. The cycle is synchronous. It advances the search cursor
 * of `context`, and postFilter plugins may preempt pods. It has no other side effects.
 */
export function schedulePod(context: CycleContext, pod: PodInfo): Decision {
  const { profile, snapshot } = context;
  if (snapshot.nodes.length === 0) {
    const diagnosis = {
      nodeCount: 0,
      rejectedNodes: [],
      exclusionStatus: undefined,
      preFilterRejection: undefined,
    };
    return {
      kind: 'unfit',
      message: 'no nodes available to schedule pods',
      diagnosis,
      plugins: new Set(),
      nominatedNode: undefined,
    };
  }
  const search = new NodeSearch(context, pod);
  const feasibleNodes = search.run();
  const refused = search.rejectedNodes;
  if (search.pluginError !== undefined) {
    const { reasons, plugin } = search.pluginError;
    return { kind: 'error', message: `running "${plugin}" filter plugin: ${reasons.join(', ')}`, plugin };
  }
  const [firstFeasible] = feasibleNodes;
  if (firstFeasible === undefined) return unschedulableDecision(context, search);
  if (feasibleNodes.length === 1)
    return { kind: 'fits', node: firstFeasible, feasibleNodes, refused, nodeScores: undefined };
  const nodeScores = scoreNodes(profile, pod, feasibleNodes, snapshot);
  return {
    kind: 'fits',
    node: selectBestNode(feasibleNodes, nodeScores.totals, context.random),
    feasibleNodes,
    refused,
    nodeScores,
  };
}

/** Returns the node with the highest total score. If several are equal, chooses a random one. */
function selectBestNode(
  nodes: readonly NodeInfo[],
  totals: readonly number[],
  random: CycleContext['random'],
): NodeInfo {
  let highestScore = Number.NEGATIVE_INFINITY;
  let tieCount = 0;
  for (const total of totals) {
    if (total > highestScore) {
      highestScore = total;
      tieCount = 1;
    } else if (total === highestScore) tieCount += 1;
  }
  let tiesToSkip = tieCount > 1 ? random.int(tieCount) : 0;
  let bestIndex = totals.indexOf(highestScore);
  for (; tiesToSkip > 0; tiesToSkip -= 1) bestIndex = totals.indexOf(highestScore, bestIndex + 1);
  const node = nodes[bestIndex];
  if (node === undefined) throw new Error('there is no node to choose from');
  return node;
}

function unschedulableDecision(context: CycleContext, search: NodeSearch): Decision {
  const { exclusionStatus, preFilterRejection, rejectedNodes } = search;
  const diagnosis = {
    nodeCount: context.snapshot.nodes.length,
    rejectedNodes,
    exclusionStatus,
    preFilterRejection,
  };
  const plugins = new Set([...countStatuses(rejectedNodes).keys()].map(({ plugin }) => plugin));
  for (const status of [exclusionStatus, preFilterRejection])
    if (status !== undefined) plugins.add(status.plugin);
  const postFilterResult =
    context.dryRun === true ? undefined : runPostFilterPlugins(context.profile, search.toFailedCycle());
  const message = postFilterResult?.message
    ? `${formatFitError(diagnosis)} ${postFilterResult.message}`
    : formatFitError(diagnosis);
  return { kind: 'unfit', message, diagnosis, plugins, nominatedNode: postFilterResult?.nominatedNode };
}

/**
 * Runs the postFilter plugins until one nominates a node or returns a final result. If no plugin does, joins
 * all their messages.
 */
function runPostFilterPlugins(profile: Profile, failedCycle: FailedCycle): PostFilterResult {
  const messages: string[] = [];
  let nominatedNode: string | undefined;
  for (const plugin of profile.plugins.postFilter) {
    const result = plugin.postFilter?.(failedCycle);
    if (result === undefined) continue;
    if (result.nominatedNode || result.isFinal) return result;
    nominatedNode ??= result.nominatedNode;
    messages.push(result.message);
  }
  return { nominatedNode, message: messages.join(', ') };
}

interface RunningFilter {
  readonly plugin: Plugin;
  readonly filter: NodeFilter;
}

/** Runs preFilter and filter for one cycle. */
class NodeSearch {
  readonly #context: CycleContext;
  readonly #pod: PodInfo;
  readonly #filters: RunningFilter[] = [];
  /** The nodes to which preFilter plugins limit the search. Undefined if there is no restriction. */
  #allowedNodes: ReadonlySet<string> | undefined;
  /** The nodes that a filter rejected. */
  readonly rejectedNodes: RejectedNode[] = [];
  /** The reason why nodes outside `#allowedNodes` were not checked. */
  exclusionStatus: Status | undefined;
  /** Set if a preFilter plugin rejected the pod for every node. */
  preFilterRejection: Status | undefined;
  /** Set if a plugin returned an error, which aborts the search. */
  pluginError: Status | undefined;

  constructor(context: CycleContext, pod: PodInfo) {
    this.#context = context;
    this.#pod = pod;
  }

  /** Returns the nodes on which the pod fits. */
  run(): readonly NodeInfo[] {
    this.#preFilter();
    if (this.preFilterRejection !== undefined || this.pluginError !== undefined) return [];
    const nominatedNode = this.#tryNominatedNode();
    return nominatedNode === undefined ? this.#findFeasibleNodes() : [nominatedNode];
  }

  #preFilter(): void {
    const { profile, snapshot } = this.#context;
    const limitingPlugins: string[] = [];
    for (const plugin of profile.plugins.preFilter) {
      const result = plugin.preFilter?.(this.#pod, snapshot);
      if (result === undefined) continue;
      if ('refused' in result) {
        if (result.refused.code === 'error') this.pluginError = result.refused;
        else this.preFilterRejection = result.refused;
        return;
      }
      if (result.filter !== undefined && profile.plugins.filter.includes(plugin))
        this.#filters.push({ plugin, filter: result.filter });
      if (result.nodes === undefined) continue;
      limitingPlugins.push(plugin.name);
      const { nodes } = result;
      this.#allowedNodes =
        this.#allowedNodes === undefined
          ? nodes
          : new Set([...this.#allowedNodes].filter((name) => nodes.has(name)));
    }
    const [firstPlugin] = limitingPlugins;
    if (firstPlugin !== undefined)
      this.exclusionStatus = unresolvable(
        firstPlugin,
        `node(s) didn't satisfy plugin(s) [${limitingPlugins.sort().join(' ')}]`,
      );
  }

  /**
   * Checks the pod's nominated node, where preemption has made room for the pod. If the pod fits there, no
   * other node is checked.
   */
  #tryNominatedNode(): NodeInfo | undefined {
    const name = this.#context.nominations.nodeOf(this.#pod.key);
    const node = name === undefined ? undefined : this.#context.snapshot.node(name);
    if (node === undefined || this.#allowedNodes?.has(node.name) === false) return undefined;
    return this.filter(node) === undefined ? node : undefined;
  }

  #findFeasibleNodes(): NodeInfo[] {
    const { snapshot, profile, searchCursor } = this.#context;
    const allowedNodes = this.#allowedNodes;
    const nodes =
      allowedNodes === undefined
        ? snapshot.nodes
        : [...allowedNodes].flatMap((name) => {
            const node = snapshot.node(name);
            return node === undefined ? [] : [node];
          });
    const targetCount =
      profile.plugins.score.length === 0
        ? 1
        : feasibleNodesToFind(nodes.length, profile.percentageOfNodesToScore);
    const feasible: NodeInfo[] = [];
    const startIndex = nodes.length === 0 ? 0 : searchCursor.index % nodes.length;
    let checkedCount = 0;
    while (checkedCount < nodes.length && feasible.length < targetCount) {
      const node = nodes[(startIndex + checkedCount) % nodes.length];
      checkedCount += 1;
      if (node === undefined) continue;
      const status = this.filter(node);
      if (status === undefined) feasible.push(node);
      else if (status.code === 'error') {
        this.pluginError = status;
        return [];
      } else this.rejectedNodes.push({ node: node.name, status });
    }
    if (allowedNodes === undefined && nodes.length > 0)
      searchCursor.index = (startIndex + checkedCount) % nodes.length;
    return feasible;
  }

  /**
   * Checks the node twice: with the nominated pods of the same or higher priority, and without them.
   * The pod must fit in both cases.
   */
  filter(node: NodeInfo): Status | undefined {
    const { nominations } = this.#context;
    if (nominations.size === 0) return this.#runFilters(node);
    const nominatedPods = nominations.podsOn(node.name);
    if (nominatedPods.length === 0) return this.#runFilters(node);
    const competingPods = nominatedPods.filter(
      (other) => other.key !== this.#pod.key && other.priority >= this.#pod.priority,
    );
    if (competingPods.length === 0) return this.#runFilters(node);
    const nodeWithNominatedPods = node.clone();
    for (const other of competingPods) this.addPod(other, nodeWithNominatedPods);
    const status = this.#runFilters(nodeWithNominatedPods);
    for (const other of competingPods) this.removePod(other, nodeWithNominatedPods);
    return status ?? this.#runFilters(node);
  }

  #runFilters(node: NodeInfo): Status | undefined {
    for (const { filter } of this.#filters) {
      const status = filter.filter(node);
      if (status !== undefined) return status;
    }
    return undefined;
  }

  addPod(added: PodInfo, node: NodeInfo): void {
    node.addPod(added);
    for (const { filter } of this.#filters) filter.addPod?.(added, node);
  }

  removePod(removed: PodInfo, node: NodeInfo): void {
    node.removePod(removed.key);
    for (const { filter } of this.#filters) filter.removePod?.(removed, node);
  }

  /** Returns the state of the cycle for postFilter plugins. */
  toFailedCycle(): FailedCycle {
    return {
      pod: this.#pod,
      snapshot: this.#context.snapshot,
      preFilterRejection: this.preFilterRejection,
      rejectedNodes: this.rejectedNodes,
      filter: (node) => this.filter(node),
      addPod: (added, node) => this.addPod(added, node),
      removePod: (removed, node) => this.removePod(removed, node),
    };
  }
}
