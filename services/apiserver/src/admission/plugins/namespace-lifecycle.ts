import { namespaceKind, statusErrors } from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, Attributes, PluginDependencies } from '../contract.js';
import { nameForError } from '../name-for-error.js';
import { findParent, whileUnchanged } from '../parents.js';

/** Namespaces that the apiserver creates. */
export const systemNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];
const undeletableNamespaces = new Set(['default', 'kube-system', 'kube-public']);

/**
 * Prevents the creation of objects in missing or terminating namespaces, and the deletion
 * of Kubernetes' own namespaces.
 */
export function namespaceLifecycle({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  const getActiveNamespace = async ({ kind, object, scope }: Attributes) => {
    const { namespace = '' } = object.metadata;
    const namespaceObject = await findParent(lookup, namespaceKind, namespace, scope);
    if (namespaceObject === undefined) throw statusErrors.notFound(namespaceKind, namespace);
    if (namespaceObject.metadata.deletionTimestamp === undefined) return namespaceObject;
    const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
    const message = `namespace ${namespace} is being terminated`;
    throw statusErrors.forbidden(kind, nameForError(object.metadata), why, [
      { reason: 'NamespaceTerminating', message, field: 'metadata.namespace' },
    ]);
  };
  const addsContent = ({ operation, kind }: Attributes) => operation === 'CREATE' && kind.namespaced;
  return {
    name: 'NamespaceLifecycle',
    operations: ['CREATE', 'DELETE'],
    admit: async (attributes) => {
      if (addsContent(attributes)) await getActiveNamespace(attributes);
    },
    reserve: async (attributes) =>
      addsContent(attributes)
        ? whileUnchanged(namespaceKind, await getActiveNamespace(attributes))
        : undefined,
    validate: ({ operation, kind, object }) => {
      if (
        operation !== 'DELETE' ||
        kind !== namespaceKind ||
        !undeletableNamespaces.has(object.metadata.name)
      )
        return;
      throw statusErrors.forbidden(kind, object.metadata.name, 'this namespace may not be deleted');
    },
  };
}
