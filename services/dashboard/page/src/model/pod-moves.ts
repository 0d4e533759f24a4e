import type { PodInfo } from '../objects/model/pods.js';

/** How long after a pod's deletion a new pod can still count as its replacement. */
const replacementWindowMs = 10_000;

export interface PodMove {
  readonly from: PodInfo;
  readonly to: PodInfo;
}

/**
 * Detects pods that were replaced on another node, so that the topology diagram can animate them as moves. A
 * new pod counts as the replacement of a pod of the same controller that is being deleted, has failed, or was
 * deleted a moment ago.
 */
export class PodMoveTracker {
  #previousPods: ReadonlyMap<string, PodInfo> | undefined;
  /** Lost pods without a replacement, by uid, with the time at which they were last seen. */
  readonly #lostPods = new Map<string, { readonly pod: PodInfo; seenAtMs: number }>();
  /** Maps the UID of each unscheduled replacement to the pod that it replaces. */
  readonly #unscheduledReplacements = new Map<string, PodInfo>();

  /**
   * Returns the replacements that were scheduled to a different node from their predecessors since the last
   * call. The desired replica counts in `owners` distinguish the loss of a pod from a scale-down.
   */
  update(
    pods: readonly PodInfo[],
    nowMs: number,
    owners: readonly { uid: string; desired: number }[] = [],
  ): PodMove[] {
    const previousPods = this.#previousPods;
    const currentPods = new Map(pods.map((pod) => [pod.uid, pod]));
    this.#previousPods = currentPods;
    if (previousPods === undefined) return [];
    this.#updateLostPods(previousPods, currentPods, nowMs);
    const missingCountByOwner = new Map(owners.map(({ uid, desired }) => [uid, desired]));
    for (const pod of pods) {
      const count = missingCountByOwner.get(pod.ownerUid);
      if (count !== undefined && previousPods.has(pod.uid) && !isLost(pod))
        missingCountByOwner.set(pod.ownerUid, count - 1);
    }
    // If the owner still has all its desired pods, the pod was scaled down and gets no replacement.
    for (const [uid, { pod }] of this.#lostPods)
      if ((missingCountByOwner.get(pod.ownerUid) ?? 1) <= 0) this.#lostPods.delete(uid);
    for (const uid of this.#unscheduledReplacements.keys())
      if (!currentPods.has(uid)) this.#unscheduledReplacements.delete(uid);
    return pods.flatMap((to) => {
      const from = previousPods.has(to.uid)
        ? this.#unscheduledReplacements.get(to.uid)
        : this.#takePredecessor(to);
      if (from === undefined) return [];
      if (to.node === '') {
        this.#unscheduledReplacements.set(to.uid, from);
        return [];
      }
      this.#unscheduledReplacements.delete(to.uid);
      return from.node === to.node ? [] : [{ from, to }];
    });
  }

  #updateLostPods(
    previousPods: ReadonlyMap<string, PodInfo>,
    currentPods: ReadonlyMap<string, PodInfo>,
    nowMs: number,
  ): void {
    for (const [uid, entry] of this.#lostPods) {
      if (previousPods.has(uid)) entry.seenAtMs = nowMs;
      else if (nowMs - entry.seenAtMs > replacementWindowMs) this.#lostPods.delete(uid);
    }
    for (const pod of previousPods.values()) {
      const currentPod = currentPods.get(pod.uid);
      if (
        pod.ownerUid !== '' &&
        pod.node !== '' &&
        !isLost(pod) &&
        (currentPod === undefined || isLost(currentPod))
      )
        this.#lostPods.set(pod.uid, { pod, seenAtMs: nowMs });
    }
  }

  #takePredecessor({ ownerUid, name }: PodInfo): PodInfo | undefined {
    const candidates = [...this.#lostPods.values()]
      .map(({ pod }) => pod)
      .filter((pod) => pod.ownerUid === ownerUid);
    // Prefer the lost pod of the same name, because a StatefulSet reuses names.
    const predecessor = candidates.find((pod) => pod.name === name) ?? candidates[0];
    if (predecessor !== undefined) this.#lostPods.delete(predecessor.uid);
    return predecessor;
  }
}

/** A pod counts as lost if it is terminating or was evicted. */
function isLost({ tone, status }: PodInfo): boolean {
  return tone === 'deleting' || status === 'Evicted';
}
