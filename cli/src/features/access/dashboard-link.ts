import {
  addressesOf,
  addressFromHost,
  addressText,
  type KnownCluster,
  ports,
  reachableAddress,
} from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { descriptionOf } from '@kubelab/topology';
import type { CommandHost } from '../../host/command-host.js';
import { readKubeconfig } from '../kubeconfig/read.js';
import { hasHttpDashboard, requestDashboardToken } from './dashboard-token.adapter.js';

/** Returns a one-time sign-in link to the dashboard. */
export async function dashboardLink({ cluster, tls }: KnownCluster): Promise<string> {
  if (addressesOf(cluster, 'dashboard').length === 0)
    throw new UsageError("this cluster has no dashboard; add it with 'kubelab add dashboard'");
  const instance = { name: 'dashboard-0', index: 0, description: descriptionOf('dashboard') };
  // The token is requested at the HTTPS port ('secure') that this process can reach. The link uses the HTTP
  // port ('plain') on the user's machine.
  const { host, port } = reachableAddress(cluster, instance, 'secure');
  const token = await requestDashboardToken(tls, host, port);
  return `http://${addressText(addressFromHost(cluster, instance, 'plain'))}/login?token=${token}`;
}

/** Creates the link from a kubeconfig that kubelab wrote: one cluster, one user, embedded certificates. */
export async function createLinkFromKubeconfig(
  host: CommandHost,
  path: string,
  port: number | undefined,
): Promise<string> {
  const { server, tls } = await readKubeconfig(host, path);
  const securePort = port ?? ports(Number(server.port)).dashboardSecure.port;
  const token = await requestDashboardToken(tls, server.hostname, securePort);
  const httpOrigin = `http://${server.hostname}:${securePort + 1}`;
  const origin = (await hasHttpDashboard(httpOrigin))
    ? httpOrigin
    : `https://${server.hostname}:${securePort}`;
  return `${origin}/login?token=${token}`;
}
