import type { ChildProcess } from 'node:child_process';
import { type NodeCapabilities, selfTestContainers } from '@kubelab/kubelet';
import type { OciRuntimeName } from '@kubelab/supervisor/cluster';
import { LoadAwareDeadline } from '@kubelab/supervisor/control';
import {
  podsCgroupRoot,
  readLastOutputLine,
  removeContainerFiles,
  removeStaleCgroup,
  startInNamespaces,
} from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { messageOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';
import { deferSignals } from '../../host/signals.adapter.js';
import type { RuntimeCandidate } from './runtime-search.js';

/**
 * A self-test (the trial start of a container) takes less than a second. The timeout is extended on an
 * overloaded machine.
 */
const timeoutMs = 45_000;
const reasonCharactersMax = 400;
/** How long to wait for the lock. Another kubelab command may run many self-tests in a row. */
const lockWaitMs = 60_000;

/** Either a one-line reason for the failure, or the detected node capabilities. */
export type SelfTestResult =
  | { readonly failure: string; readonly timedOut?: true }
  | { readonly abilities: NodeCapabilities };

/** Further checks, for `kubelab doctor`. */
export interface ExtraChecks {
  readonly terminal?: boolean;
  /** Called after a successful self-test, with the pid of a process in the self-test's network namespace. */
  readonly inspectNetwork?: (pid: number) => Promise<void>;
}

/**
 * Starts a container and runs a command in it, with the privileges that a cluster has in
 * `candidate.placement`: the host network, its own network namespace, or a user namespace. The test always
 * runs in new namespaces, even for the host network, so it leaves no processes, mounts or interfaces behind.
 * `folder` must be on the cluster's file system. Only a lock remains in it afterwards.
 */
export async function selfTest(
  host: CommandHost,
  folder: string,
  candidate: RuntimeCandidate,
  extraChecks: ExtraChecks = {},
): Promise<SelfTestResult> {
  const { disk } = host.world;
  const scratchFolder = `${folder}/node`;
  await disk.makeDirectory(folder, { private: true });
  const lock = await disk.lock(folder, { holder: 'a test of containers', waitMs: lockWaitMs });
  return deferSignals(async () => {
    // Removes the leftovers of an earlier self-test that was killed.
    await removeContainerFiles(host, scratchFolder, candidate.placement);
    await disk.makeDirectory(scratchFolder);
    try {
      return await spawnSelfTest(host, scratchFolder, candidate, extraChecks);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { failure: error.message };
    } finally {
      await removeContainerFiles(host, scratchFolder, candidate.placement);
    }
  }).finally(() => lock.release());
}

async function spawnSelfTest(
  host: CommandHost,
  dataDirectory: string,
  { placement, ociRuntime }: RuntimeCandidate,
  { terminal = false, inspectNetwork }: ExtraChecks,
): Promise<SelfTestResult> {
  const outputPath = `${dataDirectory}/output`;
  // The internal command `kubelab prove` calls `runSelfTestChild`.
  const command = ['prove', ociRuntime, ...(terminal ? ['--terminal'] : [])];
  const options = { placement, dataDirectory, outputPath, command, ranges: [] };
  const { child, removeCgroup } = await startInNamespaces(host, options);
  const childExit = new Promise<undefined>((resolve) => void child.once('exit', () => resolve(undefined)));
  try {
    const result = await Promise.race([waitForResult(host, child), childExit]);
    if (result === undefined) return { failure: await readLastOutputLine(host, outputPath) };
    if ('abilities' in result) await inspectNetwork?.(child.pid ?? 0);
    return result;
  } finally {
    // Prefers a normal exit to SIGKILL: the child then waits until all processes inside are gone.
    if (child.connected) child.disconnect();
    const killTimer = setTimeout(() => child.kill('SIGKILL'), 2_000);
    await childExit;
    clearTimeout(killTimer);
    await removeCgroup();
    // If the child was not started in a cgroup and runs as root, it has created its own cgroup, which must be
    // removed too.
    await removeStaleCgroup({ dataDirectory, isRoot: host.uid === 0 });
  }
}

function waitForResult({ world }: CommandHost, child: ChildProcess): Promise<SelfTestResult> {
  const deadline = new LoadAwareDeadline(world, timeoutMs);
  return new Promise((resolve) => {
    const timer = setInterval(async () => {
      if (await deadline.hasPassed()) {
        resolve({ failure: `no result within ${timeoutMs / 1000} s`, timedOut: true });
      }
    }, 1_000);
    child.once('exit', () => clearInterval(timer));
    child.once('message', (message) => resolve(message as SelfTestResult));
  });
}

/**
 * The part of selfTest() that runs in the namespaces. It sends the result, and exits when the IPC channel to
 * the parent closes.
 */
export async function runSelfTestChild(
  host: CommandHost,
  dataDirectory: string,
  options: { readonly ociRuntime: OciRuntimeName; readonly terminal: boolean },
): Promise<void> {
  if (process.send === undefined)
    throw new UsageError("this command is internal; only 'kubelab up' and 'kubelab doctor' start it", 2);
  // The parent also closes the channel on a timeout.
  process.once('disconnect', () => process.exit(0));
  process.umask(0o022); // As in the kubelet.
  const result: SelfTestResult = await selfTestContainers(host.world, {
    log: host.createWireContext('proof').telemetry.log,
    dataDirectory,
    imageDirectory: `${host.root}/images`,
    ...options,
    cgroupRoot: await podsCgroupRoot(),
  }).then(
    (abilities) => ({ abilities }),
    (error: unknown) => ({ failure: firstLine(messageOf(error)) }),
  );
  process.send(result);
  await new Promise<never>(() => undefined);
}

/** Keeps only the first line of an error message, which usually has the root cause. */
const firstLine = (text: string) => text.trim().replace(/\n.*/s, '').slice(0, reasonCharactersMax);
