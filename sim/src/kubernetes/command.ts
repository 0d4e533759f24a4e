import { type ControllerBug, controllerBugs, isControllerBug } from '../planted/controller-bugs.js';
import { runSeeds } from '../seeds.adapter.js';
import { shrinkSchedule } from '../shrink.js';
import { type ClusterRunResult, runClusterSeed } from './run.js';

const defaultSeedCount = 20;
/** Each planted bug must be caught within this many seeds, as docs/design/simulation.md promises. */
const plantedSeedsMax = 200;
const bugColumnWidth = 26;

/** The parsed flags of `npm run sim -- --cluster`. */
export interface ClusterCommand {
  readonly seed: number | undefined;
  /** The number of seeds to run, starting at the seed `from`. If `seed` is set, only that seed runs. */
  readonly seeds: number | undefined;
  readonly from: number;
  /** A worker process runs every Nth seed of its range. */
  readonly step: number;
  /** The duration of the fault phase, in virtual minutes. */
  readonly minutes: number | undefined;
  /**
   * The name of a controller bug to insert on purpose, or `all`. Used to verify that the simulation detects
   * bugs.
   */
  readonly planted: string | undefined;
  readonly jobs: number;
  readonly logs: boolean;
  readonly json: boolean;
  /** Whether to reduce a failing run to the fewest faults and actions that still fail. */
  readonly shouldShrink: boolean;
  readonly isWorker: boolean;
  /** Receives the recording of a single seed. */
  readonly record: ((text: string) => void) | undefined;
}

export interface Output {
  readonly print: (line: string) => void;
  /** Shows a line that the next call overwrites; an empty text removes it. */
  readonly progress: (text: string) => void;
}

/**
 * Runs `npm run sim -- --cluster`, which simulates whole clusters under random faults. Returns false if an
 * invariant was violated or, when searching for planted bugs, if a bug went undetected.
 */
export function runClusterCommand(command: ClusterCommand, output: Output): Promise<boolean> {
  const { planted, seed, isWorker } = command;
  const bug = planted !== undefined && isControllerBug(planted) ? planted : undefined;
  if (isWorker) return runWorker(command, bug, output);
  if (seed !== undefined) return runAndReport(command, seed, bug, output);
  if (planted === 'all')
    return runPlantedBugs(command, Object.keys(controllerBugs).filter(isControllerBug), output);
  if (bug !== undefined) return runPlantedBugs(command, [bug], output);
  return runManySeeds(command, output);
}

/**
 * Prints each seed's result as a line of JSON for the parent process. The `story`, which is the run's
 * timeline, is left out.
 */
async function runWorker(command: ClusterCommand, plantedBug: ControllerBug | undefined, { print }: Output) {
  const { from, seeds = 1, step, minutes } = command;
  for (let seed = from; seed < from + seeds; seed += step)
    print(JSON.stringify({ ...(await runClusterSeed({ seed, plantedBug, minutes })), story: [] }));
  return true;
}

async function runAndReport(
  command: ClusterCommand,
  seed: number,
  bug: ControllerBug | undefined,
  output: Output,
) {
  const { minutes, logs, json, shouldShrink } = command;
  const { print } = output;
  const result = await runClusterSeed({ seed, plantedBug: bug, minutes, withLogs: logs });
  const reportedRun =
    result.violation === undefined || !shouldShrink
      ? result
      : await shrinkFailure(command, result, bug, output);
  const { record } = command;
  const { schedule } = reportedRun;
  if (record !== undefined) await runClusterSeed({ seed, plantedBug: bug, minutes, schedule, record });
  if (json) print(JSON.stringify(reportedRun));
  else {
    printTimeline(reportedRun, output);
    const { events, writes, virtualMs, hash } = result;
    print(
      `seed ${seed}: ${events} events, ${writes} writes, ${(virtualMs / 1000).toFixed(1)} virtual s, hash ${hash}`,
    );
    if (result.violation === undefined) print('every property held');
  }
  return result.violation === undefined;
}

