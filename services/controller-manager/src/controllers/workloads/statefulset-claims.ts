import {
  ApiError,
  apiError,
  deepEqual,
  type OwnerReference,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type StatefulSet,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, readLive } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, statefulSetKind } from '../../kinds.js';
import { controllerReference } from '../../owners.js';

export function claimNameFor(set: StatefulSet, template: PersistentVolumeClaim, ordinal: number): string {
  return `${template.metadata.name}-${set.metadata.name}-${ordinal}`;
}

function findClaims(context: ControllerContext, set: StatefulSet, ordinal: number): PersistentVolumeClaim[] {
  const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
  return (set.spec?.volumeClaimTemplates ?? []).flatMap(
    (template) => claims.get(`${set.metadata.namespace}/${claimNameFor(set, template, ordinal)}`) ?? [],
  );
}

/** Reads the PVCs from the apiserver. With `whenScaled: Delete`, their owners decide over their data. */
async function readClaims(
  context: ControllerContext,
  set: StatefulSet,
  ordinal: number,
  callContext: CallContext,
): Promise<PersistentVolumeClaim[]> {
  const claims: PersistentVolumeClaim[] = [];
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const identity = { namespace: set.metadata.namespace, name: claimNameFor(set, template, ordinal) };
    const claim = await readLive<PersistentVolumeClaim>(
      context,
      persistentVolumeClaimKind,
      identity,
      callContext,
    );
    if (claim !== undefined) claims.push(claim);
  }
  return claims;
}

const deletesWhenScaled = ({ spec }: StatefulSet) =>
  spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';

/**
 * Whether a PVC of this ordinal is still owned by a pod that a scale-down removed. The garbage collector is
 * about to delete such a PVC.
 */
export async function hasStaleClaim(
  context: ControllerContext,
  set: StatefulSet,
  ordinal: number,
  callContext: CallContext,
): Promise<boolean> {
  if (!deletesWhenScaled(set)) return false;
  return (await readClaims(context, set, ordinal, callContext))
    .flatMap(({ metadata }) => metadata.ownerReferences ?? [])
    .some(({ kind, name }) => kind === 'Pod' && name === `${set.metadata.name}-${ordinal}`);
}

/**
 * Creates the missing PVCs of a StatefulSet pod. Throws if a PVC is terminating, because the pod would lose
 * that volume.
 */
export async function ensureClaims(
  context: ControllerContext,
  set: StatefulSet,
  ordinal: number,
  callContext: CallContext,
): Promise<void> {
  const { namespace } = set.metadata;
  const podName = `${set.metadata.name}-${ordinal}`;
  const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const name = claimNameFor(set, template, ordinal);
    const existingClaim = claims.get(`${namespace}/${name}`);
    if (existingClaim?.metadata.deletionTimestamp !== undefined)
      throw apiError('Conflict', `pvc ${name} is being deleted`);
    if (existingClaim !== undefined) continue;
    const { status: _status, ...templateFields } = template;
    const owners = retentionOwners(set, undefined, false);
    const claim: PersistentVolumeClaim = {
      ...templateFields,
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        ...template.metadata,
        name,
        ...(namespace === undefined ? {} : { namespace }),
        labels: { ...template.metadata.labels, ...set.spec?.selector.matchLabels },
        ...(owners.length === 0 ? {} : { ownerReferences: owners }),
      },
    };
    await createClaim(context, set, claim, podName, callContext);
  }
}

async function createClaim(
  context: ControllerContext,
  set: StatefulSet,
  claim: PersistentVolumeClaim,
  podName: string,
  callContext: CallContext,
): Promise<void> {
  const { trace } = callContext;
  const podDescription = `Pod ${podName} in StatefulSet ${set.metadata.name}`;
  try {
    await context.client.for<PersistentVolumeClaim>(persistentVolumeClaimKind).create(claim, callContext);
  } catch (error) {
    // AlreadyExists needs no Event: the watch is behind, and the next reconciliation finds the claim.
    if (!(error instanceof ApiError) || error.reason === 'AlreadyExists') throw error;
    const message = `create Claim ${claim.metadata.name} for ${podDescription} failed error: ${error.message}`;
    context.events.record(set, { type: 'Warning', reason: 'FailedCreate', message, trace });
    throw new ApiError({
      ...error.status,
      message: `failed to create PVC ${claim.metadata.name}: ${error.message}`,
    });
  }
  const message = `create Claim ${claim.metadata.name} ${podDescription} success`;
  context.events.record(set, { type: 'Normal', reason: 'SuccessfulCreate', message, trace });
}

/**
 * Returns a PVC's owners under the retention policy (KEP-1847). With `whenScaled: Delete`, a pod that is
 * being scaled down owns its PVCs. Otherwise, with `whenDeleted: Delete`, the StatefulSet owns them. In all
 * other cases there is no owner.
 */
function retentionOwners(set: StatefulSet, pod: Pod | undefined, isScaledDown: boolean): OwnerReference[] {
  const { whenDeleted, whenScaled } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  if (isScaledDown && whenScaled === 'Delete' && pod !== undefined)
    return [controllerReference(podKind, pod)];
  return whenDeleted === 'Delete' ? [controllerReference(statefulSetKind, set)] : [];
}

/** Updates the owners of a pod's claims according to the current policy. Returns whether any changed. */
export async function syncClaimOwners(
  context: ControllerContext,
  set: StatefulSet,
  { pod, ordinal }: { readonly pod: Pod; readonly ordinal: number },
  isScaledDown: boolean,
  callContext: CallContext,
): Promise<boolean> {
  const { uid: setUid } = set.metadata;
  let isChanged = false;
  const claims =
    isScaledDown && deletesWhenScaled(set) && pod.metadata.deletionTimestamp === undefined
      ? await readClaims(context, set, ordinal, callContext)
      : findClaims(context, set, ordinal);
  for (const claim of claims) {
    const currentOwners = claim.metadata.ownerReferences ?? [];
    const managedOwners = currentOwners.filter(
      (reference) =>
        reference.uid === setUid || (reference.kind === 'Pod' && reference.name === pod.metadata.name),
    );
    const otherOwners = currentOwners.filter((reference) => !managedOwners.includes(reference));
    // An object has at most one controller, so the policy does not apply to another controller's claim.
    const desiredOwners = otherOwners.some(({ controller }) => controller === true)
      ? []
      : retentionOwners(set, pod, isScaledDown);
    if (deepEqual(managedOwners, desiredOwners)) continue;
    const { resourceVersion } = claim.metadata;
    const patch = { metadata: { resourceVersion, ownerReferences: [...otherOwners, ...desiredOwners] } };
    const client = context.client.for<PersistentVolumeClaim>(persistentVolumeClaimKind);
    await ignoringNotFound(client.patch(claim, 'merge', patch, callContext));
    isChanged = true;
  }
  return isChanged;
}
