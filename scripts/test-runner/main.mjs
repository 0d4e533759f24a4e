// @ts-check
// The entry point of `npm test`: installs and compiles what is needed, then runs the tap tests. `npm run
// test:long` runs the files named *.long.test.ts.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { compile, root } from '../prepare.mjs';
import { changedFiles, isLong, testsForChange, testsOf } from './changed-tests.mjs';
import { fetchEtcd, pathWithEtcd } from './fetch-etcd.mjs';
import { bundlesPseudoPath, compiledPathOf, FileGraph, workspaceOf } from './file-graph.mjs';
import { withOwnNetworks } from './own-network.mjs';
import { unsupportedPlatformMessage } from './platform.mjs';
import { isRedundant } from './redundant-tests.mjs';
import { mayRepeat } from './repeats.mjs';
import { runTests, testEnvironment } from './run-tests.mjs';
import { isSlow } from './slow-tests.mjs';

const usage = `usage: npm test [-- [FLAG...] [WORD...]]
       npm test -- --changed [COMMIT]

Runs all tests but the slow and the long ones, or those whose path has one of the words.
  --changed   the tests that the changes since the last commit, or since COMMIT, can reach. It names the
              tests of whole clusters, the long tests and the steps of CI that it leaves out
  --slow      the slow tests instead: further clusters, other clients, containers. Words select them too
  --long      the long tests (*.long.test.ts) instead: browser, faults, older kubectls. A word with ".long"
              selects them too
  --time=T    with --long, only the tests that run in "virtual" time, or only those in "real" time
  --list      print the files, and run nothing
  --isolate   run each file in its own process, with an unmodified tap; slower
  --jobs=N    processes at a time; by default one for each CPU, if there are 2 GiB of memory for each
  --again=N   if up to N files fail, run those that failed under CPU pressure once more, alone, and name
              those that pass then as flaky. Safety checks are never repeated

  npm test -- --changed main            after some commits on a branch
  npm test -- services/scheduler wire   one service, and the files with "wire" in their path`;

/**
 * Tests that keep one thread busy for minutes. They are scheduled together, because tests that start whole
 * clusters would starve them of CPU.
 */
const simulationTests =
  /^testing\/e2e\/test\/(course|exercise-rules|first-steps|labs-in-tab|tab)\.long|^tab\/.*\.long/;
/**
 * Tests that run in virtual time depend on no real timer, so CI runs them with the lowest priority. They must
 * not set tap timeouts. Two tests are excluded: dashboard-server paces its simulation in real time, and only
 * `.ci/run --all` runs sim's cluster test.
 */
const virtualTimeTests =
  /^(testing\/e2e\/test\/course|(tab|sim|services\/history)\/test\/(?!dashboard-server|cluster).*)\.long/;
/** These tests spend half of their time waiting for servers and timers, so others run beside them. */
const waitingTests =
  /^(testing\/e2e|services\/(apiserver|kubelet)|packages\/component)\/(?!.*\/runtime-suite\/)/;
/** Tests that start one node per fault. Two CPUs are not enough for such a cluster and a second test. */
const largeClusterTests = /\/fault-contract(-kernel)?\.long/;
const isBriefRun = process.env.KUBELAB_BRIEF === '1';
/** Enough memory for a job that runs two clusters, or a cluster and a browser. */
const memoryPerJobBytes = 2 * 1024 ** 3;

const { values, positionals: pathFilters } = parseArgsOrExit();
const advice = unsupportedPlatformMessage(process.platform, pathFilters.length > 0 || values.changed);
if (advice !== undefined && !values.list) fail(advice, 1);
const changedPaths = values.changed ? changesSince(pathFilters[0] ?? 'HEAD') : undefined;
const graph = new FileGraph(root, changedPaths);
const { tests: candidates, notes } =
  changedPaths === undefined ? selectByPath() : selectByChange(changedPaths);
const tests = candidates.filter(
  (test) => values.time === undefined || virtualTimeTests.test(test) === (values.time === 'virtual'),
);
if (values.list) for (const test of tests) console.log(test);
const failedFiles = values.list ? [] : await buildAndRun(tests);
for (const note of notes) console.log(`# ${note}`);
process.exit(failedFiles.length === 0 ? 0 : 1);

/** @type {(tests: string[]) => Promise<string[]>} */
async function buildAndRun(tests) {
  compile();
  if (tests.length === 0) return [];
  const bundleDependents = graph.usersOf([bundlesPseudoPath]);
  const testsNeedingBundles = new Set(tests.filter((test) => bundleDependents.has(test)).map(compiledPathOf));
  const bundleBuild = testsNeedingBundles.size > 0 ? buildBundles() : undefined;
  const orderedTests = new Set([...tests.filter((test) => simulationTests.test(test)), ...tests]);
  const etcdUsers = graph.usersOf(['packages/store/test/etcd-process.ts', 'testing/e2e/src/etcd.ts']);
  if (tests.some((test) => etcdUsers.has(test))) fetchEtcd();
  return runTests([...orderedTests].map(compiledPathOf), {
    jobs: Number(values.jobs),
    again: Number(values.again),
    mayRepeat,
    isolate: values.isolate,
    limitSeconds: values.time === 'virtual' ? 4_800 : 480,
    isMostlyIdle: (file) => waitingTests.test(file) && !isLong(file),
    isExclusive: (file) => !isBriefRun && largeClusterTests.test(file),
    groupOf: sharedProcessKey,
    setUpOf: (file) => (testsNeedingBundles.has(file) ? bundleBuild : undefined),
    ...withOwnNetworks({ ...testEnvironment(), PATH: pathWithEtcd }),
  });
}

