import { examineOpenFiles } from '@kubelab/component/examine-host';
import { conditionText } from '@kubelab/component/host-conditions';
import {
  type ClusterOptions,
  clusterPaths,
  type KnownCluster,
  keepDamagedClusterFile,
  loadOperatorTls,
  networkOf,
  placementOf,
  preparePki,
  readClusterIfIntact,
  writeCluster,
} from '@kubelab/supervisor/cluster';
import { connectSupervisor } from '@kubelab/supervisor/control';
import {
  allocatorSettings,
  type RunningCluster,
  startSupervisor,
  supervisorFlags,
} from '@kubelab/supervisor/processes';
import { startRootlessCluster } from '@kubelab/supervisor/rootless';
import { jsonLogger } from '@kubelab/telemetry';
import { shellQuote, UsageError } from '@kubelab/terminal';
import type { TlsMaterial, World } from '@kubelab/world';
import { lockCluster } from '../../cluster/cluster-lock.js';
import { withCommandLock } from '../../cluster/command-lock.js';
import { clusterFlag } from '../../cluster/data-directory.js';
import { examineCertificates } from '../../cluster/host-conditions.js';
import { lockHolderPrefix } from '../../cluster/identity.js';
import { findRunningComposeCluster } from '../../cluster/running-cluster.js';
import { readStopNote, writeStopNote } from '../../cluster/stop-notes.js';
import { restorePendingBackup } from '../../features/backup/pending-backup.js';
import { readUnhealedFaults } from '../../features/faults/stored-faults.js';
import {
  mergeKubeconfig,
  renewMergedKubeconfig,
  unmergeKubeconfig,
} from '../../features/kubeconfig/user-kubeconfig.js';
import { type Lifetime, stopOnProcessExit } from '../../features/lifecycle/lifetime.js';
import { stopIfDirectoryIsLost } from '../../features/lifecycle/lost-directory.js';
import { watchingConditions } from '../../features/lifecycle/startup-conditions.js';
import { requireFreePorts, requireUnusedPodRange, reserveSubnet } from '../../features/machine/preflight.js';
import { tuningArguments } from '../../features/settings/tuning.js';
import type { CommandHost } from '../../host/command-host.js';
import { invokedCommand } from '../../host/invoked-command.js';
import { waitUntilReady } from './until-ready.js';
import { commonSuggestions, hasDashboard, printWelcome, type SuggestedCommand } from './welcome.js';

export interface UpOptions extends Lifetime {
  /** Adds a context to the user's own kubeconfig until the cluster stops. */
  readonly mergeKubeconfig: boolean;
  /**
   * True in the background process of `up --detach`, whose parent has already checked the machine and created
   * the certificates.
   */
  readonly prepared?: boolean;
  /** When the command began, by the monotonic clock. */
  readonly startedAtMs: number;
  /** Optional features that this machine does not support, as found before the start. */
  readonly unavailableFeatures: readonly string[];
}

/** The background process of `up --detach` reports each unavailable feature in a line with this prefix. */
const unavailablePrefix = 'unavailable: ';

/**
 * Starts the cluster in this process and returns when it is ready. The cluster
 * runs until shutdown() or a signal.
 */
