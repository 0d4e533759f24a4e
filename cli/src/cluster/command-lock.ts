/**
 * The lock that lets only one command at a time change or back up a cluster. The lock is released when its
 * holder exits. Fault injection does not take the lock, so faults can be injected during a change.
 *
 * For a cluster of processes it is a lock on a folder. With Docker Compose, the supervisor grants the lock
 * instead, because file locks on a folder shared with the host do not work on every OS.
 */

import type { KnownCluster } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { DiskError } from '@kubelab/world';
import type { CommandHost } from '../host/command-host.js';
import type { CommandLock, LockAttempt } from './lock-contract.js';
import { acquireSupervisorLock } from './supervisor-lock.js';

/** Long enough for commands that a script starts concurrently to run one after another. */
const defaultWaitMs = 60_000;
const pollMs = 200;

type Host = Pick<CommandHost, 'world' | 'terminal' | 'createWireContext'>;

interface LockRequest {
  /** The cluster, or the data directory of a cluster of processes. */
  readonly target: KnownCluster | string;
  /** For example `restore`. */
  readonly command: string;
  readonly waitMs?: number;
}

/**
 * Runs `work` with the lock. Rejects with UsageError if another command still holds the lock after `waitMs`.
 */
export async function withCommandLock<T>(
  host: Host,
  { target, command, waitMs = defaultWaitMs }: LockRequest,
  work: (lock: CommandLock) => Promise<T>,
): Promise<T> {
  const { clock, timers } = host.world;
  const deadlineAtMs = clock.monotonicMs() + waitMs;
  for (let isFirstAttempt = true; ; isFirstAttempt = false) {
    const attempt = await tryLock(host, target, `'kubelab ${command}'`);
    if ('release' in attempt) return work(attempt).finally(() => attempt.release());
    if (clock.monotonicMs() >= deadlineAtMs)
      throw new UsageError(`the cluster is in use by ${attempt.heldBy}. Try again when it has finished`);
    if (isFirstAttempt) host.terminal.progress(`waiting for ${attempt.heldBy}`);
    await timers.sleep(pollMs);
  }
}

async function tryLock(host: Host, target: LockRequest['target'], holder: string): Promise<LockAttempt> {
  if (typeof target === 'string') return lockFolder(host, target, holder);
  if (target.cluster.containers !== true) return lockFolder(host, target.cluster.dataDirectory, holder);
  return acquireSupervisorLock(host.createWireContext('kubelab'), target, holder);
}

/** Prints no warning if the file system does not support locks, because `kubelab up` already did. */
async function lockFolder(
  { world: { disk } }: Host,
  dataDirectory: string,
  holder: string,
): Promise<LockAttempt> {
  const folder = `${dataDirectory}/commands`;
  try {
    if (!(await disk.exists(dataDirectory)))
      throw new UsageError(
        `the cluster's data directory ${dataDirectory} was deleted while this command was running`,
      );
    await disk.makeDirectory(folder);
    const lock = await disk.lock(folder, { holder, waitMs: 0 });
    let releasePromise: Promise<void> | undefined;
    return { release: () => (releasePromise ??= lock.release()) };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (error.code !== 'inUse') throw new UsageError(`cannot lock ${dataDirectory}: ${error.message}`);
    return { heldBy: error.message.replace(`${folder} is in use by `, '') };
  }
}
