import { UsageError } from '@kubelab/terminal';
import { containerDataDirectory } from '../../cluster/data-directory.js';
import { requireCluster } from '../../cluster/running-cluster.js';
import {
  createLinkForCurrentContext,
  createLinkFromKubeconfig,
} from '../../features/access/dashboard-link.js';
import type { CommandHost } from '../../host/command-host.js';

export interface DashboardOptions {
  readonly open: boolean;
  /** The kubeconfig of a cluster that runs elsewhere, for example in containers. */
  readonly kubeconfig?: string;
  /**
   * With `kubeconfig`: the HTTPS port of that cluster's dashboard. The HTTP port, if published, is this port
   * plus one.
   */
  readonly port?: number;
}

/**
 * Implements `kubelab dashboard`: prints a sign-in link for the user of the current context. With `open`,
 * also opens the link in the browser.
 */
export async function printDashboardLink(
  host: CommandHost,
  dataDirectory: string,
  { open, kubeconfig, port }: DashboardOptions,
): Promise<void> {
  const { url: link, user } =
    kubeconfig === undefined
      ? await createLinkForCurrentContext(
          host,
          dataDirectory,
          await requireCluster(host.world, dataDirectory),
        )
      : await createLinkFromKubeconfig(host, kubeconfig, port);
  host.terminal.progress(`This link signs you in as ${user}:`);
  host.terminal.print(link);
  if (!open) return;
  if (dataDirectory === containerDataDirectory)
    return host.terminal.progress(
      'this command runs in a container, which cannot start your browser; open the link above yourself',
    );
  const browserCommand =
    host.env.BROWSER ?? (host.env.WSL_DISTRO_NAME === undefined ? 'xdg-open' : 'wslview');
  const environment = Object.entries(host.env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value]],
  );
  const exitCode = await host.runForeground(browserCommand, [link], Object.fromEntries(environment));
  if (exitCode !== 0)
    throw new UsageError(`'${browserCommand}' could not open the browser; open the link above yourself`);
}
