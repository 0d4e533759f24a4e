import { stopAllPods } from '@kubelab/kubelet';
import {
  type ClusterOptions,
  clusterPaths,
  DamagedClusterFile,
  loadOperatorTls,
  placementOf,
  readCluster,
  registryConfigOf,
} from '@kubelab/supervisor/cluster';
import { connectSupervisor, onlyDockerEnds, onlyDockerWipes } from '@kubelab/supervisor/control';
import { releaseRanges } from '@kubelab/supervisor/processes';
import { removeLeftGroup, removeWithAllOwners } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { lockCluster } from '../../cluster/cluster-lock.js';
import { withCommandLock } from '../../cluster/command-lock.js';
import { stateDirectory } from '../../cluster/data-directory.js';
import { runningInCompose } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { uninterrupted } from '../../command-line/signals.adapter.js';
import { unmergeKubeconfig } from '../../kubeconfig/merged.js';

const endDeadlineMs = 20_000;
const pollMs = 50;

/**
 * Stops the cluster of a data directory, whether it runs in this terminal or in the background. With `wipe`,
 * also deletes its data. It is no error if there is no cluster.
 */
export async function down(
  host: CommandHost,
  dataDirectory: string,
  options: { wipe: boolean },
): Promise<void> {
  const { world, terminal } = host;
  const onlyDocker = new UsageError(options.wipe ? onlyDockerWipes : onlyDockerEnds);
  if (dataDirectory === stateDirectory) throw onlyDocker;
  const composeRuns = (await runningInCompose(world, dataDirectory)) !== undefined;
  const cluster = await readCluster(world, dataDirectory).catch((error: unknown) => {
    if (!options.wipe || !(error instanceof DamagedClusterFile)) throw error;
    return 'damaged' as const;
  });
  if (cluster === undefined) {
    const hasCompose = await world.disk.exists(clusterPaths(dataDirectory).compose);
    if (composeRuns || (hasCompose && options.wipe)) throw onlyDocker;
    terminal.print(hasCompose ? onlyDockerEnds : `there is no cluster in ${dataDirectory}`);
    if (options.wipe) await requireKubelabDirectory(host, dataDirectory);
    return;
  }
  const ending = { dataDirectory, cluster, composeRuns, onlyDocker };
  await withCommandLock(host, { of: dataDirectory, command: 'down' }, () =>
    uninterrupted(() => end(host, ending, options)),
  );
}

interface Ending {
  readonly dataDirectory: string;
  readonly cluster: ClusterOptions | 'damaged';
  readonly composeRuns: boolean;
  readonly onlyDocker: UsageError;
}

async function end(host: CommandHost, ending: Ending, options: { wipe: boolean }): Promise<void> {
  const { world, terminal } = host;
  const { dataDirectory, cluster, composeRuns, onlyDocker } = ending;
  const ended =
    cluster !== 'damaged' &&
    (await (cluster.byHand ? endByHand(host, dataDirectory) : endSupervisor(host, cluster)));
  if (composeRuns && !ended) throw onlyDocker;
  // A cluster that does not answer may still run. Then it still holds the lock, so its
  // pods and data are not removed.
  const lock = await lockCluster(host, dataDirectory, {
    holder: "'kubelab down'",
    advice: 'It does not answer: end that process, then try again',
  });
  const placement = cluster === 'damaged' ? undefined : placementOf(host, cluster);
  try {
    // The cluster may have been built by hand, and then its components do not exit on their own.
    if (cluster === 'damaged') await endByHand(host, dataDirectory);
    // Needed when the supervisor was killed: its components then end by themselves, but pods do not,
    // unless the kernel has ended them together with the cluster's own namespaces.
    if ((placement ?? 'machine') === 'machine') await endLeftPods(host, dataDirectory);
    else await removeLeftGroup({ dataDirectory, isRoot: host.uid === 0 });
    if (cluster !== 'damaged' && placement === 'machine') await releaseRanges(world, cluster);
    await unmergeKubeconfig(host, dataDirectory);
    const kept = options.wipe ? '' : '; its state is kept';
    terminal.print(ended ? `the cluster is down${kept}` : 'no cluster was running');
    if (composeRuns)
      terminal.progress("the cluster of docker compose still runs; 'docker compose stop' stops it");
    if (!options.wipe) return;
    for (const path of composeRuns ? await pathsWithoutCompose(host, dataDirectory) : [dataDirectory])
      await removeWithAllOwners(host, path, placement);
    terminal.print(
      `${dataDirectory} is removed${composeRuns ? ', except for the files of docker compose' : ''}`,
    );
  } finally {
    await lock.release();
  }
}

/** Returns the paths in a data directory that running containers do not need. */
async function pathsWithoutCompose({ world }: CommandHost, dataDirectory: string): Promise<string[]> {
  const needed = [clusterPaths(dataDirectory).compose, registryConfigOf(dataDirectory)];
  const paths = (await world.disk.list(dataDirectory)).map((name) => `${dataDirectory}/${name}`);
  return paths.filter((path) => !needed.includes(path));
}

/** Throws if the directory is not a kubelab data directory, so that a mistyped path is never deleted. */
async function requireKubelabDirectory(host: CommandHost, dataDirectory: string): Promise<void> {
  const { disk } = host.world;
  if (!(await disk.exists(dataDirectory)) || (await disk.exists(clusterPaths(dataDirectory).clusterFile)))
    return;
  throw new UsageError(
    `${dataDirectory} does not look like a kubelab data directory (no cluster.json); it is not changed`,
  );
}

async function endByHand({ world }: CommandHost, dataDirectory: string): Promise<boolean> {
  const { stopComponents } = await import('../../by-hand/end.js');
  return stopComponents(world, dataDirectory);
}

async function endSupervisor(host: CommandHost, cluster: ClusterOptions): Promise<boolean> {
  const { world } = host;
  const tls = await loadOperatorTls(world, cluster.dataDirectory);
  if (tls === undefined) return false;
  const pid = await supervisorPid(host, cluster.dataDirectory);
  const reference = pid === undefined ? undefined : await world.processes.reference(pid);
  const client = connectSupervisor(host.wireContext('kubelab'), cluster, tls);
  try {
    await client.shutdown();
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  } finally {
    await client.close();
  }
  const { supervisorPid: pidFile } = clusterPaths(cluster.dataDirectory);
  const startMs = world.clock.monotonicMs();
  while ((reference && (await world.processes.isAlive(reference))) || (await world.disk.exists(pidFile))) {
    if (world.clock.monotonicMs() - startMs > endDeadlineMs) {
      throw new UsageError(
        `the supervisor (pid ${pid ?? 'unknown'}) did not end within ${endDeadlineMs / 1000} s`,
      );
    }
    await world.timers.sleep(pollMs);
  }
  return true;
}

async function supervisorPid(host: CommandHost, dataDirectory: string): Promise<number | undefined> {
  const { supervisorPid: pidFile } = clusterPaths(dataDirectory);
  if (!(await host.world.disk.exists(pidFile))) return undefined;
  const pid = Number(new TextDecoder().decode(await host.world.disk.readFile(pidFile)));
  return Number.isInteger(pid) && pid > 1 ? pid : undefined;
}

async function endLeftPods({ world, terminal }: CommandHost, directory: string): Promise<void> {
  const nodes = (await world.disk.list(directory)).filter((name) => /^node-\d+$/.test(name));
  const left = new Set<string>();
  for (const name of nodes) {
    const problem = await stopAllPods(world, { dataDirectory: `${directory}/${name}` });
    if (problem !== undefined) left.add(problem);
  }
  for (const problem of left) terminal.progress(`warning: ${problem}`);
}
