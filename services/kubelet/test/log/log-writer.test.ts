// Tests the log writer, the separate process that copies container output from named pipes to log files.

import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import t, { type Test } from 'tap';
import { countLines } from '../../src/log/entry.js';
import { readRemovedParts } from '../../src/log/parts.js';
import { LogReader, readLogTail } from '../../src/log/reader.js';
import { logPartsMax } from '../../src/log/writer.adapter.js';
import { LogWriterProcess, stopLogWriter, waitForLogDrain } from '../../src/runtime/log-writer.js';
import { readRecord } from '../../src/runtime/process/files.js';
import { shimCommand } from '../../src/runtime/shim.js';
import { freshDirectory, log, world } from '../cluster.js';

/**
 * Waits until the log writer has drained and removed a container's pipes. Calls waitForLogDrain() repeatedly,
 * because each call times out after one second.
 */
async function waitUntilDrained(directory: string): Promise<void> {
  for (let tries = 0; existsSync(`${directory}/stdout`) || existsSync(`${directory}/stderr`); tries += 1) {
    if (tries === 90) throw new Error(`the log writer has not removed the pipes in ${directory}`);
    await waitForLogDrain(world, directory);
  }
}

/** Kills the log writer and waits for it to exit, which can take a while on a busy machine. */
async function killWriter(dataDirectory: string): Promise<void> {
  const writerRecord = await readRecord<{ pid: number }>(world, `${dataDirectory}/logs/writer.json`);
  if (writerRecord === undefined) throw new Error('no log writer runs');
  process.kill(writerRecord.pid, 'SIGKILL');
  while (existsSync(`/proc/${writerRecord.pid}`)) await world.timers.sleep(5);
}

async function startWriter(t: Test) {
  const dataDirectory = freshDirectory();
  const writer = new LogWriterProcess({ world, log, dataDirectory, nodePath: process.execPath });
  await writer.ensureRunning();
  t.teardown(async () => {
    await stopLogWriter(world, dataDirectory);
    rmSync(dataDirectory, { recursive: true });
  });
  let containerCount = 0;
  /** Starts a container's command in the same way as the runtimes. */
  const runContainer = (script: string, env: NodeJS.ProcessEnv = { PATH: process.env.PATH }) => {
    containerCount += 1;
    const directory = `${dataDirectory}/pods/p/containers/c_${containerCount}`;
    mkdirSync(directory, { recursive: true });
    const shim = shimCommand({ directory, stdinPipe: '', logWriterPipe: writer.controlPipe }, [
      '/bin/sh',
      '-c',
      script,
    ]);
    const child = spawn(shim.command, shim.args, {
      env,
      detached: true,
      stdio: 'ignore',
    });
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    return { directory, exited };
  };
  return { dataDirectory, writer, runContainer };
}

t.test('after a container exits, its log has the complete output, separated by stream', async (t) => {
  const { runContainer } = await startWriter(t);
  const { directory, exited } = runContainer(
    'echo one; echo two >/dev/stderr; echo three >/dev/stdout; printf four',
  );
  await exited;
  await waitUntilDrained(directory);
  const reader = new LogReader(world, `${directory}/log`);
  t.teardown(() => reader.close());
  const entries = await reader.next();
  const lines = entries.map(({ stream, content }) => `${stream} ${Buffer.from(content).toString()}`);
  t.strictSame(
    lines.filter((line) => line.startsWith('stdout')),
    ['stdout one\n', 'stdout three\n', 'stdout four'],
    'reopening /dev/stdout does not truncate the log',
  );
  t.strictSame(
    lines.filter((line) => line.startsWith('stderr')),
    ['stderr two\n'],
  );
});

t.test('environment variables of the container and its shim are separate', async (t) => {
  const { runContainer } = await startWriter(t);
  const { directory, exited } = runContainer('echo "$PATH $shim $dir"; exit 3', {
    PATH: '/nowhere',
    dir: 'mine',
  });
  await exited;
  t.equal(Buffer.from(await world.disk.readFile(`${directory}/exit`)).toString(), '3');
  await waitUntilDrained(directory);
  t.equal(await readLogTail(world, `${directory}/log`, 1), '/nowhere  mine\n');
});

