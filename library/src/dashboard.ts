import { type RunningDashboard, startDashboard } from '@kubelab/dashboard';
import { groups } from '@kubelab/pki';
import type { Address } from '@kubelab/world';
import { adminUser } from './credentials.js';
import type { NodeOptions } from './nodes.js';

const componentName = 'dashboard-0';
const host = '127.0.0.1';

export interface EmbeddedDashboardOptions
  extends Pick<NodeOptions, 'world' | 'credentials' | 'componentConfig'> {
  /** The folder with the dashboard's built static files. */
  readonly siteDirectory: string;
  /** The apiserver's URL. */
  readonly server: string;
  readonly components: Readonly<Record<string, Address>>;
}

/** Starts the dashboard on free ports. `link()` returns a link that signs the administrator in. */
export async function startEmbeddedDashboard(
  options: EmbeddedDashboardOptions,
): Promise<RunningDashboard & { link(): string }> {
  const tls = await options.credentials.issue(
    { commonName: componentName, organizations: [groups.operators] },
    [host],
  );
  const dashboard = await startDashboard(options.world, {
    ...options.componentConfig('dashboard', componentName, tls),
    staticFilesDir: options.siteDirectory,
    secureListen: { host, port: 0 },
    plainListen: `${host}:0`,
    apiservers: [{ host, port: Number(new URL(options.server).port || 443) }],
    components: options.components,
    isTestCluster: true,
  });
  const link = () => {
    const token = dashboard.mintToken({ commonName: adminUser.user, organizations: adminUser.groups });
    return `http://${host}:${dashboard.plainPort}/login?token=${token}#/workloads`;
  };
  return { ...dashboard, link };
}
