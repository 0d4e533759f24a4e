import { spawnSync } from 'node:child_process';
import t from 'tap';
import { terminationSignals } from '../src/host/signals.adapter.js';

/**
 * Runs a code snippet in a child process whose clean-up prints `clean`. Returns the output, followed by the
 * terminating signal or exit code. In the snippet, `s` is the signals module, `say` prints a word, and `send`
 * signals the process itself.
 */
function outcomeOf(program: string): string {
  const source = `import * as s from '${new URL('../src/host/signals.adapter.js', import.meta.url)}';
    import { writeSync } from 'node:fs';
    const say = (word) => writeSync(1, word + ' ');
    const send = (signal) => new Promise((done) => { process.kill(process.pid, signal); setImmediate(setTimeout, done, 250); });
    await s.withCleanUp(() => say('clean'), async () => { ${program} });`;
  const { stdout, signal, status } = spawnSync(process.execPath, ['--input-type=module', '-e', source]);
  return `${stdout}${signal ?? status}`;
}

t.test('a command cleans up after each termination signal', async (t) => {
  // SIGQUIT and SIGXCPU are skipped, because they would write a core dump.
  for (const signal of terminationSignals.filter((name) => name !== 'SIGQUIT' && name !== 'SIGXCPU'))
    t.equal(outcomeOf(`await send('${signal}')`), `clean ${signal}`);
  const handler = "s.onInterrupt(() => say('handled'));";
  t.equal(outcomeOf(`${handler} await send('SIGQUIT'); await send('SIGINT')`), 'handled clean 130');
  t.equal(
    outcomeOf(`${handler} await send('SIGHUP'); await send('SIGHUP'); s.handleOutputFailure(1)`),
    'handled 0',
  );
  t.equal(outcomeOf(`${handler} s.handleOutputFailure(1)`), 'handled 0');
  t.equal(outcomeOf('s.handleOutputFailure(1)'), 'clean 1');
  t.equal(
    outcomeOf("await s.deferSignals(() => send('SIGTERM').then(() => say('done'))); say('more')"),
    'done clean SIGTERM',
  );
});
