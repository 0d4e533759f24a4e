import { clusterPaths } from '@kubelab/supervisor/cluster';
import { columns, styled } from '@kubelab/terminal';
import { describeCluster, listClusterDirectories, nameOf } from '../../features/lifecycle/named-clusters.js';
import type { CommandHost } from '../../host/command-host.js';

/** Lists the default cluster, the named clusters and the cluster in the `--data` directory. */
export async function listClusters(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<void> {
  const directories = new Set([...(await listClusterDirectories(host)), dataDirectory]);
  const descriptions = await Promise.all(
    [...directories].flatMap((directory) =>
      [directory, clusterPaths(directory).compose].map((folder) =>
        describeCluster(host, folder, nameOf(host, directory)),
      ),
    ),
  );
  const clusters = descriptions.filter((cluster) => cluster !== undefined);
  if (output === 'json') return host.terminal.print(JSON.stringify(clusters, null, 2));
  if (clusters.length === 0)
    return host.terminal.progress(
      "there are no clusters yet; start one with 'kubelab up', or a named one with 'kubelab up --name a'",
    );
  const rows = clusters.map(({ name, state, api = '-', nodes, containers, dataDirectory: folder }) => [
    containers ? `${name} (compose)` : name,
    state,
    api,
    String(nodes ?? '-'),
    folder,
  ]);
  const [headerLine = '', ...lines] = columns([['NAME', 'STATE', 'API', 'NODES', 'FOLDER'], ...rows]);
  host.terminal.print(styled(host.terminal, 'bold', headerLine));
  for (const line of lines) host.terminal.print(line);
}
