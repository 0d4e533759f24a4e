import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { measureFailoverMs } from './cluster.js';
import { measureCommands, prepareCommands, spellingWithoutDocker } from './commands.js';
import { measureLifecycle } from './containers/lifecycle.js';
import { BenchProject } from './containers/project.js';
import { measureComposeWaits } from './containers/waits.js';
import { cloneCommit, measureFirstStart } from './first-start.js';
import { measureSeconds, runKubelab } from './images/commands.js';
import { boundPodsSuite } from './kubernetes/control-plane.js';
import { runSuite } from './kubernetes/main.js';
import { measureLibrary } from './library/main.js';
import { describeMachine } from './machine.js';
import { median } from './median.js';
import { measureRestore } from './restore.js';
import { BenchCluster } from './workloads/bench-cluster.js';
import { measureComponents } from './workloads/main.js';

/**
 * How long the unmeasured warm-up cluster runs. Components write their compile cache 10 s after they start
 * (scripts/build/load-program.cjs).
 */
const warmUpMs = 12_000;
/** The wait before idle usage is measured. Components run a garbage collection 30 s after they start. */
const settleMs = 35_000;
/** How long idle memory and CPU usage are measured. */
const idleMs = 15_000;

interface Options {
  readonly root: string;
  readonly commit: string;
  readonly rounds: number;
  /** A key of `benchmarks`, to run only that benchmark. Default: all except the slow `failover-test`. */
  readonly only: string | undefined;
  /** Builds each checkout's base image with its scripts/build-base.sh, for machines without a registry. */
  readonly buildsBase: boolean;
  readonly json: boolean;
}

/** Measured values, keyed by the row title in the report. Lower is always better. */
type Metrics = ReadonlyMap<string, number>;

/** Prepares a checkout, and returns the function that measures one round. */
type Benchmark = (checkout: string, options: Options) => Promise<() => Promise<Metrics>>;

const benchmarks: Readonly<Record<string, Benchmark>> = {
  'first-start': async (checkout) => async () => new Map(measureFirstStart(checkout)),
  processes: async (checkout) => {
    await buildAndWarmUp(checkout);
    return () => measureProcesses(checkout);
  },
  commands: async (checkout) => {
    await buildAndWarmUp(checkout);
    return () =>
      withCluster(checkout, async ({ processes: { dataDirectory, kubeconfig } }) => {
        const kubelab = [...spellingWithoutDocker(checkout), '--data', dataDirectory];
        const setting = { checkout, kubelab, kubeconfig, env: process.env };
        await prepareCommands(setting);
        return new Map(measureCommands('processes', setting));
      });
  },
  restore: async (checkout) => {
    await buildAndWarmUp(checkout);
    return async () => new Map([await measureRestore(checkout)]);
  },
  'bound-pods': async (checkout) => {
    await buildAndWarmUp(checkout);
    return async () => {
      const results = await runSuite(boundPodsSuite, {
        root: checkout,
        seconds: 0,
        kubeApiserver: undefined,
      });
      return new Map(results.map(({ name, unit, value }) => [`${name},${unit}`, value]));
    };
  },
  'failover-test': async (checkout, { root }) => {
    await buildAndWarmUp(checkout);
    return () => measureFailoverTest(checkout, join(root, 'testing/bench/three-tier'));
  },
  compose: async (checkout, { root, buildsBase }) => {
    const image = checkout === root ? 'kubelab/bench' : 'kubelab/bench-against';
    const baseImage = `${image}-base`;
    if (buildsBase) execFileSync('sh', ['scripts/build-base.sh', baseImage], { cwd: checkout });
    build(checkout);
    const project = new BenchProject(checkout, image, buildsBase ? { BASE_IMAGE: baseImage } : {});
    return async () =>
      new Map([...(await measureComposeWaits(project)), ...(await measureLifecycle(project))]);
  },
};

function selectBenchmarks(only: string | undefined): Benchmark[] {
  const benchmarkNames = Object.keys(benchmarks);
  if (only !== undefined && !benchmarkNames.includes(only))
    throw new Error(`--only must be one of ${benchmarkNames.join(', ')}`);
  const lacksDocker = only === undefined && spawnSync('docker', ['info']).status !== 0;
  if (lacksDocker) process.stderr.write('Compose is not measured, because no Docker engine responds.\n');
  return Object.entries(benchmarks)
    .filter(
      ([name]) =>
        (only === undefined ? name !== 'failover-test' : name === only) &&
        !(name === 'compose' && lacksDocker),
    )
    .map(([, benchmark]) => benchmark);
}

/**
 * Compares the performance of this checkout with a baseline commit, in alternating runs. The baseline is
 * cloned into a temporary folder.
 */