export async function up(
  host: CommandHost,
  cluster: ClusterOptions,
  options: UpOptions,
): Promise<RunningCluster> {
  const { world, terminal } = host;
  const { startedAtMs } = options;
  const { tls, release } = await prepareStart(host, cluster, options);
  const startedCluster = { ...cluster, startedAtMs: world.clock.nowMs() };
  await writeCluster(world, startedCluster);
  const paths = clusterPaths(cluster.dataDirectory);
  await world.disk.writeFileAtomic(paths.supervisorPid, `${host.pid}\n`);
  const unavailableFeatures = [...options.unavailableFeatures];
  const onUnavailable = (feature: string) => {
    if (options.prepared) terminal.progress(`${unavailablePrefix}${feature}`);
    else unavailableFeatures.push(feature);
  };
  // The placement says whether the cluster runs directly on the machine or in separate Linux namespaces.
  const runningCluster =
    placementOf(host, cluster) !== 'machine'
      ? await startRootlessCluster(host, cluster, tls, onUnavailable)
      : await startInThisProcess(host, startedCluster, tls);
  host.onInterrupt(async () => {
    terminal.progress('stopping ...');
    await runningCluster.shutdown();
  });
  // If the directory is lost, its path may belong to another cluster by now, so nothing is removed there.
  const done = stopIfDirectoryIsLost(host, cluster, runningCluster).then(() =>
    runningCluster.done.finally(async () => {
      await unmergeKubeconfig(host, cluster.dataDirectory);
      await world.disk.remove(paths.supervisorPid);
      await release();
    }),
  );
  stopOnProcessExit(world, options, runningCluster);
  let isReady: boolean;
  try {
    const earlyExit = done.then(() => {
      throw new UsageError('the cluster was stopped during startup');
    });
    const pollProgress = (readyCount: number) => runningCluster.progress(readyCount);
    isReady = await Promise.race([
      earlyExit,
      waitForStart(host, { cluster, tls }, pollProgress, startedAtMs),
    ]);
  } catch (error) {
    await runningCluster.shutdown();
    throw error;
  }
  const tookMs = world.clock.monotonicMs() - startedAtMs;
  if (isReady)
    await printUpWelcome(
      host,
      { cluster, tls },
      { ...options, unavailableFeatures, tookMs, detached: false },
    );
  return { ...runningCluster, done };
}

/** Starts the components as children of this process. */
function startInThisProcess(
  host: CommandHost,
  cluster: ClusterOptions,
  tls: TlsMaterial,
): Promise<RunningCluster> {
  const paths = clusterPaths(cluster.dataDirectory);
  const context = host.createWireContext('supervisor', jsonLogger({ logPath: paths.supervisorLog }));
  const { world, node, root, childEnv: env } = host;
  const { log } = context.telemetry;
  return startSupervisor({
    cluster,
    tls,
    context,
    onRenewed: (renewal) => renewMergedKubeconfig(host, cluster.dataDirectory, renewal),
    host: { world, node, root, env, logDirectory: paths.logs, log },
  });
}

/**
 * Checks that the cluster's ports are free, and locks its data directory and address range until release() is
 * called.
 */
async function prepareStart(
  host: CommandHost,
  cluster: ClusterOptions,
  { prepared = false }: UpOptions,
): Promise<{ readonly tls: TlsMaterial; release(): Promise<void> }> {
  const { world, terminal } = host;
  const { dataDirectory, port } = cluster;
  const lock = await lockCluster(host, dataDirectory, {
    holder: `${lockHolderPrefix}${port}`,
    advice:
      "Use 'kubelab status' to inspect it or 'kubelab down' to stop it. For a second cluster, use --name NAME",
  });
  // Check before writing the kubeconfig, which a docker compose cluster on these ports would still need.
  await requireFreePorts(
    world,
    cluster,
    async () => (await findRunningComposeCluster(world, dataDirectory)) !== undefined,
  );
  if (!prepared) await printHostNotes(host, dataDirectory);
  const existingTls = prepared ? await loadOperatorTls(world, dataDirectory) : undefined;
  const printNote = (note: string) => terminal.progress(`note: ${note}`);
  await keepDamagedClusterFile(world, dataDirectory, printNote);
  const tls = existingTls ?? (await preparePki(world, cluster, printNote));
  // Takes the command lock, because a `kubelab restore` can outlive a killed supervisor and still be writing
  // to the etcd data directories.
  if (!prepared)
    await withCommandLock(host, { target: dataDirectory, command: 'up' }, async () => {
      const previous = await readClusterIfIntact(world, dataDirectory);
      if (previous !== undefined && networkOf(previous).podRange !== networkOf(cluster).podRange) {
        const { changeRuntime } = await import('../../features/backup/runtime-change.js');
        await changeRuntime(host, { previous, cluster, caPem: tls.caPem });
      }
      await restorePendingBackup(host, cluster, tls.caPem);
    });
  const subnetReservation = await reserveSubnet(world, cluster, tls);
  if (
    subnetReservation === undefined &&
    cluster.runtime === 'namespace' &&
    placementOf(host, cluster) === 'machine'
  )
    await requireUnusedPodRange(world, cluster);
  if (subnetReservation === undefined)
    terminal.progress(
      'warning: another cluster on this machine uses the same addresses for pods and Services, so pods that use the same port ' +
        `may fail to start. To avoid this, choose another port, for example --port ${port + 1000}`,
    );
  const release = async () => {
    await subnetReservation?.close();
    await lock.release();
  };
  return { tls, release };
}

