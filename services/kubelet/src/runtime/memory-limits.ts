import type { ContainerFile } from './container-file.js';
import type { PodSandbox } from './cri.js';
import type { Inventory } from './inventory.js';
import { anonymousBytes, anonymousBytesOnce, processTable } from './process/proc.adapter.js';
import { membersOf } from './process/stats.js';

interface Access {
  /** Returns the pids from which a container's processes descend. */
  readonly leaders: (id: string, file: ContainerFile) => Promise<readonly number[]>;
  /** Kills all processes of a container. */
  readonly kill: (id: string, file: ContainerFile) => Promise<void>;
}

/**
 * Kills the containers whose processes together have more private memory than the container's limit, as the
 * kernel's OOM killer does with `memory.oom.group`. For machines without control groups.
 */
export async function endOverMemoryLimit<Sandbox extends PodSandbox>(
  known: Inventory<Sandbox>,
  { leaders, kill }: Access,
): Promise<void> {
  const limitOf = ({ config }: ContainerFile) => config.linux?.resources.memoryLimitInBytes ?? 0;
  const limited = known.running().filter(([, file]) => limitOf(file) > 0);
  const table = limited.length === 0 ? undefined : await processTable();
  if (table === undefined) return;
  for (const [id, file] of limited) {
    const pids = membersOf(table, await leaders(id, file)).map(({ pid }) => pid);
    if ((await anonymousBytes(pids)) <= limitOf(file)) continue;
    if ((await anonymousBytesOnce(pids)) <= limitOf(file)) continue;
    const current = known.findContainer(id);
    if (current === undefined || current.exitCode !== undefined) continue;
    await known.save(id, { ...current, oomKilled: true });
    await kill(id, file);
  }
}
