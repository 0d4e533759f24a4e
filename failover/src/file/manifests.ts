// Reads the Kubernetes objects that a failover test installs, from files, folders, Helm charts and
// kustomizations.

import { basename, join } from 'node:path';
import {
  ApiError,
  decodeObject,
  findKind,
  isKubeObject,
  type KindInfo,
  type KubeObject,
  lineOfField,
  parseFirstDocument,
  parseManifests,
  parseYamlNodes,
  stableHash,
  type YamlMap,
  type YamlNode,
} from '@kubelab/api';
import {
  errorAt,
  fieldOf,
  readString,
  rejectUnknownFields,
  toKubeObject,
  toPlainValue,
} from '@kubelab/chaos-engine/scenario';
import { type Disk, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { valueAt } from '@kubelab/world/helpers';
import { detectSource, listManifestFiles } from '../install/manifest-source.js';
import { existingPath, optionalItems, stringOf, type TestFolder } from './values.js';

const chartFields = ['chart', 'release', 'values', 'set'];
/** The lengths of a Helm release's name, and of the prefix and the suffix of a generated name. */
const lengthsMax = { release: 53, prefix: 58, suffix: 5 };

export interface Chart {
  readonly path: string;
  readonly release: string;
  readonly namespace: string;
  readonly values: readonly string[];
  readonly set: readonly string[];
  readonly kubernetesVersion: string | undefined;
}

/**
 * Produces the objects of the manifest sources that cannot simply be read from a file. The methods reject
 * with UserFileError.
 */
export interface Renderer {
  renderChart(chart: Chart): Promise<KubeObject[]>;
  renderKustomization(path: string): Promise<KubeObject[]>;
  readStandardInput(): Promise<KubeObject[]>;
}

export interface ManifestContext {
  readonly disk: Disk;
  /** Without a renderer, only plain manifests are accepted. */
  readonly renderer?: Renderer | undefined;
  readonly namespace?: string;
  readonly kubernetesVersion?: string | undefined;
}

type ChartSettings = Partial<Pick<Chart, 'release' | 'values' | 'set'>>;

export function builtInKind({ apiVersion, kind }: KubeObject): KindInfo | undefined {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return findKind({ group, version, kind });
}

/** Reads an item of `manifests`: a path, a chart with its values, or an inline object. */
export async function readManifestItem(
  folder: TestFolder & ManifestContext,
  node: YamlNode,
): Promise<KubeObject[]> {
  if (node.is === 'scalar')
    return readObjects(folder, node.value === '-' ? '-' : await existingPath(folder, node));
  if (node.is === 'map' && node.fields.has('chart')) return readChartObjects(folder, node);
  const object = toKubeObject(node);
  if (!isKubeObject(object))
    throw errorAt(node, 'expected a path, a chart, or an object with apiVersion, kind and metadata');
  return objectsToInstall([object], undefined, () => node);
}

async function readChartObjects(folder: TestFolder & ManifestContext, map: YamlMap): Promise<KubeObject[]> {
  rejectUnknownFields(map, chartFields, 'a chart');
  const path = await existingPath(folder, fieldOf(map, 'chart') ?? map);
  if ((await detectSource(folder.disk, path)).type !== 'chart')
    throw errorAt(map, `${path} has no Chart.yaml`);
  return readObjects(folder, path, {
    release: readString(map, 'release'),
    values: await Promise.all(optionalItems(map, 'values').map((item) => existingPath(folder, item))),
    set: optionalItems(map, 'set').map((item) => stringOf(item, 'an item of set')),
  });
}

/** Reads a file, a folder without its subfolders, a kustomization, a chart, or standard input (`-`). */
export async function readObjects(
  context: ManifestContext,
  sourcePath: string,
  chart: ChartSettings = {},
): Promise<KubeObject[]> {
  const { disk, renderer, namespace = 'default', kubernetesVersion } = context;
  const { type, path } = await detectSource(disk, sourcePath);
  if (type === 'file' || type === 'folder') {
    const objects: KubeObject[] = [];
    let parsedCount = 0;
    for (const file of type === 'file' ? [path] : await listManifestFiles(disk, path)) {
      const parse = (text: string): KubeObject[] => {
        const parsedObjects = parseManifests(withoutHelmPreamble(text));
        parsedCount += parsedObjects.length;
        return objectsToInstall(parsedObjects, file, createNodeFinder(text));
      };
      objects.push(...parseUserFile(file, await readUserBytes(disk, file), parse));
    }
    if (parsedCount === 0) throw new UserFileError({ file: path }, 'there is no object');
    return objects;
  }
  if (renderer === undefined) throw new UserFileError({ file: path }, 'expected a plain manifest');
  if (type === 'input') return renderer.readStandardInput();
  if (type === 'kustomization') return renderer.renderKustomization(path);
  const { release = await defaultReleaseName(disk, path), values = [], set = [] } = chart;
  return renderer.renderChart({ path, release, namespace, values, set, kubernetesVersion });
}

/** Uses the chart's name, from which most charts derive the shortest names for their objects. */
async function defaultReleaseName(disk: Disk, chart: string): Promise<string> {
  const file = join(chart, 'Chart.yaml');
  const name = chart.endsWith('.tgz')
    ? basename(chart, '.tgz').replace(/-v?\d+\..*/, '')
    : valueAt(parseUserFile(file, await readUserBytes(disk, file), parseFirstDocument), 'name');
  return (
    String(name)
      .toLowerCase()
      .slice(0, lengthsMax.release)
      .match(/[a-z0-9]+/g)
      ?.join('-') ?? 'app'
  );
}

export function parseObjects(text: string): KubeObject[] {
  return objectsToInstall(parseManifests(withoutHelmPreamble(text)), undefined, createNodeFinder(text));
}

/**
 * Blanks the "Pulled:" and "Digest:" lines that Helm prints before a chart from an OCI registry. The line
 * breaks stay, so that errors have the right line numbers.
 */
function withoutHelmPreamble(text: string): string {
  return text.replace(/^(?:(?:Pulled|Digest): .*\r?\n)+/, (lines) => lines.replace(/.+/g, ''));
}

/**
 * Resolves `generateName` and validates the objects. Drops the Helm hooks for tests, upgrades and deletion,
 * which `helm template` prints but `helm install` skips.
 */
export function objectsToInstall(
  objects: readonly KubeObject[],
  file: string | undefined,
  findNode?: (object: KubeObject) => YamlNode | undefined,
): KubeObject[] {
  return objects
    .filter(
      (object) => hooksOf(object).length === 0 || hooksOf(object).some((name) => name.endsWith('-install')),
    )
    .map((original) => {
      const object = withGeneratedName(original);
      requireValid(object, (path, reason) => {
        const node = findNode?.(original);
        return new UserFileError({ file, line: node && lineOfField(node, path) }, reason);
      });
      return object;
    });
}

export function hooksOf(object: KubeObject): string[] {
  return annotationValues(object, 'helm.sh/hook');
}

export function annotationValues({ metadata }: KubeObject, key: string): string[] {
  return String(metadata.annotations?.[key] ?? '').match(/[^,\s]+/g) ?? [];
}

/** Resolves `generateName` here, so that every installation of the object has the same name. */
function withGeneratedName(object: KubeObject): KubeObject {
  const { name, generateName } = object.metadata;
  if (name || typeof generateName !== 'string') return object;
  const suffix = stableHash(object).slice(-lengthsMax.suffix);
  return {
    ...object,
    metadata: { ...object.metadata, name: generateName.slice(0, lengthsMax.prefix) + suffix },
  };
}

function createNodeFinder(text: string): (object: KubeObject) => YamlNode | undefined {
  return ({ kind, metadata }) =>
    parseYamlNodes(text).find((node) => {
      const value = toPlainValue(node);
      return valueAt(value, 'kind') === kind && valueAt(value, 'metadata', 'name') === metadata.name;
    });
}

/** Checks field names and types. The values are left to the apiserver, because admission may change them. */
function requireValid(object: KubeObject, createError: (path: string, reason: string) => Error): void {
  if (!object.metadata.name) throw createError('metadata', `this ${object.kind} needs metadata.name`);
  const kind = builtInKind(object);
  if (kind === undefined) return;
  try {
    const [unknownField] = decodeObject(kind, object).unknownFields;
    if (unknownField !== undefined)
      throw createError(
        unknownField,
        `${object.kind} ${object.metadata.name}: unknown field "${unknownField}"`,
      );
  } catch (error) {
    throw error instanceof ApiError ? createError('', error.message) : error;
  }
}
