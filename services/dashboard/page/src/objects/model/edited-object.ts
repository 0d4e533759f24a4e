import { isObject, type JsonObject } from '@kubelab/api/json';
import { parseDocuments } from '@kubelab/api/yaml-parser';
import type { SeenVersion } from './seen-version.js';

/**
 * Parses the editor's text, and sets the version that the user saw, whatever the text says. Throws unless the
 * text is exactly one object, because the apiserver would ignore further documents.
 */
export function parseEditedObject(text: string, { uid, resourceVersion }: SeenVersion): JsonObject {
  const documents = parseDocuments(text).filter((document) => document !== null && document !== undefined);
  if (documents.length > 1)
    throw new Error(
      `The text has ${documents.length} YAML documents, but the editor changes one object. Remove the others, or use kubectl apply.`,
    );
  const [object] = documents;
  if (!isObject(object) || !isObject(object.metadata))
    throw new Error('The text must be an object with metadata.');
  return { ...object, metadata: { ...object.metadata, uid, resourceVersion } };
}
