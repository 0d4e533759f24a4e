import { UsageError } from '@kubelab/terminal';
import { requireByHandCluster } from '../../features/by-hand/data-directory.js';
import { firstNodeName, manifestPath, requireInstance, shortPath } from '../../features/by-hand/layout.js';
import { findComponentProcesses } from '../../features/by-hand/processes.adapter.js';
import { stopGraceMs, terminateProcess } from '../../features/by-hand/stop.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab by-hand kill` and `stop` for manually started components. `kill` sends SIGKILL. `stop`
 * sends SIGTERM, so that the component can shut down gracefully.
 */
export async function killOrStop(
  host: CommandHost,
  directory: string,
  action: 'kill' | 'stop',
  componentNames: readonly string[],
): Promise<void> {
  const cluster = await requireByHandCluster(host, directory);
  for (const name of componentNames) requireInstance(cluster, name);
  const runningProcesses = (await findComponentProcesses(directory)).filter(({ name }) =>
    componentNames.includes(name),
  );
  const staticPodProcess = runningProcesses.find(({ isInPod }) => isInPod);
  if (action === 'stop' && staticPodProcess !== undefined)
    throw new UsageError(
      `${staticPodProcess.name} is a static pod, so its kubelet would restart it; to stop it, remove ${shortPath(host.root, manifestPath(cluster, staticPodProcess.name))}`,
    );
  await Promise.all(
    runningProcesses.map((target) =>
      terminateProcess(host.world, target, action === 'kill' ? 0 : stopGraceMs),
    ),
  );
  for (const name of new Set(componentNames)) {
    const target = runningProcesses.find((candidate) => candidate.name === name);
    const restartNote = target?.isInPod ? `restarting it is up to ${firstNodeName}` : 'nothing restarts it';
    const message = `${name} (pid ${target?.pid}) was ${action === 'kill' ? 'killed' : 'stopped'}; ${restartNote}`;
    host.terminal.print(target === undefined ? `${name} is not running` : message);
  }
}
