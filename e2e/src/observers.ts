import { type Result, sleep } from './run.js';

const retryTimeoutMs = 20_000;
const retryDelayMs = 500;

/** These commands only read recorded or current state, so they are safe to repeat. */
const readOnlyCommand = /^(why|which|incidents|history|logs|chaos report|trace(?! (apply|record)))( |$)/;
/** A second run would miss the events that the first one saw. */
const liveFlags = ['--follow', '--bodies'];

/** Whether a command says that a component was too slow. A slow leader looks like a missing one. */
export function reportsTimeout(output: string): boolean {
  return /not responding in time|do not complete in time|there is no [\w -]+ right now/.test(output);
}

/**
 * Calls `attempt`, which runs `kubelab` with `args`. A read-only command is repeated while it reports a
 * timeout, because a busy machine can stall any component. If the timeouts persist, returns the last result.
 */
export async function retryOnTimeout(
  args: readonly string[],
  attempt: () => Promise<Result>,
): Promise<Result> {
  if (!readOnlyCommand.test(args.join(' ')) || args.some((arg) => liveFlags.includes(arg))) return attempt();
  const deadlineMs = performance.now() + retryTimeoutMs;
  for (;;) {
    const result = await attempt();
    // `why` lists missing evidence in its result. The results of other commands can quote past timeouts.
    const messages = args[0] === 'why' ? result.stdout + result.stderr : result.stderr;
    if (!reportsTimeout(messages) || performance.now() > deadlineMs) return result;
    await sleep(retryDelayMs);
  }
}
