import { crdKind, isKubeObject, type KubeObject, parseManifests } from '@kubelab/api';
import { type Disk, DiskError, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { NamedOptionError, withoutErrorCode } from './errors.js';

/**
 * An object from the `crds` or `manifests` option of startCluster(), with the file that it came from, if any.
 */
export interface SourcedObject {
  readonly object: KubeObject;
  readonly file: string | undefined;
}

/** Receives a warning for each path that contains no usable object. */
type Warn = (text: string) => void;

const manifestFilePattern = /\.(ya?ml|json)$/i;

/**
 * Reads the option `crds`: files, directories and objects. Only CustomResourceDefinitions are used, because
 * an operator's directory often has other files, such as a kustomization or a patch.
 */
export function readCrds(
  disk: Disk,
  sources: readonly (string | object)[],
  warn: Warn,
): Promise<SourcedObject[]> {
  return readSources(disk, 'crds', sources, warn);
}

/** Reads the option `manifests`: all objects of the files and directories, in order. */
export function readManifests(
  disk: Disk,
  sources: readonly (string | object)[],
  warn: Warn,
): Promise<SourcedObject[]> {
  return readSources(disk, 'manifests', sources, warn);
}

async function readSources(
  disk: Disk,
  optionName: 'crds' | 'manifests',
  sources: readonly (string | object)[],
  warn: Warn,
): Promise<SourcedObject[]> {
  const objects: SourcedObject[] = [];
  for (const source of sources) {
    if (typeof source === 'string') objects.push(...(await readPath(disk, optionName, source, warn)));
    else if (isKubeObject(source)) objects.push({ object: source, file: undefined });
    else
      throw new NamedOptionError(
        optionName,
        (name) =>
          `${name} contains an object that lacks apiVersion, kind or metadata.name: ${JSON.stringify(source).slice(0, 80)}`,
      );
  }
  return objects;
}

async function readPath(disk: Disk, optionName: string, path: string, warn: Warn): Promise<SourcedObject[]> {
  const readSource = async (source: string) => {
    const files = await listManifestFiles(disk, source);
    return {
      files,
      objects: (await Promise.all(files.map((file) => readFile(disk, optionName, file)))).flat(),
    };
  };
  try {
    const topLevelResult = await readSource(path);
    // kubebuilder's config/crd has only kustomize's files, and the CRDs are in bases/.
    const usesBases =
      optionName === 'crds' && topLevelResult.objects.length === 0 && (await disk.exists(`${path}/bases`));
    const { files, objects } = usesBases ? await readSource(`${path}/bases`) : topLevelResult;
    if (topLevelResult.files.length + files.length === 0)
      throw new NamedOptionError(
        optionName,
        (name) => `${name} names the folder '${path}', which has no .yaml, .yml or .json file`,
      );
    const expectedKind = optionName === 'crds' ? crdKind.kind : 'object';
    if (objects.length === 0)
      warn(`${optionName} names '${path}', which has no ${expectedKind}; subfolders are not read`);
    return objects;
  } catch (error) {
    if (error instanceof UserFileError)
      throw new NamedOptionError(optionName, (name) => `${name}: ${error.message}`);
    if (!(error instanceof DiskError)) throw error;
    throw unreadableFileError(optionName, error);
  }
}

/** Returns a directory's manifests, sorted by name. Does not read subdirectories, like `kubectl apply -f`. */
async function listManifestFiles(disk: Disk, path: string): Promise<string[]> {
  try {
    const names = await disk.list(path);
    const files: string[] = [];
    for (const name of names.filter((fileName) => manifestFilePattern.test(fileName)))
      if ((await disk.fileSize(`${path}/${name}`)) !== undefined) files.push(`${path}/${name}`);
    return files;
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'notDirectory') throw error;
    return [path];
  }
}

async function readFile(disk: Disk, optionName: string, file: string): Promise<SourcedObject[]> {
  const objects = parseUserFile(file, await readUserBytes(disk, file), (text) =>
    parseManifests(text, optionName === 'crds' ? isCrd : undefined),
  );
  return objects.map((object) => ({ object, file }));
}

export function isCrd(value: unknown): value is KubeObject {
  return isKubeObject(value) && value.kind === crdKind.kind;
}

export function unreadableFileError(option: string, { code, path, message }: DiskError): NamedOptionError {
  const problem = code === 'notFound' ? 'does not exist' : `cannot be read: ${withoutErrorCode(message)}`;
  return new NamedOptionError(option, (name) => `${name} names '${path}', which ${problem}`);
}
