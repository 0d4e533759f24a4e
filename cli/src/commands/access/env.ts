import { posix } from 'node:path';
import {
  addressText,
  type ClusterOptions,
  clusterPaths,
  isAmongContainers,
  machineAddress,
  shapeOf,
} from '@kubelab/supervisor/cluster';
import { shellQuote } from '@kubelab/terminal';
import { instancesOf } from '@kubelab/topology';
import { requireCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';

/** Prints shell exports for `eval "$(kubelab env)"`. The values are for the machine, not for a container. */
export async function env(
  host: CommandHost,
  dataDirectory: string,
  which: 'kubectl' | 'etcdctl',
): Promise<void> {
  const { cluster } = await requireCluster(host.world, dataDirectory);
  const path = (file: string) => pathOnMachine(host, cluster, file);
  const variables =
    which === 'kubectl'
      ? { KUBECONFIG: path('kubeconfig') }
      : {
          ETCDCTL_API: '3',
          ETCDCTL_ENDPOINTS: memberUrls(cluster).join(','),
          ETCDCTL_CACERT: path('pki/ca.crt'),
          ETCDCTL_CERT: path('pki/admin.crt'),
          ETCDCTL_KEY: path('pki/admin.key'),
        };
  for (const [name, value] of Object.entries(variables)) host.terminal.print(`export ${name}=${value}`);
}

function memberUrls(cluster: ClusterOptions): string[] {
  return instancesOf(shapeOf(cluster))
    .filter(({ description }) => description.kind === 'etcd-raft')
    .map((member) => `https://${addressText(machineAddress(cluster, member, 'client'))}`);
}

interface Place {
  /** The folder to which the path is relative. Absent: the path is absolute. */
  readonly below?: 'home' | 'checkout';
  readonly path: string;
}

/**
 * Returns the machine's path of one of the cluster's files. In a container, the path may stay relative to the
 * checkout, unless the wrapper ./kubelab has set KUBELAB_HOST_DIRECTORY.
 */
export function placeOnMachine(host: Pick<CommandHost, 'env'>, cluster: ClusterOptions, file: string): Place {
  if (!isAmongContainers(cluster)) return { path: `${cluster.dataDirectory}/${file}` };
  const slashed = (path: string) =>
    path.replace(/^([a-z]:|\.+)\\.*/is, (windows) => windows.replaceAll('\\', '/'));
  const path = posix.join(clusterPaths(slashed(cluster.published?.folder ?? '.kubelab')).compose, file);
  if (/^([a-z]:)?\//i.test(path)) return { path };
  if (path.startsWith('~/')) return { below: 'home', path: path.slice(2) };
  const checkout = host.env.KUBELAB_HOST_DIRECTORY;
  return checkout === undefined ? { below: 'checkout', path } : { path: posix.join(slashed(checkout), path) };
}

/** Returns placeOnMachine() as a shell word. Without the wrapper, the shell must be in the checkout. */
export function pathOnMachine(host: Pick<CommandHost, 'env'>, cluster: ClusterOptions, file: string): string {
  const { below, path } = placeOnMachine(host, cluster, file);
  return `${below === undefined ? '' : { home: '"$HOME"/', checkout: '"$PWD"/' }[below]}${shellQuote(path)}`;
}
