import type { Pod, Service } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { readyCondition } from '../../pods.js';

/** Kubernetes' kube-proxy uses this annotation to measure how long a change takes to reach it. */
export const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time';

/** Finds the time of the earliest change that a Service's endpoints do not show yet. */
export class TriggerTimes {
  /** For each Service, the last transition of its pods' readiness, by their names. */
  readonly #seen = new Map<string, ReadonlyMap<string, string>>();

  /** Returns undefined if no change has a time, as after the deletion of a pod. */
  next(service: Service, pods: readonly Pod[]): string | undefined {
    const before = this.#seen.get(keyOf(service));
    const now = new Map(
      pods.map((pod) => [pod.metadata.name, readyCondition(pod)?.lastTransitionTime ?? '']),
    );
    this.#seen.set(keyOf(service), now);
    if (before === undefined) return service.metadata.creationTimestamp;
    const changed = [...now].filter(([name, time]) => time > (before.get(name) ?? ''));
    return changed.map(([, time]) => time).sort()[0];
  }

  forget(key: string): void {
    this.#seen.delete(key);
  }
}
