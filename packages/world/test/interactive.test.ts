import { spawn } from 'node:child_process';
import { existsSync, fstatSync } from 'node:fs';
import t from 'tap';
import {
  createRealWorld,
  createSimulation,
  findScriptUtility,
  type InteractiveProcess,
} from '../src/index.js';
import { openAnonymousPipes } from '../src/real/pipes.adapter.js';

const world = createRealWorld({ host: 'test' });
const env = { PATH: '/usr/local/bin:/usr/bin:/bin' };
const encoder = new TextEncoder();

function startShell(script: string, terminal = false): Promise<InteractiveProcess> {
  return world.processes.spawnInteractive({
    command: '/bin/sh',
    args: ['-c', script],
    env,
    workingDirectory: '/',
    terminal,
  });
}

async function readAll(stream: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

t.test('a command receives its input, and returns two output streams and the exit code', async (t) => {
  const child = await startShell('cat; echo wrong >&2; exit 7');
  await child.write(encoder.encode('one '));
  await child.write(encoder.encode('two'));
  child.endInput();
  t.equal(await readAll(child.stdout), 'one two');
  t.equal(await readAll(child.stderr), 'wrong\n');
  t.strictSame(await child.exited, { exitCode: 7, signal: null });
  await child.write(encoder.encode('nobody reads this'));
});

t.test('output can be read after a command exits', async (t) => {
  const child = await startShell('echo out; echo wrong >&2');
  await child.exited;
  await world.timers.sleep(50);
  t.equal(await readAll(child.stdout), 'out\n');
  t.equal(await readAll(child.stderr), 'wrong\n');
});

t.test('output streams are pipes that can be opened by name', async (t) => {
  const child = await startShell('cat /dev/stdin >/dev/stdout; echo wrong >/dev/stderr');
  await child.write(encoder.encode('through'));
  child.endInput();
  t.equal(await readAll(child.stdout), 'through');
  t.equal(await readAll(child.stderr), 'wrong\n');
});

for (const shell of ['/bin/dash', '/bin/bash', '/bin/busybox'].filter(existsSync))
  t.test(`${shell} as /bin/sh creates pipes that can be opened by name`, async (t) => {
    const pipes = await openAnonymousPipes(shell);
    t.ok(pipes.descriptors.every((descriptor) => fstatSync(descriptor).isFIFO()));
    const script = 'cat /dev/stdin >/dev/stdout; echo wrong >/dev/stderr';
    spawn('/bin/sh', ['-c', script], { stdio: [...pipes.descriptors] });
    pipes.closeDescriptors();
    pipes.stdin.end('through');
    t.strictSame(await Promise.all([readAll(pipes.stdout), readAll(pipes.stderr)]), ['through', 'wrong\n']);
  });

t.test('a shell that creates no pipes is named in the error', async (t) => {
  await t.rejects(openAnonymousPipes('/bin/false'), { message: '/bin/false cannot create pipes: it ended' });
});

t.test('a command waits while nobody reads its output', async (t) => {
  const child = await startShell('head -c 3000000 /dev/zero; echo done >&2');
  const stderr = child.stderr[Symbol.asyncIterator]();
  const stateBeforeReading = await Promise.race([
    stderr.next().then(() => 'done'),
    world.timers.sleep(300).then(() => 'waits'),
  ]);
  t.equal(stateBeforeReading, 'waits');
  t.equal((await readAll(child.stdout)).length, 3_000_000);
  t.equal((await child.exited).exitCode, 0);
});

t.test('kill also stops child processes of the command', async (t) => {
  const child = await startShell('sleep 100 & wait');
  child.kill('SIGKILL');
  t.equal((await child.exited).signal, 'SIGKILL');
  t.equal(await readAll(child.stdout), '', 'the pipe is closed: the sleep is gone too');
});

t.test('release() ends the output stream even if a background process still holds the pipe', async (t) => {
  const child = await startShell('setsid sleep 5 & echo $!; exit 0');
  await child.exited;
  const output = readAll(child.stdout);
  await world.timers.sleep(50);
  child.release();
  const reference = await world.processes.referenceOf(Number(await output));
  t.ok(reference, 'a process in its own session keeps running');
  if (reference !== undefined) await world.processes.signal(reference, 'SIGKILL');
});

t.test('a missing command is refused', async (t) => {
  const options = { command: '/nowhere/at-all', args: [], env, workingDirectory: '/' };
  await t.rejects(world.processes.spawnInteractive(options), { code: 'ENOENT' });
});

t.test('a command in a terminal has echo, a size, and an exit code', async (t) => {
  const child = await startShell(
    `test -t 0 && echo "terminal $(printenv SHELL)"; read line; echo "got $line"; stty size; exit 3`,
    true,
  );
  await child.resize({ columns: 97, rows: 31 });
  await child.write(encoder.encode("it's\n"));
  const output = await readAll(child.stdout);
  t.match(output, /terminal \r\n/);
  t.match(output, /^it's\r\n.*^got it's\r\n/ms, 'what is typed is echoed');
  t.match(output, /31 97\r\n/);
  t.equal((await child.exited).exitCode, 3);
});

t.test('a terminal does not depend on the PATH of its command', async (t) => {
  const options = { command: '/bin/echo', args: ['hi'], workingDirectory: '/', terminal: true };
  const child = await world.processes.spawnInteractive({ ...options, env: { PATH: '/nowhere' } });
  t.equal(await readAll(child.stdout), 'hi\r\n');
});

t.test('if the script utility is missing, the error names the package to install', async (t) => {
  const disk = { exists: async (path: string) => path === '/opt/bin/script' };
  t.equal(await findScriptUtility(disk, '/sbin:/opt/bin'), '/opt/bin/script');
  await t.rejects(findScriptUtility(disk, '/sbin'), /needs the program script .*bsdutils.*util-linux-script/);
});

t.test('a killed terminal leaves no processes behind', async (t) => {
  const child = await startShell('echo $$; exec sleep 100', true);
  let output = '';
  for await (const chunk of child.stdout) {
    output += Buffer.from(chunk).toString();
    if (output.includes('\n')) child.kill('SIGKILL');
  }
  await child.exited;
  // Poll, because the command may exit slightly later than its terminal.
  const isAlive = async () => {
    const reference = await world.processes.referenceOf(Number(output.trim()));
    return reference !== undefined && (await world.processes.isAlive(reference));
  };
  for (let turn = 0; turn < 500 && (await isAlive()); turn += 1) await world.timers.sleep(10);
  t.notOk(await isAlive());
});

t.test('a simulated process echoes its input until the input is closed', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { processes } = simulation.world('a');
  simulation.processes('a').define('cat', { exitCode: 4, echoes: true });
  let result: unknown;
  const runCat = async () => {
    const child = await processes.spawnInteractive({
      command: 'cat',
      args: [],
      env: {},
      workingDirectory: '/',
    });
    await child.write(encoder.encode('hello'));
    child.endInput();
    result = [await readAll(child.stdout), await child.exited];
  };
  void runCat();
  t.ok(await simulation.run({ untilMs: 1_000, until: () => result !== undefined }));
  t.strictSame(result, ['hello', { exitCode: 4, signal: null }]);
});
