// @ts-check
// Selects the tests for `npm test -- --changed`, and finds the tests and steps of CI that it leaves out.
import { spawnSync } from 'node:child_process';
import { bundlesPseudoPath, workspaceOf } from './file-graph.mjs';

/** A change to one of these files can break any test. */
const globalFilePattern =
  /^(package(-lock)?\.json|tsconfig(\.base)?\.json|scripts\/(test-runner|prepare).*)$/;

/**
 * The entry files of the CI steps in .ci/run. The test steps, and steps that run on every change, are not
 * listed.
 */
const stepEntries = {
  'sim-store': /^sim\/src\/(?!kubernetes\/|main\.ts|index\.ts)[\w-]+\.ts$/,
  'sim-cluster': /^sim\/src\/main\.ts$/,
  'sim-search': /^sim\/src\/search\/command\.ts$/,
  compare: /^testing\/compare\/src\/main\.ts$/,
  namespaces: /^\.ci\/test-namespaces$|\/runtime-suite\/namespace|^testing\/e2e\/test\/images\.test\.ts$/,
  systems: /^testing\/e2e\/systems\//,
  containers:
    /^(testing\/e2e\/containers\/|scripts\/build\/reload\/|Dockerfile$|\.dockerignore$|docker-compose|kubelab$)/,
  swarm: /^(testing\/e2e\/swarm\/|Dockerfile$)/,
};

/** @type {(path: string) => boolean} */
export const isLong = (path) => /\.long\.test\.[jt]s$/.test(path);

/**
 * The workspaces in testing/ sort by their own names, so that the slow cluster tests do not start last.
 * @type {(graph: import('./file-graph.mjs').FileGraph) => string[]}
 */
export function testsOf(graph) {
  const sortKey = (/** @type {string} */ path) => path.replace(/^testing\/|\/.*/g, '');
  return [...graph.files]
    .filter((path) => path.startsWith(`${workspaceOf(path)}/test/`) && path.endsWith('.test.ts'))
    .sort((a, b) => sortKey(a).localeCompare(sortKey(b), 'en'));
}

/**
 * Returns the files that differ from `commit`, including new and deleted files. Throws if the commit is
 * unknown.
 * @type {(root: string, commit: string) => string[]}
 */
export function changedFiles(root, commit) {
  const runGit = (/** @type {string[]} */ ...args) => {
    const { status, stdout, stderr, error } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
    if (status !== 0)
      throw new Error(
        `git cannot list the changes since ${commit}: ${error?.message ?? stderr.split('\n')[0]}`,
      );
    return stdout.split('\0').filter(Boolean);
  };
  return [
    ...runGit('diff', '-z', '--name-only', '--no-renames', '--relative', '--end-of-options', commit, '--'),
    ...runGit('ls-files', '-z', '--others', '--exclude-standard'),
  ];
}

/**
 * Groups the tests that depend on `changedPaths`. The closely related, quick tests (`near`) run now. `long`
 * tests and whole-cluster tests (`clusters`) are left to the CI `steps`, because they take minutes and nearly
 * every change to a service or package affects them.
 * @param {import('./file-graph.mjs').FileGraph} graph
 * @param {readonly string[]} changedPaths
 * @returns {{ near: string[], clusters: string[], long: string[], steps: string[] }}
 */
export function testsForChange(graph, changedPaths) {
  const paths = changedPaths.flatMap((path) => affectedPaths(graph, path));
  const affectedFiles = graph.usersOf(paths);
  const isPackageOrService = (/** @type {string} */ path) => /^(packages|services)\//.test(path);
  const affectedByTopLevelWorkspaces = graph.usersOf(paths.filter((path) => !isPackageOrService(path)));
  // Tests that use the bundled programs or the simulated control plane count as whole-cluster tests.
  const clusterDependents = graph.usersOf([bundlesPseudoPath, 'sim/src/kubernetes/control-plane.ts']);
  const changedWorkspaces = new Set(paths.map(workspaceOf));
  const shouldRunNow = (/** @type {string} */ test) =>
    !clusterDependents.has(test) ||
    changedWorkspaces.has(workspaceOf(test)) ||
    (affectedByTopLevelWorkspaces.has(test) &&
      !(test.startsWith('testing/e2e/') && affectedByTopLevelWorkspaces.has(bundlesPseudoPath)));
  const tests = testsOf(graph).filter((test) => affectedFiles.has(test));
  const long = tests.filter(isLong);
  const near = tests.filter((test) => !isLong(test) && shouldRunNow(test));
  const clusters = tests.filter((test) => !isLong(test) && !shouldRunNow(test));
  const steps = Object.entries(stepEntries)
    .filter(([, entryPattern]) => [...affectedFiles].some((path) => entryPattern.test(path)))
    .map(([name]) => name);
  if (long.length > 0) steps.unshift('long');
  if (clusters.length > 0) steps.unshift('test');
  return { near, clusters, long, steps: ['check', ...steps] };
}

/**
 * A changed configuration file, or a data file that no code refers to, counts as a change to every file that
 * it may affect.
 * @type {(graph: import('./file-graph.mjs').FileGraph, path: string) => string[]}
 */
function affectedPaths(graph, path) {
  if (globalFilePattern.test(path)) return [...graph.files];
  if (/\.(tsx?|md|mjs)$/.test(path)) return [path];
  const isReferenced = [...graph.usersOf([path])].some((dependent) => dependent.endsWith('.ts'));
  if (isReferenced && !/\/(package|tsconfig)\.json$/.test(path)) return [path];
  return [
    path,
    ...[...graph.files].filter((file) => workspaceOf(file) === workspaceOf(path) && file.endsWith('.ts')),
  ];
}
