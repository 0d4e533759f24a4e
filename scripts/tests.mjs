// Runs compiled tap tests, several processes at a time, and reports their results and times.
import { watchDaemons } from './processor-time.mjs';
import { runFile, runGroup } from './test-process.mjs';

/** Files in the list of those that took the most processor time. */
const shownMax = 15;
/** TAP lines that report no failure. */
const fine = /^\s*(ok \d+|1\.\.\d+|# Subtest|# time=|TAP version|$)/;

/** Returns this process's environment, changed so that the thousands of commands in tests start cheaply. */
export function testEnvironment() {
  // Each start of Node.js would read these certificates, for 60 ms or more. Only npm needs them (e2e/src/npm.ts).
  const { NODE_EXTRA_CA_CERTS, ...rest } = process.env;
  const forNpm = NODE_EXTRA_CA_CERTS === undefined ? {} : { KUBELAB_NPM_CA_CERTS: NODE_EXTRA_CA_CERTS };
  // With fewer garbage collections, kubectl, etcdctl and docker need less processor time.
  return { GOGC: '400', ...rest, ...forNpm };
}

/**
 * Runs `files`, prints a TAP line and any failures for each, and then a summary. The output of a single file
 * is streamed. Returns the files that failed. With KUBELAB_NO_SKIPS=1, a file with a skipped test fails.
 * - `waitsMuch` selects files that mostly wait. `jobs` of them run in parallel with `jobs` others.
 * - `groupOf`: files with the same group share a process. Files without a group get their own.
 * - `setUpOf` may return a promise that a file waits for. The file fails if it resolves to false.
 * - `again`: up to this many failed files are rerun alone, because a busy machine can cause timeouts.
 */
export async function runTests(files, options) {
  const { jobs, limitSeconds, env = process.env, again = 0 } = options;
  const { waitsMuch = () => false, groupOf = () => undefined, setUpOf = () => undefined } = options;
  const startedMs = performance.now();
  console.log(`TAP version 14\n1..${files.length}`);
  const [results, daemons] = [[], watchDaemons()];
  const how = { limitSeconds, env, live: files.length === 1, daemons };
  const runAll = async (groups, last) => {
    const broken = [];
    const onResult = (ended) => {
      const result = withSkips(ended, env.KUBELAB_NO_SKIPS === '1');
      printResult(result, results.push(result), last);
      if (!result.ok) broken.push(result.file);
    };
    const work = async (queue) => {
      for (let group = queue.shift(); group !== undefined; group = queue.shift())
        if ((await Promise.all(group.map(setUpOf))).includes(false)) group.map(notSetUp).forEach(onResult);
        else if (group.length === 1) onResult(await runFile(group[0], how));
        else {
          const rest = await runGroup(group, { ...how, onResult });
          if (rest.length > 0) queue.unshift(rest);
        }
    };
    const slow = groups.filter(([file]) => waitsMuch(file));
    const others = groups.filter(([file]) => !waitsMuch(file));
    await Promise.all([
      ...Array.from({ length: jobs }, () => work(slow)),
      ...Array.from({ length: jobs }, async (_, worker) => {
        await work(others);
        // When the CPU-bound files are done, this worker takes files that mostly wait.
        if (worker === 0 && jobs > 1) await work(slow);
      }),
    ]);
    return broken;
  };
  const groups = grouped(files, groupOf, jobs);
  // The first jobs begin at once, with groups that need no set-up.
  const first = groups.filter((group) => !group.some(setUpOf)).slice(0, jobs);
  let broken = await runAll([...new Set([...first, ...groups])], again === 0);
  if (broken.length > again && again > 0)
    for (const file of broken) console.log(`not ok - ${file}, see above: too many failed to run them again`);
  else if (again > 0 && broken.length > 0) {
    console.log(`# once more, alone: ${broken.join(' ')}`);
    const failedOnce = broken;
    broken = [];
    for (const file of failedOnce) broken.push(...(await runAll([[file]], true)));
    for (const file of failedOnce.filter((name) => !broken.includes(name)))
      console.log(`# FLAKY: ${file} failed, and passed alone: the test or the code needs mending`);
  }
  daemons.stop();
  printSlowest(results);
  const skips = results.flatMap(({ file, skips }) =>
    skips.map((reason) => `# skipped in ${file}: ${reason}`),
  );
  for (const line of new Set(skips)) console.log(line);
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
  const sum = (what) => results.reduce((total, result) => total + result[what], 0);
  const counts = `${sum('passed')} assertions passed, ${sum('failed')} failed, ${skips.length} skipped`;
  console.log(`# ${files.length} files in ${minutes} min: ${counts}`);
  if (broken.length > 0) console.log(`# again: npm test -- ${broken.join(' ')}`);
  return broken;
}

function notSetUp(file) {
  const output = 'not ok - the programs could not be built';
  return { file, ok: false, output, tookMs: 0, cpuSeconds: 0, passed: 0, failed: 1 };
}

/** Adds the reasons of the file's skipped tests to its result. */
function withSkips(result, areFailures) {
  const lines = result.output.matchAll(/^\s*ok \d+ - (.*) # SKIP ?(.*)$/gm);
  const skips = [...lines].map(([, name, reason]) => (reason === '' ? name : reason));
  if (!areFailures || skips.length === 0) return { ...result, skips };
  const failures = skips.map((reason) => `    not ok - no test may be skipped here: ${reason}`);
  return { ...result, skips, ok: false, output: [result.output, ...failures].join('\n') };
}

/** A failure that is not the `last` try is printed as a comment. */
function printResult(result, number, last) {
  const { file, ok, passed, skips, output } = result;
  const skipped = skips.length === 0 ? '' : `, ${skips.length} skipped`;
  const summary = `${number} - ${file} # ${timesOf(result)}, ${passed} passed${skipped}`;
  if (ok && passed === 0 && skips.length > 0) return console.log(`ok ${number} - ${file} # SKIP ${skips[0]}`);
  if (ok) return console.log(`ok ${summary}`);
  const wrong = output.split('\n').filter((line) => !fine.test(line));
  console.log([...wrong, `not ok ${summary}`].map((line) => (last ? line : `# ${line}`)).join('\n'));
}

/**
 * A group with more than one job's share of the files is divided. The largest groups come first: a long one at
 * the end would run alone.
 */
function grouped(files, groupOf, jobs) {
  const groups = new Map();
  for (const file of files) {
    const key = groupOf(file) ?? file;
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  const divided = [...groups.values()].flatMap((group) => {
    const parts = Math.ceil(group.length / Math.ceil(files.length / jobs));
    return Array.from({ length: parts }, (_, part) => group.filter((_, at) => at % parts === part));
  });
  return divided.sort((a, b) => b.length - a.length);
}

/** Formats wall time and processor time. */
const timesOf = ({ tookMs, cpuSeconds }) => `${(tookMs / 1000).toFixed(1)} s, CPU ${cpuSeconds.toFixed(1)} s`;

/** Shows where the time of a run went. */
function printSlowest(results) {
  if (results.length === 1) return;
  const cpuSeconds = results.reduce((sum, result) => sum + result.cpuSeconds, 0);
  console.log(`# most processor time, of ${cpuSeconds.toFixed(0)} s in all:`);
  const most = results.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, shownMax);
  for (const result of most) console.log(`#   ${result.file}: ${timesOf(result)}`);
}
