import { join } from 'node:path';
import {
  ApiError,
  decodeObject,
  findKind,
  isKubeObject,
  type KindInfo,
  type KubeObject,
  lineOfField,
  parseManifests,
  type YamlNode,
  yamlNodes,
} from '@kubelab/api';
import { errorAt, objectOf, plainValue } from '@kubelab/chaos-engine/scenario';
import { type Disk, DiskError, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { valueAt } from '@kubelab/world/helpers';
import { existingPath, type TestFolder } from './values.js';

export function builtInKind({ apiVersion, kind }: KubeObject): KindInfo | undefined {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return findKind({ group, version, kind });
}

/** Reads an inline object, a file or a folder. */
export async function objectsOf(folder: TestFolder, node: YamlNode): Promise<KubeObject[]> {
  if (node.is === 'scalar') return readObjects(folder.disk, await existingPath(folder, node));
  const object = objectOf(node);
  if (!isKubeObject(object))
    throw errorAt(node, 'expected a file name, or an object with apiVersion, kind and metadata');
  requireValid(object, () => node);
  return [object];
}

export async function readObjects(disk: Disk, path: string): Promise<KubeObject[]> {
  const objects: KubeObject[] = [];
  for (const file of await manifestFiles(disk, path)) {
    objects.push(...parseUserFile(file, await readUserBytes(disk, file), parseObjects));
  }
  if (objects.length === 0) throw new UserFileError({ file: path }, 'there is no object');
  return objects;
}

export function parseObjects(text: string): KubeObject[] {
  const objects = parseManifests(text);
  for (const object of objects) {
    requireValid(object, () => yamlNodes(text).find((node) => describes(node, object)));
  }
  return objects;
}

/** `helm template` also prints the hooks for tests, upgrades and deletion, which `helm install` skips. */
export function isInstalled({ metadata }: KubeObject): boolean {
  const hooks = metadata.annotations?.['helm.sh/hook'];
  return typeof hooks !== 'string' || hooks.includes('-install');
}

async function manifestFiles(disk: Disk, path: string): Promise<string[]> {
  try {
    const names = await disk.list(path);
    return names.filter((name) => /\.(ya?ml|json)$/i.test(name)).map((name) => join(path, name));
  } catch (error) {
    if (error instanceof DiskError && error.code === 'notDirectory') return [path];
    throw error;
  }
}

function describes(node: YamlNode, { kind, metadata }: KubeObject): boolean {
  const value = plainValue(node);
  return valueAt(value, 'kind') === kind && valueAt(value, 'metadata', 'name') === metadata.name;
}

/** Checks field names and types. The values are left to the apiserver, because admission may change them. */
function requireValid(object: KubeObject, findNode: () => YamlNode | undefined): void {
  const refuse = (path: string, reason: string) => {
    const node = findNode();
    return new UserFileError({ line: node && lineOfField(node, path) }, reason);
  };
  if (!object.metadata.name) throw refuse('metadata', `this ${object.kind} needs metadata.name`);
  const kind = builtInKind(object);
  if (kind === undefined) return;
  try {
    const [unknown] = decodeObject(kind, object).unknownFields;
    if (unknown !== undefined)
      throw refuse(unknown, `${object.kind} ${object.metadata.name}: unknown field "${unknown}"`);
  } catch (error) {
    throw error instanceof ApiError ? refuse('', error.message) : error;
  }
}
