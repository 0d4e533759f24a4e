import { posix } from 'node:path';
import { type ClusterOptions, clusterPaths, runsInContainerNetwork } from '@kubelab/supervisor/cluster';
import { shellQuote } from '@kubelab/terminal';
import type { CommandHost } from '../../host/command-host.js';

interface HostLocation {
  /** The folder to which the path is relative. Absent: the path is absolute. */
  readonly relativeTo?: 'home' | 'checkout';
  readonly path: string;
}

/**
 * Returns where a cluster file, such as the kubeconfig, is on the user's machine. When the CLI runs in a
 * container, it knows the checkout's absolute path only if the ./kubelab wrapper script has set
 * KUBELAB_HOST_DIRECTORY. Otherwise the result can be relative.
 */
export function locationOnHost(
  host: Pick<CommandHost, 'env'>,
  cluster: ClusterOptions,
  file: string,
): HostLocation {
  if (!runsInContainerNetwork(cluster)) return { path: `${cluster.dataDirectory}/${file}` };
  const withForwardSlashes = (path: string) =>
    path.replace(/^([a-z]:|\.+)\\.*/is, (windowsPath) => windowsPath.replaceAll('\\', '/'));
  const path = posix.join(
    clusterPaths(withForwardSlashes(cluster.published?.folder ?? '.kubelab')).compose,
    file,
  );
  if (/^([a-z]:)?\//i.test(path)) return { path };
  if (path.startsWith('~/')) return { relativeTo: 'home', path: path.slice(2) };
  const checkout = host.env.KUBELAB_HOST_DIRECTORY;
  return checkout === undefined
    ? { relativeTo: 'checkout', path }
    : { path: posix.join(withForwardSlashes(checkout), path) };
}

/**
 * Returns the file's host path quoted for a shell. A checkout-relative path uses $PWD, so it is valid only in
 * the checkout's directory.
 */
export function shellPathOnHost(
  host: Pick<CommandHost, 'env'>,
  cluster: ClusterOptions,
  file: string,
): string {
  const { relativeTo, path } = locationOnHost(host, cluster, file);
  return `${relativeTo === undefined ? '' : { home: '"$HOME"/', checkout: '"$PWD"/' }[relativeTo]}${shellQuote(path)}`;
}
