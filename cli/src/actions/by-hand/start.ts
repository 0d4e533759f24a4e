import { addressText, type ClusterOptions, kubectlAddress } from '@kubelab/supervisor/cluster';
import { environmentOf } from '@kubelab/supervisor/processes';
import { styled, UsageError } from '@kubelab/terminal';
import { type Instance, programPathOf } from '@kubelab/topology';
import type { ClusterFacts } from '../../features/by-hand/contract.js';
import {
  logPaths,
  readLines,
  requireByHandCluster,
  updateClusterFile,
} from '../../features/by-hand/data-directory.js';
import {
  buildComponentFlags,
  type Flag,
  firstNodeName,
  formatFlag,
  requireInstance,
  shortPath,
  withInstance,
} from '../../features/by-hand/layout.js';
import { observeMachine, queryInstance } from '../../features/by-hand/observe.js';
import { factsOf, findQuorumProblem, findStartProblem } from '../../features/by-hand/problems.js';
import { startCommand } from '../../features/by-hand/steps.js';
import type { CommandHost } from '../../host/command-host.js';
import { formatAnnotatedCommand, formatShellCommand, readFlagDescriptions } from './command-line.js';
import { printHint } from './hint.js';

const readyTimeoutMs = 120_000;
const requestTimeoutMs = 2_000;
const pollMs = 100;

/**
 * Implements `kubelab by-hand start`. Starts the components one after the other, each as a process that
 * outlives this command.
 */
export async function start(
  host: CommandHost,
  directory: string,
  componentNames: readonly string[],
): Promise<void> {
  const cluster = await requireByHandCluster(host, directory);
  for (const instance of componentNames.map((name) => requireInstance(cluster, name)))
    await startComponent(host, await requireByHandCluster(host, directory), instance);
}

/** Adds the component to the cluster, and prints the command that starts it. */
export async function printStartCommand(host: CommandHost, directory: string, name: string): Promise<void> {
  const originalCluster = await requireByHandCluster(host, directory);
  const instance = requireInstance(originalCluster, name);
  const facts = await observeMachine(host, originalCluster);
  const { flags } = await registerComponent(host, originalCluster, instance, facts);
  if (factsOf(facts, name).pid !== undefined)
    host.terminal.progress(`${name} is already running; stop it first: 'kubelab by-hand stop ${name}'`);
  for (const line of formatShellCommand(host.root, instance, flags)) host.terminal.print(line);
}

async function registerComponent(
  host: CommandHost,
  originalCluster: ClusterOptions,
  instance: Instance,
  facts: ClusterFacts,
) {
  const problem = findStartProblem(facts, factsOf(facts, instance.name));
  if (problem !== undefined) throw new UsageError(problem);
  const cluster = await updateClusterFile(host, originalCluster.dataDirectory, (latestCluster) =>
    withInstance(latestCluster, instance),
  );
  const flags = buildComponentFlags(cluster, instance, {
    root: host.root,
    dashboardHost: host.env.KUBELAB_PAGE_HOST,
  });
  return { cluster, flags };
}

async function startComponent(
  host: CommandHost,
  originalCluster: ClusterOptions,
  instance: Instance,
): Promise<void> {
  const { world, terminal } = host;
  const { name, description } = instance;
  const facts = await observeMachine(host, originalCluster);
  const { pid, isStaticPod, isAdded, isLearner } = factsOf(facts, name);
  if (pid === undefined && isStaticPod)
    throw new UsageError(
      `${name} is a static pod, which only its kubelet starts; run '${startCommand(firstNodeName)}'`,
    );
  if (pid !== undefined) {
    await updateClusterFile(host, originalCluster.dataDirectory, (latestCluster) =>
      withInstance(latestCluster, instance),
    );
    return terminal.print(`${name} is already running (pid ${pid})`);
  }
  const { cluster, flags: baseFlags } = await registerComponent(host, originalCluster, instance, facts);
  const paths = logPaths(cluster, name);
  const flags: Flag[] = [...baseFlags, ['log-file', shortPath(host.root, paths.log)]];
  await world.disk.remove(paths.errors);
  const child = await world.processes.spawn({
    command: host.node,
    args: [programPathOf(description.kind), ...flags.map(formatFlag)],
    env: environmentOf(description.kind, host.childEnv),
    workingDirectory: host.root,
    outputPath: paths.errors,
    detached: true,
  });
  let hasExited = false;
  void child.exited.then(() => {
    hasExited = true;
  });
  // Flags are explained only at a component's first start.
  if (!isAdded || isLearner) {
    terminal.print(styled(terminal, 'bold', `${name}: ${description.about}`));
    for (const line of formatAnnotatedCommand(
      terminal,
      instance,
      flags,
      await readFlagDescriptions(host, instance),
    ))
      terminal.print(line);
  }
  const quorumProblemText =
    description.kind === 'etcd-raft' ? findQuorumProblem(await observeMachine(host, cluster)) : undefined;
  const role = await waitUntilReady(host, cluster, instance, {
    hasExited: () => hasExited,
    acceptsNotReady: quorumProblemText !== undefined,
  });
  if (quorumProblemText !== undefined)
    return printHint(host, cluster, `${name} is running (pid ${child.pid}), but ${quorumProblemText}`);
  terminal.print(`${name} is ${styled(terminal, 'green', 'ready')} (${role}, pid ${child.pid})`);
  const address = addressText(kubectlAddress(cluster));
  if (address !== addressText(kubectlAddress(originalCluster)))
    terminal.print(`The kubeconfig now points to https://${address}.`);
}

/** Waits until the component is ready, and returns its role, such as "leader". */
export async function waitUntilReady(
  host: CommandHost,
  cluster: ClusterOptions,
  instance: Instance,
  {
    hasExited = () => false,
    acceptsNotReady = false,
  }: { hasExited?: () => boolean; acceptsNotReady?: boolean } = {},
): Promise<string> {
  const { clock, timers } = host.world;
  const { name } = instance;
  const deadlineAtMs = clock.monotonicMs() + readyTimeoutMs;
  while (clock.monotonicMs() < deadlineAtMs) {
    const response = await queryInstance(host, cluster, instance, requestTimeoutMs);
    if (response !== undefined && (response.ready || acceptsNotReady)) return response.role;
    if (hasExited()) {
      const [reason = 'it printed no error'] = await readLines(host, logPaths(cluster, name).errors);
      throw new UsageError(`${name} exited: ${reason}`);
    }
    await timers.sleep(pollMs);
  }
  throw new UsageError(
    `${name} is not ready after ${readyTimeoutMs / 1000} s; run 'kubelab by-hand check' to find the cause`,
  );
}