/** Prints the conditions that do not prevent a start, and why the last run stopped by itself. */
async function printHostNotes(host: CommandHost, dataDirectory: string): Promise<void> {
  for (const condition of examineOpenFiles('this command', {}))
    host.terminal.progress(`warning: ${conditionText(condition)}`);
  for (const { problem } of examineCertificates(host.world, { dataDirectory }))
    host.terminal.progress(`note: ${problem}, so they are reissued. If the clock is wrong, correct it`);
  const stopNote = await readStopNote(host, dataDirectory);
  if (stopNote === undefined) return;
  host.terminal.progress(`note: ${stopNote.replace(/; start it there .*/s, '')}`);
  await writeStopNote(host, dataDirectory, undefined);
}

/** Waits for the components. Returns false if the cluster keeps running with an etcd alarm. */
function waitForStart(
  host: CommandHost,
  knownCluster: KnownCluster,
  pollProgress: RunningCluster['progress'],
  startedAtMs: number,
): Promise<boolean> {
  const { world, terminal } = host;
  const { dataDirectory } = knownCluster.cluster;
  const cluster = {
    logsDirectory: clusterPaths(dataDirectory).logs,
    listActiveFaults: () => readUnhealedFaults(world, dataDirectory),
  };
  return watchingConditions(host, knownCluster, pollProgress, (poll) =>
    waitUntilReady(world, terminal, poll, startedAtMs, cluster),
  );
}

/** Starts the cluster in a background process that continues after this command. */
export async function upDetached(
  host: CommandHost,
  cluster: ClusterOptions,
  options: UpOptions,
): Promise<void> {
  const { untilExitOf, startedAtMs } = options;
  const { world } = host;
  const { tls, release } = await prepareStart(host, cluster, options);
  // The background process reads the components and the runtime from cluster.json.
  await writeCluster(world, cluster);
  // Releases the folder and the addresses. The background process claims them before it writes anything.
  await release();
  const paths = clusterPaths(cluster.dataDirectory);
  const outputPath = `${paths.logs}/up.out`;
  await world.disk.remove(outputPath);
  const { port, hollowNodes, schedulerConfig, dnsUpstream, proxyMode, dataDirectory } = cluster;
  const { containerRuntimeEndpoint: endpoint } = cluster;
  const child = await world.processes.spawn({
    command: host.node,
    args: [
      ...supervisorFlags(host.childEnv),
      host.cliEntry,
      'up',
      '--prepared',
      '--port',
      String(port),
      '--data',
      dataDirectory,
      '--hollow-nodes',
      String(hollowNodes),
      '--ip-families',
      cluster.ipFamilies ?? 'ipv4',
      ...(endpoint === undefined ? [] : ['--container-runtime-endpoint', endpoint]),
      ...(schedulerConfig === undefined ? [] : ['--scheduler-config', schedulerConfig]),
      ...(dnsUpstream === undefined ? [] : ['--dns-upstream', dnsUpstream]),
      ...(proxyMode === undefined ? [] : ['--proxy-mode', proxyMode]),
      '--advertise-address',
      cluster.advertiseAddress ?? 'none',
      `--audit-policy-file=${cluster.auditPolicyFile ?? 'none'}`,
      ...tuningArguments(cluster),
      ...(cluster.ociRuntime === undefined ? [] : ['--oci-runtime', cluster.ociRuntime]),
      ...(cluster.placement === undefined ? [] : ['--placement', cluster.placement]),
      ...(untilExitOf === undefined ? [] : ['--until-exit-of', String(untilExitOf)]),
    ],
    env: { ...allocatorSettings, ...host.childEnv },
    workingDirectory: host.root,
    outputPath,
    detached: true,
  });
  const earlyExit = child.exited.then(async () => {
    throw new UsageError(
      (await readLines(world, outputPath)).at(-1)?.replace(/^kubelab: /, '') ??
        "the cluster exited during startup without an error message; run 'kubelab doctor' to check this machine",
    );
  });
  const context = host.createWireContext('kubelab');
  const client = connectSupervisor(context, cluster, tls);
  let isReady: boolean;
  try {
    const pollProgress = async (readyCount: number) => {
      try {
        return await client.progress(readyCount);
      } catch {
        return undefined; // The supervisor is not ready yet. `earlyExit` rejects if it has failed.
      }
    };
    isReady = await Promise.race([
      earlyExit,
      waitForStart(host, { cluster, tls }, pollProgress, startedAtMs),
    ]);
  } catch (error) {
    // A process that cannot start exits on its own. Make sure that it is gone before this command returns.
    child.kill('SIGTERM');
    await child.exited;
    throw error;
  } finally {
    await client.close();
  }
  const unavailableFeatures = [
    ...options.unavailableFeatures,
    ...(await readUnavailableFeatures(world, outputPath)),
  ];
  const tookMs = world.clock.monotonicMs() - startedAtMs;
  if (isReady)
    await printUpWelcome(host, { cluster, tls }, { ...options, unavailableFeatures, tookMs, detached: true });
}

