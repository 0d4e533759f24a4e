// Applies the generators and other settings of one kustomization.yaml to its objects.

import { isObject, type JsonObject } from '@kubelab/api';
import { KubectlError, UnsupportedUsageError } from '../contract.js';
import { readData, toBase64Data } from '../data-sources.js';
import type { FileContext } from '../user-files.js';
import {
  addLabels,
  hasId,
  idOf,
  mergeAt,
  type Resource,
  rename,
  requireSupportedKinds,
  setImage,
  templatePathsOf,
} from './transformers.js';

/** The part of a session that a kustomize build uses. It needs no cluster. */
export interface BuildSession {
  readonly context: FileContext;
  warn(line: string): void;
}

/** One kustomization (a base or an overlay), and the objects that it has loaded or generated so far. */
export interface Layer {
  readonly session: BuildSession;
  readonly settings: JsonObject;
  readonly resources: Resource[];
  resolvePath(name: unknown): string;
}

export function requireList(value: unknown): unknown[] {
  if (Array.isArray(value) || value === undefined || value === null) return value ?? [];
  throw new KubectlError('invalid Kustomization: a list is expected');
}

/**
 * Throws if the map has a key that is not in the space-separated `allowedKeys`, so that no setting is
 * silently ignored.
 */
export function requireKnownKeys(value: unknown, allowedKeys: string): JsonObject {
  if (!isObject(value)) throw new KubectlError('invalid Kustomization: a map is expected');
  const unknownKey = Object.keys(value).find((key) => !allowedKeys.split(' ').includes(key));
  if (unknownKey !== undefined)
    throw new UnsupportedUsageError(
      `"${unknownKey}" in a kustomization; the supported fields in this place are: ${allowedKeys}`,
    );
  return value;
}

function requireStrings(pairs: unknown): void {
  const map = pairs ?? {};
  if (!isObject(map) || Object.values(map).some((value) => typeof (value ?? '') !== 'string'))
    throw new KubectlError(`invalid Kustomization: a map of strings is expected, not ${JSON.stringify(map)}`);
}

export const parseEntries = (list: unknown, allowedKeys: string) =>
  requireList(list).map((entry) => requireKnownKeys(entry, allowedKeys));
const hasName = ({ object, previousIds }: Resource, name: unknown) =>
  [idOf(object), ...previousIds].some((id) => id.name === name);

