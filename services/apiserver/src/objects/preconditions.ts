import {
  apiError,
  builtInOf,
  crdKind,
  type KindInfo,
  type KubeObject,
  namespaceKind,
  statusErrors,
} from '@kubelab/api';
import type { DeleteOptions } from '../request/delete-options.js';
import { revisionOf } from '../storage/storage.js';

export interface ObjectRef {
  readonly kind: KindInfo;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
}

/** Rejects an update or a patch whose object has another name than the URL. */
export function checkNameMatchesUrl(ref: ObjectRef, object: KubeObject): void {
  const { name } = object.metadata;
  checkNamespace(ref, object);
  if (name === '')
    throw statusErrors.badRequest(
      `the name of the object (${ref.name} based on URL) was undeterminable: name must be provided`,
    );
  if (name !== ref.name)
    throw statusErrors.badRequest(
      `the name of the object (${name}) does not match the name on the URL (${ref.name})`,
    );
}

export function checkNamespace({ kind, namespace }: Omit<ObjectRef, 'name'>, { metadata }: KubeObject): void {
  if (kind.namespaced && (metadata.namespace || namespace) !== namespace)
    throw statusErrors.badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
}

/**
 * The actual UID is empty if the object does not exist. The error message includes the etcd key, as in
 * Kubernetes.
 */
export function checkUid({ kind, namespace, name }: ObjectRef, actualUid: string, expected = ''): void {
  if (expected === '' || expected === actualUid) return;
  const key = ['/registry', kind.custom && kind.group, kind.resource, namespace, name]
    .filter(Boolean)
    .join('/');
  const why =
    `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ` +
    `Precondition failed: UID in precondition: ${expected}, UID in object meta: ${actualUid}`;
  throw statusErrors.conflict(kind, name, why);
}

/** An apply with a uid is meant for an object that existed, so it must not create one. */
export function checkNoUid({ kind, name }: ObjectRef, { metadata: { uid = '' } }: KubeObject): void {
  if (uid === '') return;
  const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
  throw statusErrors.conflict(kind, name, why);
}

/** Checks uid and resourceVersion if the client sent them. Empty values match everything. */
export function checkPreconditions(
  ref: ObjectRef,
  old: KubeObject,
  expected: { uid?: string | undefined; resourceVersion?: string | undefined },
): void {
  checkUid(ref, old.metadata.uid ?? '', expected.uid);
  if (/\D/.test(expected.resourceVersion ?? ''))
    throw apiError('', `strconv.ParseUint: parsing "${expected.resourceVersion}": invalid syntax`);
  if (isSpecificVersion(expected.resourceVersion) && Number(expected.resourceVersion) !== revisionOf(old))
    throw statusErrors.modified(ref.kind, ref.name);
}

/** "0" and the empty string match every version of an object. */
function isSpecificVersion(text = ''): boolean {
  return text !== '' && text !== '0';
}

/** Rejects a PUT without a resourceVersion if the kind requires one. Most built-in kinds do not. */
export function checkVersionRequired(ref: ObjectRef, sent: KubeObject): void {
  const { custom, group } = ref.kind;
  const requiresVersion = custom !== undefined || builtInOf(ref.kind)?.requiresResourceVersion;
  if (!requiresVersion || isSpecificVersion(sent.metadata.resourceVersion)) return;
  const message = 'Invalid value: 0: must be specified for an update';
  throw statusErrors.invalid({ group, kind: ref.kind.resource }, ref.name, [
    { reason: 'FieldValueInvalid', field: 'metadata.resourceVersion', message },
  ]);
}

export function checkDeletePreconditions(ref: ObjectRef, old: KubeObject, options: DeleteOptions): void {
  const { uid, resourceVersion } = options.preconditions ?? {};
  const { uid: actualUid = '', resourceVersion: actualVersion = '' } = old.metadata;
  const conflictError = (fieldName: string, expected: string, storedValue: string, likelyCause: string) =>
    ref.kind === namespaceKind || ref.kind === crdKind
      ? statusErrors.conflict(
          ref.kind,
          ref.name,
          `Precondition failed: ${fieldName} in precondition: ${expected}, ${fieldName} in object meta: ${storedValue}`,
        )
      : statusErrors.conflict(
          { group: ref.kind.group, resource: ref.kind.kind },
          ref.name,
          `the ${fieldName} in the precondition (${expected}) does not match the ${fieldName} in record (${storedValue}). The object might have been ${likelyCause}`,
        );
  if (uid !== undefined && uid !== actualUid)
    throw conflictError('UID', uid, actualUid, 'deleted and then recreated');
  if (resourceVersion !== undefined && resourceVersion !== actualVersion)
    throw conflictError('ResourceVersion', resourceVersion, actualVersion, 'modified');
}

/** Rejects the creation of an object that has a revision. Kubernetes' storage does that, with code 500. */
export function checkNoResourceVersion(resourceVersion: string): void {
  if (!/^0*[1-9]\d*$/.test(resourceVersion)) return;
  throw apiError('', 'resourceVersion should not be set on objects to be created');
}
