import {
  isObject,
  type JsonObject,
  type KindInfo,
  type KubeObject,
  normalizeObject,
  programName,
  setField,
} from '@kubelab/api';

/**
 * Converts an object that an earlier kubelab release stored to the current format, in place. The value in
 * etcd stays unchanged until the object's next update, so an upgrade writes nothing and changes no
 * resourceVersion.
 */
export function upgradeObject(kind: KindInfo, object: KubeObject): void {
  normalizeObject(kind, object);
  const { managedFields } = object.metadata;
  for (const entry of Array.isArray(managedFields) ? managedFields : []) {
    if (!isObject(entry)) continue;
    if (isObject(entry.fieldsV1)) entry.fieldsV1 = makeItemsAtomic(entry.fieldsV1, kind.custom === undefined);
    // In earlier releases, kubelab's components used short field manager names, such as `scheduler` for
    // `kube-scheduler`, but only in updates of built-in kinds.
    const mayBeLegacyManager = kind.custom === undefined && entry.operation === 'Update';
    if (mayBeLegacyManager && typeof entry.manager === 'string') entry.manager = programName(entry.manager);
  }
}

/** Lists whose items are owned as a whole. Earlier releases listed the fields of their items. */
const atomicLists = ['f:ownerReferences', 'f:imagePullSecrets', 'f:secrets', 'f:variables'];

function makeItemsAtomic(fieldSet: JsonObject, isBuiltIn: boolean): JsonObject {
  for (const [element, children] of Object.entries(fieldSet)) {
    if (!isObject(children) || (!isBuiltIn && element !== 'f:metadata')) continue;
    if (atomicLists.includes(element)) for (const item in children) setField(children, item, {});
    else makeItemsAtomic(children, true);
  }
  return fieldSet;
}

/**
 * Marks a stored custom resource as pruned to the schema of its storage version. The mark is a space before
 * the value's final newline.
 */
export const prunedMark = ' ';

/**
 * Whether a custom object was stored by an earlier release. Those releases did not prune to the storage
 * version, and did not rewrite objects during a storage migration. Such a value may contain fields of other
 * versions, so only the requested version's schema is applied to it.
 */
export function isUnprunedValue({ custom }: KindInfo, value: Uint8Array): boolean {
  return custom !== undefined && custom.convert === undefined && value.at(-2) !== prunedMark.charCodeAt(0);
}