function printTimeline({ story, violation, schedule }: ClusterRunResult, { print }: Output): void {
  for (const line of story) print(line);
  if (violation === undefined) return;
  print(`\n${violation.property}: ${violation.message}`);
  // In a cluster run, `schedule.clients` lists the IDs of the simulated user's actions.
  print(`(${schedule.faults.length} faults, ${schedule.clients.length} actions)`);
}

/** Finds the fewest faults and actions with which the seed still violates the same property. */
async function shrinkFailure(
  { minutes, logs }: ClusterCommand,
  result: ClusterRunResult,
  plantedBug: ControllerBug | undefined,
  { progress }: Output,
): Promise<ClusterRunResult> {
  const { seed, violation } = result;
  let smallestFailure = result;
  await shrinkSchedule(
    result.schedule,
    async (schedule) => {
      const rerun = await runClusterSeed({ seed, plantedBug, minutes, schedule, withLogs: logs });
      if (rerun.violation?.property !== violation?.property) return false;
      smallestFailure = rerun;
      return true;
    },
    ({ faults, clients }, runs) =>
      progress(`shrinking: ${faults.length} faults, ${clients.length} actions after ${runs} runs `),
  );
  progress('');
  return smallestFailure;
}

function workerFlagsOf({ minutes }: ClusterCommand): string[] {
  return ['--cluster', ...(minutes === undefined ? [] : ['--minutes', String(minutes)])];
}

async function runManySeeds(command: ClusterCommand, { print, progress }: Output): Promise<boolean> {
  const { from, seeds: count = defaultSeedCount, jobs, json } = command;
  const flags = workerFlagsOf(command);
  let finishedSeeds = 0;
  let virtualMs = 0;
  const { passed, failed, crashed, seconds } = await runSeeds<ClusterRunResult>(
    { from, count, jobs, planted: undefined, flags },
    (result) => {
      finishedSeeds += 1;
      virtualMs += result.virtualMs;
      if (json) print(JSON.stringify(result));
      else if (result.violation !== undefined) {
        const { property, message } = result.violation;
        print(`seed ${result.seed} FAILED  ${property}: ${message}`);
        print(`  again: npm run sim -- --seed ${result.seed} ${flags.join(' ')}`);
      }
      progress(`${finishedSeeds} of ${count} seeds `);
      return true;
    },
  );
  progress('');
  for (const seed of crashed) print(`seed ${seed}: its process crashed or timed out`);
  const failureCount = failed + crashed.length;
  if (json) return failureCount === 0;
  const seedsPerMinute = ((passed + failed) / seconds) * 60;
  print(
    `${(virtualMs / 3_600_000).toFixed(1)} hours of cluster time in ${seconds.toFixed(0)} s (${seedsPerMinute.toFixed(1)} seeds/min)`,
  );
  print(`${passed} passed, ${failureCount} failed`);
  return failureCount === 0;
}

async function runPlantedBugs(
  command: ClusterCommand,
  bugs: readonly ControllerBug[],
  { print, progress }: Output,
) {
  const { from, seeds: count = plantedSeedsMax, jobs } = command;
  let missedBugs = 0;
  for (const planted of bugs) {
    let detectingRun: ClusterRunResult | undefined;
    const { seconds } = await runSeeds<ClusterRunResult>(
      { from, count, jobs, planted, flags: workerFlagsOf(command) },
      (result) => {
        progress(`${planted}: ${result.seed} `);
        if (result.violation?.property === controllerBugs[planted].breaks) detectingRun = result;
        return detectingRun === undefined;
      },
    );
    progress('');
    const elapsed = `${seconds.toFixed(0).padStart(4)} s`;
    if (detectingRun === undefined) missedBugs += 1;
    print(
      detectingRun === undefined
        ? `${planted.padEnd(bugColumnWidth)} NOT caught in ${count} seeds, ${elapsed}`
        : `${planted.padEnd(bugColumnWidth)} seed ${String(detectingRun.seed).padEnd(5)} ${elapsed}  ${detectingRun.violation?.property}`,
    );
  }
  print(`${bugs.length - missedBugs} passed, ${missedBugs} failed`);
  return missedBugs === 0;
}
