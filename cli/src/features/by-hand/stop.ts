import { UsageError } from '@kubelab/terminal';
import { parseInstanceName, stopStageOf } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import { type ComponentProcess, findComponentProcesses } from './processes.adapter.js';

/** The time that a component has to exit before it gets SIGKILL. */
export const stopGraceMs = 4_000;
/** A process that is still there this long after SIGKILL hangs in the kernel. */
const killTimeoutMs = 10_000;
const pollMs = 20;

/**
 * Stops the components of a `kubelab by-hand` cluster in reverse dependency order. Static pods are left to
 * the caller. Returns whether any component was running.
 */
export async function stopComponents(
  world: World,
  directory: string,
  shouldStop: (name: string) => boolean = () => true,
): Promise<boolean> {
  const runningProcesses = await findComponentProcesses(directory);
  const targets = runningProcesses.filter(({ name, isInPod }) => !isInPod && shouldStop(name));
  const stageOf = ({ name }: ComponentProcess) =>
    stopStageOf(parseInstanceName(name)?.description.kind ?? '');
  for (const stage of [...new Set(targets.map(stageOf))].sort((a, b) => a - b))
    await Promise.all(
      targets
        .filter((target) => stageOf(target) === stage)
        .map((target) => terminateProcess(world, target, stopGraceMs)),
    );
  return runningProcesses.length > 0;
}

export async function terminateProcess(
  world: World,
  { name, pid }: ComponentProcess,
  graceMs: number,
): Promise<void> {
  const { processes, clock, timers } = world;
  const processRef = await processes.referenceOf(pid);
  if (processRef === undefined) return;
  const exitsWithin = async (limitMs: number) => {
    const deadlineAtMs = clock.monotonicMs() + limitMs;
    while (await processes.isAlive(processRef)) {
      if (clock.monotonicMs() > deadlineAtMs) return false;
      await timers.sleep(pollMs);
    }
    return true;
  };
  if (graceMs > 0 && (await processes.signal(processRef, 'SIGTERM')) && (await exitsWithin(graceMs))) return;
  await processes.signal(processRef, 'SIGKILL');
  if (!(await exitsWithin(killTimeoutMs)))
    throw new UsageError(`${name} (pid ${pid}) did not exit after SIGKILL`);
}
