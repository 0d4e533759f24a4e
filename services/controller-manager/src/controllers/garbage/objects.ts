// Reads and writes the owner references and finalizers of single objects. Every write requires that the
// object is unchanged, because it may have got or lost an owner in the meantime.

import { ApiError, type KindInfo, type KubeObject, type OwnerReference } from '@kubelab/api';
import { type CallContext, isNotFound } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';

export const foregroundFinalizer = 'foregroundDeletion';
export const orphanFinalizer = 'orphan';

export interface GraphNode {
  readonly kind: KindInfo;
  readonly object: KubeObject;
}

/** Events are left out: they have no owners or dependents, and there are many. */
export const isCollected = ({ kind, group }: KindInfo): boolean =>
  kind !== 'Event' || (group !== '' && group !== 'events.k8s.io');
export const uidOf = ({ metadata }: KubeObject): string => metadata.uid ?? '';
export const finalizersOf = ({ metadata }: KubeObject): readonly string[] => metadata.finalizers ?? [];
export const ownersOf = ({ metadata }: KubeObject): readonly OwnerReference[] =>
  metadata.ownerReferences ?? [];
export const isBeingDeleted = ({ metadata }: KubeObject): boolean => metadata.deletionTimestamp !== undefined;
export const waitsForDependents = (object: KubeObject): boolean =>
  isBeingDeleted(object) && finalizersOf(object).includes(foregroundFinalizer);
export const orphansDependents = (object: KubeObject): boolean =>
  isBeingDeleted(object) && finalizersOf(object).includes(orphanFinalizer);
export const blocksOwner = ({ object }: GraphNode, ownerUid: string): boolean =>
  ownersOf(object).some(({ uid, blockOwnerDeletion }) => uid === ownerUid && blockOwnerDeletion === true);

/** Unlike `isNotFound`, this includes the plain text with which an unknown API version is rejected. */
export const hasStatus404 = (error: unknown): boolean => error instanceof ApiError && error.code === 404;

/**
 * Returns undefined if the named object does not exist. A 404 that does not name the object is rethrown: it
 * means that this version of the kind is not served, and says nothing about the object.
 */
export async function unlessMissing<T>(name: string, request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && isNotFound(error) && error.status.details?.name === name)
      return undefined;
    throw error;
  }
}

export async function deleteIfUnchanged(
  { client }: ControllerContext,
  { kind, object }: GraphNode,
  propagationPolicy: string,
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = object.metadata;
  const options = { propagationPolicy, preconditions: { uid, resourceVersion } };
  await unlessMissing(name, client.for(kind).delete({ namespace, name }, options, callContext));
}

export async function patchMetadata(
  { client }: ControllerContext,
  { kind, object }: GraphNode,
  fields:
    | { readonly ownerReferences: readonly OwnerReference[] }
    | { readonly finalizers: readonly string[] },
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = object.metadata;
  const patch = { metadata: { uid, resourceVersion, ...fields } };
  await unlessMissing(name, client.for(kind).patch({ namespace, name }, 'merge', patch, callContext));
}

export function removeOwnerReferences(
  context: ControllerContext,
  node: GraphNode,
  uids: readonly string[],
  callContext: CallContext,
): Promise<void> {
  const ownerReferences = ownersOf(node.object).filter((owner) => !uids.includes(owner.uid));
  return patchMetadata(context, node, { ownerReferences }, callContext);
}
