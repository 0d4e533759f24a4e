import { setTimeout as sleep } from 'node:timers/promises';
import { measureStartupMs } from '../cluster.js';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { measureRestore } from '../restore.js';
import { measureLifecycle } from './lifecycle.js';
import { readDockerCpuSeconds } from './process-tree.js';
import { BenchProject } from './project.js';

/** The wait between the cluster's start and the idle measurement. */
const settleMs = 60_000;
/** How long idle CPU usage is measured. */
const idleMs = 60_000;
const startRounds = 3;

interface ContainersOptions {
  readonly root: string;
  /** Another checkout to measure instead of this one. */
  readonly directory?: string | undefined;
  readonly json: boolean;
}

/**
 * Measures the cluster in containers: image size, build, start, restore, stop, and CPU time
 * while idle. Needs a Docker engine.
 */
export async function benchContainers({ root, directory = root, json }: ContainersOptions): Promise<void> {
  const project = new BenchProject(directory, 'kubelab/bench');
  try {
    project.down();
    const buildSeconds = project.build();
    const imageBytes = project.imageBytes();
    const rounds: Record<string, number[]> = {};
    // Processes and containers alternate, because the machine's speed varies over time.
    for (let round = 0; round < startRounds; round += 1) {
      project.down();
      const results: [title: string, value: number][] = [
        ['kubelab up, a new cluster of processes, s', (await measureStartupMs(directory)) / 1000],
        await measureRestore(directory),
        ...(await measureLifecycle(project)),
      ];
      for (const [title, value] of results) rounds[title] = [...(rounds[title] ?? []), value];
    }
    await project.up();
    await sleep(settleMs);
    const idleCpu = await measureIdleCpu(project);
    printReport(json, {
      ...describeMachine(root),
      imageBytes,
      buildSeconds,
      rounds,
      ...idleCpu,
    });
  } finally {
    project.down();
  }
}

/** Returns the idle CPU usage of the containers and of the Docker engine, in percent of one CPU. */
async function measureIdleCpu(project: BenchProject): Promise<{
  readonly containersPercent: number;
  readonly enginePercent: number;
}> {
  const filter = `label=com.docker.compose.project=${project.name}`;
  const containerIds = project.run('docker', 'ps', '--quiet', '--no-trunc', '--filter', filter).split('\n');
  const cpuBefore = readDockerCpuSeconds(containerIds);
  const startedAtMs = performance.now();
  await sleep(idleMs);
  const cpuAfter = readDockerCpuSeconds(containerIds);
  // The factor is 1,000 ms per second times 100 percent.
  const toCpuPercent = (seconds: number) => (100_000 * seconds) / (performance.now() - startedAtMs);
  return {
    containersPercent: toCpuPercent(cpuAfter.containers - cpuBefore.containers),
    enginePercent: toCpuPercent(cpuAfter.engine - cpuBefore.engine),
  };
}

interface Metrics {
  readonly machine: string;
  readonly commit: string;
  readonly imageBytes: number;
  readonly buildSeconds: number;
  /** The value of each round, by the title of its row. */
  readonly rounds: Readonly<Record<string, readonly number[]>>;
  readonly containersPercent: number;
  readonly enginePercent: number;
}

function printReport(json: boolean, metrics: Metrics): void {
  if (json) {
    process.stdout.write(`${JSON.stringify(metrics)}\n`);
    return;
  }
  const formatSeconds = (value: number) => `${value.toFixed(0)} s`;
  const formatPercent = (value: number) => `${value.toFixed(1)} %`;
  const formatRounds = (values: readonly number[]) =>
    `${median(values).toFixed(2)} (${values.map((value) => value.toFixed(2)).join(', ')})`;
  const rows: readonly (readonly [string, string])[] = [
    ['image', `${(metrics.imageBytes / 1e6).toFixed(0)} MB`],
    ['build, nothing cached but the base image', formatSeconds(metrics.buildSeconds)],
    ...Object.entries(metrics.rounds).map(([title, values]) => [title, formatRounds(values)] as const),
    ['idle, of one CPU: what runs in the containers', formatPercent(metrics.containersPercent)],
    ['idle, of one CPU: the engine and its health checks', formatPercent(metrics.enginePercent)],
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(([name, value]) => `${name.padEnd(width)}  ${value}`);
  process.stdout.write(`${metrics.machine}, ${metrics.commit}\n${lines.join('\n')}\n`);
}
