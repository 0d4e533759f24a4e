import { clusterPaths } from '../cluster-file.js';
import { requireCluster } from '../cluster-pki.js';
import type { CommandHost } from '../command-host.js';
import { findOnPath } from '../find-on-path.js';
import { builtInKubectl } from '../kubectl/built-in.js';

/**
 * Runs the installed kubectl with this cluster's kubeconfig, or the built-in client if there is no
 * kubectl. Returns the exit code.
 */
export async function kubectl(
  host: CommandHost,
  dataDirectory: string,
  args: readonly string[],
): Promise<number> {
  const { cluster, tls } = await requireCluster(host.world, dataDirectory);
  const stock = await findOnPath(host, 'kubectl');
  if (stock !== undefined) {
    const environment = Object.entries(host.env).filter(
      (entry): entry is [string, string] => entry[1] !== undefined,
    );
    return host.runForeground(stock, args, {
      ...Object.fromEntries(environment),
      KUBECONFIG: clusterPaths(dataDirectory).kubeconfig,
    });
  }
  return builtInKubectl(host, { cluster, tls }, args);
}
