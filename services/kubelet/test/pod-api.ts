import { type Pod, podKind, statusErrors } from '@kubelab/api';
import type { ApiRequest, ApiResponse, ApiStream } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { propertiesOf } from '@kubelab/world/helpers';

/** An in-memory fake apiserver for kubelet tests, with helpers for pods in the `default` namespace. */
export class PodApi extends MemoryApi {
  #watchesResumed: Promise<void> | undefined;

  /** Holds back the events of all watches. Returns the function that releases them. */
  delayWatches(): () => void {
    let resume = () => {};
    this.#watchesResumed = new Promise((resolve) => {
      resume = resolve;
    });
    return resume;
  }

  override async stream(request: ApiRequest): Promise<ApiStream> {
    const stream = await super.stream(request);
    const whenResumed = () => this.#watchesResumed;
    async function* delayedLines() {
      for await (const line of stream) {
        await whenResumed();
        yield line;
      }
    }
    return { ...stream, [Symbol.asyncIterator]: delayedLines };
  }

  /** Enforces the preconditions of writes to pods, and keeps a deleted pod that has finalizers. */
  override async request(request: ApiRequest): Promise<ApiResponse> {
    const [, name = ''] = /\/default\/pods\/([^/]+)/.exec(request.path) ?? [];
    const metadata = this.pod(name)?.metadata;
    if (metadata === undefined || request.body === undefined) return super.request(request);
    const body = propertiesOf(JSON.parse(new TextDecoder().decode(request.body)));
    const { uid = metadata.uid, resourceVersion = metadata.resourceVersion } = propertiesOf(
      body.preconditions ?? body.metadata,
    );
    if (uid !== metadata.uid || resourceVersion !== metadata.resourceVersion)
      throw statusErrors.modified(podKind, name);
    const isHeldBack = request.method === 'DELETE' && metadata.finalizers !== undefined;
    return super.request(isHeldBack ? { method: 'GET', path: request.path } : request);
  }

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
