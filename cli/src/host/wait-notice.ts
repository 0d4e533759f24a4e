import type { CommandHost } from './command-host.js';

/** How long to wait before printing the notice. */
const noticeDelayMs = 2_000;

/** Waits for the work. If it takes long, as on a busy machine, prints what the command waits for. */
export async function withWaitNotice<T>(
  { world, terminal }: Pick<CommandHost, 'world' | 'terminal'>,
  description: string,
  work: Promise<T>,
): Promise<T> {
  const timer = world.timers.setTimeout(
    () => terminal.progress(`waiting for ${description} ...`),
    noticeDelayMs,
  );
  try {
    return await work;
  } finally {
    timer.cancel();
  }
}
