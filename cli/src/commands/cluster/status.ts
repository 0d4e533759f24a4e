import {
  addressText,
  apiUrl,
  components,
  isAmongContainers,
  type KnownCluster,
} from '@kubelab/supervisor/cluster';
import {
  type ClusterStatus,
  type ComponentStatus,
  componentStatus,
  connectSupervisor,
  containersAreDown,
  NoSupervisor,
  supervisorIsDown,
  unfinishedChange,
} from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { dialWire } from '@kubelab/wire';
import { withOwnCommands } from '../../cluster/data-directory.js';
import { emptyServiceLines } from '../../cluster/empty-services.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { statusTable } from '../../command-line/component-text.js';
import { hasNote } from '../../containers/docker-note.js';
import { healthOf, probeApi } from './health.js';

/** Prints the state of every component. The exit code is 1 while the cluster is not ready. */
export async function status(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<number> {
  const { terminal } = host;
  const known = await clusterOf(host, dataDirectory);
  const reported = await clusterStatus(host, known);
  const empty = await probeApi(host, known, reported.components);
  const { health, text } = healthOf(reported, empty !== undefined);
  if (output === 'json') {
    terminal.print(JSON.stringify({ ...reported, health, servicesWithoutEndpoints: empty }, null, 2));
  } else {
    for (const line of statusTable(terminal, reported.components)) terminal.print(line);
    terminal.print('');
    const unfinished = (await hasNote(host.world, known.cluster)) ? [unfinishedChange] : [];
    for (const line of new Set([...reported.components.flatMap(remedies), ...unfinished]))
      terminal.print(withOwnCommands(host, dataDirectory, line));
    for (const line of [...emptyServiceLines(empty ?? []), `${reported.api} ${text}`])
      terminal.print(withOwnCommands(host, dataDirectory, line));
  }
  return reported.ready ? 0 : 1;
}

/** Returns the status with the pids and addresses that are right for the user. */
export async function clusterStatus(host: CommandHost, known: KnownCluster): Promise<ClusterStatus> {
  const { cluster, tls } = known;
  const client = connectSupervisor(host.wireContext('kubelab'), cluster, tls);
  try {
    const reported = await client.status();
    if (cluster.containers !== true) return await withPidsOutside(reported);
    const addresses = new Map(components(cluster).map(({ name, listen }) => [name, addressText(listen)]));
    const all = reported.components.map((component) => ({
      ...component,
      address: addresses.get(component.name) ?? component.address,
    }));
    return { ...reported, api: apiUrl(cluster), components: all };
  } catch (error) {
    if (!(error instanceof NoSupervisor) || cluster.containers !== true) throw error;
    const all = await withoutSupervisor(host, known);
    if (all.every(({ pid }) => pid === null)) throw new UsageError(containersAreDown);
    host.terminal.progress(`warning: ${supervisorIsDown}`);
    return { ready: all.every(({ ready }) => ready), api: apiUrl(cluster), components: all };
  } finally {
    await client.close();
  }
}

/**
 * Asks the containers directly. Only from inside their network can it find out why one does not answer,
 * because the ports that show this are not published.
 */
async function withoutSupervisor(
  host: CommandHost,
  { cluster, tls }: KnownCluster,
): Promise<ComponentStatus[]> {
  const context = host.wireContext('kubelab');
  const specs = components(cluster);
  if (isAmongContainers(cluster)) {
    const { WatchedContainers } = await import('@kubelab/supervisor/watched-container');
    return Promise.all(
      new WatchedContainers(context, tls, specs).all.map((container) =>
        container.status().finally(() => container.client.close()),
      ),
    );
  }
  return Promise.all(
    specs.map((spec) => {
      const client = dialWire(context, { addresses: [spec.listen], tls, to: spec.name });
      return componentStatus(spec, client).finally(() => client.close());
    }),
  );
}

/** Shows the pids that `ps` and `kill` use, also if the cluster runs in a pid namespace of its own. */
async function withPidsOutside({ pidNamespace, ...status }: ClusterStatus): Promise<ClusterStatus> {
  if (pidNamespace === undefined) return status;
  const { pidsOutside } = await import('@kubelab/supervisor/pids');
  const outside = await pidsOutside(pidNamespace);
  const components = status.components.map((component) => ({
    ...component,
    pid: component.pid === null ? null : (outside.get(component.pid) ?? null),
  }));
  return { ...status, components };
}

function remedies({ name, certificateExpired, needsDocker, change }: ComponentStatus): string[] {
  if (needsDocker !== undefined) return [needsDocker];
  if (change !== undefined) {
    const reason = typeof change.waitsFor === 'string' ? `; waiting: ${change.waitsFor}` : '';
    return [
      `${name} is ${change.phase === 'replacing' ? 'being replaced' : change.phase}: ${change.step}${reason}`,
    ];
  }
  // A supervisor of an earlier release does not send this field.
  if (typeof certificateExpired !== 'string') return [];
  return [
    `the certificate of ${name} expired at ${certificateExpired}, so nobody can connect to it: 'kubelab renew ${name}' replaces it`,
  ];
}
