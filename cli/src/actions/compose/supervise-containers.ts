import { keepHealthFiles } from '@kubelab/component';
import {
  apiUrl,
  clusterPaths,
  components,
  type KnownCluster,
  supervisorContainer,
} from '@kubelab/supervisor/cluster';
import {
  containerDriver,
  copyKeys,
  hasMoved,
  isReconfigured,
  renewContainerCertificate,
  startContainerSupervisor,
  storeChange,
} from '@kubelab/supervisor/containers';
import { type ClusterStatus, describeOverload } from '@kubelab/supervisor/control';
import { type Reconfigurer, startReconfigurer } from '@kubelab/supervisor/reconfigure';
import { requireCluster } from '../../cluster/running-cluster.js';
import { shellPathOnHost } from '../../features/access/machine-paths.js';
import { joiningServices } from '../../features/compose/docker-plan.js';
import { remediesOf } from '../../features/lifecycle/remedies.js';
import type { CommandHost } from '../../host/command-host.js';
import { commonSuggestions, printWelcome, type SuggestedCommand } from '../lifecycle/welcome.js';
import { printIncidentUpdates } from './incident-news.js';

/** At this interval, the supervisor names the components that it still waits for. */
const reportIntervalMs = 45_000;
/** An older run of set-up belongs to another command, such as `docker compose start NAME`. */
const setUpAgeMsMax = 600_000;

const unknownToCompose =
  "some components that were added to this cluster have no container; run './kubelab finish' to create them";

export interface SuperviseOptions {
  /** See ContainerOptions in set-up-containers.ts. */
  readonly net: string;
  readonly identities: string;
  /** False with compose files of version 0.8, whose clusters cannot change their topology. */
  readonly reshapes: boolean;
}

/** Runs in the container `supervisor` of docker-compose.yml, until a signal ends it. */
export async function superviseContainers(
  host: CommandHost,
  dataDirectory: string,
  { net, identities, reshapes }: SuperviseOptions,
): Promise<void> {
  const { world, terminal } = host;
  const sinceMs = world.clock.nowMs();
  const known = await requireCluster(world, dataDirectory);
  const { cluster, tls } = known;
  const context = host.wireContext('supervisor');
  const mounted = await world.disk.list(identities);
  let reconfigurer: Reconfigurer | undefined;
  const current = () => reconfigurer?.cluster ?? cluster;
  const reissue = async (name: string) => {
    await renewContainerCertificate(world, current(), { name, net });
    const folders = { from: clusterPaths(dataDirectory).pki, to: `${identities}/${name}` };
    await copyKeys(world, [`${name}.crt`, `${name}.key`], folders);
  };
  const lacksContainer = (name: string) =>
    !mounted.includes(name) || joiningServices(current()).includes(name);
  const supervisor = await startContainerSupervisor({
    context,
    tls,
    specs: components(cluster),
    address: { host: '0.0.0.0', port: supervisorContainer.port },
    api: apiUrl(cluster),
    hasMoved: (name) => hasMoved(net, name),
    lacksContainer,
    reissue,
    setVersion: async (kubernetesVersion) => {
      await storeChange({ context, net, identities }, current(), { kubernetesVersion });
    },
    startReconfigurer: async (containers) => {
      if (!reshapes) return undefined;
      const machinery = containerDriver({ context, tls, reissue, containers, net, identities });
      // Distributes the keys again: the previous supervisor container may have lacked a new instance's
      // volume.
      if (await isReconfigured(world, dataDirectory)) await machinery.apply(cluster);
      reconfigurer = startReconfigurer({ context, tls, cluster, machinery });
      return reconfigurer;
    },
  });
  if (components(cluster).some(({ name }) => !mounted.includes(name))) terminal.print(unknownToCompose);
  const interrupted = new Promise<'interrupted'>((resolve) =>
    host.onInterrupt(async () => resolve('interrupted')),
  );
  const report = createSlowStartReporter();
  const slowStartTimer = world.timers.setInterval(async () => {
    for (const line of report(await supervisor.status(), await describeOverload(world))) terminal.print(line);
  }, reportIntervalMs);
  terminal.print('kubelab is starting; a dashboard link will follow');
  if ((await Promise.race([interrupted, supervisor.untilReady()])) !== 'interrupted') {
    slowStartTimer.cancel();
    await printComposeWelcome(host, known, world.clock.nowMs() - (await startTimeMs(host, known, sinceMs)));
    const directory = host.env.KUBELAB_HEALTH_DIRECTORY;
    const { log } = context.telemetry;
    if (directory !== undefined)
      keepHealthFiles({ directory, name: supervisorContainer.host, running: { ready: () => true }, log });
    const stop = new AbortController();
    await Promise.race([
      interrupted,
      printIncidentUpdates(host, dataDirectory, { sinceMs, signal: stop.signal }),
    ]);
    stop.abort();
  }
  await supervisor.close();
}

