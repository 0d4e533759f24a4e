export const headlessLabel = 'service.kubernetes.io/headless';
/** Marks Endpoints that an older client uses as a lock. They have no Service. */
export const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';

/** Labels or annotations. Undefined removes one. */
export type MetadataMap = Readonly<Record<string, string | undefined>>;

export function definedEntries(marks: MetadataMap): Record<string, string> {
  return Object.fromEntries(
    Object.entries(marks).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
  );
}
