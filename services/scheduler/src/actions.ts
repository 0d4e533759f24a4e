import {
  type AllocationResult,
  ApiError,
  allocatedClaimFinalizer,
  conditionPatch,
  deepEqual,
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
import { selectedNodeAnnotation } from './plugins/volume-claims.js';

/**
 * The maximum number of retries when a ResourceClaim update conflicts. Conflicts occur when several pods that
 * share a claim are bound concurrently.
 */
const conflictRetriesMax = 5;

/** Performs the API writes that scheduler plugins request, such as binding or preempting a pod. */
export class ApiActions implements SchedulerActions {
  readonly #client: Client;
  readonly #events: EventWriter;
  readonly #world: World;
  readonly #traceOf: (pod: string) => Traceparent | undefined;

  constructor(dependencies: {
    readonly client: Client;
    readonly events: EventWriter;
    readonly world: World;
    /** Returns the trace context for a pod key, so that the bind request joins the pod's trace. */
    readonly traceOf: (pod: string) => Traceparent | undefined;
  }) {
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
    await this.#client.for<Pod>(podKind).post({ namespace, name }, 'binding', binding, { trace });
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

  async clearNomination({ pod }: PodInfo): Promise<void> {
    const { namespace, name } = pod.metadata;
    const target = { namespace, name, subresource: 'status' };
    try {
      await this.#client.for<Pod>(podKind).patch(target, 'merge', { status: { nominatedNodeName: null } });
    } catch (error) {
      if (!(error instanceof ApiError && isNotFound(error))) throw error;
    }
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
        if (!isConflict(error) || conflicts === conflictRetriesMax) throw error;
      }
      claim = await claims.get(namespace, name);
      if (claim.metadata.uid !== uid || claim.metadata.deletionTimestamp !== undefined)
        throw statusErrors.badRequest(`claim ${keyOf(claim)} got deleted in the meantime`);
      if (!deepEqual(claim.status?.allocation, cachedClaim.status?.allocation))
        throw statusErrors.badRequest(`claim ${keyOf(claim)} got allocated elsewhere in the meantime`);
    }
  }

  async deallocateClaim(claim: ResourceClaim): Promise<void> {
    await this.#client.for<ResourceClaim>(resourceClaimKind).updateStatus({ ...claim, status: {} });
  }

  /** Annotates the PVC with the chosen node, which triggers dynamic provisioning. */
  async selectNode({ metadata }: PersistentVolumeClaim, nodeName: string): Promise<void> {
    const { namespace, name, uid } = metadata;
    await this.#client.for<PersistentVolumeClaim>(claimKind).patch({ namespace, name }, 'merge', {
      metadata: { uid, annotations: { [selectedNodeAnnotation]: nodeName } },
    });
  }

  async bindVolume(volume: PersistentVolume, claim: PersistentVolumeClaim): Promise<void> {
    const { namespace, name, uid, resourceVersion } = claim.metadata;
    const claimRef = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      namespace,
      name,
      uid,
      resourceVersion,
    };
    await this.#client.for<PersistentVolume>(volumeKind).patch({ name: volume.metadata.name }, 'merge', {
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
