// Labels, annotations and helpers that the Endpoints and EndpointSlice controllers share.

export const headlessLabel = 'service.kubernetes.io/headless';
/** Marks Endpoints that an older client uses as a leader election lock. Such Endpoints have no Service. */
export const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';

/** Labels or annotations. A key whose value is undefined is omitted by `definedEntries`. */
export type MetadataMap = Readonly<Record<string, string | undefined>>;

export function definedEntries(entries: MetadataMap): Record<string, string> {
  return Object.fromEntries(
    Object.entries(entries).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
  );
}
