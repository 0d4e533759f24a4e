import { describeOverload } from '@kubelab/supervisor/control';
import type { Terminal } from '@kubelab/terminal';
import type { World } from '@kubelab/world';

const checkIntervalMs = 20_000;

/**
 * Waits for `work`. If the wait is long and the machine is overloaded, prints one notice about the overload.
 */
export async function withOverloadNotice<T>(
  { world, terminal }: { readonly world: Pick<World, 'disk' | 'timers'>; readonly terminal: Terminal },
  work: Promise<T>,
): Promise<T> {
  const timer = world.timers.setInterval(async () => {
    const overload = await describeOverload(world);
    if (overload === undefined) return;
    timer.cancel();
    terminal.progress(`still waiting: ${overload}`);
  }, checkIntervalMs);
  return work.finally(() => timer.cancel());
}
