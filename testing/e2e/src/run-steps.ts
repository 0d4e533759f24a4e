import type { Test } from 'tap';
import { reportRetry } from './report-retry.js';
import { reportsTimeout, timeoutRetriesMax } from './retry-on-timeout.js';
import { type RunOptions, run, sleep } from './run.js';
import type { Step } from './tours.js';

const stepTimeoutMs = 240_000;
const retryTimeoutMs = 90_000;

/**
 * Runs commands from the documentation (see tours.ts) as if they were typed into one shell. Throws at the
 * first unexpected result.
 */
export async function runSteps(t: Test, steps: readonly Step[], options: RunOptions): Promise<void> {
  const envCommands: string[] = [];
  for (const { command, outputPattern, exitCode = 0, mayRetry } of steps) {
    const startedAtMs = performance.now();
    for (let retry = 1; ; retry += 1) {
      const script = [...envCommands, command].join('\n');
      const { code, stdout, stderr } = await run('sh', ['-c', script], {
        ...options,
        timeoutMs: stepTimeoutMs,
      });
      if (code === exitCode && outputPattern.test(stdout + stderr)) break;
      const mayRepeat =
        mayRetry || (retry <= timeoutRetriesMax && code !== 0 && reportsTimeout(stdout + stderr));
      if (!mayRepeat || performance.now() - startedAtMs > retryTimeoutMs)
        throw new Error(
          `'${command}' ended with ${code}; expected ${exitCode} and ${outputPattern}:\n${stdout}${stderr}`,
        );
      reportRetry(command, retry, stderr || stdout);
      await sleep(mayRetry ? 1_000 : 1_000 * retry);
    }
    t.pass(`${command} (${((performance.now() - startedAtMs) / 1_000).toFixed(1)} s)`);
    if (/^(export|eval) /.test(command)) envCommands.push(command);
  }
}
