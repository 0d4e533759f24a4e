import type { KubeObject } from '@kubelab/api';

/** Sorts objects from old to young, and by name within the same second. */
export function byAge({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number {
  const [createdAtA, right] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  return (createdAtA === right ? a.name < b.name : createdAtA < right) ? -1 : 1;
}
