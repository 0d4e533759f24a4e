import { apiError, crdKind, qualifiedResource, statusErrors } from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { nameForError } from '../name-for-error.js';
import { findParent, whileUnchanged } from '../parents.js';

export const terminatingDefinitionText = 'create not allowed while custom resource definition is terminating';

/**
 * Stores a new custom object only if its CRD exists in the store and is not being deleted. The object would
 * otherwise miss the CRD's cleanup, and reappear with the next CRD of that name.
 */
export function definitionLifecycle({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  return {
    name: 'DefinitionLifecycle',
    reserve: async ({ operation, kind, object, scope }) => {
      if (operation !== 'CREATE' || kind.custom === undefined) return undefined;
      const definition = await findParent(lookup, crdKind, qualifiedResource(kind), scope);
      if (definition === undefined)
        throw apiError('NotFound', 'the server could not find the requested resource', { details: {} });
      if (definition.metadata.deletionTimestamp !== undefined)
        throw statusErrors.forbidden(kind, nameForError(object.metadata), terminatingDefinitionText);
      if (kind.custom.isDefinedBy?.(definition) === false)
        throw statusErrors.tooManyRequests('the custom resource definition was replaced; try again', 1);
      return whileUnchanged(crdKind, definition);
    },
  };
}
