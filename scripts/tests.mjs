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
 * is streamed. Returns the files that failed.
 * - `waitsMuch` selects files that mostly wait. `waitingJobs` of them run in parallel with `jobs` others.
 * - `groupOf`: files with the same group share a process. Files without a group get their own.
 * - `again`: up to this many failed files are rerun alone, because a busy machine can cause timeouts.
 */
export async function runTests(files, options) {
  const { jobs, limitSeconds, env = process.env, again = 0 } = options;
  const { waitsMuch = () => false, waitingJobs = 2, groupOf = () => undefined } = options;
  const startedMs = performance.now();
  console.log(`TAP version 14\n1..${files.length}`);
  const [results, daemons] = [[], watchDaemons()];
  const how = { limitSeconds, env, live: files.length === 1, daemons };
  const printResult = (result, last) => {
    results.push(result);
    const summary = `${results.length} - ${result.file} # ${timesOf(result)}, ${result.passed} passed`;
    if (result.ok) return console.log(`ok ${summary}`);
    const wrong = result.output.split('\n').filter((line) => !fine.test(line));
    console.log([...wrong, `not ok ${summary}`].map((line) => (last ? line : `# ${line}`)).join('\n'));
  };
  const runAll = async (groups, workers, last) => {
    const broken = [];
    const onResult = (result) => {
      printResult(result, last);
      if (!result.ok) broken.push(result.file);
    };
    const work = async (queue) => {
      for (let group = queue.shift(); group !== undefined; group = queue.shift())
        if (group.length === 1) onResult(await runFile(group[0], how));
        else {
          const rest = await runGroup(group, { ...how, onResult });
          if (rest.length > 0) queue.unshift(rest);
        }
    };
    const slow = groups.filter(([file]) => waitsMuch(file));
    const others = groups.filter(([file]) => !waitsMuch(file));
    await Promise.all([
      ...Array.from({ length: Math.min(workers, waitingJobs) }, () => work(slow)),
      ...Array.from({ length: workers }, async (_, worker) => {
        await work(others);
        // When the CPU-bound files are done, this worker takes files that mostly wait.
        if (worker === 0 && waitingJobs > 1) await work(slow);
      }),
    ]);
    return broken;
  };
  let broken = await runAll(grouped(files, groupOf), jobs, again === 0);
  if (broken.length > again && again > 0)
    for (const file of broken) console.log(`not ok - ${file}, see above: too many failed to run them again`);
  else if (again > 0 && broken.length > 0) {
    console.log(`# once more, alone: ${broken.join(' ')}`);
    const first = broken;
    broken = [];
    for (const file of first) broken.push(...(await runAll([[file]], 1, true)));
    for (const file of first.filter((name) => !broken.includes(name)))
      console.log(`# FLAKY: ${file} failed, and passed alone: the test or the code needs mending`);
  }
  daemons.stop();
  printSlowest(results);
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
  const sum = (what) => results.reduce((total, result) => total + result[what], 0);
  console.log(
    `# ${files.length} files in ${minutes} min: ${sum('passed')} assertions passed, ${sum('failed')} failed`,
  );
  if (broken.length > 0) console.log(`# again: npm test -- ${broken.join(' ')}`);
  return broken;
}

/** The largest groups come first: a long one at the end would run alone. */
function grouped(files, groupOf) {
  const groups = new Map();
  for (const file of files) {
    const key = groupOf(file) ?? file;
    groups.set(key, [...(groups.get(key) ?? []), file]);
  }
  return [...groups.values()].sort((a, b) => b.length - a.length);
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
