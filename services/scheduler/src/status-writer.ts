import { ApiError, conditionPatch, type Pod } from '@kubelab/api';
import { type Client, keyOf } from '@kubelab/client';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { truncateMessage } from './framework/fit-error.js';
import { patchPendingStatus } from './pending-pod.js';

/** The maximum number of concurrent status patches. */
const concurrentWritesMax = 16;

export interface SchedulingFailure {
  readonly reason: 'Unschedulable' | 'SchedulerError';
  readonly message: string;
  /** An empty string clears status.nominatedNodeName; undefined leaves it unchanged. */
  readonly nominatedNode?: string | undefined;
}

interface StatusWriterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly traceOf: (pod: string) => Traceparent | undefined;
}

/**
 * Writes the reason why a pod could not be scheduled to its PodScheduled condition, in the background. If a
 * pod has several pending changes, only the latest is written, so the number of pending writes never exceeds
 * the number of pods.
 */
export class StatusWriter {
  readonly #dependencies: StatusWriterDependencies;
  readonly #pendingWrites = new Map<string, { readonly pod: Pod; readonly failure: SchedulingFailure }>();
  /** The latest write in flight for each pod. */
  readonly #inFlightWrites = new Map<string, Promise<void>>();
  #activeWriters = 0;

  constructor(dependencies: StatusWriterDependencies) {
    this.#dependencies = dependencies;
  }

  reportFailure(pod: Pod, failure: SchedulingFailure): void {
    const message = truncateMessage(failure.message);
    const currentCondition = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
    const desiredNomination = failure.nominatedNode ?? pod.status?.nominatedNodeName ?? '';
    const isConditionUnchanged =
      currentCondition?.status === 'False' &&
      currentCondition.reason === failure.reason &&
      currentCondition.message === message;
    const hasPendingWrite = this.#pendingWrites.has(keyOf(pod)) || this.#inFlightWrites.has(keyOf(pod));
    // The cached pod may not show the nomination of a binding that has just failed.
    const clearsNomination = failure.reason === 'SchedulerError' && failure.nominatedNode === '';
    if (
      isConditionUnchanged &&
      !hasPendingWrite &&
      !clearsNomination &&
      desiredNomination === (pod.status?.nominatedNodeName ?? '')
    )
      return;
    const nominatedNode = failure.nominatedNode ?? this.#pendingWrites.get(keyOf(pod))?.failure.nominatedNode;
    this.#pendingWrites.set(keyOf(pod), { pod, failure: { reason: failure.reason, message, nominatedNode } });
    if (this.#activeWriters < concurrentWritesMax) void this.#runWriter();
  }

  /** Discards the pending change of a pod that was bound or deleted. */
  drop(key: string): void {
    this.#pendingWrites.delete(key);
  }

  /**
   * Discards the pod's pending change and waits for any write in flight. Called before binding, because a
   * late write would set PodScheduled back to False.
   */
  async dropAndWait(key: string): Promise<void> {
    this.drop(key);
    await this.#inFlightWrites.get(key);
  }

  /** Announces the node to which the pod is being bound. The binding does not depend on this write. */
  nominate(pod: Pod, nominatedNodeName: string): Promise<void> {
    return this.#patch(pod, () => ({ nominatedNodeName }));
  }

  async #runWriter(): Promise<void> {
    this.#activeWriters += 1;
    for (let [next] = this.#pendingWrites; next !== undefined; [next] = this.#pendingWrites) {
      const [key, { pod, failure }] = next;
      this.#pendingWrites.delete(key);
      const write = Promise.resolve(this.#inFlightWrites.get(key)).then(() =>
        this.#writeFailure(pod, failure),
      );
      this.#inFlightWrites.set(key, write);
      await write;
      if (this.#inFlightWrites.get(key) === write) this.#inFlightWrites.delete(key);
    }
    this.#activeWriters -= 1;
  }

  async #writeFailure(pod: Pod, { reason, message, nominatedNode }: SchedulingFailure): Promise<void> {
    const condition = {
      type: 'PodScheduled',
      status: 'False',
      reason,
      message,
      observedGeneration: pod.metadata.generation ?? 0,
    };
    const nomination =
      nominatedNode === undefined ? {} : { nominatedNodeName: nominatedNode === '' ? null : nominatedNode };
    const nowMs = this.#dependencies.world.clock.nowMs();
    await this.#patch(pod, ({ status }) => ({
      ...conditionPatch(status?.conditions, condition, nowMs),
      ...nomination,
    }));
  }

  async #patch(pod: Pod, statusOf: (pod: Pod) => object): Promise<void> {
    const { client, log, traceOf } = this.#dependencies;
    try {
      await patchPendingStatus(client, pod, traceOf(keyOf(pod)), statusOf);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      log.debug({ pod: keyOf(pod), error: error.message }, "could not update the pod's scheduling status");
    }
  }
}
