// The entry point of `npm run sim`, the deterministic simulator. A seed determines a whole run, including its
// schedule: the faults and clients that take part. A story is the timeline of a run or an incident, as text.
// A planted bug is inserted on purpose, to verify that the simulator detects it.

import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { messageOf } from '@kubelab/world/helpers';
import { runExplore } from './explore/command.js';
import { runIncidentsCommand, schedulesPerSeed } from './incidents/command.js';
import { runClusterCommand } from './kubernetes/command.js';
import { faultMinutesDefault } from './kubernetes/run.js';
import { controllerBugs, isControllerBug } from './planted/controller-bugs.js';
import { historyBugs, isHistoryBug } from './planted/history-bugs.js';
import { isStoreBug, type StoreBug, storeBugs } from './planted/store-bugs.js';
import { type RunResult, runSeed } from './run.js';
import { runSearchCommand } from './search/command.js';
import { runSeeds } from './seeds.adapter.js';
import { shrinkSchedule } from './shrink.js';

const nightlySeeds = 10_000;
/** Each planted bug must be caught within this many seeds, as docs/design/simulation.md promises. */
const plantedSeedsMax = 2_000;
/**
 * The default number of seeds for `--stories`, which checks incident reports against the results that clients
 * got.
 */
const incidentSeeds = 25;
const bugColumnWidth = 26;

const helpText = `Simulates the store under faults, in virtual time: Raft's safety, linearizability, watches, leases, convergence.

Usage: npm run sim -- [--seeds N [--from N] [--jobs N] | --nightly | --seed N | --planted BUG|all] [-o json]

  --seeds N      run N seeds (default 100), from --from (default 1) on
  --nightly      run ${nightlySeeds} seeds
  --seed N       run one seed; print its hash and, if it fails, the timeline of the shortest schedule that still fails
  --jobs N       processes (default: one per core)
  --logs         with --seed: print the members' logs
  --no-shrink    do not look for a shorter schedule
  --page FILE    with --seed: draw a counterexample (HTML)
  --record FILE  with --seed: write a recording (.gz: compressed) for the dashboard and kubelab trace replay
  --planted BUG  inject a deliberate bug, or each of them in turn (all), and stop at the first seed that detects it
  -o json        one JSON object per seed
  --cluster      simulate the whole control plane with hollow kubelets and a workload. Takes the flags above except --page
                 and --nightly, and --minutes N: virtual minutes with faults (default ${faultMinutesDefault})
  --search       inject one fault at each step of a catalogue of operations on a whole cluster. Takes --jobs, --logs, -o and:
                 --sample N: only N faults per operation, chosen by --seed; --only PATTERN: only the faults with such a name
  --stories      compare incident reports with steady clients. A seed has ${schedulesPerSeed} schedules of up to three faults.
                 Takes --seeds (default ${incidentSeeds}), --from, --jobs, --planted and -o; --seed N prints the reports

  --explore      search every run of Raft's pure core within small limits (members, elections, entries, crashes, lost or reordered
                 messages); also with --planted BUG for bugs in the core and its disk; --states N: at most N states

Planted bugs:
${Object.entries(storeBugs)
  .map(([name, { effect }]) => `  ${name.padEnd(bugColumnWidth)} ${effect}`)
  .join('\n')}
and with --cluster:
${Object.entries(controllerBugs)
  .map(([name, { effect }]) => `  ${name.padEnd(bugColumnWidth)} ${effect}`)
  .join('\n')}
and with --stories:
${Object.entries(historyBugs)
  .map(([name, { effect }]) => `  ${name.padEnd(bugColumnWidth)} ${effect}`)
  .join('\n')}

Examples:
  npm run sim -- --seeds 1000
  npm run sim -- --seed 42
  npm run sim -- --planted all
  npm run sim -- --cluster --seeds 1000
  npm run sim -- --search --only 'job:*:restart-after'
  npm run sim -- --explore
`;

