import { describeMissing } from '@kubelab/wire';
import t from 'tap';
import { retryOnTimeout } from '../src/retry-on-timeout.js';
import type { CommandResult } from '../src/run.js';

// These are the CLI's messages for a component that gave no response. "busy" and "unresponsive" are timeouts,
// but "down" is not.
const [busyMessage = '', unresponsiveMessage = '', downMessage = ''] = (
  ['busy', 'unresponsive', 'down'] as const
).flatMap((reason) => describeMissing([{ name: 'history-0', reason }]));

/** Counts how often `retryOnTimeout` runs a kubelab command whose first run returns `firstResult`. */
async function countAttempts(commandLine: string, firstResult: Partial<CommandResult>): Promise<number> {
  let attempts = 0;
  await retryOnTimeout(commandLine.split(' '), async () => {
    attempts += 1;
    return { code: 0, stdout: '', stderr: '', ...(attempts === 1 ? firstResult : {}) };
  });
  return attempts;
}

t.test('only a read-only command that reports a timeout is repeated', async (t) => {
  const writes = t.capture(process.stderr, 'write');
  t.equal(await countAttempts('incidents', { stderr: busyMessage }), 2);
  t.equal(await countAttempts('why web', { stdout: unresponsiveMessage }), 2);
  t.equal(await countAttempts('incidents', { stderr: downMessage }), 1);
  // Only `kubelab why` reports timeouts on stdout. Other commands may merely quote an old timeout there.
  t.equal(await countAttempts('logs', { stdout: busyMessage }), 1);
  for (const commandLine of ['kill leader', 'trace apply -f web.yaml', 'trace --bodies'])
    t.equal(await countAttempts(commandLine, { stderr: busyMessage }), 1, commandLine);
  t.strictSame(
    writes.args().map(([line]) => String(line).split(':')[0]),
    ['# RETRY 1 of kubelab incidents', '# RETRY 1 of kubelab why web'],
  );
});
