import { resolve } from 'node:path';
import { isatty } from 'node:tty';
import { type Cluster, startCluster } from 'kubelab';
import { type CleanupGuard, startCleanupGuard } from '../../features/test-run/cleanup-guard.adapter.js';
import {
  exitCodeOfSignal,
  leftoverGraceMs,
  type ProcessTree,
  startProcessTree,
} from '../../features/test-run/process-tree.adapter.js';
import {
  type ClusterFlags,
  rethrowStartError,
  startOptionsOf,
} from '../../features/test-run/start-options.js';
import type { CommandHost } from '../../host/command-host.js';
import { keyboardSignals, terminationSignals } from '../../host/signals.adapter.js';

export interface TestFlags extends ClusterFlags {
  readonly name?: string | undefined;
  readonly keep: boolean;
}

/**
 * Implements `kubelab test -- COMMAND`: runs the user's command against a temporary cluster and returns its
 * exit code. Termination signals are passed to that command, and the cluster keeps running until the command
 * exits.
 */
export async function runTest(
  host: CommandHost,
  command: readonly string[],
  flags: TestFlags,
): Promise<number> {
  const sharesTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor));
  let receivedSignal: NodeJS.Signals | undefined;
  let processTree: ProcessTree | undefined;
  const interruption = new Promise<void>((onInterrupt) => {
    for (const signal of terminationSignals)
      process.on(signal, () => {
        receivedSignal = signal;
        // A command that shares the terminal has already received keyboard signals such as Ctrl-C.
        if (!(sharesTerminal && keyboardSignals.includes(signal))) processTree?.signal(signal);
        onInterrupt();
      });
  });
  // A closed pipe or terminal must neither prevent the clean-up nor change the exit code.
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners('error').on('error', () => undefined);
  // Resolves paths from the working directory, as the command does. host.resolvePath would use INIT_CWD.
  const options = startOptionsOf(flags, (path) => resolve(path));
  const cluster = await startCluster({ ...options, name: flags.name }).catch(rethrowStartError);
  let guard: CleanupGuard | undefined;
  try {
    guard = await startCleanupGuard(cluster);
    if (receivedSignal !== undefined) return exitCodeOfSignal(receivedSignal);
    // Drops these variables. If kubelab runs in a pod, many clients would prefer them to KUBECONFIG.
    const { KUBERNETES_SERVICE_HOST: _host, KUBERNETES_SERVICE_PORT: _port, ...inheritedEnv } = host.env;
    const env = { ...inheritedEnv, ...guard.env, KUBECONFIG: cluster.kubeconfig.path };
    processTree = await startProcessTree({ command, env, sharesTerminal });
    const exitCode = await processTree.exited;
    await processTree.end(leftoverGraceMs);
    if (exitCode !== 0 && flags.keep && receivedSignal === undefined) {
      await printAccess(host, cluster, exitCode);
      await interruption;
    }
    return exitCode;
  } finally {
    await cluster.stop();
    guard?.release();
  }
}

async function printAccess({ terminal }: CommandHost, cluster: Cluster, exitCode: number): Promise<void> {
  const link = await cluster.dashboardLink();
  terminal.progress(
    `The command failed with exit code ${exitCode}. The cluster keeps running until you press Ctrl-C.`,
  );
  terminal.progress(`  kubeconfig  ${cluster.kubeconfig.path}`);
  terminal.progress(`  dashboard   ${link}`);
}
