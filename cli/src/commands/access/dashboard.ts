import {
  addressesOf,
  addressText,
  type KnownCluster,
  machineAddress,
  ports,
  reachableAddress,
} from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { descriptionOf } from '@kubelab/topology';
import { stateDirectory } from '../../cluster/data-directory.js';
import { requireCluster } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { readKubeconfig } from '../../kubeconfig/read.js';
import { dashboardToken, hasPlainPage } from './dashboard-token.adapter.js';

export interface DashboardOptions {
  readonly open: boolean;
  /** The kubeconfig of a cluster that runs elsewhere, for example in containers. Its user signs in. */
  readonly kubeconfig?: string;
  /**
   * With `kubeconfig`: the HTTPS port of that cluster's web page. If HTTP is published too, it is the next
   * port.
   */
  readonly port?: number;
}

/** Returns a link to the web page that signs the user in once. */
export async function dashboardLink({ cluster, tls }: KnownCluster): Promise<string> {
  if (addressesOf(cluster, 'dashboard').length === 0)
    throw new UsageError("this cluster has no web page; 'kubelab add dashboard' adds it");
  const instance = { name: 'dashboard-0', index: 0, description: descriptionOf('dashboard') };
  const { host, port } = reachableAddress(cluster, instance, 'secure');
  const token = await dashboardToken(tls, host, port);
  return `http://${addressText(machineAddress(cluster, instance, 'plain'))}/login?token=${token}`;
}

/** Prints the link. With `open`, opens it in the browser. */
export async function dashboard(
  host: CommandHost,
  dataDirectory: string,
  { open, kubeconfig, port }: DashboardOptions,
): Promise<void> {
  const link =
    kubeconfig === undefined
      ? await dashboardLink(await requireCluster(host.world, dataDirectory))
      : await linkFromKubeconfig(host, kubeconfig, port);
  host.terminal.print(link);
  if (!open) return;
  if (dataDirectory === stateDirectory)
    return host.terminal.progress(
      'this command runs in a container, which cannot start your browser; open the link above yourself',
    );
  const opener = host.env.BROWSER ?? (host.env.WSL_DISTRO_NAME === undefined ? 'xdg-open' : 'wslview');
  const environment = Object.entries(host.env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value]],
  );
  const code = await host.runForeground(opener, [link], Object.fromEntries(environment));
  if (code !== 0)
    throw new UsageError(`'${opener}' could not open the browser; open the link above yourself`);
}

/** Creates the link from a kubeconfig that kubelab wrote: one cluster, one user, embedded certificates. */
async function linkFromKubeconfig(
  host: CommandHost,
  path: string,
  port: number | undefined,
): Promise<string> {
  const { server, tls } = await readKubeconfig(host, path);
  const securePort = port ?? ports(Number(server.port)).dashboardSecure.port;
  const token = await dashboardToken(tls, server.hostname, securePort);
  const plain = `http://${server.hostname}:${securePort + 1}`;
  const origin = (await hasPlainPage(plain)) ? plain : `https://${server.hostname}:${securePort}`;
  return `${origin}/login?token=${token}`;
}
