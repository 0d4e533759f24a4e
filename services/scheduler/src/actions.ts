import {
  type AllocationResult,
  ApiError,
  allocatedClaimFinalizer,
  conditionPatch,
  deepEqual,
  isReservedFor,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type ResourceResourceClaim as ResourceClaim,
  statusErrors,
  withReservation,
} from '@kubelab/api';
import { type Client, isConflict, isNotFound, keyOf } from '@kubelab/client';
import type { Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { EventWriter } from './event-writer.js';
import type { SchedulerActions } from './framework/contract.js';
import type { PodInfo } from './framework/pod-info.js';
import { claimKind, resourceClaimKind, volumeKind } from './informers.js';
import { patchPendingStatus, readPendingPod } from './pending-pod.js';
import { selectedNodeAnnotation } from './plugins/volume-claims.js';

/**
 * The maximum number of retries when an update of a PVC or ResourceClaim conflicts. Conflicts occur when
 * several pods that share a claim are bound concurrently.
 */
const conflictRetriesMax = 5;
const outcomeRetryMs = 1_000;

/**
 * Whether a write may have been executed despite this error. The response may have been lost, or a repeated
 * request may have conflicted with the first one.
 */
const mayHaveSucceeded = (error: unknown) =>
  error instanceof ApiError && (error.code >= 500 || isConflict(error));

/** Performs the API writes that scheduler plugins request, such as binding or preempting a pod. */
export class ApiActions implements SchedulerActions {
  readonly #client: Client;
  readonly #events: EventWriter;
  readonly #world: World;
  readonly #traceOf: (pod: string) => Traceparent | undefined;
  readonly #isLeader: () => boolean;

  constructor(dependencies: {
    readonly client: Client;
    readonly events: EventWriter;
    readonly world: World;
    /** Returns the trace context for a pod key, so that the bind request joins the pod's trace. */
    readonly traceOf: (pod: string) => Traceparent | undefined;
    readonly isLeader: () => boolean;
  }) {
    this.#isLeader = dependencies.isLeader;
    this.#traceOf = dependencies.traceOf;
    this.#client = dependencies.client;
    this.#events = dependencies.events;
    this.#world = dependencies.world;
  }

  async bind({ pod, key }: PodInfo, nodeName: string): Promise<void> {
    const { namespace, name, uid } = pod.metadata;
    const binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name, namespace, uid },
      target: { apiVersion: 'v1', kind: 'Node', name: nodeName },
    };
    const trace = this.#traceOf(key);
    const pods = this.#client.for<Pod>(podKind);
    try {
      await pods.post({ namespace, name }, 'binding', binding, { trace });
    } catch (error) {
      if (!mayHaveSucceeded(error)) throw error;
      const { metadata, spec } = await this.#readOutcome(() => pods.get(namespace, name, { trace }));
      if (metadata.uid !== uid || spec?.nodeName !== nodeName) throw error;
    }
  }

  /**
   * Reads an object after a write whose outcome is unknown. Retries until the API responds, because what the
   * write assigned must stay reserved until then.
   */
  async #readOutcome<T>(read: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await read();
      } catch (error) {
        const isTransient = error instanceof ApiError && (error.code >= 500 || error.code === 429);
        if (!isTransient || !this.#isLeader()) throw error;
      }
      await this.#world.timers.sleep(outcomeRetryMs);
    }
  }

  async isPending({ pod }: PodInfo): Promise<boolean> {
    return (await readPendingPod(this.#client, pod)) !== undefined;
  }

  async preempt({ pod }: PodInfo, preemptor: PodInfo, nodeName: string): Promise<void> {
    const { namespace, name, uid } = pod.metadata;
    const pods = this.#client.for<Pod>(podKind);
    const condition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason: 'PreemptionByScheduler',
      message: `${preemptor.pod.spec?.schedulerName ?? ''}: preempting to accommodate a higher priority pod`,
      observedGeneration: pod.metadata.generation ?? 0,
    };
    try {
      const status = conditionPatch(pod.status?.conditions, condition, this.#world.clock.nowMs());
      const patch = { metadata: { uid }, status };
      const hasDisruptionCondition = pod.status?.conditions?.some(
        (existingCondition) =>
          existingCondition.reason === condition.reason && existingCondition.status === 'True',
      );
      if (!hasDisruptionCondition)
        await pods.patch({ namespace, name, subresource: 'status' }, 'strategic', patch);
      await pods.delete({ namespace, name }, { preconditions: { uid } });
    } catch (error) {
      if (error instanceof ApiError && isNotFound(error)) return; // The pod has already been deleted.
      throw error;
    }
    const note = `Preempted by pod ${preemptor.uid} on node ${nodeName}`;
    this.#events.record(pod, { reason: 'Preempted', note, related: preemptor.pod });
  }

  clearNomination({ pod, key }: PodInfo): Promise<void> {
    return patchPendingStatus(this.#client, pod, this.#traceOf(key), () => ({ nominatedNodeName: null }));
  }

  /**
   * Adds the pod to the claim's `reservedFor` list, and stores `allocation` if one is given. Retries on
   * conflicts.
   */
  async reserveClaim(
    cachedClaim: ResourceClaim,
    { pod }: PodInfo,
    allocation: AllocationResult | undefined,
  ): Promise<ResourceClaim> {
    const claims = this.#client.for<ResourceClaim>(resourceClaimKind);
    const { namespace, name, uid } = cachedClaim.metadata;
    let claim = cachedClaim;
    for (let conflicts = 0; ; conflicts += 1) {
      try {
        const { finalizers: existingFinalizers = [] } = claim.metadata;
        if (allocation !== undefined && !existingFinalizers.includes(allocatedClaimFinalizer)) {
          const finalizers = [...existingFinalizers, allocatedClaimFinalizer];
          claim = await claims.update({ ...claim, metadata: { ...claim.metadata, finalizers } });
        }
        return await claims.updateStatus(
          withReservation(allocation ? { ...claim, status: { allocation } } : claim, pod),
        );
      } catch (error) {
        if (!mayHaveSucceeded(error)) throw error;
        claim = await this.#readOutcome(() => claims.get(namespace, name));
        const isWritten = deepEqual(
          claim.status?.allocation?.devices,
          (allocation ?? cachedClaim.status?.allocation)?.devices,
        );
        if (claim.metadata.uid === uid && isWritten && isReservedFor(claim, pod)) return claim;
        if (!isConflict(error) || conflicts === conflictRetriesMax) throw error;
      }
      if (claim.metadata.uid !== uid || claim.metadata.deletionTimestamp !== undefined)
        throw statusErrors.badRequest(`claim ${keyOf(claim)} got deleted in the meantime`);
      if (!deepEqual(claim.status?.allocation, cachedClaim.status?.allocation))
        throw statusErrors.badRequest(`claim ${keyOf(claim)} got allocated elsewhere in the meantime`);
    }
  }

  async deallocateClaim(claim: ResourceClaim): Promise<void> {
    await this.#client.for<ResourceClaim>(resourceClaimKind).updateStatus({ ...claim, status: {} });
  }

  /**
   * Annotates the PVC with the chosen node, which triggers dynamic provisioning. Never replaces a node that
   * the cache does not show yet.
   */
  async selectNode(cachedClaim: PersistentVolumeClaim, nodeName: string): Promise<PersistentVolumeClaim> {
    const claims = this.#client.for<PersistentVolumeClaim>(claimKind);
    const { namespace, name, uid } = cachedClaim.metadata;
    let claim = cachedClaim;
    for (let conflicts = 0; ; conflicts += 1) {
      const { resourceVersion } = claim.metadata;
      const metadata = { uid, resourceVersion, annotations: { [selectedNodeAnnotation]: nodeName } };
      try {
        return await claims.patch({ namespace, name }, 'merge', { metadata });
      } catch (error) {
        if (!isConflict(error) || conflicts === conflictRetriesMax) throw error;
        claim = await claims.get(namespace, name);
        const selectedNode = claim.metadata.annotations?.[selectedNodeAnnotation];
        if (claim.metadata.uid === uid && selectedNode === nodeName) return claim;
        if (claim.metadata.uid !== uid || selectedNode !== undefined || claim.spec?.volumeName) throw error;
      }
    }
  }

  bindVolume(volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<PersistentVolume> {
    const { namespace, name, uid, resourceVersion } = claim.metadata;
    const claimRef = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      namespace,
      name,
      uid,
      resourceVersion,
    };
    return this.#client.for<PersistentVolume>(volumeKind).patch({ name: volume.metadata.name }, 'merge', {
      // If another client has bound the volume in the meantime, its version differs and the patch is
      // rejected.
      metadata: {
        resourceVersion: volume.metadata.resourceVersion,
        annotations: volume.spec?.claimRef ? undefined : { 'pv.kubernetes.io/bound-by-controller': 'yes' },
      },
      spec: { claimRef },
    });
  }
}