async function readLines(world: World, path: string): Promise<string[]> {
  return new TextDecoder()
    .decode(await world.disk.readFile(path))
    .trim()
    .split('\n');
}

async function readUnavailableFeatures(world: World, outputPath: string): Promise<string[]> {
  return (await readLines(world, outputPath))
    .filter((line) => line.startsWith(unavailablePrefix))
    .map((line) => line.slice(unavailablePrefix.length));
}

/**
 * Merges the cluster into the user's kubeconfig. A failure only prints a warning, because the cluster is
 * still usable.
 */
async function mergeOrWarn(host: CommandHost, cluster: ClusterOptions) {
  try {
    return await mergeKubeconfig(host, cluster);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    host.terminal.progress(`warning: the cluster was not added to your kubeconfig: ${error.message}`);
    return undefined;
  }
}

async function printUpWelcome(
  host: CommandHost,
  knownCluster: KnownCluster,
  options: UpOptions & { readonly tookMs: number; readonly detached: boolean },
): Promise<void> {
  const { cluster } = knownCluster;
  const mergeResult = options.mergeKubeconfig ? await mergeOrWarn(host, cluster) : undefined;
  const kubeconfigCommand =
    mergeResult === undefined
      ? `export KUBECONFIG=${shellQuote(clusterPaths(cluster.dataDirectory).kubeconfig)}`
      : `kubectl config use-context ${mergeResult.context}   # already selected; stays in ${mergeResult.path} until the cluster stops`;
  const kubelab = `${invokedCommand(host)}${clusterFlag(host.dataDirectory, cluster.dataDirectory)}`;
  const suggestions: SuggestedCommand[] = [
    [
      `kubectl apply -f ${host.example('echo.yaml')}`,
      `start three pods and a Service (no kubectl? use ${kubelab} kubectl)`,
    ],
    ['kubectl get pods -o wide', 'show their names, nodes and IPs'],
    // Pods of simulated (hollow) nodes do not respond, so curl is suggested only with real nodes.
    ...(cluster.nodes === 0
      ? []
      : [['curl http://127.0.0.1:30080/', 'send a request; the pods take turns'] as const]),
    ...commonSuggestions(kubelab),
    ...(hasDashboard(cluster) ? [[`${kubelab} dashboard --open`, 'open the dashboard'] as const] : []),
  ];
  const stopHint = options.detached
    ? `The cluster is running in the background. Check it with '${kubelab} status', stop it with '${kubelab} down'.`
    : 'Ctrl-C stops the cluster and keeps its state.';
  await printWelcome(host.terminal, knownCluster, {
    startupMs: options.tookMs,
    kubeconfigCommand,
    suggestions,
    stopHint,
  });
  if (options.unavailableFeatures.length > 0)
    host.terminal.progress(
      `note: not available here: ${options.unavailableFeatures.join(', ')}. Run '${kubelab} doctor' for details.`,
    );
}
