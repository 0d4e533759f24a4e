// Applies Kubernetes authorization to history queries. The reader is the user who sent the query.

import type { ObjectLocation } from '@kubelab/history/changes';
import { WireError } from '@kubelab/wire';
import type { Permission, Reader } from '../reader.js';

/**
 * One query checks the permissions of at most this many collections (a resource in one namespace). Each check
 * costs a request to an apiserver.
 */
const collectionsMax = 1_000;

/** Throws `permissionDenied` unless the reader may list the object's collection or get the object. */
export async function requireObjectAccess(reader: Reader, location: ObjectLocation): Promise<void> {
  if (await reader.isAllowed(listPermission(location))) return;
  await reader.require({ ...listPermission(location), verb: 'get', name: location.name });
}

/**
 * Returns a function that reports whether the reader may see a given object. Throws `permissionDenied`
 * immediately if the query names a specific collection or object that the reader may not access.
 */
export async function createAccessCheck(
  reader: Reader,
  objectFilter: { readonly [Field in keyof ObjectLocation]?: string | undefined },
): Promise<(location: ObjectLocation) => Promise<boolean>> {
  const { group, resource, namespace, name } = objectFilter;
  if (group !== undefined && resource !== undefined && namespace !== undefined) {
    if (name === undefined) await reader.require(listPermission({ group, resource, namespace }));
    else await requireObjectAccess(reader, { group, resource, namespace, name });
  }
  const allowedByCollection = new Map<string, boolean>();
  let checkedCount = 0;
  const isAllowed = async (location: ObjectLocation) => {
    if (await reader.isAllowed(listPermission({ ...location, namespace: '' }))) return true;
    checkedCount += 1;
    if (checkedCount > collectionsMax)
      throw new WireError('resourceExhausted', 'too many permissions to check: choose a namespace or a kind');
    if (await reader.isAllowed(listPermission(location))) return true;
    return name !== undefined && reader.isAllowed({ ...listPermission(location), verb: 'get', name });
  };
  return async (location) => {
    const key = `${location.group}/${location.resource}/${location.namespace}`;
    const hasAccess = allowedByCollection.get(key) ?? (await isAllowed(location));
    allowedByCollection.set(key, hasAccess);
    return hasAccess;
  };
}

function listPermission({ group, resource, namespace }: Omit<ObjectLocation, 'name'>): Permission {
  return { verb: 'list', group, resource, namespace: namespace === '' ? undefined : namespace };
}
