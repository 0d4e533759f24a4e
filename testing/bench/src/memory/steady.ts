import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@kubelab/world/helpers';
import { describeMachine } from '../machine.js';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { computeHeapGrowth, sumBytesByRetainer } from './heap-census.js';
import { HeapProbe } from './heap-probe.js';
import { runSnapshotCluster } from './snapshot-cluster.js';
import { SteadyReport } from './steady-report.js';
import { roundMs, SteadyWorkload } from './steady-workload.js';
import { averageSamples, createUsageSampler, measureDiskBytes, type Sample } from './usage.js';

/** Time for the startup garbage to be collected. */
const settleMs = 60_000;
const idleMs = 300_000;
const reportEveryMs = 300_000;
/**
 * Memory rises and falls with garbage collections and etcd compactions, so values are averaged over this
 * fraction of the run.
 */
const averagingFraction = 1 / 12;

interface Options {
  readonly root: string;
  readonly seconds: number;
  readonly json: boolean;
  readonly snapshotDirectory: string | undefined;
}

/**
 * Looks for memory leaks by running a light workload for hours. If `snapshotDirectory` is set, a second
 * cluster runs the same workload to provide heap snapshots.
 */
export async function benchSteadyWork(options: Options): Promise<void> {
  const { root, seconds, json, snapshotDirectory } = options;
  const report = new SteadyReport(json);
  if (snapshotDirectory === undefined) return measureCluster(options, report);
  const abortController = new AbortController();
  const snapshotRun = { root, seconds, directory: resolve(snapshotDirectory) };
  // If the snapshot cluster fails, the error is only reported, so that hours of measurements are not lost.
  const snapshotPairs = runSnapshotCluster(snapshotRun, abortController.signal).catch((error: unknown) => {
    process.stderr.write(`no heap snapshots: ${messageOf(error)}\n`);
    process.exitCode = 1;
    return [];
  });
  try {
    await measureCluster(options, report);
    const readBytesByRetainer = (path: string) => sumBytesByRetainer(JSON.parse(readFileSync(path, 'utf8')));
    for (const pair of await snapshotPairs)
      report.printHeapGrowth(
        pair,
        computeHeapGrowth(readBytesByRetainer(pair.middlePath), readBytesByRetainer(pair.endPath)),
      );
  } finally {
    abortController.abort();
    await snapshotPairs;
  }
}

/** Measures the default cluster when it is new, under hours of light load, and after five idle minutes. */
async function measureCluster({ root, seconds }: Options, report: SteadyReport): Promise<void> {
  const cluster = new BenchCluster(root);
  const { processes } = cluster;
  const probe = new HeapProbe();
  const printUsage = async (label: string, samples: readonly Sample[]) => {
    const usage = averageSamples(samples);
    report.printUsage(label, usage, await measureDiskBytes(processes.dataDirectory));
    return usage;
  };
  try {
    await probe.startCluster(processes);
    const takeSample = createUsageSampler(processes, probe);
    await sleep(settleMs);
    const fresh = await printUsage('new', [await takeSample()]);
    const workload = new SteadyWorkload(await cluster.connect(), processes);
    await workload.deploy();
    const phases = await runRounds({ workload, takeSample, printUsage }, seconds * 1000);
    await workload.remove();
    await sleep(idleMs);
    const idle = await printUsage('after five idle minutes', [await takeSample()]);
    report.printSummary({ fresh, ...phases, idle }, describeMachine(root));
  } finally {
    await cluster.remove();
    probe.remove();
  }
}

interface Dependencies {
  readonly workload: SteadyWorkload;
  readonly takeSample: () => Promise<Sample>;
  readonly printUsage: (label: string, samples: readonly Sample[]) => Promise<unknown>;
}

/**
 * Runs workload rounds for `durationMs`, counting those that fail or run late. Returns the mean usage
 * halfway, at three quarters and at the end of the run.
 */
async function runRounds({ workload, takeSample, printUsage }: Dependencies, durationMs: number) {
  const startedAtMs = performance.now();
  const elapsedMs = () => performance.now() - startedAtMs;
  const samples: { readonly atMs: number; readonly usage: Sample }[] = [];
  const samplesBetween = (fromMs: number, toMs = Number.POSITIVE_INFINITY) =>
    samples.filter(({ atMs }) => atMs >= fromMs && atMs < toMs).map(({ usage }) => usage);
  let [failedRounds, lateRounds, lastReportAtMs] = [0, 0, 0];
  for (let round = 1; lastReportAtMs < durationMs; round += 1) {
    const atMs = elapsedMs();
    try {
      samples.push({ atMs, usage: await takeSample() });
      await workload.runRound(round);
    } catch (error) {
      failedRounds += 1;
      process.stderr.write(`round ${round} failed: ${messageOf(error)}\n`);
    }
    if (elapsedMs() - atMs > roundMs) lateRounds += 1;
    // Rounds follow a fixed schedule, so the pauses after a late round are shorter.
    await sleep(Math.max(0, round * roundMs - elapsedMs()));
    if (elapsedMs() < Math.min(lastReportAtMs + reportEveryMs, durationMs)) continue;
    const recentSamples = samplesBetween(lastReportAtMs);
    lastReportAtMs = elapsedMs();
    await printUsage(
      `${Math.round(lastReportAtMs / 60_000)} min: ${round} rounds, ${failedRounds} failed, ${lateRounds} late`,
      recentSamples,
    );
  }
  const windowMs = Math.max(durationMs * averagingFraction, 3 * roundMs);
  return {
    middle: averageSamples(samplesBetween((durationMs - windowMs) / 2, (durationMs + windowMs) / 2)),
    threeQuarters: averageSamples(samplesBetween(0.75 * durationMs - windowMs, 0.75 * durationMs)),
    end: averageSamples(samplesBetween(durationMs - windowMs)),
  };
}
