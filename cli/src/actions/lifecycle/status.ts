import { unfinishedChange } from '@kubelab/supervisor/control';
import { adaptQuotedCommands } from '../../cluster/data-directory.js';
import { formatEmptyServices } from '../../cluster/empty-services.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import { fetchClusterStatus } from '../../features/compose/cluster-status.js';
import { hasPendingWork } from '../../features/compose/docker-note.js';
import { assessHealth, probeApi } from '../../features/lifecycle/health.js';
import { remediesOf } from '../../features/lifecycle/remedies.js';
import type { CommandHost } from '../../host/command-host.js';
import { statusTable } from '../component-text.js';

/** Prints the state of every component. The exit code is 1 while the cluster is not ready. */
export async function status(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<number> {
  const { terminal } = host;
  const knownCluster = await clusterOf(host, dataDirectory);
  const pending = fetchClusterStatus(host, knownCluster);
  const [reported, emptyServices] = await Promise.all([pending, probeApi(host, knownCluster, pending)]);
  const { health, text: healthText } = assessHealth(reported, emptyServices !== undefined);
  if (output === 'json') {
    terminal.print(JSON.stringify({ ...reported, health, servicesWithoutEndpoints: emptyServices }, null, 2));
  } else {
    for (const line of statusTable(terminal, reported.components)) terminal.print(line);
    terminal.print('');
    const unfinished = (await hasPendingWork(host.world, knownCluster.cluster)) ? [unfinishedChange] : [];
    for (const line of new Set([...remediesOf(reported.components), ...unfinished]))
      terminal.print(adaptQuotedCommands(host, dataDirectory, line));
    for (const line of [...formatEmptyServices(emptyServices ?? []), `${reported.api} ${healthText}`])
      terminal.print(adaptQuotedCommands(host, dataDirectory, line));
  }
  return reported.ready ? 0 : 1;
}
