import { formatLogLine } from '@kubelab/telemetry';
import { UsageError } from '@kubelab/terminal';
import { logPaths, readLines, requireByHandCluster } from '../../features/by-hand/data-directory.js';
import { firstNodeName, manifestPath, requireInstance, shortPath } from '../../features/by-hand/layout.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab by-hand log`: prints the last `tail` lines of a component's log file followed by its
 * stdout and stderr.
 */
export async function printLog(
  host: CommandHost,
  directory: string,
  name: string,
  tail: number,
): Promise<void> {
  const cluster = await requireByHandCluster(host, directory);
  requireInstance(cluster, name);
  if (await host.world.disk.exists(manifestPath(cluster, name)))
    throw new UsageError(
      `${name} is a static pod, so its kubelet has the log: 'kubelab kubectl logs -n kube-system ${name}-${firstNodeName}'. Without an API, read the files in ${shortPath(host.root, directory)}/${firstNodeName}/pods/*/containers/${name}_*/log`,
    );
  const paths = logPaths(cluster, name);
  const lines = [...(await readLines(host, paths.log)), ...(await readLines(host, paths.errors))];
  if (lines.length === 0)
    throw new UsageError(`${name} has no log: it has not run yet, or it writes to your terminal`);
  for (const line of lines.slice(-tail))
    for (const outputLine of formatLogLine(line, { colour: false }).split('\n'))
      host.terminal.print(outputLine);
}
