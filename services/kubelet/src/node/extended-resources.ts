import { isExtendedResource, type Node } from '@kubelab/api';

/**
 * Users advertise an extended resource by adding it to a Node's capacity, and the kubelet makes it
 * allocatable. Returns the patch of `status.allocatable` for that, in which null removes a resource.
 */
export function extendedResourceChanges({ status }: Node): Record<string, string | null> {
  const { capacity = {}, allocatable = {} } = status ?? {};
  const changedNames = Object.keys({ ...capacity, ...allocatable }).filter(
    (name) => isExtendedResource(name) && capacity[name] !== allocatable[name],
  );
  return Object.fromEntries(changedNames.map((name) => [name, capacity[name] ?? null]));
}