function parseOptions() {
  try {
    return parseArgs({
      options: {
        seeds: { type: 'string' },
        seed: { type: 'string' },
        from: { type: 'string', default: '1' },
        jobs: { type: 'string' },
        nightly: { type: 'boolean', default: false },
        planted: { type: 'string' },
        logs: { type: 'boolean', default: false },
        'no-shrink': { type: 'boolean', default: false },
        page: { type: 'string' },
        record: { type: 'string' },
        output: { type: 'string', short: 'o', default: 'text' },
        step: { type: 'string', default: '1' },
        worker: { type: 'boolean', default: false },
        cluster: { type: 'boolean', default: false },
        stories: { type: 'boolean', default: false },
        search: { type: 'boolean', default: false },
        sample: { type: 'string' },
        only: { type: 'string', multiple: true, default: [] },
        minutes: { type: 'string' },
        explore: { type: 'boolean', default: false },
        states: { type: 'string', default: '2000000' },
        help: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    exitWithUsageError(messageOf(error));
  }
}

function exitWithUsageError(message: string): never {
  process.stderr.write(`sim: ${message} (see --help)\n`);
  process.exit(2);
}

function parsePositiveInt(name: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text))
    exitWithUsageError(`--${name} must be a whole number of at least 1, not '${text}'`);
  return Number(text);
}

const flags = parseOptions();
if (flags.output !== 'text' && flags.output !== 'json')
  exitWithUsageError(`-o is text or json, not '${flags.output}'`);
const json = flags.output === 'json';
const jobs = parsePositiveInt('jobs', flags.jobs ?? String(availableParallelism()));
const print = (line: string) => void process.stdout.write(`${line}\n`);

function showProgress(text: string): void {
  if (process.stderr.isTTY && !json) process.stderr.write(`\r\x1b[K${text}`);
}

function replayCommand(seed: number, planted: StoreBug | undefined): string {
  return `npm run sim -- --seed ${seed}${planted === undefined ? '' : ` --planted ${planted}`}`;
}

/** Collects the lines of a recording in memory. `save` writes them to the file. */
function createRecording(path: string) {
  const lines: string[] = [];
  const save = () => {
    const text = lines.join('');
    writeFileSync(path, path.endsWith('.gz') ? gzipSync(text) : text);
    process.stderr.write(`recording: ${path} (${(text.length / 2 ** 20).toFixed(1)} MiB of text)\n`);
  };
  return { record: (text: string) => void lines.push(text), save };
}

/** Finds the shortest schedule that still violates the same property. */
async function shrinkFailure(result: RunResult, planted: StoreBug | undefined): Promise<RunResult> {
  const { seed, violation } = result;
  let smallestFailure = result;
  await shrinkSchedule(
    result.schedule,
    async (schedule) => {
      const rerun = await runSeed({ seed, plantedBug: planted, schedule, withLogs: flags.logs });
      if (rerun.violation?.property !== violation?.property) return false;
      smallestFailure = rerun;
      return true;
    },
    (schedule, runs) =>
      showProgress(
        `shrinking: ${schedule.faults.length} faults, ${schedule.clients.length} clients after ${runs} runs `,
      ),
  );
  showProgress('');
  return smallestFailure;
}

function printTimeline({ violation, story, schedule }: RunResult): void {
  for (const line of story) print(line);
  if (violation === undefined) return;
  print(`\n${violation.property}: ${violation.message}`);
  for (const line of violation.story) print(`  ${line}`);
  print(`(${schedule.faults.length} faults, clients: ${schedule.clients.join(', ') || 'none'})`);
}

async function runAndReport(seed: number, planted: StoreBug | undefined): Promise<boolean> {
  const result = await runSeed({ seed, plantedBug: planted, withLogs: flags.logs });
  const reportedRun =
    result.violation === undefined || flags['no-shrink'] ? result : await shrinkFailure(result, planted);
  if (flags.record !== undefined) {
    const { record, save } = createRecording(flags.record);
    await runSeed({ seed, plantedBug: planted, schedule: reportedRun.schedule, record });
    save();
  }
  if (flags.page !== undefined && reportedRun.page !== undefined) writeFileSync(flags.page, reportedRun.page);
  if (json) print(JSON.stringify(reportedRun));
  else {
    printTimeline(reportedRun);
    const { events, operations, virtualMs, hash } = result;
    print(
      `seed ${seed}: ${events} events, ${operations} operations, ${(virtualMs / 1000).toFixed(1)} virtual s, hash ${hash}`,
    );
    if (result.violation === undefined) print('every property held');
    for (const part of result.undecided) print(`undecided: ${part}`);
  }
  return result.violation === undefined;
}

/** Runs every `step`-th seed of the range, and prints one line of JSON for each. */
async function runWorker(
  from: number,
  count: number,
  step: number,
  planted: StoreBug | undefined,
): Promise<void> {
  for (let seed = from; seed < from + count; seed += step) {
    const { page: _page, story: _story, ...result } = await runSeed({ seed, plantedBug: planted });
    print(JSON.stringify({ ...result, story: [] }));
  }
}

async function runManySeeds(from: number, count: number): Promise<boolean> {
  let finishedSeeds = 0;
  let undecidedCount = 0;
  const failures: RunResult[] = [];
  const { passed, failed, crashed, seconds } = await runSeeds<RunResult>(
    { from, count, jobs, planted: undefined },
    (result) => {
      finishedSeeds += 1;
      undecidedCount += result.undecided.length;
      if (json) print(JSON.stringify(result));
      if (result.violation !== undefined) {
        failures.push(result);
        if (!json)
          print(
            `seed ${result.seed} FAILED  ${result.violation.property}: ${result.violation.message}\n  again: ${replayCommand(result.seed, undefined)}`,
          );
      }
      showProgress(`${finishedSeeds} of ${count} seeds, ${failures.length} failed `);
      return true;
    },
  );
  showProgress('');
  for (const seed of crashed) process.stderr.write(`seed ${seed}: its process crashed or timed out\n`);
  const failureCount = failed + crashed.length;
  if (json) return failureCount === 0;
  const [firstFailure] = failures;
  if (firstFailure !== undefined && !flags['no-shrink']) {
    print(`\nthe shortest schedule with which seed ${firstFailure.seed} fails:\n`);
    printTimeline(await shrinkFailure(await runSeed({ seed: firstFailure.seed }), undefined));
  }
  if (undecidedCount > 0) print(`${undecidedCount} parts of histories were too long to decide`);
  print(
    `${passed + failed} seeds in ${seconds.toFixed(0)} s (${((passed + failed) / seconds).toFixed(1)}/s)`,
  );
  print(`${passed} passed, ${failureCount} failed`);
  return failureCount === 0;
}

async function runPlantedBugs(bugs: readonly StoreBug[], from: number, count: number): Promise<boolean> {
  let missedBugs = 0;
  for (const planted of bugs) {
    let detectingRun: RunResult | undefined;
    const { seconds } = await runSeeds<RunResult>({ from, count, jobs, planted }, (result) => {
      showProgress(`${planted}: ${result.seed} `);
      if (result.violation?.property === storeBugs[planted].breaks) detectingRun = result;
      return detectingRun === undefined;
    });
    showProgress('');
    if (json)
      print(JSON.stringify({ planted, seconds, caught: detectingRun?.violation, seed: detectingRun?.seed }));
    else if (detectingRun === undefined)
      print(`${planted.padEnd(bugColumnWidth)} NOT caught in ${count} seeds, ${seconds.toFixed(0)} s`);
    else
      print(
        `${planted.padEnd(bugColumnWidth)} seed ${String(detectingRun.seed).padEnd(5)} ${seconds.toFixed(0).padStart(4)} s  ${detectingRun.violation?.property}`,
      );
    if (detectingRun === undefined) missedBugs += 1;
  }
  if (!json) print(`${bugs.length - missedBugs} passed, ${missedBugs} failed`);
  return missedBugs === 0;
}

async function simulateCluster(): Promise<boolean> {
  const { planted, seed, seeds, minutes, logs, worker: isWorker } = flags;
  const recording = flags.record === undefined ? undefined : createRecording(flags.record);
  if (planted !== undefined && planted !== 'all' && !isControllerBug(planted))
    exitWithUsageError(`--planted is all, or one of ${Object.keys(controllerBugs).join(', ')}`);
  const parseOptionalInt = (name: string, text: string | undefined) =>
    text === undefined ? undefined : parsePositiveInt(name, text);
  const shouldShrink = !flags['no-shrink'];
  const passed = await runClusterCommand(
    {
      planted,
      logs,
      json,
      jobs,
      shouldShrink,
      isWorker,
      step: parsePositiveInt('step', flags.step),
      seed: parseOptionalInt('seed', seed),
      from: parsePositiveInt('from', flags.from),
      seeds: parseOptionalInt('seeds', seeds),
      minutes: parseOptionalInt('minutes', minutes),
      record: recording?.record,
    },
    { print, progress: showProgress },
  );
  recording?.save();
  return passed;
}

async function simulateIncidents(): Promise<boolean> {
  const { planted: bugName, seed } = flags;
  const bugs = Object.keys(historyBugs).filter(isHistoryBug);
  if (bugName !== undefined && bugName !== 'all' && !isHistoryBug(bugName))
    exitWithUsageError(`with --stories, --planted is all, or one of ${bugs.join(', ')}`);
  const command = {
    mode: flags.worker ? 'worker' : seed === undefined ? 'many' : 'print',
    from: seed === undefined ? parsePositiveInt('from', flags.from) : parsePositiveInt('seed', seed),
    count: parsePositiveInt('seeds', flags.seeds ?? String(incidentSeeds)),
    step: parsePositiveInt('step', flags.step),
  } as const;
  let passed = true;
  for (const planted of bugName === 'all' ? bugs : [bugName])
    if (!(await runIncidentsCommand({ ...command, planted, jobs, json, print }))) passed = false;
  return passed;
}

function searchOperations(): Promise<boolean> {
  const { only, sample, seed = '1', from, step, logs } = flags;
  return runSearchCommand(
    {
      only,
      jobs,
      logs,
      json,
      sample: sample === undefined ? undefined : parsePositiveInt('sample', sample),
      seed: parsePositiveInt('seed', seed),
      worker: flags.worker
        ? { from: parsePositiveInt('from', from), step: parsePositiveInt('step', step) }
        : undefined,
    },
    { print, progress: showProgress },
  );
}

process.on('unhandledRejection', (error) => {
  process.stderr.write(`sim: unhandled rejection: ${error instanceof Error ? error.stack : String(error)}\n`);
  process.exit(3);
});

async function main(): Promise<boolean> {
  if (flags.record !== undefined && flags.seed === undefined)
    exitWithUsageError('--record needs a seed: --seed N');
  const isSingleRun = flags.seed !== undefined || flags.explore;
  if (flags.planted === 'all' && isSingleRun && (flags.cluster || !flags.stories))
    exitWithUsageError("with --seed or --explore, --planted needs the name of one bug, not 'all'");
  if (flags.search) return searchOperations();
  if (flags.cluster) return simulateCluster();
  if (flags.stories) return simulateIncidents();
  const bugName = flags.planted;
  if (bugName !== undefined && bugName !== 'all' && !isStoreBug(bugName))
    exitWithUsageError(`--planted is all, or one of ${Object.keys(storeBugs).join(', ')}`);
  const planted = bugName === undefined || bugName === 'all' ? undefined : bugName;
  if (flags.explore)
    return runExplore({
      statesMax: parsePositiveInt('states', flags.states),
      plantedBug: planted,
      json,
      print,
      progress: showProgress,
    });
  const from = parsePositiveInt('from', flags.from);
  const count = flags.seeds === undefined ? undefined : parsePositiveInt('seeds', flags.seeds);
  if (flags.worker) {
    await runWorker(from, count ?? 1, parsePositiveInt('step', flags.step), planted);
    return true;
  }
  if (flags.seed !== undefined) return runAndReport(parsePositiveInt('seed', flags.seed), planted);
  if (planted !== undefined) return runPlantedBugs([planted], from, count ?? plantedSeedsMax);
  if (bugName === 'all')
    return runPlantedBugs(Object.keys(storeBugs).filter(isStoreBug), from, count ?? plantedSeedsMax);
  return runManySeeds(from, count ?? (flags.nightly ? nightlySeeds : 100));
}

if (flags.help) process.stdout.write(helpText);
else process.exit((await main()) ? 0 : 1);
