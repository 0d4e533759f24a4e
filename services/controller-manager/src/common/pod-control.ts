import {
  ApiError,
  type KindInfo,
  type KubeObject,
  type Pod,
  type PodTemplateSpec,
  podKind,
} from '@kubelab/api';
import { type CallContext, isNamespaceTerminating, writeMayHaveExecuted } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { controllerReference } from '../owners.js';
import { getLostPodTracker } from './lost-pods.js';

/** The maximum number of pods that one reconciliation creates or deletes. */
export const burstMax = 500;
/**
 * The maximum number of concurrent pod creations. More would exceed the apiserver's limit of concurrent
 * requests, and rejected requests wait for a second.
 */
const inFlightMax = 64;
/**
 * In a burst of creations, only this many requests carry the trace context. Further spans would add cost in
 * every component, but no information.
 */
const tracedRequestsMax = 16;

/** Builds a Pod object from a template. Without `name`, the server generates one. */
export function podFromTemplate(
  owner: KubeObject,
  ownerKind: KindInfo,
  template: PodTemplateSpec | undefined,
  name?: string,
): Pod {
  const { namespace } = owner.metadata;
  const { labels, annotations, finalizers } = template?.metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: name ?? '',
      generateName: `${owner.metadata.name}-`,
      ...(namespace === undefined ? {} : { namespace }),
      ...(labels === undefined ? {} : { labels: { ...labels } }),
      ...(annotations === undefined ? {} : { annotations: { ...annotations } }),
      ...(finalizers === undefined ? {} : { finalizers: [...finalizers] }),
      ownerReferences: [controllerReference(ownerKind, owner)],
    },
    ...(template?.spec === undefined ? {} : { spec: template.spec }),
  };
}

/** Creates a pod and records an Event for its owner. Returns an API error; throws any other error. */
export async function createPod(
  context: ControllerContext,
  owner: KubeObject,
  pod: Pod,
  reconcileContext: CallContext,
): Promise<ApiError | undefined> {
  const lostPods = getLostPodTracker(context);
  const callContext = lostPods.traceCreation(owner, pod, reconcileContext);
  const { trace } = callContext;
  try {
    const timeMs = context.tracer?.nowMs();
    const createdPod = await context.client.for<Pod>(podKind).create(pod, callContext);
    lostPods.recordCreation(owner, createdPod, { timeMs, trace });
    const message = `Created pod: ${createdPod.metadata.name}`;
    context.events.record(owner, { type: 'Normal', reason: 'SuccessfulCreate', message, trace });
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const message = `Error creating: ${error.message}`;
    // A namespace that is being deleted rejects new pods. This needs no Event.
    if (isNamespaceTerminating(error)) return error;
    context.events.record(owner, { type: 'Warning', reason: 'FailedCreate', message, trace });
    const { namespace, name } = owner.metadata;
    context.log.info(
      { owner: `${owner.kind} ${namespace}/${name}`, reason: error.message },
      'a pod cannot be created',
    );
    return error;
  }
}

/** Deletes exactly this pod (by uid) and records an Event for its owner. NotFound is ignored. */
async function deletePod(
  context: ControllerContext,
  owner: KubeObject,
  pod: Pod,
  callContext: CallContext,
): Promise<ApiError | undefined> {
  const { name } = pod.metadata;
  const { trace } = callContext;
  getLostPodTracker(context).expectDeletion(pod);
  try {
    await context.client.for<Pod>(podKind).delete(pod, {}, callContext);
    const message = `Deleted pod: ${name}`;
    context.events.record(owner, { type: 'Normal', reason: 'SuccessfulDelete', message, trace });
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.reason === 'NotFound') return undefined;
    const message = `Error deleting: ${error.message}`;
    context.events.record(owner, { type: 'Warning', reason: 'FailedDelete', message, trace });
    return error;
  }
}

/** Deletes pods concurrently. Calls `onNotDeleted` for each failure, and returns the first error. */
export async function deletePods(
  context: ControllerContext,
  owner: KubeObject,
  pods: readonly Pod[],
  callContext: CallContext,
  onNotDeleted: (uid: string) => void,
): Promise<ApiError | undefined> {
  const failures = await Promise.all(
    pods.map(async (pod) => {
      const failure = await deletePod(context, owner, pod, callContext);
      if (failure !== undefined) onNotDeleted(pod.metadata.uid ?? '');
      return failure;
    }),
  );
  return failures.find((failure) => failure !== undefined);
}

/**
 * Creates 1, 2, 4, ... 64 pods at a time, so that a creation that cannot succeed fails once instead of five
 * hundred times. Calls `onNotCreated` for each expected pod that was certainly not created. If a response was
 * lost, the pod may still appear.
 */
export async function slowStart<T>(
  items: readonly T[],
  callContext: CallContext,
  create: (item: T, callContext: CallContext) => Promise<ApiError | undefined>,
  onNotCreated: () => void,
): Promise<ApiError | undefined> {
  const { trace: _, ...untracedContext } = callContext;
  const totalCount = items.length;
  for (let attemptedCount = 0, batchSizeMax = 1; attemptedCount < totalCount; ) {
    const batchSize = Math.min(batchSizeMax, totalCount - attemptedCount);
    const creations = items
      .slice(attemptedCount, attemptedCount + batchSize)
      .map((item, index) =>
        create(item, attemptedCount + index < tracedRequestsMax ? callContext : untracedContext),
      );
    const failures = (await Promise.all(creations)).filter((failure) => failure !== undefined);
    const [firstFailure] = failures;
    attemptedCount += batchSize;
    batchSizeMax = Math.min(2 * batchSizeMax, inFlightMax);
    if (firstFailure === undefined) continue;
    const definiteFailures = failures.filter((failure) => !writeMayHaveExecuted(failure)).length;
    for (
      let notCreatedCount = definiteFailures + totalCount - attemptedCount;
      notCreatedCount > 0;
      notCreatedCount -= 1
    )
      onNotCreated();
    return firstFailure;
  }
  return undefined;
}
