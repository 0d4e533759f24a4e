import type { KubeObject } from '@kubelab/api';

/** Sorts objects from old to young, and by name within the same second. */
export function byAge({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number {
  const [createdAtA, createdAtB] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  return (createdAtA === createdAtB ? a.name < b.name : createdAtA < createdAtB) ? -1 : 1;
}
