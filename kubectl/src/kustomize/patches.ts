/**
 * Applies the patches of a kustomization. kustomize's merge differs from the apiserver's, so this file
 * corrects the order of lists, and refuses the patches for which the two have other differences.
 */
import {
  deepEqual,
  isKubeObject,
  isObject,
  jsonPatch,
  jsonText,
  type KubeObject,
  mergePatch,
  parseYaml,
  strategicMergePatch,
} from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { readText } from '../user-files.js';
import { type Layer, parseEntries, requireKnownKeys } from './layer.js';
import { hasId, idOf, type Resource, schemaOf } from './transformers.js';

/** The first of these fields that a list item has identifies the item. */
const mergeKeys = ['containerPort', 'port', 'mountPath', 'devicePath', 'topologyKey', 'ip', 'uid', 'name'];
/** For kustomize, these fields are also part of an item's identity. */
const secondKeys = new Map([
  ['ports', 'protocol'],
  ['topologySpreadConstraints', 'whenUnsatisfiable'],
]);

export async function applyPatches({ session, resources, resolvePath }: Layer, list: unknown): Promise<void> {
  for (const { path, patch, target } of parseEntries(list, 'path patch target')) {
    const text = path === undefined ? String(patch) : await readText(session.context, resolvePath(path));
    const documents = text
      .split(/^---(?=\s)/m)
      .map((document) => parseYaml(document))
      .filter(Boolean);
    if (documents.length === 0 || (path && patch) || (target && documents.length > 1))
      throw new KubectlError(
        'each entry of patches needs either path or patch; it must not be empty, and with a target it must have only one document',
      );
    for (const document of documents) {
      for (const resource of target ? selectTargets(resources, target) : selectById(resources, document)) {
        if (Array.isArray(document)) applyOperations(resource, document);
        else resource.object = applyMerge(resource.object, requirePatchObject(document));
      }
    }
  }
}

function requirePatchObject(document: unknown): KubeObject {
  if (isKubeObject(document) && document.metadata.name) return document;
  throw new UnsupportedUsageError('a patch without apiVersion, kind and metadata.name');
}

function selectById(resources: readonly Resource[], document: unknown): Resource[] {
  const patch = requirePatchObject(document);
  const matches = resources
    .filter(({ object }) => object.apiVersion === patch.apiVersion && object.kind === patch.kind)
    .filter((resource) => hasId(resource, idOf(patch)));
  if (matches.length === 1) return matches;
  throw new UnsupportedUsageError(
    `a patch for ${patch.kind} ${patch.metadata.name}, which matches ${matches.length} objects`,
  );
}

function selectTargets(resources: readonly Resource[], target: unknown): Resource[] {
  const { group, version, kind, name } = requireKnownKeys(target, 'group version kind name');
  if (/[^\w.:-]/.test([group, version, kind, name].join('')))
    throw new UnsupportedUsageError('a pattern in the target of a patch');
  const fits = (pattern: unknown, text = '') => !pattern || new RegExp(`^${pattern}$`).test(text);
  const matches = resources.filter(({ object, previousIds }) => {
    const [objectVersion, objectGroup] = object.apiVersion.split('/').reverse();
    const hasName = fits(name, object.metadata.name) || fits(name, previousIds[0]?.name);
    return hasName && fits(group, objectGroup) && fits(version, objectVersion) && fits(kind, object.kind);
  });
  if (matches.length > 0) return matches;
  throw new UnsupportedUsageError(`a patch for ${kind} ${name}, which matches no object`);
}

function applyOperations(resource: Resource, operations: unknown[]): void {
  const result = jsonPatch(resource.object, structuredClone(operations));
  if (!isKubeObject(result) || result.kind !== resource.object.kind)
    throw new UnsupportedUsageError('a patch that deletes its object or changes its kind');
  resource.previousIds.push(idOf(resource.object));
  resource.object = result;
}

/** The object keeps its identity, because a patch with a target may have placeholders there. */
function applyMerge(object: KubeObject, original: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const { namespace: _ignored, ...patchMetadata } = original.metadata;
  const patch = structuredClone({
    ...original,
    apiVersion,
    kind,
    metadata: { ...patchMetadata, name: metadata.name },
  });
  const schema = schemaOf(object);
  requireSameMerge(object, patch, '');
  const result = schema ? strategicMergePatch(schema, object, patch) : mergePatch(object, patch);
  if (!isKubeObject(result) || jsonText(result).includes('"$patch":'))
    throw new UnsupportedUsageError('this use of $patch');
  movePatchedItemsFirst(result, patch);
  return result;
}

function keyOf(item: unknown): unknown {
  return mergeKeys.map((key) => valueAt(item, key)).find((value) => value !== undefined) ?? item;
}

function requireSameMerge(original: unknown, patch: unknown, field: string): void {
  if (Array.isArray(patch)) requireSameListMerge(Array.isArray(original) ? original : [], patch, field);
  if (!isObject(patch)) return;
  for (const [key, value] of Object.entries(patch)) {
    if (key.startsWith('$')) throw new UnsupportedUsageError(`this use of ${key}`);
    requireSameMerge(valueAt(original, key), value, key);
  }
  // kustomize also removes the duplicates of lists that the patch does not mention.
  for (const [key, value] of Object.entries(isObject(original) ? original : {})) {
    if (!(key in patch)) requireSameMerge(value, Array.isArray(value) ? [] : {}, key);
  }
}

function requireSameListMerge(original: unknown[], patch: unknown[], field: string): void {
  const refusal = () => new UnsupportedUsageError(`a patch that has to merge these ${field}`);
  for (const items of [original.filter(isObject), patch.filter(isObject)]) {
    if (new Set(items.map(keyOf)).size < items.length) throw refusal();
  }
  const secondKey = secondKeys.get(field);
  if (secondKey !== undefined && original.length > 0 && patch.length > 0) {
    const idsOf = (items: unknown[]) => items.map((item) => [keyOf(item), valueAt(item, secondKey)]);
    const usesSecondKey = [...original, ...patch].some((item) => valueAt(item, secondKey));
    if (usesSecondKey && !deepEqual(idsOf(original), idsOf(patch))) throw refusal();
  }
  for (const key of new Set([...original, ...patch].map(keyOf))) {
    const [item, change = {}] = [original, patch].map((items) => items.find((other) => keyOf(other) === key));
    if (item === undefined || valueAt(change, '$patch') !== 'delete') requireSameMerge(item, change, field);
  }
}

/** The order matters for init containers, and for variables that refer to each other. */
function movePatchedItemsFirst(result: unknown, patch: unknown): void {
  if (isObject(patch)) {
    for (const [key, value] of Object.entries(patch)) movePatchedItemsFirst(valueAt(result, key), value);
  }
  if (!Array.isArray(result) || !Array.isArray(patch) || deepEqual(result, patch)) return;
  const keys = patch.map(keyOf);
  const rankOf = (item: unknown) => (keys.includes(keyOf(item)) ? keys.indexOf(keyOf(item)) : keys.length);
  result.sort((a, b) => rankOf(a) - rankOf(b));
  for (const item of result) movePatchedItemsFirst(item, patch[rankOf(item)]);
}
