import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { lstatSync, mkdirSync, readdirSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { fileURLToPath } from 'node:url';
import t, { type Test } from 'tap';
import { createRealWorld, createSimulation, type FolderLock } from '../src/index.js';

const { disk } = createRealWorld({ host: 'folder-lock-test' });
const noWait = { holder: 'the test', waitMs: 0 };

async function startHolder(directory: string): Promise<ChildProcess> {
  const programPath = fileURLToPath(new URL('folder-lock-main.js', import.meta.url));
  const child = spawn(process.execPath, [programPath, directory], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.teardown(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

async function killAndWait(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit');
  child.kill('SIGKILL');
  await exited;
}

t.test('a folder lock has one holder, whose name is shown, and kill -9 frees it', async (t) => {
  // A longer path than a Unix socket may have.
  const directory = `${t.testdir()}/${'long'.repeat(40)}`;
  mkdirSync(directory);
  for (const _ of [1, 2]) {
    const holder = await startHolder(directory);
    const message = new RegExp(`is in use by the holder \\(process ${holder.pid} on `);
    await t.rejects(disk.lock(directory, noWait), { code: 'inUse', message });
    await killAndWait(holder);
  }
  const lock = await disk.lock(directory, noWait);
  t.equal(lock.unsupportedCode, undefined);
  await t.rejects(
    disk.lock(directory, noWait),
    { code: 'inUse', message: /the test/ },
    'one process cannot take the lock twice',
  );
  await lock.release();
  // Each acquisition increments the number of the lock file, and this was the third.
  t.match(readdirSync(directory), ['lock.3'], 'only one file remains');
  await (await disk.lock(directory, noWait)).release();
});

t.test('a holder that is stopped (SIGSTOP) keeps its folder lock', async (t) => {
  const directory = t.testdir();
  const holder = await startHolder(directory);
  holder.kill('SIGSTOP');
  await t.rejects(disk.lock(directory, noWait), { code: 'inUse', message: /is not responding/ });
  await killAndWait(holder);
});

t.test('the former holder of a deleted folder does not release the lock of its successor', async (t) => {
  const directory = `${t.testdir()}/data`;
  mkdirSync(directory);
  const firstLock = await disk.lock(directory, noWait);
  await disk.remove(directory);
  mkdirSync(directory);
  const secondLock = await disk.lock(directory, noWait);
  await firstLock.release();
  await t.rejects(disk.lock(directory, noWait), { code: 'inUse' });
  await secondLock.release();
  await (await disk.lock(directory, noWait)).release();
});

t.test('a waiting process gets the folder when its holder exits', async (t) => {
  const directory = t.testdir();
  const firstLock = await disk.lock(directory, noWait);
  const secondLock = disk.lock(directory, { ...noWait, waitMs: 60_000 });
  await firstLock.release();
  t.equal((await secondLock).unsupportedCode, undefined);
  await (await secondLock).release();
});

t.test('if many processes find a dead holder at the same time, one gets the folder', async (t) => {
  const directory = t.testdir();
  for (let round = 0; round < 20; round += 1) {
    if (round % 5 === 0) await killAndWait(await startHolder(directory));
    const outcomes = await Promise.allSettled(Array.from({ length: 12 }, () => disk.lock(directory, noWait)));
    const locks = outcomes.flatMap((outcome): FolderLock[] =>
      outcome.status === 'fulfilled' ? [outcome.value] : [],
    );
    t.equal(locks.length, 1);
    for (const { reason } of outcomes.filter((outcome) => outcome.status === 'rejected'))
      t.equal(reason.code, 'inUse');
    await Promise.all(locks.map((lock) => lock.release()));
  }
});

/**
 * Makes this process see two properties of macOS: no /proc, and another error for connecting to a plain file.
 */
function imitateMacos(t: Test): void {
  const { connect } = net;
  const platform = process.platform;
  const macosConnect = ({ path }: { readonly path: string }) => {
    if (!lstatSync(path).isFile()) return connect({ path });
    return new net.Socket().destroy(Object.assign(new Error('connect ENOTSOCK'), { code: 'ENOTSOCK' }));
  };
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  Reflect.set(net, 'connect', macosConnect);
  syncBuiltinESMExports();
  t.teardown(() => {
    Object.defineProperty(process, 'platform', { value: platform });
    Reflect.set(net, 'connect', connect);
    syncBuiltinESMExports();
  });
}

t.test('on macOS a released folder is free, and a long path cannot be locked', async (t) => {
  const directory = await mkdtemp('/tmp/lock-');
  t.teardown(() => rm(directory, { recursive: true }));
  imitateMacos(t);
  for (const _ of [1, 2]) {
    const lock = await disk.lock(directory, noWait);
    t.equal(lock.unsupportedCode, undefined);
    await t.rejects(disk.lock(directory, noWait), { code: 'inUse' });
    await lock.release();
  }
  const longPath = `${directory}/${'long'.repeat(40)}`;
  mkdirSync(longPath);
  t.equal((await disk.lock(longPath, noWait)).unsupportedCode, 'ENAMETOOLONG');
});

t.test('a process with too many open files keeps its lock', async (t) => {
  const servers: net.Server[] = [];
  const { listen } = net.Server.prototype;
  t.teardown(() => Reflect.set(net.Server.prototype, 'listen', listen));
  Reflect.set(
    net.Server.prototype,
    'listen',
    function (this: net.Server, ...args: Parameters<typeof listen>) {
      servers.push(this);
      return listen.apply(this, args);
    },
  );
  const directory = t.testdir();
  const lock = await disk.lock(directory, noWait);
  // Emit the error that Node.js would report for a failed accept(2) whenever a client connects to the lock's
  // socket.
  for (const _ of [1, 2])
    for (const server of servers)
      server.emit('error', Object.assign(new Error('accept EMFILE'), { code: 'EMFILE' }));
  await t.rejects(disk.lock(directory, noWait), { code: 'inUse', message: /the test/ });
  await lock.release();
});

t.test('a crash on a simulated disk also frees the lock', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  await simulation.world('a').disk.lock('/data', noWait);
  await t.rejects(simulation.world('a').disk.lock('/data', noWait), { code: 'inUse' });
  simulation.crash('a');
  await (await simulation.world('a').disk.lock('/data', noWait)).release();
});
