import type { HostPort, Node, Taint } from '@kubelab/api';
import { type Amounts, nodeAmounts } from './amounts.js';
import type { PodInfo } from './pod-info.js';
import type { Labels } from './selector.js';

/**
 * A node with its bound and assumed pods, and their total requests. The scheduler cache updates its instances
 * in place; the copies in a snapshot are read-only.
 */
export class NodeInfo {
  node: Node;
  readonly name: string;
  labels: Labels;
  /**
   * The node's allocatable resources. The next fields copy the values that filters read for every node into
   * this object, because most of a filter's time is spent on memory access.
   */
  allocatable: Amounts;
  allocatableMilliCpu = 0;
  allocatableMemoryBytes = 0;
  podsMax = 0;
  podCount = 0;
  unschedulable = false;
  /** Taints with NoSchedule or NoExecute. Undefined if there are none. */
  hardTaints: readonly Taint[] | undefined;
  /** Taints with PreferNoSchedule. */
  softTaints: readonly Taint[] | undefined;
  readonly pods: PodInfo[];
  /**
   * The total CPU requested by the node's pods. The next three fields are the totals of the other resources.
   */
  requestedMilliCpu = 0;
  requestedMemoryBytes = 0;
  requestedEphemeralBytes = 0;
  requestedScalars: Map<string, number> | undefined;
  /** Total CPU requests for scoring, with defaults for containers that request nothing. */
  scoredMilliCpu = 0;
  scoredMemoryBytes = 0;
  /** The number of pods with any affinity or anti-affinity to other pods. */
  affinityPodCount = 0;
  hostPorts: HostPort[] = [];
  /** The size in bytes of each image on the node, keyed by every name of the image. */
  imageSizes: ReadonlyMap<string, number>;
  /** The number of the node's pods that use each PVC. */
  podCountByClaim: Map<string, number> | undefined;
  /**
   * Set from a cache-wide counter whenever this node changes. A snapshot's copy is up to date if it has the
   * same generation.
   */
  generation = 0;

  /** `clone` passes `original`, so that the copy reuses its values instead of parsing the Node again. */
  constructor(node: Node, original?: NodeInfo) {
    this.node = node;
    this.name = node.metadata.name;
    this.labels = node.metadata.labels;
    this.pods = original?.pods.slice() ?? [];
    this.podCount = this.pods.length;
    if (original === undefined) {
      const { amounts, podsMax } = nodeAmounts(node);
      this.allocatable = amounts;
      this.podsMax = podsMax;
      this.imageSizes = imageSizesOf(node);
      this.#readSpec();
    } else {
      this.allocatable = original.allocatable;
      this.podsMax = original.podsMax;
      this.imageSizes = original.imageSizes;
      this.unschedulable = original.unschedulable;
      this.hardTaints = original.hardTaints;
      this.softTaints = original.softTaints;
    }
    this.allocatableMilliCpu = this.allocatable.milliCpu;
    this.allocatableMemoryBytes = this.allocatable.memoryBytes;
  }

  setNode(node: Node): void {
    const { amounts, podsMax } = nodeAmounts(node);
    const hasSameImages = JSON.stringify(node.status?.images) === JSON.stringify(this.node.status?.images);
    if (!hasSameImages) this.imageSizes = imageSizesOf(node);
    this.node = node;
    this.labels = node.metadata.labels;
    this.allocatable = amounts;
    this.allocatableMilliCpu = amounts.milliCpu;
    this.allocatableMemoryBytes = amounts.memoryBytes;
    this.podsMax = podsMax;
    this.#readSpec();
  }

  addPod(info: PodInfo): void {
    this.pods.push(info);
    this.podCount += 1;
    this.#updateTotals(info, 1);
    if (info.hostPorts.length > 0) this.hostPorts = [...this.hostPorts, ...info.hostPorts];
  }

  /** Removes a pod by its key. Returns false if the node does not have it. */
  removePod(key: string): boolean {
    const index = this.pods.findIndex((info) => info.key === key);
    const removedPod = this.pods[index];
    if (removedPod === undefined) return false;
    this.pods.splice(index, 1);
    this.podCount -= 1;
    this.#updateTotals(removedPod, -1);
    if (removedPod.hostPorts.length > 0) this.hostPorts = this.pods.flatMap(({ hostPorts }) => hostPorts);
    return true;
  }

  /** Copies the lists and sums. The pods themselves are shared. */
  clone(): NodeInfo {
    const copy = new NodeInfo(this.node, this);
    copy.requestedMilliCpu = this.requestedMilliCpu;
    copy.requestedMemoryBytes = this.requestedMemoryBytes;
    copy.requestedEphemeralBytes = this.requestedEphemeralBytes;
    copy.requestedScalars = this.requestedScalars === undefined ? undefined : new Map(this.requestedScalars);
    copy.scoredMilliCpu = this.scoredMilliCpu;
    copy.scoredMemoryBytes = this.scoredMemoryBytes;
    copy.affinityPodCount = this.affinityPodCount;
    copy.hostPorts = this.hostPorts;
    copy.podCountByClaim = this.podCountByClaim === undefined ? undefined : new Map(this.podCountByClaim);
    copy.generation = this.generation;
    return copy;
  }

  #readSpec(): void {
    const { unschedulable, taints = [] } = this.node.spec ?? {};
    this.unschedulable = unschedulable === true;
    const selectTaints = (isSoft: boolean) => {
      const selected = taints.filter(({ effect }) => (effect === 'PreferNoSchedule') === isSoft);
      return selected.length === 0 ? undefined : selected;
    };
    this.hardTaints = selectTaints(false);
    this.softTaints = selectTaints(true);
  }

  #updateTotals(info: PodInfo, sign: 1 | -1): void {
    const { requests, scoredRequests, affinities } = info;
    this.requestedMilliCpu += sign * requests.milliCpu;
    this.requestedMemoryBytes += sign * requests.memoryBytes;
    this.requestedEphemeralBytes += sign * requests.ephemeralBytes;
    this.scoredMilliCpu += sign * scoredRequests.milliCpu;
    this.scoredMemoryBytes += sign * scoredRequests.memoryBytes;
    if (requests.scalars !== undefined) {
      this.requestedScalars ??= new Map();
      for (const [name, value] of requests.scalars)
        this.requestedScalars.set(name, (this.requestedScalars.get(name) ?? 0) + sign * value);
    }
    const { required, requiredAnti, preferred, preferredAnti } = affinities;
    if (required.length + requiredAnti.length + preferred.length + preferredAnti.length > 0)
      this.affinityPodCount += sign;
    for (const claim of info.claimKeys) {
      this.podCountByClaim ??= new Map();
      this.podCountByClaim.set(claim, (this.podCountByClaim.get(claim) ?? 0) + sign);
    }
  }
}

const noImages: ReadonlyMap<string, number> = new Map();

function imageSizesOf(node: Node): ReadonlyMap<string, number> {
  const { images = [] } = node.status ?? {};
  if (images.length === 0) return noImages;
  return new Map(
    images.flatMap(({ names, sizeBytes }) =>
      (names ?? []).map((name): [string, number] => [name, sizeBytes ?? 0]),
    ),
  );
}
