import { type Connection, type Disk, DiskError, type Timer, type Timers, type World } from '@kubelab/world';
import type { Files } from '../pods/system/files.js';
import { waitForever } from '../pods/system/task.js';

const goingAwayCloseCode = 1001;

/**
 * Creates the `World` for one invocation of kubectl or kubelab in the browser terminal. Its disk has the
 * user's files. The returned function simulates the exit of the process: no timer fires any more, and all
 * connections close.
 */
export function createCommandWorld(base: World, files: Files): { readonly world: World; exit(): void } {
  const connections: Connection[] = [];
  let hasExited = false;
  const exit = () => {
    hasExited = true;
    for (const connection of connections.splice(0))
      connection.close(goingAwayCloseCode, 'the command has ended');
  };
  const connect: World['network']['connect'] = async (options) => {
    if (hasExited) return waitForever();
    const connection = await base.network.connect(options);
    connections.push(connection);
    if (!hasExited) return connection;
    exit();
    return waitForever();
  };
  const timers = timersUntilExit(base.timers, () => hasExited);
  return {
    world: { ...base, timers, network: { ...base.network, connect }, disk: diskBackedBy(base.disk, files) },
    exit,
  };
}

function timersUntilExit(timers: Timers, hasExited: () => boolean): Timers {
  return {
    setTimeout: (callback, delayMs) => timers.setTimeout(() => hasExited() || callback(), delayMs),
    setImmediate: (callback) => timers.setImmediate(() => hasExited() || callback()),
    setInterval: (callback, periodMs) => {
      const timer: Timer = timers.setInterval(() => (hasExited() ? timer.cancel() : callback()), periodMs);
      return timer;
    },
    sleep: (delayMs, signal) =>
      timers.sleep(delayMs, signal).then(() => (hasExited() ? waitForever() : undefined)),
  };
}

function diskBackedBy(base: Disk, files: Files): Disk {
  const notFoundError = (path: string) => new DiskError('notFound', path, `there is no file ${path}`);
  return {
    ...base,
    exists: async (path) => files.exists(path),
    fileSize: async (path) => {
      const text = files.read(path);
      return text === undefined ? undefined : Buffer.byteLength(text);
    },
    readFile: async (path) => {
      const text = files.read(path);
      if (text === undefined) throw notFoundError(path);
      return Buffer.from(text);
    },
    list: async (path) => {
      const names = files.list(path);
      if (names !== undefined) return names;
      throw files.exists(path)
        ? new DiskError('notDirectory', path, `${path} is not a directory`)
        : notFoundError(path);
    },
    writeFileAtomic: async (path, data) =>
      files.write(path, typeof data === 'string' ? data : new TextDecoder().decode(data)),
  };
}
