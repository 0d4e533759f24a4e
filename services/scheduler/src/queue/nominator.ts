import type { Nominations } from '../framework/contract.js';
import type { PodInfo } from '../framework/pod-info.js';

const noPods: readonly PodInfo[] = [];

/**
 * Tracks which pending pods are nominated to which nodes (status.nominatedNodeName), so that the scheduler
 * keeps the room freed by preemption for the preemptor.
 */
export class Nominator implements Nominations {
  readonly #byPod = new Map<string, { readonly info: PodInfo; readonly nodeName: string }>();
  readonly #byNode = new Map<string, Map<string, PodInfo>>();

  get size(): number {
    return this.#byPod.size;
  }

  on(nodeName: string): readonly PodInfo[] {
    const pods = this.#byNode.get(nodeName);
    return pods === undefined ? noPods : [...pods.values()];
  }

  nodeOf(key: string): string | undefined {
    return this.#byPod.get(key)?.nodeName;
  }

  /** An empty `nodeName` removes the nomination. */
  set(info: PodInfo, nodeName: string): void {
    this.remove(info.key);
    if (nodeName === '') return;
    this.#byPod.set(info.key, { info, nodeName });
    const pods = this.#byNode.get(nodeName) ?? new Map<string, PodInfo>();
    this.#byNode.set(nodeName, pods.set(info.key, info));
  }

  remove(key: string): void {
    const nomination = this.#byPod.get(key);
    if (nomination === undefined) return;
    this.#byPod.delete(key);
    const pods = this.#byNode.get(nomination.nodeName);
    pods?.delete(key);
    if (pods?.size === 0) this.#byNode.delete(nomination.nodeName);
  }
}
