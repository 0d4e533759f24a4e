// The steps of `kubelab down`.

import { stopAllPods } from '@kubelab/kubelet';
import {
  type ClusterOptions,
  clusterPaths,
  loadOperatorTls,
  registryConfigPath,
} from '@kubelab/supervisor/cluster';
import { connectSupervisor, LoadAwareDeadline } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { DiskError } from '@kubelab/world';
import type { CommandHost } from '../../host/command-host.js';

/** How long the supervisor may take to exit. The timeout is extended on an overloaded machine. */
const exitTimeoutMs = 20_000;
const pollMs = 50;

/** Returns the paths in a data directory that can be deleted while a Docker Compose cluster is running. */
export async function listNonComposePaths({ world }: CommandHost, dataDirectory: string): Promise<string[]> {
  const composePaths = [clusterPaths(dataDirectory).compose, registryConfigPath(dataDirectory)];
  const paths = (await world.disk.list(dataDirectory)).map((name) => `${dataDirectory}/${name}`);
  return paths.filter((path) => !composePaths.includes(path));
}

/** Throws if the directory is not a kubelab data directory, so that a mistyped path is never deleted. */
export async function requireKubelabDirectory(host: CommandHost, dataDirectory: string): Promise<void> {
  const { disk } = host.world;
  if (!(await disk.exists(dataDirectory)) || (await disk.exists(clusterPaths(dataDirectory).clusterFile)))
    return;
  throw new UsageError(
    `${dataDirectory} does not look like a kubelab data directory (no cluster.json); nothing was changed`,
  );
}

/** Stops a cluster whose components the user started manually, without a supervisor. */
export async function stopManualCluster({ world }: CommandHost, dataDirectory: string): Promise<boolean> {
  const { stopComponents } = await import('../by-hand/stop.js');
  return stopComponents(world, dataDirectory);
}

/** Asks the supervisor to shut down, and waits until it exits. Returns false if it could not be reached. */
export async function stopSupervisor(host: CommandHost, cluster: ClusterOptions): Promise<boolean> {
  const { world } = host;
  const tls = await loadOperatorTls(world, cluster.dataDirectory);
  if (tls === undefined) return false;
  const pid = await readSupervisorPid(host, cluster.dataDirectory);
  const supervisorProcess = pid === undefined ? undefined : await world.processes.referenceOf(pid);
  if (supervisorProcess !== undefined && (await isSuspended(host, supervisorProcess.pid))) return false;
  const client = connectSupervisor(host.createWireContext('kubelab'), cluster, tls);
  try {
    await client.shutdown();
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  } finally {
    await client.close();
  }
  const { supervisorPid: pidFile } = clusterPaths(cluster.dataDirectory);
  const deadline = new LoadAwareDeadline(world, exitTimeoutMs);
  while (
    (supervisorProcess && (await world.processes.isAlive(supervisorProcess))) ||
    (await world.disk.exists(pidFile))
  ) {
    if (await deadline.hasPassed()) {
      throw new UsageError(
        `the supervisor (pid ${pid ?? 'unknown'}) accepted the shutdown, but has not exited; run 'kubelab down' again, or kill that process`,
      );
    }
    await world.timers.sleep(pollMs);
  }
  return true;
}

/** A process that SIGSTOP or Ctrl-Z has suspended makes no progress, so waiting for it is pointless. */
async function isSuspended({ world }: CommandHost, pid: number): Promise<boolean> {
  try {
    return /^State:\s+T/m.test(new TextDecoder().decode(await world.disk.readFile(`/proc/${pid}/status`)));
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}

async function readSupervisorPid(host: CommandHost, dataDirectory: string): Promise<number | undefined> {
  const { supervisorPid: pidFile } = clusterPaths(dataDirectory);
  if (!(await host.world.disk.exists(pidFile))) return undefined;
  const pid = Number(new TextDecoder().decode(await host.world.disk.readFile(pidFile)));
  return Number.isInteger(pid) && pid > 1 ? pid : undefined;
}

export async function stopOrphanedPods({ world, terminal }: CommandHost, directory: string): Promise<void> {
  const nodes = (await world.disk.list(directory)).filter((name) => /^node-\d+$/.test(name));
  const problems = new Set<string>();
  for (const name of nodes) {
    const problem = await stopAllPods(world, { dataDirectory: `${directory}/${name}` });
    if (problem !== undefined) problems.add(problem);
  }
  for (const problem of problems) terminal.progress(`warning: ${problem}`);
}
