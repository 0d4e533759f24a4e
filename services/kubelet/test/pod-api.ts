import type { Pod } from '@kubelab/api';
import { MemoryApi } from '@kubelab/client/memory-api';

/** An in-memory fake apiserver for kubelet tests, with helpers for pods in the `default` namespace. */
export class PodApi extends MemoryApi {
  putPod(pod: Pod, trace?: string): void {
    this.put('pods', pod, trace);
  }

  pod(name: string): Pod | undefined {
    return this.get('pods', `default/${name}`) as Pod | undefined; // Tests store only valid pods.
  }

  changePod(name: string, update: (pod: Pod) => Pod): void {
    const pod = this.pod(name);
    if (pod !== undefined) this.putPod(update(pod));
  }

  /** Deletes a pod like `kubectl delete pod`: the object stays until the kubelet removes it. */
  deletePod(name: string, nowMs: number, graceSeconds = 30): void {
    const deletion = {
      deletionTimestamp: new Date(nowMs).toISOString(),
      deletionGracePeriodSeconds: graceSeconds,
    };
    this.changePod(name, (pod) => ({ ...pod, metadata: { ...pod.metadata, ...deletion } }));
  }

  /** The reasons of the events written so far. */
  eventReasons(): string[] {
    return this.events.map(({ reason }) => reason);
  }
}
