import { apiError, type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';
import type { DeleteOptions } from '../request/delete-options.js';
import { objectKeyText } from '../storage/keys.js';
import { revisionOf } from '../storage/storage.js';

export interface ObjectRef {
  readonly kind: KindInfo;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
}

/** Rejects a patch whose result names another object. */
export function checkNamed(ref: ObjectRef, { metadata }: KubeObject): void {
  const { name, namespace = '' } = metadata;
  if (name !== '' && name !== ref.name)
    throw statusErrors.badRequest(
      `the name of the object (${name}) does not match the name on the URL (${ref.name})`,
    );
  if (ref.kind.namespaced && namespace !== '' && namespace !== ref.namespace)
    throw statusErrors.badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
}

/** Checks the identity of a patched object. A uid in a merge patch is a precondition. */
export function checkPatched(
  ref: ObjectRef,
  { old, next }: Record<'old' | 'next', KubeObject>,
  type: string,
): void {
  const { name, uid, resourceVersion } = next.metadata;
  if (name === '')
    throw statusErrors.badRequest(
      `the name of the object (${ref.name} based on URL) was undeterminable: name must be provided`,
    );
  checkNamed(ref, next);
  checkPreconditions(ref, old, { resourceVersion, uid: type === 'json' ? undefined : uid });
}

/** Checks uid and resourceVersion if the client sent them. Empty values match everything. */
export function checkPreconditions(
  ref: ObjectRef,
  old: KubeObject,
  wanted: { uid?: string | undefined; resourceVersion?: string | undefined },
): void {
  if ((wanted.uid ?? '') !== '' && wanted.uid !== old.metadata.uid) {
    const key = objectKeyText(ref.kind, ref.namespace, ref.name);
    const why =
      `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: ` +
      `Precondition failed: UID in precondition: ${wanted.uid}, UID in object meta: ${old.metadata.uid}`;
    throw statusErrors.conflict(ref.kind, ref.name, why);
  }
  if (/\D/.test(wanted.resourceVersion ?? ''))
    throw apiError('', `strconv.ParseUint: parsing "${wanted.resourceVersion}": invalid syntax`);
  if (isVersion(wanted.resourceVersion) && Number(wanted.resourceVersion) !== revisionOf(old))
    throw statusErrors.modified(ref.kind, ref.name);
}

/** "0" and the empty text match every version of an object. */
function isVersion(text = ''): boolean {
  return text !== '' && text !== '0';
}

/** Groups and kinds that Kubernetes updates only with a resourceVersion, like custom resources. */
const conditional: ReadonlySet<string> = new Set([
  'admissionregistration.k8s.io',
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'coordination.k8s.io',
  'node.k8s.io',
  'policy',
  'CSIDriver',
  'CSINode',
  'CSIStorageCapacity',
  'VolumeAttachment',
]);

/** For most kinds, a PUT without a resourceVersion overwrites the current object. */
export function checkConditional(ref: ObjectRef, sent: KubeObject): void {
  const { custom, group, kind } = ref.kind;
  const isConditional = custom !== undefined || conditional.has(group) || conditional.has(kind);
  if (!isConditional || isVersion(sent.metadata.resourceVersion)) return;
  const message = 'Invalid value: 0x0: must be specified for an update';
  throw statusErrors.invalid(ref.kind, ref.name, [
    { reason: 'FieldValueInvalid', field: 'metadata.resourceVersion', message },
  ]);
}

export function checkDeletePreconditions(ref: ObjectRef, old: KubeObject, options: DeleteOptions): void {
  const { uid, resourceVersion } = options.preconditions ?? {};
  const { uid: ownUid = '', resourceVersion: own = '' } = old.metadata;
  const because = (what: string, wanted: string, record: string, may: string) =>
    statusErrors.conflict(
      ref.kind,
      ref.name,
      `the ${what} in the precondition (${wanted}) does not match the ${what} in record (${record}). The object might have been ${may}`,
    );
  if (uid !== undefined && uid !== ownUid) throw because('UID', uid, ownUid, 'deleted and then recreated');
  if (resourceVersion !== undefined && resourceVersion !== own)
    throw because('ResourceVersion', resourceVersion, own, 'modified');
}

/** Rejects the creation of an object that has a revision. Kubernetes' storage does that, with code 500. */
export function checkUnversioned(resourceVersion: string): void {
  if (!/^0*[1-9]\d*$/.test(resourceVersion)) return;
  throw apiError('', 'resourceVersion should not be set on objects to be created');
}
