import { deepEqual, type OwnerReference, podKind, statusErrors } from '@kubelab/api';
import type { AdmissionPlugin, Attributes, PluginDependencies } from '../contract.js';

/**
 * An owner reference makes the garbage collector delete an object, and `blockOwnerDeletion` delays its
 * owner's deletion. So changing the references needs permission to delete the object, and setting
 * `blockOwnerDeletion` needs permission to update the owner's finalizers.
 */
export function ownerReferencesPermissionEnforcement(dependencies: PluginDependencies): AdmissionPlugin {
  return {
    name: 'OwnerReferencesPermissionEnforcement',
    operations: ['CREATE', 'UPDATE'],
    validate: (attributes) => {
      const { scope, operation, kind, subresource, object, old } = attributes;
      const { namespace = '', name, ownerReferences = [] } = object.metadata;
      const oldReferences = old?.metadata.ownerReferences ?? [];
      if ((kind === podKind && subresource === 'status') || deepEqual(oldReferences, ownerReferences)) return;
      const deletePermission = {
        verb: 'delete',
        group: kind.group,
        resource: kind.resource,
        subresource,
        namespace,
        name,
      };
      if (operation === 'UPDATE' && !dependencies.authorizer.allows(scope.user, deletePermission))
        throw statusErrors.forbidden(kind, name, "cannot set an ownerRef on a resource you can't delete");
      const blockedOwnerUids = new Set(oldReferences.filter(isBlocking).map(({ uid }) => uid));
      for (const owner of ownerReferences)
        if (isBlocking(owner) && !blockedOwnerUids.has(owner.uid))
          assertMayBlockOwner(dependencies, attributes, owner);
    },
  };
}

function isBlocking({ blockOwnerDeletion }: OwnerReference): boolean {
  return blockOwnerDeletion === true;
}

function assertMayBlockOwner(
  dependencies: PluginDependencies,
  { scope, kind, object }: Attributes,
  owner: OwnerReference,
): void {
  const { namespace = '', name } = object.metadata;
  const [version, group = ''] = owner.apiVersion.split('/').reverse();
  const ownerKind = dependencies
    .groupVersions()
    .find((served) => served.group === group && served.version === version)
    ?.kinds.find((served) => served.kind === owner.kind);
  // An owner of an unknown kind requires permission for all kinds.
  const isAllowed = dependencies.authorizer.allows(scope.user, {
    verb: 'update',
    group: ownerKind?.group ?? '*',
    resource: ownerKind?.resource ?? '*',
    subresource: 'finalizers',
    namespace: ownerKind?.namespaced === true ? namespace : '',
    name: owner.name,
  });
  if (isAllowed) return;
  const why =
    "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on";
  throw statusErrors.forbidden(kind, name, why);
}