/**
 * Returns when this start began. `docker compose up` begins with set-up, which on a busy machine runs long
 * before this process. A supervisor that restarts alone has already reported that set-up, and uses
 * `supervisorStartMs`.
 */
async function startTimeMs(
  { world: { disk } }: CommandHost,
  { cluster }: KnownCluster,
  supervisorStartMs: number,
) {
  const { startedAtMs = supervisorStartMs, dataDirectory } = cluster;
  const path = `${dataDirectory}/reported-start`;
  const reported = (await disk.exists(path)) ? new TextDecoder().decode(await disk.readFile(path)) : '';
  if (reported === String(startedAtMs) || supervisorStartMs - startedAtMs > setUpAgeMsMax)
    return supervisorStartMs;
  await disk.writeFileAtomic(path, String(startedAtMs));
  return startedAtMs;
}

/** Returns the lines for each status of a slow start. Advice comes once, when a status shows no progress. */
export function createSlowStartReporter(): (status: ClusterStatus, overload?: string) => string[] {
  let before = '';
  let hasAdvised = false;
  return (status, overload) => {
    const names = status.components.flatMap(({ ready, name }) => (ready ? [] : name)).join(', ');
    if (names === '' || hasAdvised) return [];
    if (overload !== undefined) return [`kubelab is starting slowly: ${overload}. Waiting for ${names}`];
    hasAdvised = names === before;
    before = names;
    return hasAdvised ? waitingLines(status) : [`kubelab is still starting; waiting for ${names}`];
  };
}

/** Names the components that are not ready, and the logs to read. */
function waitingLines({ components: all }: ClusterStatus): string[] {
  const waiting = all.filter(({ ready }) => !ready);
  // Components are listed in dependency order, so the first one that is stuck is the likely cause.
  const cause = waiting.find(({ state }) => state !== 'starting') ?? waiting[0];
  if (cause === undefined) return [];
  const names = waiting.map(({ name, state }) => `${name} (${state})`).join(', ');
  return [
    `kubelab has made no progress for ${reportIntervalMs / 1_000} s; still waiting for: ${names}`,
    ...remediesOf(all),
    `Check the logs first: docker compose logs ${cause.name}`,
  ];
}

function printComposeWelcome(host: CommandHost, known: KnownCluster, tookMs: number): Promise<void> {
  const kubelab = './kubelab';
  const attempts: SuggestedCommand[] = [
    [
      `${kubelab} kubectl create deployment nginx --image=nginx`,
      'start a pod (no kubectl installation needed)',
    ],
    [`${kubelab} kubectl get pods -o wide`, 'show its name, node and IP'],
    ...commonSuggestions(kubelab),
    [
      'docker compose kill etcd-raft-0',
      `take an etcd member down; '${kubelab} status' shows how to start it`,
    ],
    [`${kubelab} dashboard`, 'print a new link (valid for five minutes)'],
  ];
  return printWelcome(host.terminal, known, {
    tookMs,
    access: `export KUBECONFIG=${shellPathOnHost(host, known.cluster, 'kubeconfig')}`,
    attempts,
    ending:
      "Run these in the checkout (on Windows: .\\kubelab). 'docker compose stop' stops the cluster and keeps its state.",
  });
}
