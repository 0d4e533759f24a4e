import { applyDefaults, type KindInfo, type KubeObject } from '@kubelab/api';

/** Fields that neither webhooks nor policies can change. */
const identity = ['name', 'namespace', 'uid', 'creationTimestamp', 'resourceVersion'] as const;

/**
 * Replaces the content of an object in place by that of `next`, with defaults. The object keeps its identity.
 */
export function replaceContent(kind: KindInfo, object: KubeObject, next: KubeObject): void {
  const { metadata } = object;
  applyDefaults(kind, next);
  // A mutation may set the name of a new object that has none.
  for (const key of identity.filter((field) => field !== 'name' || metadata.name !== ''))
    if (metadata[key] === undefined) Reflect.deleteProperty(next.metadata, key);
    else Reflect.set(next.metadata, key, metadata[key]);
  for (const key of Object.keys(object)) Reflect.deleteProperty(object, key);
  Object.assign(object, next);
}