export async function runGenerators(
  layer: Layer,
  kind: 'ConfigMap' | 'Secret',
  list: unknown,
): Promise<void> {
  const { session, settings, resources, resolvePath } = layer;
  for (const entry of parseEntries(list, 'name namespace literals files envs type options behavior')) {
    const { name, namespace, type = 'Opaque', behavior = 'create' } = entry;
    const pairs = await readData(
      session.context,
      { kind, name: String(name) },
      {
        literals: requireList(entry.literals).map((text) =>
          String(text).replace(/^([^=]*=)(["'])(.*)\2$/s, '$1$3'),
        ),
        files: requireList(entry.files).map((text) => String(text).replace(/[^=]*$/, resolvePath)),
        envFiles: requireList(entry.envs).map(resolvePath),
      },
    );
    const textData = Object.fromEntries(pairs.map(([key, bytes]) => [key, Buffer.from(bytes).toString()]));
    if (pairs.length === 0 || (kind === 'ConfigMap' && Object.values(textData).join().includes('\ufffd')))
      throw new UnsupportedUsageError('a generator without data, or a ConfigMap with binary data');
    const id = { name: String(name), namespace: String(namespace || 'default') };
    const matches = resources.filter((other) => other.object.kind === kind && hasId(other, id));
    const [existingResource] = matches;
    if (matches.length !== (behavior === 'merge' || behavior === 'replace' ? 1 : 0))
      throw new KubectlError(
        `cannot ${behavior} ${kind} ${name}, because the resources contain ${matches.length} with this name and namespace; behavior create needs 0, merge and replace need 1`,
      );
    const metadata = { name: String(name), ...(typeof namespace === 'string' && { namespace }) };
    const resource: Resource = existingResource ?? {
      object: { apiVersion: 'v1', kind, metadata, ...(kind === 'Secret' && { type }) },
      previousIds: [],
      needsHashSuffix: true,
    };
    if (existingResource === undefined) resources.push(resource);
    else requirePlainData(existingResource, type);
    if (behavior === 'replace') resource.object.data = {};
    mergeAt(resource.object, 'data', kind === 'Secret' ? wrapBase64(toBase64Data(pairs)) : textData);
    applyOptions(resource, [settings.generatorOptions, entry.options].filter(Boolean));
  }
}

/** kustomize keeps only the data and metadata of an object that a generator changes. */
function requirePlainData({ object }: Resource, generatedType: unknown): void {
  const { apiVersion: _version, kind, metadata, data: _data, type, ...otherFields } = object;
  if (Object.keys(otherFields).length > 0 || (kind === 'Secret' && type !== generatedType))
    throw new UnsupportedUsageError(
      `a generator that changes more than the data of ${kind} ${metadata.name}`,
    );
}

/** kustomize breaks base64 into lines, and the line breaks affect the name's hash suffix. */
function wrapBase64(data: Record<string, string> = {}): JsonObject {
  return Object.fromEntries(
    Object.entries(data).map(([key, text]) => [
      key,
      text.length < 70 ? text : text.replace(/.{1,70}/g, '$&\n'),
    ]),
  );
}

function applyOptions(resource: Resource, list: unknown): void {
  for (const { disableNameSuffixHash, ...metadataMaps } of parseEntries(
    list,
    'disableNameSuffixHash labels annotations',
  )) {
    if (disableNameSuffixHash) resource.needsHashSuffix = false;
    for (const [field, pairs] of Object.entries(metadataMaps))
      mergeAt(resource.object, `metadata.${field}`, pairs);
  }
}

export function setMetadata({ settings, resources }: Layer): void {
  const { namespace, namePrefix, nameSuffix, commonLabels, commonAnnotations } = settings;
  const labels = parseEntries(settings.labels, 'pairs includeSelectors includeTemplates');
  if (commonLabels) labels.push({ pairs: commonLabels, includeSelectors: true });
  for (const pairs of [
    { namespace, namePrefix, nameSuffix },
    commonAnnotations,
    ...labels.map((entry) => entry.pairs),
  ])
    requireStrings(pairs);
  for (const field of [
    'namespace',
    'namePrefix',
    'nameSuffix',
    'labels',
    'commonLabels',
    'commonAnnotations',
  ])
    if (settings[field]) requireSupportedKinds(resources, field);
  for (const resource of resources) {
    const { object } = resource;
    if (namespace) {
      resource.previousIds.push(idOf(object));
      object.metadata[object.kind === 'Namespace' ? 'name' : 'namespace'] = String(namespace);
    }
    if (object.kind !== 'Namespace' && (namePrefix || nameSuffix))
      rename(resource, `${namePrefix ?? ''}${object.metadata.name}${nameSuffix ?? ''}`);
    for (const entry of labels) addLabels(object, entry);
    for (const prefix of commonAnnotations ? ['', ...templatePathsOf(object)] : [])
      mergeAt(object, `${prefix}metadata.annotations`, commonAnnotations);
  }
}

export function setReplicasAndImages({ settings, resources }: Layer): void {
  for (const { name, count } of parseEntries(settings.replicas, 'name count')) {
    if (!Number.isInteger(count))
      throw new KubectlError(`the replicas of ${name} need a number as their count`);
    const matchingResources = resources.filter(
      (other) =>
        /^(Deployment|StatefulSet|ReplicaSet|ReplicationController)$/.test(other.object.kind) &&
        hasName(other, name),
    );
    if (matchingResources.length === 0)
      throw new KubectlError(`no object with replicas has the name ${name}`);
    for (const { object } of matchingResources) mergeAt(object, 'spec', { replicas: count });
  }
  for (const entry of parseEntries(settings.images, 'name newName newTag digest')) {
    requireStrings(entry);
    if (!/^([\w.-]+:\d+\/)?[\w./-]+$/.test(String(entry.name)))
      throw new UnsupportedUsageError(`the image name ${entry.name}, which has a tag or a pattern`);
    for (const { object } of resources) setImage(object, entry);
  }
}
