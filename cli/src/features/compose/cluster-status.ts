import { supervisorMethods } from '@kubelab/component/supervisor-methods';
import {
  addressText,
  apiUrl,
  components,
  type KnownCluster,
  runsInContainerNetwork,
} from '@kubelab/supervisor/cluster';
import {
  type ClusterStatus,
  type ComponentStatus,
  connectSupervisor,
  containersDownAdvice,
  NoSupervisorError,
  queryComponentStatus,
  supervisorDownAdvice,
} from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { dialWire } from '@kubelab/wire';
import { withQueries } from '../../cluster/component-queries.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Shorter than the default query timeout, to leave time for the fallback of querying each container directly.
 */
const supervisorTimeoutMs = 400;

/**
 * Fetches the cluster's status from the supervisor, and translates PIDs and addresses to those visible to the
 * user. If a Compose cluster's supervisor is down, queries the containers directly.
 */
export async function fetchClusterStatus(
  host: CommandHost,
  knownCluster: KnownCluster,
): Promise<ClusterStatus> {
  const { cluster, tls } = knownCluster;
  const client = connectSupervisor(host.createWireContext('kubelab'), cluster, tls);
  try {
    if (cluster.containers === true) await requireSupervisor(host, knownCluster);
    const supervisorStatus = await client.status();
    if (cluster.containers !== true) return await withHostPids(supervisorStatus);
    // The container of `./kubelab` shows the same addresses as Node.js on the host. Swarm has no folder.
    const userView = cluster.published?.folder === undefined ? cluster : { ...cluster, fromMachine: true };
    const addresses = new Map(components(userView).map(({ name, listen }) => [name, addressText(listen)]));
    const statuses = supervisorStatus.components.map((component) => ({
      ...component,
      address: addresses.get(component.name) ?? component.address,
    }));
    return { ...supervisorStatus, api: apiUrl(cluster), components: statuses };
  } catch (error) {
    if (!(error instanceof NoSupervisorError) || cluster.containers !== true) throw error;
    const statuses = await queryContainersDirectly(host, knownCluster);
    const isAnyAlive = statuses.some(
      ({ pid, state, mayBeBusy }) => pid !== null || state === 'paused' || mayBeBusy,
    );
    if (!isAnyAlive) throw new UsageError(containersDownAdvice);
    host.terminal.progress(`warning: ${supervisorDownAdvice}`);
    return { ready: statuses.every(({ ready }) => ready), api: apiUrl(cluster), components: statuses };
  } finally {
    await client.close();
  }
}

/** Throws NoSupervisorError if the supervisor is down or does not respond to a quick probe. */
async function requireSupervisor(host: CommandHost, knownCluster: KnownCluster): Promise<void> {
  const result = await withQueries(host.createWireContext('kubelab'), knownCluster, (queries) =>
    queries.query(
      queries.supervisor,
      (client, callOptions) => client.call(supervisorMethods.isDown, { name: 'supervisor' }, callOptions),
      { timeoutMs: supervisorTimeoutMs },
    ),
  );
  // An error response proves that the supervisor is running. A busy supervisor also passes, and the status
  // request then waits longer.
  if ('reason' in result && ['down', 'unresponsive'].includes(result.reason))
    throw new NoSupervisorError(knownCluster.cluster);
}

/**
 * Queries the containers directly. Inside the Compose network, also determines why a container does not
 * respond. The ports needed for that are not published to the host.
 */
async function queryContainersDirectly(
  host: CommandHost,
  { cluster, tls }: KnownCluster,
): Promise<ComponentStatus[]> {
  const context = host.createWireContext('kubelab');
  const specs = components(cluster);
  if (runsInContainerNetwork(cluster)) {
    const { WatchedContainers } = await import('@kubelab/supervisor/watched-container');
    const { ComposeProbe } = await import('@kubelab/component/container-probe');
    return Promise.all(
      new WatchedContainers({ ...context, probe: ComposeProbe.open(host.env) }, tls, specs).all.map(
        (container) => container.status().finally(() => container.client.close()),
      ),
    );
  }
  return Promise.all(
    specs.map((spec) => {
      const client = dialWire(context, { addresses: [spec.listen], tls, to: spec.name });
      return queryComponentStatus(host.world, spec, client).finally(() => client.close());
    }),
  );
}

/**
 * If the cluster runs in a separate PID namespace, translates its PIDs to the host PIDs that `ps` and `kill`
 * use.
 */
async function withHostPids({ pidNamespace, ...status }: ClusterStatus): Promise<ClusterStatus> {
  if (pidNamespace === undefined) return status;
  const { hostPidsOf } = await import('@kubelab/supervisor/pids');
  const hostPids = hostPidsOf(pidNamespace);
  const components = status.components.map((component) => ({
    ...component,
    pid: component.pid === null ? null : (hostPids.get(component.pid) ?? null),
  }));
  return { ...status, components };
}
