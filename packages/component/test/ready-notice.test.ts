import { spawnSync } from 'node:child_process';
import t from 'tap';
import { FlagError } from '../src/flags.js';
import { announceReady } from '../src/ready-notice.adapter.js';

t.test('standard output stays open after the readiness notification', async (t) => {
  const moduleUrl = new URL('../src/ready-notice.adapter.js', import.meta.url);
  const script = `import { announceReady } from '${moduleUrl}';
    announceReady(1, { role: () => 'leader', ready: () => true });
    console.log('a line of the log');`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  t.equal(stdout, 'leader\na line of the log\n');
});

t.test('announceReady throws FlagError if the file descriptor is not open', async (t) => {
  const component = { role: () => '', ready: () => true };
  t.throws(
    () => announceReady(1_000_000, component),
    new FlagError('--notification-fd 1000000: this file descriptor is not open'),
  );
});
