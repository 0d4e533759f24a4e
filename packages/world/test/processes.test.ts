import t from 'tap';
import { createRealWorld } from '../src/index.js';

const { processes, timers, random } = createRealWorld({ host: 'processes-test' });

t.test('a process group can be signalled after its leader exits, but not after a reboot', async (t) => {
  // A unique sleep duration lets the test find this process by its command line.
  const sleepSeconds = `${1_000 + random.int(8_000)}.25`;
  const isSleepRunning = async () => {
    const options = { env: {}, workingDirectory: '/', timeoutMs: 5_000, outputBytesMax: 1_000 };
    const args = ['-c', `grep -qszxFe${sleepSeconds} /proc/[0-9]*/cmdline`];
    return (await processes.run({ ...options, command: '/bin/sh', args })).exitCode === 0;
  };
  const leader = await processes.spawn({
    command: '/bin/sh',
    args: ['-c', `sleep ${sleepSeconds} & sleep 0.3`],
    env: { PATH: '/usr/bin:/bin' },
    workingDirectory: '/',
    detached: true,
  });
  const reference = await processes.referenceOf(leader.pid);
  if (reference === undefined) throw new Error('it runs for a while');
  await leader.exited;
  t.equal(await isSleepRunning(), true);
  // After a reboot the same pid belongs to another process.
  const staleReference = {
    ...reference,
    startToken: reference.startToken.replace(/^[^/]+/, 'another-boot'),
  };
  t.equal(await processes.signal(staleReference, 'SIGKILL', { group: true }), process.platform !== 'linux');
  t.equal(await isSleepRunning(), process.platform === 'linux');
  await processes.signal(reference, 'SIGKILL', { group: true });
  for (let n = 0; n < 100 && (await isSleepRunning()); n += 1) await timers.sleep(20);
  t.equal(await isSleepRunning(), false);
});

t.test('the `lifeline` option keeps stdin of the child open while its parent runs', async (t) => {
  const catOptions = { command: '/bin/cat', args: [], env: {}, workingDirectory: '/' };
  const catWithLifeline = await processes.spawn({ ...catOptions, lifeline: true });
  const catWithoutLifeline = await processes.spawn(catOptions);
  t.strictSame(
    await catWithoutLifeline.exited,
    { exitCode: 0, signal: null },
    'without a lifeline, cat reads end of file and exits',
  );
  await timers.sleep(100);
  catWithLifeline.kill('SIGTERM');
  t.strictSame(await catWithLifeline.exited, { exitCode: null, signal: 'SIGTERM' });
});

t.test(
  'a process that cannot start for lack of file descriptors rejects without crashing its parent',
  async (t) => {
    const script = `
    import { openSync } from 'node:fs';
    const { createRealWorld } = await import(process.argv[1]);
    const { processes } = createRealWorld({ host: 'full' });
    try { for (;;) openSync('/dev/null', 'r'); } catch {}
    const options = { command: '/bin/true', args: [], env: {}, workingDirectory: '/', notice: () => true };
    const code = await processes.spawn(options).catch((error) => error.code);
    process.exitCode = code === 'EMFILE' ? 0 : 3;
  `;
    const { exitCode, stderr } = await processes.run({
      command: '/bin/sh',
      args: [
        '-c',
        'ulimit -n 100; exec "$0" "$@"',
        process.execPath,
        '--input-type=module',
        '-e',
        script,
        new URL('../src/index.js', import.meta.url).href,
      ],
      env: {},
      workingDirectory: '/',
      timeoutMs: 20_000,
      outputBytesMax: 2_000,
    });
    t.equal(exitCode, 0, new TextDecoder().decode(stderr));
  },
);
