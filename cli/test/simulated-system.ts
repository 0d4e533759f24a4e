// For `node --import`: simulates the limitations of macOS or Windows (SIMULATED_SYSTEM=darwin or win32)
// that kubelab could run into. Paths stay Linux paths.
import childProcess from 'node:child_process';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { propertiesOf } from '@kubelab/world/helpers';

const system = process.env.SIMULATED_SYSTEM;
const makeError = (code: string, syscall: string) =>
  Object.assign(new Error(`${code}: ${syscall}`), { code });
Object.defineProperty(process, 'platform', { value: system });

// macOS has one loopback address. Windows has named pipes in place of Unix sockets.
const { listen } = Server.prototype;
Reflect.set(Server.prototype, 'listen', function (this: Server, ...args: Parameters<typeof listen>) {
  const { host = '127.0.0.1', path }: { host?: string; path?: string } = propertiesOf(args[0]);
  const isRefused = system === 'darwin' ? host !== '127.0.0.1' : path !== undefined;
  if (!isRefused) return listen.apply(this, args);
  process.nextTick(() =>
    this.emit('error', makeError(system === 'darwin' ? 'EADDRNOTAVAIL' : 'EACCES', 'listen')),
  );
  return this;
});

// Neither macOS nor Windows has /proc or /sys. Windows also cannot fsync a directory or rename an open file.
const { open, readFile, rename } = promises;
const pathsByHandle = new Map<promises.FileHandle, unknown>();
Reflect.set(promises, 'readFile', async (...args: Parameters<typeof readFile>) => {
  if (/^\/(proc|sys)\//.test(String(args[0]))) throw makeError('ENOENT', 'open');
  return readFile(...args);
});
if (system === 'win32') {
  Reflect.set(promises, 'open', async (...args: Parameters<typeof open>) => {
    const handle = await open(...args);
    pathsByHandle.set(handle, args[0]);
    if ((await handle.stat()).isDirectory()) handle.sync = () => Promise.reject(makeError('EPERM', 'fsync'));
    return handle;
  });
  Reflect.set(promises, 'rename', async (...paths: Parameters<typeof rename>) => {
    const isOpen = [...pathsByHandle].some(
      ([{ fd }, path]) => fd !== -1 && paths.some((candidate) => candidate === path),
    );
    if (isOpen) throw makeError('EPERM', 'rename');
    return rename(...paths);
  });
  // Windows also lacks user ids, signals and the POSIX programs.
  for (const name of ['getuid', 'getgid', 'geteuid', 'getegid']) Reflect.deleteProperty(process, name);
  for (const [owner, name] of [
    [process, 'kill'],
    [childProcess, 'spawn'],
    [childProcess, 'execFile'],
  ] as const)
    Reflect.set(owner, name, () => {
      throw makeError('ENOSYS', name);
    });
}
syncBuiltinESMExports();
