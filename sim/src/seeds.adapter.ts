import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export interface SeedRange {
  readonly from: number;
  readonly count: number;
  /** The number of worker processes. */
  readonly jobs: number;
  /** The name of a deliberate bug to inject (planted/bugs.ts). */
  readonly planted: string | undefined;
  /** Additional flags for the workers. */
  readonly flags?: readonly string[];
  /** The real time limit per seed, if it is not `seedTimeoutMs`. */
  readonly timeoutMs?: number;
}

export interface SeedTotals {
  readonly passed: number;
  readonly failed: number;
  /** Seeds whose worker process crashed or timed out. */
  readonly crashed: readonly number[];
  readonly seconds: number;
}

/**
 * Real time limit per seed. It is sixty times the usual duration of a whole-cluster simulation, because the
 * machine may be shared.
 */
const seedTimeoutMs = 600_000;

/**
 * Runs seeds in parallel processes, each taking every `jobs`-th seed. `onResult` is called as seeds finish;
 * if it returns false, all processes exit. If a seed crashes its process or does not finish, the seed is
 * added to `crashed`, and a new process continues with the next seed.
 */
export async function runSeeds<R extends { readonly violation?: object | undefined }>(
  range: SeedRange,
  onResult: (result: R) => boolean,
): Promise<SeedTotals> {
  const startedAtMs = performance.now();
  const jobs = Math.min(range.jobs, range.count);
  let passed = 0;
  let failed = 0;
  let shouldStop = false;
  const crashed: number[] = [];
  const workers = new Set<ChildProcess>();
  const recordResult = (result: R) => {
    if (shouldStop) return;
    if (result.violation === undefined) passed += 1;
    else failed += 1;
    shouldStop = !onResult(result);
    if (shouldStop) for (const child of workers) child.kill();
  };
  const runWorker = async (firstSeed: number) => {
    for (let seed = firstSeed; seed < range.from + range.count && !shouldStop; ) {
      const child = startWorker({ ...range, from: seed, count: range.from + range.count - seed, jobs });
      workers.add(child);
      seed = await readResults(
        child,
        { from: seed, step: jobs, timeoutMs: range.timeoutMs ?? seedTimeoutMs },
        recordResult,
      );
      workers.delete(child);
      if (shouldStop || seed >= range.from + range.count) return;
      crashed.push(seed);
      seed += jobs;
    }
  };
  await Promise.all(Array.from({ length: jobs }, (_, at) => runWorker(range.from + at)));
  return { passed, failed, crashed, seconds: (performance.now() - startedAtMs) / 1000 };
}

function startWorker({ from, count, jobs, planted, flags = [] }: SeedRange): ChildProcess {
  const mainPath = fileURLToPath(new URL('./main.js', import.meta.url));
  const args = ['--worker', '--from', from, '--seeds', count, '--step', jobs, ...flags].map(String);
  if (planted !== undefined) args.push('--planted', planted);
  // Settings for speed. Most objects are short-lived, and nobody reads the stacks of expected errors; a seed
  // that fails is run again alone.
  const v8Flags = ['--max-semi-space-size=64', '--single-threaded-gc', '--stack-trace-limit=0'];
  return spawn(process.execPath, [...v8Flags, mainPath, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
}

/**
 * Passes each result that the worker prints to `recordResult`. When the worker exits, resolves to the first
 * of its seeds without a result.
 */
function readResults<R>(
  child: ChildProcess,
  { from, step, timeoutMs }: { readonly from: number; readonly step: number; readonly timeoutMs: number },
  recordResult: (result: R) => void,
): Promise<number> {
  let partialLine = '';
  let seed = from;
  const kill = () => void child.kill('SIGKILL');
  let watchdog = setTimeout(kill, timeoutMs);
  child.stdout?.on('data', (chunk: Buffer) => {
    const lines = `${partialLine}${chunk.toString()}`.split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) {
      seed += step;
      recordResult(JSON.parse(line));
    }
    clearTimeout(watchdog);
    watchdog = setTimeout(kill, timeoutMs);
  });
  return new Promise((resolve) =>
    child.on('close', () => {
      clearTimeout(watchdog);
      resolve(seed);
    }),
  );
}
