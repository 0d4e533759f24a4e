import type { Nominations } from '../framework/contract.js';
import type { PodInfo } from '../framework/pod-info.js';

const noPods: readonly PodInfo[] = [];

/**
 * Tracks which pending pods are nominated to which nodes (status.nominatedNodeName), so that the scheduler
 * keeps the room freed by preemption for the preemptor.
 */
export class Nominator implements Nominations {
  readonly #nominationByPod = new Map<string, { readonly info: PodInfo; readonly nodeName: string }>();
  readonly #podsByNode = new Map<string, Map<string, PodInfo>>();

  get size(): number {
    return this.#nominationByPod.size;
  }

  podsOn(nodeName: string): readonly PodInfo[] {
    const pods = this.#podsByNode.get(nodeName);
    return pods === undefined ? noPods : [...pods.values()];
  }

  nodeOf(key: string): string | undefined {
    return this.#nominationByPod.get(key)?.nodeName;
  }

  /** An empty `nodeName` removes the nomination. */
  set(info: PodInfo, nodeName: string): void {
    this.remove(info.key);
    if (nodeName === '') return;
    this.#nominationByPod.set(info.key, { info, nodeName });
    const pods = this.#podsByNode.get(nodeName) ?? new Map<string, PodInfo>();
    this.#podsByNode.set(nodeName, pods.set(info.key, info));
  }

  remove(key: string): void {
    const nomination = this.#nominationByPod.get(key);
    if (nomination === undefined) return;
    this.#nominationByPod.delete(key);
    const pods = this.#podsByNode.get(nomination.nodeName);
    pods?.delete(key);
    if (pods?.size === 0) this.#podsByNode.delete(nomination.nodeName);
  }
}
