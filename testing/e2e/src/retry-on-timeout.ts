import { reportRetry } from './report-retry.js';
import { type CommandResult, sleep } from './run.js';

const retryTimeoutMs = 20_000;
export const timeoutRetriesMax = 4;
/** Doubles with each retry. */
const retryDelayMs = 500;

/** These commands only read recorded or current state, so they are safe to repeat. */
const readOnlyCommand = /^(why|which|incidents|history|logs|chaos report|trace(?! (apply|record)))( |$)/;
/**
 * Commands with these flags capture live events. They are not retried, because a retry would miss earlier
 * events.
 */
const liveFlags = ['--follow', '--bodies'];

/**
 * Whether a command's output reports that a component was too slow. "There is no leader right now" also
 * counts, because a slow leader causes that message too.
 */
export function reportsTimeout(output: string): boolean {
  return /not responding in time|do not complete in time|there is no [\w -]+ right now/.test(output);
}

/**
 * Calls `runCommand`, which runs `kubelab` with `args`. A read-only command is repeated while it reports a
 * timeout, because a busy machine can stall any component. If the timeouts persist, returns the last result.
 */
export async function retryOnTimeout(
  args: readonly string[],
  runCommand: () => Promise<CommandResult>,
): Promise<CommandResult> {
  if (!readOnlyCommand.test(args.join(' ')) || args.some((arg) => liveFlags.includes(arg)))
    return runCommand();
  const deadlineMs = performance.now() + retryTimeoutMs;
  for (let retries = 0; ; retries += 1) {
    const result = await runCommand();
    // `kubelab why` reports timeouts on stdout. For other commands, only stderr counts, because their stdout
    // can quote timeouts from the cluster's history.
    const messages = args[0] === 'why' ? result.stdout + result.stderr : result.stderr;
    if (!reportsTimeout(messages) || retries === timeoutRetriesMax || performance.now() > deadlineMs)
      return result;
    reportRetry(`kubelab ${args.join(' ')}`, retries + 1, messages);
    await sleep(retryDelayMs * 2 ** retries);
  }
}
