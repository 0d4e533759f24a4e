/** Detects folders that contain several versions of an application, such as one for each environment. */
import { relative, sep } from 'node:path';
import { deepEqual } from '@kubelab/api';
import { shellQuote, UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';
import { exitCodes } from '../contract.js';
import type { ManifestSource } from '../install/manifest-source.js';
import { isWorkload, titleOf } from '../install/objects.js';
import type { Manifest } from '../install/origins.js';

/** The parts of one application often repeat these objects, with different labels. */
const sharedKinds = ['Namespace', 'CustomResourceDefinition'];
const environmentName = /\b(dev|development|local|test|qa|uat|stage|staging|prod|production)\b/;

export interface Source extends ManifestSource {
  readonly manifests: readonly Manifest[];
}

interface Request {
  readonly namespace?: string | undefined;
  readonly workingDirectory: string;
}

export function requireNoConflicts(sources: readonly Source[], request: Request): void {
  requireUniqueWorkloads(sources, request);
  const definitions = sources
    .flatMap((source) =>
      source.manifests.map(({ object, file }) => ({
        object,
        title: titleOf(object),
        namespace: object.metadata.namespace || request.namespace || 'default',
        path: source.type === 'folder' ? file : source.path,
      })),
    )
    .filter(({ object }) => !sharedKinds.includes(object.kind) && !isWorkload(object));
  for (const { object, title, namespace, path } of definitions) {
    const rivals = definitions
      .filter((other) => other.title === title && other.path !== path && !deepEqual(other.object, object))
      .filter((other) => other.object.apiVersion.split('/')[0] === object.apiVersion.split('/')[0])
      .filter((other) => other.namespace === namespace || areEnvironments(path, other.path));
    if (rivals.length === 0) continue;
    const paths = [path, ...rivals.map((other) => other.path)];
    const choices = paths.map((choice) => pathsForChoice(choice, paths, sources));
    throw ambiguousSourceError(`${title} is defined more than once`, choices, request);
  }
}

/** Within one source, only the same name in the same namespace is a conflict. */
function requireUniqueWorkloads(sources: readonly Source[], request: Request): void {
  const workloads = sources.flatMap(({ path, manifests }) =>
    manifests.filter(({ object }) => isWorkload(object)).map((manifest) => ({ path, ...manifest })),
  );
  for (const { path, file, object } of workloads) {
    const rivals = workloads.filter(
      (other) => titleOf(other.object) === titleOf(object) && !deepEqual(other.object, object),
    );
    const problem = `${titleOf(object)} is defined more than once`;
    if (rivals.some((other) => other.path !== path))
      throw ambiguousSourceError(problem, [[path], ...rivals.map((other) => [other.path])], request);
    const rival = rivals.find((other) => other.object.metadata.namespace === object.metadata.namespace);
    if (rival === undefined) continue;
    const files = [...new Set([file, rival.file])].join(' and ');
    throw new UserFileError({ file: files }, `${problem}; pass only one version to --app`);
  }
}

/** The segments up to the first difference: `k8s/dev` for `k8s/dev/a.yaml` and `k8s/prod/a.yaml`. */
function branchOf(path: string, other: string): string[] {
  const segments = path.split(sep);
  return segments.slice(0, segments.findIndex((name, index) => name !== other.split(sep)[index]) + 1);
}

function areEnvironments(a: string, b: string): boolean {
  return [branchOf(a, b), branchOf(b, a)].every((branch) => environmentName.test(branch.at(-1) ?? ''));
}

/** Returns the chosen path and the common ones. A chart comes first, because only `--app` gets values. */
function pathsForChoice(
  choice: string,
  alternatives: readonly string[],
  sources: readonly Source[],
): string[] {
  const rejected = alternatives
    .filter((path) => path !== choice)
    .map((path) => branchOf(path, choice).join(sep) + sep);
  const paths = sources.flatMap(({ type, path, manifests }) => {
    const files = manifests.map(({ file }) => file);
    return type === 'folder' && files.some((file) => alternatives.includes(file)) ? files : [path];
  });
  const charts = sources.filter(({ type }) => type === 'chart').map(({ path }) => path);
  return [...new Set([...charts, choice, ...paths])].filter(
    (path) => !rejected.some((branch) => (path + sep).startsWith(branch)),
  );
}

/** Each choice has the path for `--app`, followed by the paths for `--manifests`. */
export function ambiguousSourceError(
  problem: string,
  choices: readonly (readonly string[])[],
  { workingDirectory }: Request,
): UsageError {
  const quote = (path: string): string => shellQuote(relative(workingDirectory, path) || '.');
  const lines = choices.map((paths) => `  --app ${paths.map(quote).join(' --manifests ')}`);
  return new UsageError([`${problem}; select one:`, ...new Set(lines)].join('\n'), exitCodes.invalid);
}
