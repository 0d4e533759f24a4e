import type { ContainerFile } from './container-file.js';
import type { PodSandbox } from './cri.js';
import type { Inventory } from './inventory.js';
import {
  readAnonymousBytes,
  readProcessTable,
  readProportionalAnonymousBytes,
} from './process/proc.adapter.js';
import { processTreeOf } from './process/stats.js';

interface ProcessControl {
  /** Returns the pids from which a container's processes descend. */
  readonly findRootPids: (id: string, file: ContainerFile) => Promise<readonly number[]>;
  /** Kills all processes of a container. */
  readonly kill: (id: string, file: ContainerFile) => Promise<void>;
}

interface MemoryUsage {
  readonly id: string;
  readonly pids: readonly number[];
  readonly bytes: number;
}

/**
 * Kills the containers whose processes together have more private memory than the container's limit, as the
 * kernel's OOM killer does with `memory.oom.group`. If a pod exceeds its pod-level limit, the container that
 * uses the most memory is killed. Used on machines without cgroups.
 */
export async function killOverMemoryLimit<Sandbox extends PodSandbox>(
  inventory: Inventory<Sandbox>,
  { findRootPids, kill }: ProcessControl,
): Promise<void> {
  const limitOf = ({ config }: ContainerFile) => config.linux?.resources.memoryLimitInBytes ?? 0;
  const limitedContainers = inventory.runningContainers().filter(([, file]) => limitOf(file) > 0);
  const allProcesses = limitedContainers.length === 0 ? undefined : await readProcessTable();
  if (allProcesses === undefined) return;
  const killLargestIfOverLimit = async (group: readonly MemoryUsage[], limitBytes: number) => {
    const [largestContainer] = group.toSorted((a, b) => b.bytes - a.bytes);
    if (largestContainer === undefined || group.reduce((sum, { bytes }) => sum + bytes, 0) <= limitBytes)
      return false;
    // The sum counts shared pages once per process, so confirm it with the proportional set size.
    if ((await readProportionalAnonymousBytes(group.flatMap(({ pids }) => pids))) <= limitBytes) return false;
    const currentFile = inventory.findContainer(largestContainer.id);
    if (currentFile === undefined || currentFile.exitCode !== undefined) return true;
    await inventory.saveContainer(largestContainer.id, { ...currentFile, oomKilled: true });
    await kill(largestContainer.id, currentFile);
    return true;
  };
  const usageByPod = new Map<
    string,
    { readonly limitBytes: number; readonly containerUsages: readonly MemoryUsage[] }
  >();
  for (const [id, file] of limitedContainers) {
    const pids = processTreeOf(allProcesses, await findRootPids(id, file)).map(({ pid }) => pid);
    const usage = { id, pids, bytes: await readAnonymousBytes(pids) };
    const wasKilled = await killLargestIfOverLimit([usage], limitOf(file));
    const limitBytes = file.config.linux?.podResources?.memoryLimitInBytes ?? 0;
    if (!wasKilled && limitBytes > 0)
      usageByPod.set(file.podSandboxId, {
        limitBytes,
        containerUsages: [...(usageByPod.get(file.podSandboxId)?.containerUsages ?? []), usage],
      });
  }
  for (const { containerUsages, limitBytes } of usageByPod.values())
    await killLargestIfOverLimit(containerUsages, limitBytes);
}
