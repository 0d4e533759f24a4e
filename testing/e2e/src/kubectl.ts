import { spawnSync } from 'node:child_process';
import { accessSync, constants, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { propertiesOf } from '@kubelab/world/helpers';
import { type CommandResult, mustRun, run, runInBackground } from './run.js';

/** Older versions, such as Debian 12's 1.20, lack commands that the tests use. */
const oldestMinor = 27;
/** A wrapper for dist/kubelab.mjs that behaves like a kubectl program. */
const builtInPath = fileURLToPath(new URL('../../bin/kubectl', import.meta.url));
const versionedNamePattern = /^kubectl\.1\.(\d+)$/;
const minorByPath = new Map<string, number>();

/**
 * Queries a kubectl for its minor version, unless the file name contains the version. Returns NaN if the
 * program does not run.
 */
export function kubectlMinor(path: string): number {
  const queryVersion = () => {
    const { stdout } = spawnSync(path, ['version', '--client', '-o', 'json'], { timeout: 30_000 });
    return /"gitVersion": "v1\.(\d+)/.exec(String(stdout));
  };
  const minor =
    minorByPath.get(path) ?? Number((versionedNamePattern.exec(basename(path)) ?? queryVersion())?.[1]);
  minorByPath.set(path, minor);
  return minor;
}

/** Finds the supported stock kubectls on PATH and in KUBECTL_DIRS: one for each version, oldest first. */
export function findKubectls(): string[] {
  const folders = `${process.env.PATH ?? ''}:${process.env.KUBECTL_DIRS ?? ''}`.split(':');
  const pathByMinor = new Map(folders.flatMap(findKubectlsIn).map((path) => [kubectlMinor(path), path]));
  return [...pathByMinor]
    .filter(([minor]) => minor >= oldestMinor)
    .sort(([a], [b]) => a - b)
    .map(([, path]) => path);
}

/**
 * In Google's Cloud SDK, `kubectl` links to a dispatcher, and the versioned binaries are in the dispatcher's
 * folder.
 */
function findKubectlsIn(folder: string): string[] {
  if (!isAbsolute(folder) || !isExecutable(folder)) return [];
  const plainPath = join(folder, 'kubectl');
  const installFolder = isExecutable(plainPath) ? dirname(realpathSync(plainPath)) : folder;
  const versionedNames = readdirSync(installFolder).filter((name) => versionedNamePattern.test(name));
  return (
    versionedNames.length > 0 ? versionedNames.map((name) => join(installFolder, name)) : [plainPath]
  ).filter(isExecutable);
}

/** Returns the path of the newest stock kubectl, or of kubelab's built-in kubectl if none is installed. */
export function defaultKubectl(): string {
  return findKubectls().at(-1) ?? builtInPath;
}

/** Returns a reason to skip a test of the stock kubectl, or undefined if one is installed. */
export function kubectlSkipReason(): string | undefined {
  if (findKubectls().length > 0) return undefined;
  return `needs kubectl 1.${oldestMinor} or newer (https://kubernetes.io/docs/tasks/tools/)`;
}

/**
 * Returns the oldest and the newest kubectl, or the built-in kubectl if none is installed.
 * KUBELAB_KUBECTLS=all selects every installed version.
 */
export function kubectlsToTest(): string[] {
  const olderKubectls = findKubectls().slice(0, -1);
  return [
    ...(process.env.KUBELAB_KUBECTLS === 'all' ? olderKubectls : olderKubectls.slice(0, 1)),
    defaultKubectl(),
  ];
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

export interface Kubectl {
  readonly path: string;
  /** Returns stdout, and rejects if the command fails. */
  (...args: readonly string[]): Promise<string>;
  /** Returns the exit code and the output, even if the command fails. */
  result(args: readonly string[], input?: string): Promise<CommandResult>;
  /** Applies a manifest's text, and rejects if that fails. */
  applyText(manifest: string): Promise<string>;
  json(...args: readonly string[]): Promise<KubeJson>;
  background(...args: readonly string[]): ReturnType<typeof runInBackground>;
}

/** A Kubernetes object or list as JSON. Tests read it by path, with clear errors if something is missing. */
export interface KubeJson {
  readonly value: unknown;
  /**
   * Reads a value by its path, such as `status.phase` or `items.0.metadata.name`;
   * undefined if it does not exist.
   */
  at(path: string): unknown;
  items(): KubeJson[];
}

export function kubeJson(value: unknown): KubeJson {
  const at = (path: string): unknown =>
    path.split('.').reduce<unknown>((parent, key) => {
      if (typeof parent !== 'object' || parent === null) return undefined;
      return propertiesOf(parent)[key];
    }, value);
  return {
    value,
    at,
    items: () => {
      const items = at('items');
      if (!Array.isArray(items)) throw new Error(`not a list: ${JSON.stringify(value).slice(0, 200)}`);
      return items.map(kubeJson);
    },
  };
}

/** Runs a kubectl with its own kubeconfig and discovery cache. */
export function createKubectl(
  path: string,
  options: { kubeconfig: string; cacheDirectory: string },
): Kubectl {
  const withCache = (args: readonly string[]) => ['--cache-dir', options.cacheDirectory, ...args];
  const env = { KUBECONFIG: options.kubeconfig };
  const runKubectl = (...args: readonly string[]) => mustRun(path, withCache(args), { env });
  return Object.assign(runKubectl, {
    path,
    result: (args: readonly string[], input?: string) =>
      run(path, withCache(args), input === undefined ? { env } : { env, input }),
    applyText: (input: string) => mustRun(path, withCache(['apply', '-f', '-']), { env, input }),
    json: async (...args: readonly string[]) => kubeJson(JSON.parse(await runKubectl(...args, '-o', 'json'))),
    background: (...args: readonly string[]) => runInBackground(path, withCache(args), { env }),
  });
}
