// @ts-check
// Finds the files that each source file uses when it runs: those that it imports, and those that it names in
// a string, such as a program that it starts or a folder of samples. All paths are relative to the repository
// root.
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const { dirname, join } = posix;

/**
 * Stands for the output of the bundlers: the programs, the dashboard and the web worker of the in-browser
 * cluster.
 */
export const bundlesPseudoPath = '(bundles)';
const bundledEntryPattern = /^(packages|services|cli|tab)\/.*src\/.*main\.tsx?$|^library\/src\/index\.ts$/;
const bundledDataPattern =
  /^(examples|images|deploy|docs\/course|services\/dashboard\/page)\/|^scripts\/build(\/|\.mjs$)/;

const isCode = (/** @type {string} */ path) => /\.(c?ts|tsx|mjs)$/.test(path);
const isTestCode = (/** @type {string} */ path) => /^testing\/e2e\/|\/test\//.test(path);

/** @type {(path: string) => string} */
export const workspaceOf = (path) =>
  /^((packages|services|testing|examples)\/)?[^/]+/.exec(path)?.[0] ?? path;

/** @type {(source: string) => string} */
export function compiledPathOf(source) {
  const workspace = workspaceOf(source);
  return `${workspace}/dist${source.slice(workspace.length).replace(/\.ts$/, '.js')}`;
}

export class FileGraph {
  /** @type {Set<string>} */
  files;
  /** @type {Map<string, string[]>} From a file or folder to the files that use it. */
  #dependentsByPath = new Map();

  /**
   * @param {string} root
   * @param {readonly string[]} [deletedFiles] Deleted files that other files may still refer to.
   */
  constructor(root, deletedFiles = []) {
    this.files = new Set(filesBelow(root, ''));
    const read = (/** @type {string} */ path) => readFileSync(join(root, path), 'utf8');
    const packageExports = exportedFiles([...this.files], read);
    const knownFiles = new Set([...this.files, ...deletedFiles]);
    for (const file of this.files) {
      if (bundledEntryPattern.test(file) || bundledDataPattern.test(file))
        this.#addDependency(file, bundlesPseudoPath);
      if (!isCode(file)) continue;
      const text = read(file);
      for (const path of [...importedPaths(file, text, packageExports), ...pathsInStrings(file, text)])
        this.#addDependency(candidateSources(path).find((source) => knownFiles.has(source)) ?? path, file);
    }
  }

  /**
   * Returns `paths` and all files that use one of them, also indirectly.
   * @type {(paths: readonly string[]) => Set<string>}
   */
  usersOf(paths) {
    // Code uses these folders only as a prefix of other paths, so it does not depend on all their contents.
    const isBaseFolder = (/** @type {string} */ folder) =>
      ['packages', 'services', 'testing'].includes(folder) || this.files.has(`${folder}/package.json`);
    const dependents = new Set([
      ...paths,
      ...paths.flatMap(ancestorFolders).filter((folder) => !isBaseFolder(folder)),
    ]);
    for (const path of dependents)
      for (const dependent of this.#dependentsByPath.get(path) ?? []) dependents.add(dependent);
    return dependents;
  }

  /** @type {(used: string, user: string) => void} */
  #addDependency(dependency, dependent) {
    if (!this.#dependentsByPath.has(dependency)) this.#dependentsByPath.set(dependency, []);
    this.#dependentsByPath.get(dependency)?.push(dependent);
  }
}

/** @type {(root: string, folder: string) => string[]} */
function filesBelow(root, folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((file) => {
    if (/^(\.|dist$|node_modules$)/.test(file.name)) return [];
    const path = join(folder, file.name);
    if (file.isDirectory()) return filesBelow(root, path);
    return file.isFile() ? [path] : [];
  });
}

/**
 * Returns the ancestor folders of a data file, because code may refer to a whole folder. Returns none for
 * source files, which are referenced individually.
 * @type {(path: string) => string[]}
 */
function ancestorFolders(path) {
  if (/\.tsx?$/.test(path) && !path.startsWith('examples/')) return [];
  const segments = path.split('/');
  return segments.slice(1).map((_, at) => segments.slice(0, at + 1).join('/'));
}

/**
 * Maps names such as `@kubelab/client/https` to files.
 * @type {(files: string[], read: (path: string) => string) => Map<string, string>}
 */
function exportedFiles(files, read) {
  const packageExports = new Map();
  for (const file of files.filter((path) => path === `${workspaceOf(path)}/package.json`)) {
    const { name, exports = {} } = JSON.parse(read(file));
    for (const [subpath, target] of Object.entries(exports))
      packageExports.set(join(name, subpath), join(dirname(file), target.default ?? target));
  }
  return packageExports;
}

/** @type {(path: string) => string[]} */
function candidateSources(path) {
  const source = path.replace('/dist/', '/');
  return [path, source.replace(/js$/, 'ts'), source.replace(/js$/, 'tsx')];
}

/**
 * Imports of types are left out: the compiler checks those.
 * @type {(file: string, text: string, exported: Map<string, string>) => string[]}
 */
function importedPaths(file, text, packageExports) {
  const importPattern = /^(?:import|export) (?!type )[\w\s{},*$]*from '([^']+)'|\bimport[ (]\s*'([^']+)'/gm;
  return [...text.matchAll(importPattern)].flatMap(([, staticName = '', name = staticName]) => {
    if (name.startsWith('.')) return [join(dirname(file), name)];
    for (const [pattern, target] of packageExports) {
      if (pattern === name) return [target];
      if (pattern.endsWith('*') && name.startsWith(pattern.slice(0, -1)))
        return [target.replace('*', name.slice(pattern.length - 1))];
    }
    return [];
  });
}

/**
 * Finds the paths in a file's string literals. In production code, they are relative to the compiled module.
 * In tests, they may also be relative to the workspace or the repository root. A path that contains a
 * variable counts as the folder before the variable.
 * @type {(file: string, text: string) => string[]}
 */
function pathsInStrings(file, text) {
  const folder = dirname(file.endsWith('.ts') ? compiledPathOf(file) : file);
  const [pathPattern, baseFolders] = isTestCode(file)
    ? [/(?<!from )(?:['`]|\}\/| )([\w.-]*[./][\w./-]*)(?=['` $])/g, [folder, workspaceOf(file), '']]
    : [/new URL\(['`]([\w./-]+)/g, [folder]];
  const paths = [...text.matchAll(pathPattern)].flatMap(([, name = '']) =>
    baseFolders.map((base) => join(base, name).replace(/\/$/, '')),
  );
  const needsBundles =
    paths.some((path) => /^dist($|\/[\w-]+\.mjs$)/.test(path)) || /\/dist\/(site|worker)\b/.test(text);
  return needsBundles ? [...paths, bundlesPseudoPath] : paths;
}
