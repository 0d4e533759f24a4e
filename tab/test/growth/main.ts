import { parseArgs } from 'node:util';
import { findGrowth } from './growth.js';
import { SteadyCluster } from './steady-cluster.js';

/* Runs the steady workload in virtual time, and fails if anything in the cluster keeps growing. */

const reportEveryMs = 600_000;

/** Keeps one number for each message. */
class PlantedLeak {
  readonly sizes: number[] = [];
}

const { values } = parseArgs({
  options: { hours: { type: 'string', default: '24' }, planted: { type: 'boolean', default: false } },
});
const durationMs = Number(values.hours) * 3_600_000;
if (!(durationMs > 0)) throw new Error(`--hours must be a positive number, not '${values.hours}'`);

const print = (line: string) => process.stdout.write(`${line}\n`);
const steady = await SteadyCluster.start(1);
const { simulation } = steady.cluster;
if (values.planted) {
  const leak = new PlantedLeak();
  steady.cluster.telemetryOf('scheduler-0')?.messages.follow(({ bytes }) => leak.sizes.push(bytes));
}

const growths = await findGrowth(async (share) => {
  const endMs = share * durationMs;
  while (simulation.nowMs < endMs) {
    await steady.runUntil(Math.min(endMs, simulation.nowMs + reportEveryMs));
    const minutes = Math.round(simulation.nowMs / 60_000);
    print(
      `${minutes} min: ${steady.rounds} rounds, ${Math.round(process.cpuUsage().user / 1e6)} s of CPU time`,
    );
  }
});
for (const { name, earlyBytes, lateBytes } of growths) {
  print(`${name} grew from ${earlyBytes} to ${lateBytes} bytes`);
}
if (growths.length === 0) print('Nothing keeps growing.');
else process.exitCode = 1;
