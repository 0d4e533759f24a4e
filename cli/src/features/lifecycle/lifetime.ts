import type { RunningCluster } from '@kubelab/supervisor/processes';
import type { ProcessReference, World } from '@kubelab/world';

const pollMs = 500;

/** Options that make a cluster stop automatically. */
export interface Lifetime {
  /**
   * The pid of a process. When that process exits, even if it is killed, the
   * cluster stops as with `kubelab down`.
   */
  readonly untilExitOf?: number | undefined;
}

/**
 * Stops the cluster when the process of `untilExitOf` exits. This function polls, because a pipe to that
 * process would close when `up --detach` exits. The process is identified by its pid and start time, so a
 * later process with the same pid is not mistaken for it.
 */
export function stopOnProcessExit(world: World, { untilExitOf }: Lifetime, cluster: RunningCluster): void {
  if (untilExitOf === undefined) return;
  let hasStopped = false;
  const markStopped = () => {
    hasStopped = true;
  };
  cluster.done.then(markStopped, markStopped);
  const shutDownAfterExit = async () => {
    const watchedProcess: ProcessReference | undefined = await world.processes.referenceOf(untilExitOf);
    while (!hasStopped && watchedProcess !== undefined && (await world.processes.isAlive(watchedProcess)))
      await world.timers.sleep(pollMs);
    await cluster.shutdown();
  };
  void shutDownAfterExit();
}
