import { isObject } from '@kubelab/api/json';

/** The version of an object that the user saw. Every write carries it as a precondition. */
export interface SeenVersion {
  readonly uid: string;
  readonly resourceVersion: string;
  /** Counts the changes of the spec. Kinds such as ConfigMap and Node do not have it. */
  readonly generation: number | undefined;
}

export function versionOf({ metadata }: { readonly metadata?: unknown }): SeenVersion {
  const { uid, resourceVersion, generation } = isObject(metadata) ? metadata : {};
  return {
    uid: String(uid ?? ''),
    resourceVersion: String(resourceVersion ?? ''),
    generation: typeof generation === 'number' ? generation : undefined,
  };
}

/** Whether it is still the same object with the same spec, although its status may have changed. */
export function hasSameSpec(seen: SeenVersion, current: SeenVersion): boolean {
  return seen.uid === current.uid && seen.generation !== undefined && seen.generation === current.generation;
}
