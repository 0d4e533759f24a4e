// The child process that runSnapshotCluster() spawns. It runs a steady workload on a cluster, takes a heap
// snapshot of each component halfway and at the end, and prints the snapshot paths as JSON.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@kubelab/world/helpers';
import { BenchCluster } from '../workloads/bench-cluster.js';
import { HeapProbe } from './heap-probe.js';
import type { SnapshotPair, SnapshotRun } from './snapshot-cluster.js';
import { roundMs, SteadyWorkload } from './steady-workload.js';
import { listClusterProcesses } from './usage.js';

const port = 27_443;
const { root, seconds, directory }: SnapshotRun = JSON.parse(process.argv[2] ?? '');
const roundsPerHalf = Math.ceil((seconds * 1000) / roundMs / 2);
const cluster = new BenchCluster(root, port);
const probe = new HeapProbe();

const snapshotPath = (component: string, phase: string) =>
  join(directory, `${component}.${phase}.heapsnapshot`);
const warn = (operation: string, error: unknown) =>
  process.stderr.write(`${operation} failed in the cluster for heap snapshots: ${messageOf(error)}\n`);

async function runHalf(workload: SteadyWorkload, firstRound: number): Promise<void> {
  for (let round = firstRound; round < firstRound + roundsPerHalf; round += 1) {
    await Promise.all([
      workload.runRound(round).catch((error) => warn(`round ${round}`, error)),
      sleep(roundMs),
    ]);
  }
}

/**
 * Returns the process IDs of the components that wrote a snapshot. Snapshots are taken one at a time, because
 * each pauses its process.
 */
async function writeSnapshots(phase: string): Promise<ReadonlyMap<string, number>> {
  const pids = new Map<string, number>();
  for (const { name, pid } of await listClusterProcesses(cluster.processes)) {
    try {
      if (pid === null) throw new Error('the component is not running');
      await probe.writeSnapshot(pid, snapshotPath(name, phase));
      pids.set(name, pid);
    } catch (error) {
      warn(`the snapshot of ${name}`, error);
    }
  }
  return pids;
}

try {
  await probe.startCluster(cluster.processes);
  const workload = new SteadyWorkload(await cluster.connect(), cluster.processes);
  await workload.deploy();
  await runHalf(workload, 1);
  const midpointPids = await writeSnapshots('middle');
  await runHalf(workload, 1 + roundsPerHalf);
  const pairs: SnapshotPair[] = [...(await writeSnapshots('end'))]
    .filter(([component]) => midpointPids.has(component))
    .map(([component, pid]) => ({
      component,
      middlePath: snapshotPath(component, 'middle'),
      endPath: snapshotPath(component, 'end'),
      hasRestarted: midpointPids.get(component) !== pid,
    }));
  process.stdout.write(JSON.stringify(pairs));
} finally {
  await cluster.remove();
  probe.remove();
}
