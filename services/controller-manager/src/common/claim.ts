import { type KindInfo, type KubeObject, matchesSelector, type SelectorLike } from '@kubelab/api';
import { type CallContext, isNotFound } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { controllerOf, controllerReference } from '../owners.js';

/** Describes which objects a controller wants to own, such as the pods of a ReplicaSet. */
export interface OwnershipClaim<T extends KubeObject> {
  readonly owner: KubeObject;
  readonly ownerKind: KindInfo;
  readonly selector: SelectorLike | undefined;
  readonly kind: KindInfo;
  readonly candidates: readonly T[];
  /** An additional filter that an object must pass to be owned. */
  readonly isMember?: (object: T) => boolean;
  /** A finalizer that is added to adopted objects and removed from released ones. */
  readonly finalizer?: string;
}

/**
 * Returns the objects that belong to an owner, following controllerRef like Kubernetes'
 * ControllerRefManager. Objects that the selector no longer matches are released, and matching orphans are
 * adopted. Before the first adoption the owner is read from the apiserver, because the informer may not know
 * yet that the owner is being deleted.
 */
export async function claimObjects<T extends KubeObject>(
  context: ControllerContext,
  claim: OwnershipClaim<T>,
  callContext: CallContext,
): Promise<T[]> {
  const { owner, selector, candidates, isMember } = claim;
  const isOwnerTerminating = owner.metadata.deletionTimestamp !== undefined;
  const ownedObjects: T[] = [];
  let mayAdopt: Promise<boolean> | undefined;
  for (const object of candidates) {
    const { metadata } = object;
    const controller = controllerOf(object);
    if (controller !== undefined && controller.uid !== owner.metadata.uid) continue;
    const isSelected = matchesSelector(selector, metadata.labels) && isMember?.(object) !== false;
    if (controller !== undefined) {
      if (isSelected) ownedObjects.push(object);
      else if (!isOwnerTerminating) await release(context, claim, object, callContext);
      continue;
    }
    if (isOwnerTerminating || !isSelected || metadata.deletionTimestamp !== undefined) continue;
    mayAdopt ??= ownerStillExists(context, claim, callContext);
    if (!(await mayAdopt)) continue;
    const adopted = await adopt(context, claim, object, callContext);
    if (adopted !== undefined) ownedObjects.push(adopted);
  }
  return ownedObjects;
}

async function ownerStillExists<T extends KubeObject>(
  context: ControllerContext,
  { owner, ownerKind }: OwnershipClaim<T>,
  callContext: CallContext,
): Promise<boolean> {
  const { namespace, name, uid } = owner.metadata;
  try {
    const liveOwner = await context.client.for(ownerKind).get(namespace, name, callContext);
    return liveOwner.metadata.uid === uid && liveOwner.metadata.deletionTimestamp === undefined;
  } catch (error) {
    if (isNotFound(error)) return false;
    throw error;
  }
}

async function adopt<T extends KubeObject>(
  context: ControllerContext,
  { kind, owner, ownerKind, finalizer }: OwnershipClaim<T>,
  { metadata }: T,
  callContext: CallContext,
): Promise<T | undefined> {
  const { namespace, name, uid, resourceVersion } = metadata;
  const ownerReferences = [...(metadata.ownerReferences ?? []), controllerReference(ownerKind, owner)];
  const finalizers =
    finalizer === undefined ? undefined : [...new Set([finalizer, ...(metadata.finalizers ?? [])])];
  const patch = { metadata: { uid, resourceVersion, ownerReferences, finalizers } };
  return ignoringNotFound(
    context.client.for<T>(kind).patch({ namespace, name }, 'merge', patch, callContext),
  );
}

async function release<T extends KubeObject>(
  context: ControllerContext,
  { kind, owner, finalizer }: OwnershipClaim<T>,
  { metadata }: T,
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = metadata;
  const ownerReferences = (metadata.ownerReferences ?? []).filter(
    (reference) => reference.uid !== owner.metadata.uid,
  );
  const finalizers = metadata.finalizers?.filter((entry) => entry !== finalizer);
  const patch = { metadata: { uid, resourceVersion, ownerReferences, finalizers } };
  await ignoringNotFound(context.client.for<T>(kind).patch({ namespace, name }, 'merge', patch, callContext));
}

/** Returns undefined if the object no longer exists, in which case nothing is left to do. */
export async function ignoringNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}
