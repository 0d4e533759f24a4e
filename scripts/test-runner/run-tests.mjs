// @ts-check
// Schedules compiled test files on several processes.
import { ProcessTree } from './process-tree.mjs';
import { printResult, printSummary, skipReasonsOf } from './report.mjs';
import { runFile, runGroup } from './test-process.mjs';

/** @import { FileResult, RunOptions } from './contract.js' */

/** Returns this process's environment, changed so that the thousands of commands in tests start cheaply. */
export function testEnvironment() {
  // Each start of Node.js would read these certificates, for 60 ms or more. Only npm needs them
  // (testing/e2e/src/npm.ts).
  const { NODE_EXTRA_CA_CERTS, ...inheritedEnv } = process.env;
  const npmEnv = NODE_EXTRA_CA_CERTS === undefined ? {} : { KUBELAB_NPM_CA_CERTS: NODE_EXTRA_CA_CERTS };
  // With fewer garbage collections, kubectl, etcdctl and docker need less CPU time.
  // Tests must not fill the image cache of the user who runs them.
  return { GOGC: '400', ...inheritedEnv, ...npmEnv, KUBELAB_IMAGE_CACHE: 'off' };
}

/**
 * Runs `files` and prints their results. The output of a single file is streamed. After SIGINT, SIGTERM or
 * SIGHUP, stops all child processes and exits. Returns the files that failed.
 * @type {(files: string[], options: RunOptions) => Promise<string[]>}
 */
export async function runTests(files, options) {
  const { again: repeatedFilesMax = 0, mayRepeat = () => false } = options;
  const startedAtMs = performance.now();
  console.log(`TAP version 14\n1..${files.length}`);
  /** @type {FileResult[]} */
  const results = [];
  const processTree = new ProcessTree();
  /** @type {(groups: string[][], isRepeatable: typeof mayRepeat) => Promise<FileResult[]>} */
  const runAndListFailures = async (groups, isRepeatable) => {
    const firstResultIndex = results.length;
    await runGroups(groups, { ...options, tree: processTree, live: files.length === 1 }, (rawResult) => {
      if (processTree.isInterrupted) return;
      const result = applySkipPolicy(rawResult, options.env);
      results.push(result);
      printResult(result, results.length, !result.ok && isRepeatable(result));
    });
    // ProcessTree exits the runner when the last child has stopped.
    if (processTree.isInterrupted) await new Promise(() => {});
    return results.slice(firstResultIndex).filter(({ ok }) => !ok);
  };
  const isRepeatable = repeatedFilesMax > 0 ? mayRepeat : () => false;
  const failures = await runAndListFailures(groupFiles(files, options), isRepeatable);
  const failedFiles = new Set(failures.map(({ file }) => file));
  for (const { file, pressure = 0 } of failures.filter(isRepeatable)) {
    if (failures.length > repeatedFilesMax) {
      console.log(`not ok - ${file}, see above: too many files failed to repeat them`);
    } else if ((await runAndListFailures([[file]], () => false)).length === 0) {
      const percent = Math.round(pressure * 100);
      console.log(`# FLAKY: ${file} failed under a CPU pressure of ${percent}%, and then passed alone`);
      failedFiles.delete(file);
    }
  }
  processTree.close();
  printSummary(results, performance.now() - startedAtMs);
  if (failedFiles.size > 0)
    console.log(`# To rerun the failed files: npm test -- ${[...failedFiles].join(' ')}`);
  return [...failedFiles];
}

/**
 * @param {string[][]} groups
 * @param {RunOptions & { tree: ProcessTree, live: boolean }} options
 * @param {(result: FileResult) => void} onResult
 */
async function runGroups(groups, options, onResult) {
  const {
    jobs,
    tree,
    isMostlyIdle = () => false,
    isExclusive = () => false,
    setUpOf = () => undefined,
  } = options;
  const drain = async (/** @type {string[][]} */ queue) => {
    for (let group = queue.shift(); group?.[0] !== undefined; group = queue.shift()) {
      const setupResults = await Promise.all(group.map(setUpOf));
      if (tree.isInterrupted) return;
      if (setupResults.includes(false)) {
        for (const file of group) onResult(setupFailure(file));
      } else if (group.length === 1) {
        onResult(await runFile(group[0], options));
      } else {
        const remainingFiles = await runGroup(group, options, onResult);
        if (remainingFiles.length > 0) queue.unshift(remainingFiles);
      }
    }
  };
  const parallelGroups = groups.filter((group) => !group.some(isExclusive));
  const mostlyIdleGroups = parallelGroups.filter((group) => group.some(isMostlyIdle));
  const cpuBoundGroups = parallelGroups.filter((group) => !group.some(isMostlyIdle));
  await Promise.all([
    ...Array.from({ length: jobs }, () => drain(mostlyIdleGroups)),
    ...Array.from({ length: jobs }, async (_, worker) => {
      await drain(cpuBoundGroups);
      if (worker === 0 && jobs > 1) await drain(mostlyIdleGroups);
    }),
  ]);
  await drain(groups.filter((group) => group.some(isExclusive)));
}

/** @type {(file: string) => FileResult} */
function setupFailure(file) {
  const output = 'not ok - the programs could not be built';
  return { file, ok: false, output, tookMs: 0, cpuSeconds: 0, passed: 0, failed: 1 };
}

/**
 * With KUBELAB_NO_SKIPS=1, a skipped test fails its file, unless its reason equals KUBELAB_ALLOWED_SKIP.
 * @type {(result: FileResult, env: NodeJS.ProcessEnv) => FileResult}
 */
function applySkipPolicy(result, env) {
  const reasons = skipReasonsOf(result).filter((reason) => reason !== env.KUBELAB_ALLOWED_SKIP);
  if (env.KUBELAB_NO_SKIPS !== '1' || reasons.length === 0) return result;
  const failures = reasons.map((reason) => `    not ok - no test may be skipped here: ${reason}`);
  return { ...result, ok: false, output: [result.output, ...failures].join('\n') };
}

/**
 * Splits groups that exceed one job's share of the files. The largest groups come first, because a long group
 * at the end would run alone.
 * @type {(files: string[], options: RunOptions) => string[][]}
 */
function groupFiles(files, { groupOf, setUpOf = () => undefined, isolate, jobs }) {
  /** @type {Map<string, string[]>} */
  const groups = new Map();
  for (const file of files) {
    const key = isolate ? file : (groupOf?.(file) ?? file);
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  const splitGroups = [...groups.values()].flatMap((group) => {
    const partCount = Math.ceil(group.length / Math.ceil(files.length / jobs));
    return Array.from({ length: partCount }, (_, part) =>
      group.filter((_, index) => index % partCount === part),
    );
  });
  splitGroups.sort((a, b) => b.length - a.length);
  // The first jobs start immediately, with groups that need no setup.
  const initialGroups = splitGroups.filter((group) => !group.some(setUpOf)).slice(0, jobs);
  return [...new Set([...initialGroups, ...splitGroups])];
}
