import type { Pod, Service } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { readyConditionOf } from '../../pods.js';

/** Kubernetes' kube-proxy uses this annotation to measure how long a change takes to reach it. */
export const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time';

/** Finds the time of the earliest change that a Service's endpoints do not show yet. */
export class TriggerTimes {
  /** The time of each pod's last Ready transition, by Service key and pod name. */
  readonly #readyTransitions = new Map<string, ReadonlyMap<string, string>>();

  /**
   * Returns the earliest Ready transition since the previous call, or the Service's creation time on the
   * first call. Returns undefined if there was no transition, for example if a pod was only deleted.
   */
  computeTriggerTime(service: Service, pods: readonly Pod[]): string | undefined {
    const previousTimes = this.#readyTransitions.get(keyOf(service));
    const currentTimes = new Map(
      pods.map((pod) => [pod.metadata.name, readyConditionOf(pod)?.lastTransitionTime ?? '']),
    );
    this.#readyTransitions.set(keyOf(service), currentTimes);
    if (previousTimes === undefined) return service.metadata.creationTimestamp;
    const newTransitions = [...currentTimes].filter(([name, time]) => time > (previousTimes.get(name) ?? ''));
    return newTransitions.map(([, time]) => time).sort()[0];
  }

  forget(key: string): void {
    this.#readyTransitions.delete(key);
  }
}
