import type { KubeObject } from '@kubelab/api';

/** Sorts objects from old to young, and by name within the same second. */
export function byAge({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number {
  const [left, right] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  return (left === right ? a.name < b.name : left < right) ? -1 : 1;
}
