import type { Node } from '@kubelab/api';
import { NodeInfo } from '../framework/node-info.js';
import type { PodInfo } from '../framework/pod-info.js';

interface CachedPod {
  readonly info: PodInfo;
  readonly nodeName: string;
  /** The pod was assigned by this scheduler but has not appeared as bound yet. */
  readonly isAssumed: boolean;
  /** The apiserver has accepted the binding of this assumed pod. */
  readonly isBound?: true;
}

/**
 * The scheduler's view of the nodes and their pods. When the scheduler picks a node, it optimistically adds
 * the pod to that node (`assume`), so that the pod's resources count before the binding completes. The
 * assumption ends when the watch reports the bound pod (`putPod`) or its deletion, or when the binding fails
 * (`forget`). It has no time limit, because a lagging watch would then let the scheduler overfill the node
 * (kubernetes/kubernetes#106361). `takeChangedNodes` returns the nodes that changed since its last call.
 */
export class SchedulerCache {
  readonly #nodes = new Map<string, NodeInfo>();
  readonly #pods = new Map<string, CachedPod>();
  /** Pod keys by node name. Includes unknown nodes, so that their pods count as soon as the node is added. */
  readonly #podsByNode = new Map<string, Set<string>>();
  readonly #changedNodeNames = new Set<string>();
  #generation = 0;

  get nodeCount(): number {
    return this.#nodes.size;
  }

  get podCount(): number {
    return this.#pods.size;
  }

  node(name: string): NodeInfo | undefined {
    return this.#nodes.get(name);
  }

  putNode(node: Node): void {
    const { name } = node.metadata;
    const cachedNode = this.#nodes.get(name);
    if (cachedNode !== undefined) cachedNode.setNode(node);
    else {
      const info = new NodeInfo(node);
      this.#nodes.set(name, info);
      for (const key of this.#podsByNode.get(name) ?? []) {
        const pod = this.#pods.get(key);
        if (pod !== undefined) info.addPod(pod.info);
      }
    }
    this.#markChanged(name);
  }

  removeNode(name: string): void {
    this.#nodes.delete(name);
    this.#changedNodeNames.add(name);
  }

  /** Adds or updates a bound pod. */
  putPod(info: PodInfo, nodeName: string): void {
    const cachedPod = this.#pods.get(info.key);
    if (cachedPod !== undefined) this.#remove(cachedPod);
    this.#add({ info, nodeName, isAssumed: false });
  }

  removePod(key: string): void {
    const cachedPod = this.#pods.get(key);
    if (cachedPod !== undefined) this.#remove(cachedPod);
  }

  /** Returns false if the pod is already in the cache. */
  assume(info: PodInfo, nodeName: string): boolean {
    if (this.#pods.has(info.key)) return false;
    this.#add({ info, nodeName, isAssumed: true });
    return true;
  }

  isAssumed(key: string): boolean {
    return this.#pods.get(key)?.isAssumed === true;
  }

  nodeOf(key: string): string | undefined {
    return this.#pods.get(key)?.nodeName;
  }

  /** Called when the apiserver has accepted the binding. */
  finishBinding(info: PodInfo): void {
    const assumedPod = this.#findAssumed(info);
    if (assumedPod !== undefined) this.#pods.set(info.key, { isBound: true, ...assumedPod });
  }

  /** Called when the binding failed. Removes the assumption. */
  forget(info: PodInfo): void {
    const assumedPod = this.#findAssumed(info);
    if (assumedPod !== undefined) this.#remove(assumedPod);
  }

  /**
   * Returns the assumed pod with this key only if its UID matches too. The next pod of a StatefulSet has the
   * same key, and may be assumed while the binding of the previous one is still failing.
   */
  #findAssumed({ key, uid }: PodInfo): CachedPod | undefined {
    const cachedPod = this.#pods.get(key);
    return cachedPod?.isAssumed === true && cachedPod.info.uid === uid ? cachedPod : undefined;
  }

  /** Returns the nodes that changed since the last call. The value of a deleted node is undefined. */
  takeChangedNodes(): [string, NodeInfo | undefined][] {
    const changedNodes = [...this.#changedNodeNames].map((name): [string, NodeInfo | undefined] => [
      name,
      this.#nodes.get(name),
    ]);
    this.#changedNodeNames.clear();
    return changedNodes;
  }

  /** Removes the assumed pods whose binding is still in progress. */
  forgetUnbound(): void {
    for (const pod of [...this.#pods.values()]) if (pod.isAssumed && !pod.isBound) this.#remove(pod);
  }

  #add(pod: CachedPod): void {
    this.#pods.set(pod.info.key, pod);
    const keys = this.#podsByNode.get(pod.nodeName) ?? new Set();
    this.#podsByNode.set(pod.nodeName, keys.add(pod.info.key));
    this.#nodes.get(pod.nodeName)?.addPod(pod.info);
    this.#markChanged(pod.nodeName);
  }

  #remove(pod: CachedPod): void {
    this.#pods.delete(pod.info.key);
    const keys = this.#podsByNode.get(pod.nodeName);
    keys?.delete(pod.info.key);
    if (keys?.size === 0) this.#podsByNode.delete(pod.nodeName);
    this.#nodes.get(pod.nodeName)?.removePod(pod.info.key);
    this.#markChanged(pod.nodeName);
  }

  #markChanged(name: string): void {
    const node = this.#nodes.get(name);
    if (node === undefined) return;
    this.#generation += 1;
    node.generation = this.#generation;
    this.#changedNodeNames.add(name);
  }
}
