import { definitionKind, isKubeObject, type KubeObject, parseDocuments, parseManifests } from '@kubelab/api';
import { type Disk, DiskError, parseUserFile, UserFileError } from '@kubelab/world';
import { ClusterOptionError } from './errors.js';

/** An object to apply, and its file. */
export interface SourcedObject {
  readonly object: KubeObject;
  readonly file: string | undefined;
}

const manifestName = /\.(ya?ml|json)$/i;

/**
 * Reads the option `crds`: files, directories and objects. Only CustomResourceDefinitions are used, because
 * an operator's directory often has other files, such as a kustomization or a patch.
 */
export function readDefinitions(disk: Disk, sources: readonly (string | object)[]): Promise<SourcedObject[]> {
  return readSources(disk, 'crds', sources);
}

/** Reads the option `manifests`: all objects of the files and directories, in order. */
export function readManifests(disk: Disk, sources: readonly (string | object)[]): Promise<SourcedObject[]> {
  return readSources(disk, 'manifests', sources);
}

async function readSources(
  disk: Disk,
  option: 'crds' | 'manifests',
  sources: readonly (string | object)[],
): Promise<SourcedObject[]> {
  const read: SourcedObject[] = [];
  for (const source of sources) {
    if (typeof source === 'string') read.push(...(await readPath(disk, option, source)));
    else if (isKubeObject(source)) read.push({ object: source, file: undefined });
    else
      throw new ClusterOptionError(
        `${option} holds an object without apiVersion, kind and metadata.name: ${JSON.stringify(source).slice(0, 80)}`,
      );
  }
  return read;
}

async function readPath(disk: Disk, option: string, path: string): Promise<SourcedObject[]> {
  const files = await filesOf(disk, path).catch((error: unknown) => {
    if (!(error instanceof DiskError)) throw error;
    throw new ClusterOptionError(`${option} names '${path}', which cannot be read: ${error.message}`);
  });
  if (files.length === 0)
    throw new ClusterOptionError(
      `${option} names the folder '${path}', which has no .yaml, .yml or .json file`,
    );
  const objects = await Promise.all(files.map((file) => readFile(disk, option, file)));
  return objects.flat();
}

/** Returns a directory's manifests, sorted by name. Does not read subdirectories, like `kubectl apply -f`. */
async function filesOf(disk: Disk, path: string): Promise<string[]> {
  try {
    const names = await disk.list(path);
    return names.filter((name) => manifestName.test(name)).map((name) => `${path}/${name}`);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'notDirectory') throw error;
    return [path];
  }
}

async function readFile(disk: Disk, option: string, file: string): Promise<SourcedObject[]> {
  const bytes = await disk.readFile(file);
  try {
    const objects = parseUserFile(file, bytes, (text) =>
      option === 'crds' ? parseDocuments(text, []).filter(isDefinition) : parseManifests(text),
    );
    return objects.map((object) => ({ object, file }));
  } catch (error) {
    if (!(error instanceof UserFileError)) throw error;
    throw new ClusterOptionError(`${option}: ${error.message}`);
  }
}

export function isDefinition(value: unknown): value is KubeObject {
  return isKubeObject(value) && value.kind === definitionKind.kind;
}
