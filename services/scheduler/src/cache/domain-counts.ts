import { getField } from '@kubelab/api';
import type { NodeInfo } from '../framework/node-info.js';

/**
 * Defines which pods on which nodes are counted, grouped by the value of a label.
 * `key` identifies the query for caching, so different queries must have different keys.
 */
export interface DomainQuery {
  readonly key: string;
  readonly topologyKey: string;
  /** Whether the node is included in the counts. */
  includesNode(node: NodeInfo): boolean;
  /** The number of matching pods on the node. */
  countPods(node: NodeInfo): number;
}

interface Domain {
  totalPods: number;
  nodes: number;
}

/**
 * The number of matching pods per topology domain (value of the topology key). Topology spread and inter-pod
 * affinity use these counts. Pods of the same template repeat the same query, so the counts are cached and
 * updated only for nodes that changed. The previous count of each node is stored, so that it can be
 * subtracted after any change.
 */
export class DomainCounts {
  readonly #query: DomainQuery;
  readonly #countsByNode = new Map<string, { readonly value: string; readonly totalPods: number }>();
  readonly #domains = new Map<string, Domain>();
  #totalPods = 0;
  /** Caches the domain with the fewest pods, its count, and the second-lowest count. */
  #minima: { readonly value: string; readonly lowest: number; readonly secondLowest: number } | undefined;

  constructor(query: DomainQuery) {
    this.#query = query;
  }

  /** Updates the counts for a node that changed or was deleted. */
  updateNode(name: string, node: NodeInfo | undefined): void {
    const previousCount = this.#countsByNode.get(name);
    const value = getField(node?.labels, this.#query.topologyKey);
    const isCounted = node !== undefined && value !== undefined && this.#query.includesNode(node);
    const totalPods = isCounted ? this.#query.countPods(node) : 0;
    if (isCounted && previousCount?.value === value && previousCount.totalPods === totalPods) return;
    this.#minima = undefined;
    if (previousCount !== undefined) {
      this.#adjustDomain(previousCount.value, -previousCount.totalPods, -1);
      this.#countsByNode.delete(name);
    }
    if (!isCounted) return;
    this.#adjustDomain(value, totalPods, 1);
    this.#countsByNode.set(name, { value, totalPods });
  }

  /** The number of matching pods in the domain. */
  podsIn(value: string): number {
    return this.#domains.get(value)?.totalPods ?? 0;
  }

  has(value: string): boolean {
    return this.#domains.has(value);
  }

  get domainCount(): number {
    return this.#domains.size;
  }

  get totalPods(): number {
    return this.#totalPods;
  }

  values(): IterableIterator<[string, { readonly totalPods: number }]> {
    return this.#domains.entries();
  }

  /**
   * Returns the lowest pod count of any domain. If arguments are given, `hypotheticalCount` is used in place
   * of the actual count of the domain `value`. Returns 0 if there are no domains.
   */
  minPods(value?: string, hypotheticalCount?: number): number {
    this.#minima ??= this.#findMinima();
    const { value: lowestDomain, lowest, secondLowest } = this.#minima;
    if (value === undefined || hypotheticalCount === undefined || !this.#domains.has(value)) return lowest;
    return Math.min(hypotheticalCount, value === lowestDomain ? secondLowest : lowest);
  }

  #findMinima() {
    let value = '';
    let lowest = Number.POSITIVE_INFINITY;
    let secondLowest = Number.POSITIVE_INFINITY;
    for (const [domain, { totalPods }] of this.#domains) {
      if (totalPods < lowest) {
        secondLowest = lowest;
        lowest = totalPods;
        value = domain;
      } else if (totalPods < secondLowest) secondLowest = totalPods;
    }
    return { value, lowest: lowest === Number.POSITIVE_INFINITY ? 0 : lowest, secondLowest };
  }

  #adjustDomain(value: string, totalPods: number, nodes: number): void {
    const domain = this.#domains.get(value);
    this.#totalPods += totalPods;
    if (domain === undefined) this.#domains.set(value, { totalPods, nodes });
    else {
      domain.totalPods += totalPods;
      domain.nodes += nodes;
      if (domain.nodes === 0) this.#domains.delete(value);
    }
  }
}
