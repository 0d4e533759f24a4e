import { deepEqual, isObject, type KindInfo, type KubeObject, omitEmpty, withoutZeros } from '@kubelab/api';

/**
 * Earlier releases stored zero values and empty lists that this one omits. Omitting them does not count as a
 * change. `stored` loses its empty lists.
 */
export function comparable(kind: KindInfo, stored: KubeObject): KubeObject {
  if (kind.custom !== undefined) return stored;
  omitEmpty(kind.schema, stored);
  return withoutZeros(kind.schema, stored);
}

/** Takes equal parts from `old`, so that the following comparisons need not look into them again. */
export function shareEqual(next: KubeObject, old: KubeObject): void {
  for (const [name, value] of Object.entries(next))
    if (name !== 'metadata' && isObject(value) && deepEqual(value, old[name]))
      Reflect.set(next, name, old[name]);
}

/** Ignores the times in managedFields: writing the same values again is not a change. */
export function isUnchanged(next: KubeObject, old: KubeObject): boolean {
  const untimed = ({ metadata, ...rest }: KubeObject) => ({
    ...rest,
    metadata: {
      ...metadata,
      managedFields: (metadata.managedFields ?? []).map((entry) => ({ ...entry, time: undefined })),
    },
  });
  return deepEqual(untimed(next), untimed(old));
}
