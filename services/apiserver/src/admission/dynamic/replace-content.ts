import { applyDefaults, fieldErrors, type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';

/** Metadata fields that neither webhooks nor policies can change. */
const protectedFields = ['namespace', 'creationTimestamp', 'resourceVersion'] as const;

/**
 * Overwrites `object` in place with `mutatedObject`, the result of a mutating webhook or policy, and applies
 * defaults. Only a new object can be renamed.
 */
export function replaceContent(kind: KindInfo, object: KubeObject, mutatedObject: KubeObject): void {
  const { metadata } = object;
  const { name, namespace } = mutatedObject.metadata;
  if (kind.namespaced && namespace && namespace !== metadata.namespace)
    throw statusErrors.badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  if (metadata.resourceVersion !== undefined && name !== metadata.name) {
    const error = fieldErrors.invalid('metadata.name', name, 'field is immutable');
    // Kubernetes validates an update's metadata twice, so it reports this error twice.
    throw statusErrors.invalid(kind, name, [error, error]);
  }
  applyDefaults(kind, mutatedObject, { keepsNulls: true });
  if (metadata.uid !== undefined) mutatedObject.metadata.uid ||= metadata.uid;
  for (const key of protectedFields)
    if (metadata[key] === undefined) Reflect.deleteProperty(mutatedObject.metadata, key);
    else Reflect.set(mutatedObject.metadata, key, metadata[key]);
  for (const key of Object.keys(object))
    if (!Object.hasOwn(mutatedObject, key)) Reflect.deleteProperty(object, key);
  Object.assign(object, mutatedObject);
}