t.test('when a log writer is killed, another one continues without losing lines', async (t) => {
  const { dataDirectory, writer, runContainer } = await startWriter(t);
  const triggerFile = `${dataDirectory}/go`;
  const { directory, exited } = runContainer(
    `echo before; while [ ! -e ${triggerFile} ]; do sleep 0.02; done; echo after`,
  );
  const readLog = () => readLogTail(world, `${directory}/log`, 10);
  while ((await readLog()) !== 'before\n') await world.timers.sleep(10);
  await killWriter(dataDirectory);
  const secondContainer = runContainer('echo said while nobody wrote');
  appendFileSync(triggerFile, '');
  await world.timers.sleep(200);
  await writer.ensureRunning();
  await Promise.all([exited, secondContainer.exited]);
  await Promise.all([directory, secondContainer.directory].map(waitUntilDrained));
  t.equal(await readLog(), 'before\nafter\n');
  t.equal(await readLogTail(world, `${secondContainer.directory}/log`, 10), 'said while nobody wrote\n');
});

t.test('a new log writer removes the pipes of a container that exited as the old writer died', async (t) => {
  const { dataDirectory, writer } = await startWriter(t);
  await killWriter(dataDirectory);
  const directory = `${dataDirectory}/pods/p/containers/ended_0`;
  mkdirSync(directory, { recursive: true });
  execFileSync('mkfifo', ['stdout', 'stderr'], { cwd: directory });
  // A container's shim creates this marker file once the pipes exist.
  appendFileSync(`${directory}/piped`, '');
  await writer.ensureRunning();
  await waitUntilDrained(directory);
  t.strictSame(readdirSync(directory), ['log', 'piped']);
});

t.test('a full log is rotated; readers follow, and the oldest files are deleted', async (t) => {
  const { runContainer } = await startWriter(t);
  // At 100 bytes per line, the output fills one 10 MiB log file and part of a second.
  const lineCount = 130_000;
  const { directory, exited } = runContainer(`seq -f '%099g' ${lineCount}`);
  await exited;
  await waitUntilDrained(directory);
  t.strictSame(readdirSync(`${directory}/log`), ['0', '1']);
  const reader = new LogReader(world, `${directory}/log`);
  let linesRead = 0;
  for (let entries = await reader.next(); entries.length > 0; entries = await reader.next())
    for (const { content, endsLine } of entries) {
      if (endsLine) linesRead += 1;
      if (endsLine && content.length === 100 && Number(Buffer.from(content).toString()) !== linesRead)
        t.fail('lost');
    }
  await reader.close();
  t.equal(linesRead, lineCount);
  const tailLines = (await readLogTail(world, `${directory}/log`, lineCount - 1)).split('\n');
  t.strictSame([Number(tailLines[0]), tailLines.length], [2, lineCount]);
  const linesWritten = 4_000;
  const verboseContainer = runContainer(`seq -f '%016000g' ${linesWritten}`);
  await verboseContainer.exited;
  await waitUntilDrained(verboseContainer.directory);
  const retainedFiles = readdirSync(`${verboseContainer.directory}/log`).map((name) =>
    readFileSync(`${verboseContainer.directory}/log/${name}`),
  );
  t.equal(retainedFiles.length, logPartsMax);
  const removedParts = await readRemovedParts(world, `${verboseContainer.directory}/log`);
  t.equal(
    removedParts.lines + countLines(Buffer.concat(retainedFiles)).lines,
    linesWritten,
    'the deleted lines are counted',
  );
});

t.test('a log writer exits when its node is removed', async (t) => {
  const { dataDirectory } = await startWriter(t);
  const writerRecord = await readRecord<{ pid: number }>(world, `${dataDirectory}/logs/writer.json`);
  rmSync(`${dataDirectory}/logs/control`);
  const isAlive = () => existsSync(`/proc/${writerRecord?.pid}`) && !isZombie(writerRecord?.pid ?? 0);
  for (let n = 0; n < 200 && isAlive(); n += 1) await world.timers.sleep(25);
  t.notOk(isAlive());
});

function isZombie(pid: number): boolean {
  return /^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
}