export async function benchAgainst(options: Options): Promise<void> {
  const { root, commit, rounds, json } = options;
  const selectedBenchmarks = selectBenchmarks(options.only);
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-against-'));
  try {
    cloneCommit({ root, commit, folder });
    const currentResults: Metrics[] = [];
    const baselineResults: Metrics[] = [];
    for (const prepare of selectedBenchmarks) {
      const checkouts = [
        { measure: await prepare(root, options), results: currentResults },
        { measure: await prepare(folder, options), results: baselineResults },
      ];
      for (let round = 0; round < rounds; round += 1) {
        // Reverses the array in place, so that a different checkout runs first in each round.
        for (const { measure, results } of checkouts.reverse()) {
          results[round] = new Map([...(results[round] ?? []), ...(await measure())]);
        }
      }
    }
    const rows = [...(currentResults[0]?.keys() ?? [])].map((title) => {
      const valuesByRound = (results: Metrics[]) =>
        results.map((metrics) => metrics.get(title) ?? Number.NaN);
      return { title, ours: valuesByRound(currentResults), theirs: valuesByRound(baselineResults) };
    });
    const result = { ...describeMachine(root), against: describeMachine(folder).commit, rows };
    process.stdout.write(`${json ? JSON.stringify(result) : formatTable(result)}\n`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function build(checkout: string): void {
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: checkout, stdio: ['ignore', 2, 2] });
}

async function buildAndWarmUp(checkout: string): Promise<void> {
  build(checkout);
  await withCluster(checkout, () => sleep(warmUpMs));
}

/** Rejects if a row fails, and then keeps the report. */
async function measureFailoverTest(checkout: string, manifests: string): Promise<Metrics> {
  const readCpuMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0);
  const report = mkdtempSync(join(tmpdir(), 'kubelab-report-'));
  const initialCpuMs = readCpuMs();
  const seconds = await measureSeconds(() =>
    runKubelab(checkout, ['test', '--app', manifests, '--report', report]),
  );
  const cpuSeconds = (readCpuMs() - initialCpuMs) / 1_000;
  const { cases }: { cases: { firstAttempt?: object }[] } = JSON.parse(
    readFileSync(join(report, 'report.json'), 'utf8'),
  );
  const repeatedCount = cases.filter(({ firstAttempt }) => firstAttempt).length;
  process.stderr.write(`${checkout}: ${seconds.toFixed(0)} s, ${repeatedCount} second attempts\n`);
  rmSync(report, { recursive: true });
  return new Map([
    ['kubelab test --app, s', seconds],
    ["the machine's CPU time meanwhile, s", cpuSeconds],
    ['CPU time per row, s', cpuSeconds / cases.length],
  ]);
}

async function withCluster<T>(
  checkout: string,
  work: (cluster: BenchCluster, startupMs: number) => Promise<T>,
): Promise<T> {
  const cluster = new BenchCluster(checkout);
  try {
    const startedAtMs = performance.now();
    await cluster.processes.up();
    return await work(cluster, performance.now() - startedAtMs);
  } finally {
    await cluster.remove();
  }
}

function measureProcesses(checkout: string): Promise<Metrics> {
  // Times the import of the kubelab library and its first `startCluster()` call.
  const { importMs, coldMs } = measureLibrary(checkout, 'cold');
  return withCluster(checkout, async (cluster, startupMs) => {
    await sleep(settleMs);
    const components = [...(await measureComponents(cluster, () => sleep(idleMs))).values()];
    const sumMetric = (key: 'proportionalBytes' | 'cpuPercent') =>
      components.reduce((total, metrics) => total + metrics[key], 0);
    return new Map([
      ['up to ready, ms', startupMs],
      ['idle memory, MiB', sumMetric('proportionalBytes') / 2 ** 20],
      ['idle, % of a CPU', sumMetric('cpuPercent')],
      ["leader killed to kubectl's write, ms", await measureFailoverMs(cluster.processes, 0)],
      ["import 'kubelab', ms", importMs],
      ['first startCluster(), ms', coldMs],
    ]);
  });
}

interface Comparison extends ReturnType<typeof describeMachine> {
  /** The baseline commit. */
  readonly against: string;
  /** For each metric, its value in every round: `ours` for this checkout, `theirs` for the baseline. */
  readonly rows: readonly { title: string; ours: readonly number[]; theirs: readonly number[] }[];
}

function formatTable(result: Comparison): string {
  const titleWidth = Math.max(...result.rows.map(({ title }) => title.length));
  const formatRow = (title: string, ...cells: string[]) =>
    title.padEnd(titleWidth) + cells.map((cell) => cell.padStart(10)).join('');
  const lines = result.rows.map(({ title, ours, theirs }) => {
    const ratios = ours.map((value, round) => (theirs[round] ?? Number.NaN) / value);
    return formatRow(
      title,
      ...[ours, theirs].map((values) => median(values).toFixed(1)),
      ...[median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2)),
    );
  });
  const headerRow = formatRow('', result.commit, result.against, 'ratio', 'lowest', 'highest');
  return [headerRow, ...lines, `A ratio above 1 favours this checkout. ${result.machine}`].join('\n');
}
