// The Deployment controller's writes to ReplicaSets: create, update, scale and delete.

import {
  ApiError,
  type Deployment,
  deploymentKind,
  type ReplicaSet,
  replicaSetKind,
  statusErrors,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, isNamespaceTerminating } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { isOwnedBy } from '../../owners.js';
import { replicaAnnotationsOf } from './deployment-limits.js';
import { buildReplicaSet, byRevision, currentSetOf, missingAnnotations } from './deployment-revisions.js';
import type { ScaleStep } from './deployment-rollout.js';
import { withProgress } from './deployment-status.js';

const annotationsPath = '/metadata/annotations';

/** Creates the set for the current template. If that fails, it writes the Deployment's status and throws. */
export async function createReplicaSet(
  context: ControllerContext,
  deployment: Deployment,
  oldSets: readonly ReplicaSet[],
  callContext: CallContext,
): Promise<ReplicaSet> {
  const set = buildReplicaSet(deployment, oldSets);
  const { namespace, name } = set.metadata;
  const replicas = set.spec?.replicas ?? 0;
  const client = context.client.for<ReplicaSet>(replicaSetKind);
  const deployments = context.client.for<Deployment>(deploymentKind);
  try {
    const createdSet = await client.create(set, callContext);
    if (replicas > 0) recordScaling(context, deployment, { name, oldReplicas: 0, replicas }, callContext);
    return createdSet;
  } catch (error) {
    if (!(error instanceof ApiError) || isNamespaceTerminating(error)) throw error;
    if (error.reason === 'AlreadyExists') {
      const existingSet = await client.get(namespace, name, callContext);
      // Either the watch has not reported this set yet, or the name is taken and needs another hash.
      if (isOwnedBy(existingSet, deployment) && currentSetOf(deployment, [existingSet]) === existingSet)
        return existingSet;
      const status = { ...deployment.status, collisionCount: (deployment.status?.collisionCount ?? 0) + 1 };
      await deployments.updateStatus({ ...deployment, status }, callContext);
    } else {
      const reason = 'ReplicaSetCreateError';
      const message = `Failed to create new replica set "${name}": ${error.message}`;
      context.events.record(deployment, { type: 'Warning', reason, message, trace: callContext.trace });
      const failedDeployment = withProgress(
        deployment,
        { status: 'False', reason, message },
        context.world.clock.nowMs(),
      );
      await deployments.updateStatus(failedDeployment, callContext);
    }
    throw error;
  }
}

/** Gives the current set the highest revision, and the Deployment's annotations and minReadySeconds. */
export async function syncCurrentSet(
  context: ControllerContext,
  deployment: Deployment,
  { currentSet, oldSets }: { readonly currentSet: ReplicaSet; readonly oldSets: readonly ReplicaSet[] },
  callContext: CallContext,
): Promise<ReplicaSet> {
  const annotations = missingAnnotations(deployment, currentSet, oldSets);
  const minReadySeconds = deployment.spec?.minReadySeconds ?? 0;
  if (Object.keys(annotations).length === 0 && (currentSet.spec?.minReadySeconds ?? 0) === minReadySeconds)
    return currentSet;
  const { resourceVersion } = currentSet.metadata;
  const patch = { metadata: { resourceVersion, annotations }, spec: { minReadySeconds } };
  return await context.client.for<ReplicaSet>(replicaSetKind).patch(currentSet, 'merge', patch, callContext);
}

/**
 * Scales a ReplicaSet, provided that `spec.replicas` still has the value that the plan assumed. This rejects
 * a delayed request from a former leader. Kubernetes checks the resourceVersion instead, which would also
 * conflict with status updates.
 */
export async function scaleReplicaSet(
  context: ControllerContext,
  deployment: Deployment,
  { set, replicas }: ScaleStep,
  callContext: CallContext,
): Promise<void> {
  const oldReplicas = set.spec?.replicas ?? 0;
  const annotations = replicaAnnotationsOf(deployment);
  const hasSameAnnotations = Object.entries(annotations).every(
    ([name, value]) => set.metadata.annotations?.[name] === value,
  );
  if (oldReplicas === replicas && hasSameAnnotations) return;
  const { name } = set.metadata;
  const patch = [
    { op: 'test', path: '/spec/replicas', value: oldReplicas },
    { op: 'add', path: '/spec/replicas', value: replicas },
    ...(set.metadata.annotations === undefined ? [{ op: 'add', path: annotationsPath, value: {} }] : []),
    ...Object.entries(annotations).map(([key, value]) => {
      return { op: 'add', path: `${annotationsPath}/${key.replace('/', '~1')}`, value };
    }),
  ];
  try {
    await context.client.for<ReplicaSet>(replicaSetKind).patch(set, 'json', patch, callContext);
  } catch (error) {
    // Report a failed `test` of the patch as a conflict. Such an error differs from a validation error by
    // having no `details.causes`.
    if (error instanceof ApiError && error.reason === 'Invalid' && error.status.details?.causes === undefined)
      throw statusErrors.modified(replicaSetKind, name);
    throw error;
  }
  if (oldReplicas !== replicas)
    recordScaling(context, deployment, { name, oldReplicas, replicas }, callContext);
}

function recordScaling(
  context: ControllerContext,
  deployment: Deployment,
  {
    name,
    oldReplicas,
    replicas,
  }: { readonly name: string; readonly oldReplicas: number; readonly replicas: number },
  { trace }: CallContext,
): void {
  const message = `Scaled ${replicas > oldReplicas ? 'up' : 'down'} replica set ${name} from ${oldReplicas} to ${replicas}`;
  context.events.record(deployment, { type: 'Normal', reason: 'ScalingReplicaSet', message, trace });
}

/** Deletes empty old sets beyond revisionHistoryLimit, oldest first. */
export async function pruneOldReplicaSets(
  context: ControllerContext,
  deployment: Deployment,
  oldSets: readonly ReplicaSet[],
  callContext: CallContext,
): Promise<void> {
  const limit = deployment.spec?.revisionHistoryLimit ?? 10;
  const liveSets = oldSets.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const excessSets = liveSets
    .sort(byRevision)
    .slice(0, Math.max(0, liveSets.length - limit))
    .filter((set) => (set.spec?.replicas ?? 0) === 0 && (set.status?.replicas ?? 0) === 0)
    .filter(({ metadata, status }) => (metadata.generation ?? 0) <= (status?.observedGeneration ?? 0));
  // A rollback may have scaled a set up since the informer saw it.
  for (const set of excessSets)
    await ignoringNotFound(context.client.for(replicaSetKind).deleteIfUnchanged(set, {}, callContext));
}