/** Runs the bundlers in parallel with the unit tests. Resolves to whether they succeeded. */
async function buildBundles() {
  const child = spawn(process.execPath, [join(root, 'scripts/build.mjs')], { stdio: ['ignore', 2, 2] });
  const [code] = await once(child, 'exit');
  return code === 0;
}

/** @type {() => { tests: string[], notes: string[] }} */
function selectByPath() {
  const allTests = testsOf(graph);
  const matchesLongFlag = (/** @type {string} */ test) => isLong(test) === values.long;
  const isSkipped = (/** @type {string} */ test) => isBriefRun && isRedundant(test);
  if (pathFilters.length === 0) {
    const tests = allTests.filter((test) => matchesLongFlag(test) && !isSkipped(test));
    const selectedTests = tests.filter((test) => isSlow(test) === values.slow);
    const slowCount = values.slow ? 0 : tests.length - selectedTests.length;
    const notes = slowCount === 0 ? [] : [`${slowCount} slow files did not run: npm test -- --slow`];
    return { tests: selectedTests, notes };
  }
  const selectedTests = pathFilters.flatMap((word) => {
    const matchingTests = allTests.filter(
      (test) => test.includes(word) || compiledPathOf(test).includes(word),
    );
    const runnableTests = word.includes('.long') ? matchingTests : matchingTests.filter(matchesLongFlag);
    if (runnableTests.length > 0) return runnableTests;
    const advice = matchingTests.length === 0 ? '' : `; some do ${values.long ? 'without' : 'with'} --long`;
    return fail(`no test matches ${word}${advice}`, 1);
  });
  return { tests: [...new Set(selectedTests)], notes: [] };
}

/** @type {(changed: string[]) => { tests: string[], notes: string[] }} */
function selectByChange(changedPaths) {
  if (changedPaths.length === 0)
    return { tests: [], notes: [`nothing has changed since ${pathFilters[0] ?? 'HEAD'}`] };
  // `near` lists the closely related tests, `clusters` the whole-cluster tests, and `steps` the affected CI
  // steps.
  const { near, clusters, long, steps } = testsForChange(graph, changedPaths);
  const [tests, skippedShortTests, skippedLongTests] = values.long
    ? [long, [...near, ...clusters], []]
    : [near, clusters, long];
  const notes = [
    ...(tests.length === 0 ? ['no test was selected'] : []),
    'not run, though the change can reach them:',
    ...namesByWorkspace(skippedShortTests).map((names) => `  tests in ${names}`),
    ...namesByWorkspace(skippedLongTests).map((names) => `  long tests in ${names}`),
    `  .ci/run ${steps.join(' ')}`,
  ];
  return { tests, notes };
}

/** @type {(tests: string[]) => string[]} */
function namesByWorkspace(tests) {
  return [...new Set(tests.map(workspaceOf))].map((workspace) => {
    const workspaceTests = tests.filter((test) => workspaceOf(test) === workspace);
    return `${workspace}: ${workspaceTests.map((test) => basename(test).replace(/(\.long)?\.test\.ts$/, '')).join(' ')}`;
  });
}

/** @type {(commit: string) => string[]} */
function changesSince(commit) {
  try {
    return changedFiles(root, commit);
  } catch (error) {
    return fail(messageOf(error), 2);
  }
}

/** @type {(message: string, code: number) => never} */
function fail(message, code) {
  console.error(message);
  process.exit(code);
}

/** @param {unknown} error */
function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

function parseArgsOrExit() {
  const jobs = Math.max(1, Math.min(availableParallelism(), Math.round(totalmem() / memoryPerJobBytes)));
  const booleanOption = /** @type {const} */ ({ type: 'boolean', default: false });
  const options = /** @type {const} */ ({
    jobs: { type: 'string', default: String(jobs) },
    again: { type: 'string', default: '0' },
    time: { type: 'string' },
    changed: booleanOption,
    slow: booleanOption,
    long: booleanOption,
    list: booleanOption,
    isolate: booleanOption,
    help: booleanOption,
  });
  const args = process.argv.slice(2).flatMap((word) => /^(--changed)=(.*)/.exec(word)?.slice(1) ?? word);
  try {
    const { values, positionals } = parseArgs({ args, allowPositionals: true, options });
    if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error('--jobs takes a number from 1');
    if (!/^\d+$/.test(values.again)) throw new Error('--again takes a number');
    if (values.time !== undefined && !(values.long && ['real', 'virtual'].includes(values.time)))
      throw new Error('--time takes real or virtual, and needs --long');
    if (values.changed && positionals.length > 1) throw new Error('--changed takes one commit, and no words');
    if (values.slow && (values.long || values.changed || positionals.length > 0))
      throw new Error('--slow takes no words, and cannot be combined with --long or --changed');
    if (!values.help) return { values, positionals };
    console.log(usage);
    process.exit(0);
  } catch (error) {
    return fail(`${messageOf(error)}\n\n${usage}`, 2);
  }
}

/**
 * The tests of a package or service share a process, except for the kubelet's runtime suite and long tests
 * in real time. A file gets its own process if it has a comment like this:
 *     // Own process: it measures memory.
 * @param {string} file
 */
function sharedProcessKey(file) {
  const [, workspace, path = ''] =
    /^((?:packages|services)\/[^/]+|kubectl|library|supervisor|failover|cli|sim|tab)\/dist\/test\/(.+)\.js$/.exec(
      file,
    ) ?? [];
  if (workspace === undefined || path.startsWith('runtime-suite/')) return undefined;
  const test = `${workspace}/test/${path}.ts`;
  if (isLong(test) && !virtualTimeTests.test(test)) return undefined;
  const source = readFileSync(join(root, test), 'utf8');
  return /^\/\/ Own process: /m.test(source) ? undefined : workspace;
}
