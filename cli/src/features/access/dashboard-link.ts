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
import { contextFiles } from '../kubeconfig/context-namespace.js';
import { readCurrentContext } from '../kubeconfig/read.js';
import { type Credentials, hasHttpDashboard, requestDashboardToken } from './dashboard-token.adapter.js';

export interface SignInLink {
  readonly url: string;
  /** The user whom the link signs in. */
  readonly user: string;
}

type Context = Credentials & { readonly namespace?: string | undefined };

/** Returns a one-time link that signs the cluster's administrator in. */
export async function dashboardLink({ cluster, tls }: KnownCluster): Promise<string> {
  return (await createLocalLink(cluster, tls)).url;
}

/** Creates a link for the current context, if that belongs to this cluster, or else for the administrator. */
export async function createLinkForCurrentContext(
  host: CommandHost,
  dataDirectory: string,
  { cluster, tls }: KnownCluster,
): Promise<SignInLink> {
  const files = await contextFiles(host, dataDirectory);
  const context = files.length === 0 ? undefined : await readCurrentContext(host, ...files);
  // A context with the same address may be left over from another cluster.
  const isOwnContext = context !== undefined && (context.caPem ?? tls.caPem).includes(tls.caPem.trim());
  return createLocalLink(cluster, isOwnContext ? { ...context, caPem: tls.caPem } : tls);
}

async function createLocalLink(cluster: KnownCluster['cluster'], context: Context): Promise<SignInLink> {
  if (addressesOf(cluster, 'dashboard').length === 0)
    throw new UsageError("this cluster has no dashboard; add it with 'kubelab add dashboard'");
  const instance = { name: 'dashboard-0', index: 0, description: descriptionOf('dashboard') };
  // The token is requested at the HTTPS port ('secure') that this process can reach. The link uses the HTTP
  // port ('plain') on the user's machine.
  const { host, port } = reachableAddress(cluster, instance, 'secure');
  const { path, user } = await requestSignInPath(context, host, port);
  return { url: `http://${addressText(addressFromHost(cluster, instance, 'plain'))}${path}`, user };
}

/** Creates a link for the cluster and the user of a kubeconfig's current context. */
export async function createLinkFromKubeconfig(
  host: CommandHost,
  file: string,
  port: number | undefined,
): Promise<SignInLink> {
  const context = await readCurrentContext(host, file);
  const server = new URL(context.server);
  const securePort = port ?? ports(Number(server.port)).dashboardSecure.port;
  const { path, user } = await requestSignInPath(context, server.hostname, securePort);
  const httpOrigin = `http://${server.hostname}:${securePort + 1}`;
  const origin = (await hasHttpDashboard(httpOrigin))
    ? httpOrigin
    : `https://${server.hostname}:${securePort}`;
  return { url: `${origin}${path}`, user };
}

/** Users other than operators start in their context's namespace, which may be all that they can read. */
async function requestSignInPath(context: Context, host: string, port: number) {
  const { token, user, isOperator } = await requestDashboardToken(context, host, port);
  const { namespace } = context;
  const view = isOperator || namespace === undefined ? '' : `#/workloads?ns=${encodeURIComponent(namespace)}`;
  return { path: `/login?token=${token}${view}`, user };
}
