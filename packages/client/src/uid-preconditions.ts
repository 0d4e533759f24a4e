// Ties a write to one object, so that it cannot change a successor with the same name.

import { ApiError, findKind, isObject, type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';

export interface ObjectName {
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** Identifies exactly one object if `uid` is set, and otherwise whichever object has the name. */
export interface ObjectIdentity extends ObjectName {
  readonly uid?: string | undefined;
}

/** A write to an object carries the object's UID. A write to a name changes whichever object has the name. */
export type WriteTarget = KubeObject | ObjectName;

export function isObjectTarget(target: WriteTarget): target is KubeObject {
  return 'metadata' in target;
}

export function identityOf(target: WriteTarget): ObjectIdentity {
  return isObjectTarget(target) ? target.metadata : { namespace: target.namespace, name: target.name };
}

/**
 * Adds the object's UID to a patch of any type. The UID is immutable, so the apiserver rejects the patch for
 * a successor. The status endpoint of a custom resource ignores the UID, as in Kubernetes, so such a patch
 * carries the resourceVersion too.
 */
export function withUid(
  kind: KindInfo,
  { metadata }: KubeObject,
  subresource: string,
  patch: unknown,
): unknown {
  const { uid, resourceVersion } = metadata;
  if (uid === undefined) return patch;
  const ignoresUid = subresource === 'status' && findKind(kind) === undefined;
  const fields = ignoresUid && resourceVersion !== undefined ? { uid, resourceVersion } : { uid };
  if (Array.isArray(patch))
    return [
      ...Object.entries(fields).map(([name, value]) => ({ op: 'add', path: `/metadata/${name}`, value })),
      ...patch,
    ];
  return isObject(patch) ? { ...patch, metadata: { ...fields, ...propertiesOf(patch.metadata) } } : patch;
}

/**
 * Rejects with NotFound if the write was addressed to an object that a successor has replaced. Callers then
 * need only one case for an object that is gone.
 */
export async function replacedAsNotFound<T>(
  kind: KindInfo,
  target: WriteTarget,
  write: Promise<T>,
): Promise<T> {
  try {
    return await write;
  } catch (error) {
    if (isObjectTarget(target) && error instanceof ApiError && isUidMismatch(error))
      throw statusErrors.notFound(kind, target.metadata.name);
    throw error;
  }
}

/** A patch fails validation. Other writes get a Conflict, whose cause only the message names. */
function isUidMismatch({ reason, message, status }: ApiError): boolean {
  if (reason === 'Conflict') return /UID in (the )?precondition|uid mismatch/.test(message);
  return (
    reason === 'Invalid' && status.details?.causes?.some(({ field }) => field === 'metadata.uid') === true
  );
}
