/**
 * Parsers for users' YAML configuration files and manifests, to pass to `parseUserFile`. They throw
 * UserFileError with a line number.
 */

import { UserFileError } from '@kubelab/world/user-file';
import type { KubeObject } from '../contract.js';
import { isKubeObject, isObject } from '../json/json.js';
import { parseWithPasteHints } from './pasted-text.js';
import { lineOfField, parseYamlNodes } from './yaml-nodes.js';
import { firstDocument, parseDocuments } from './yaml-parser.js';

/** Parses a configuration. Like in Kubernetes, further documents are ignored. */
export function parseFirstDocument(text: string): unknown {
  return parseWithPasteHints(firstDocument(text), parseDocuments)[0];
}

/**
 * Parses a manifest with one or more documents, like kubectl: lists are replaced by their items, and for
 * duplicate keys the last value wins. Documents and items that fail `isWanted` are skipped, and need not be
 * objects.
 */
export function parseManifests(input: string, isWanted = (_value: unknown) => true): KubeObject[] {
  return parseWithPasteHints(input, (text) => extractManifests(withDocumentMarkers(text), isWanted));
}

function extractManifests(text: string, isWanted: (value: unknown) => boolean): KubeObject[] {
  const documents = parseDocuments(text, []).filter(
    (document) => document !== null && document !== undefined,
  );
  return documents.flatMap((document, index) => {
    const errorAt = (path: string, reason: string) => {
      const node = parseYamlNodes(text)[index];
      return new UserFileError({ line: node && lineOfField(node, path) }, reason);
    };
    const items = listItemsOf(document);
    if (items === undefined) return isWanted(document) ? [toManifest(document, errorAt)] : [];
    return items.flatMap((item, at) =>
      isWanted(item) ? [toManifest(item, (path, reason) => errorAt(`items[${at}].${path}`, reason))] : [],
    );
  });
}

/**
 * Inserts `---` between concatenated JSON objects, such as the output of `jq`, so that each object becomes a
 * YAML document. Line numbers do not change.
 */
function withDocumentMarkers(text: string): string {
  return /^\s*\{/.test(text) && !/^---/m.test(text) ? text.replace(/(\}\s*\n)\{/g, '$1--- {') : text;
}

/**
 * Returns undefined if the document is not a list. The items of a typed list such as `PodList` have no
 * apiVersion and kind, so those fields are filled in.
 */
function listItemsOf(document: unknown): unknown[] | undefined {
  if (!isObject(document) || !Array.isArray(document.items)) return undefined;
  const { apiVersion, kind, metadata, items } = document;
  if (kind === 'List') return items;
  // A custom kind may also end in List, such as AllowList. Unlike a list, its objects have a name.
  if (typeof kind !== 'string' || !kind.endsWith('List') || (isObject(metadata) && metadata.name))
    return undefined;
  return items.map((item) =>
    isObject(item) ? { apiVersion, kind: kind.slice(0, -'List'.length), ...item } : item,
  );
}

function toManifest(value: unknown, errorAt: (path: string, reason: string) => Error): KubeObject {
  if (!isKubeObject(value)) throw errorAt('', 'a manifest needs apiVersion, kind and metadata.name');
  for (const field of ['name', 'generateName', 'namespace'] as const) {
    const fieldValue: unknown = value.metadata[field];
    if (fieldValue === undefined || fieldValue === null || typeof fieldValue === 'string') continue;
    const type =
      typeof fieldValue === 'boolean' ? 'bool' : Array.isArray(fieldValue) ? 'array' : typeof fieldValue;
    throw errorAt(
      `metadata.${field}`,
      `${value.kind} in version "${value.apiVersion}" cannot be handled as a ${value.kind}: json: cannot unmarshal ${type} into Go struct field ObjectMeta.metadata.${field} of type string`,
    );
  }
  return value;
}
