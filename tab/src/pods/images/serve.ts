// Helpers for the server programs of simulated images. A `Task` is a simulated process.

import type { HttpRequest, Server } from '../network/contract.js';
import type { Task } from '../system/contract.js';
import { ProgramError } from '../system/errors.js';
import { diskPath } from '../system/files.js';
import { onAbort, requireContainer, resolvePath } from '../system/task.js';

export const mebibyte = 2 ** 20;

/**
 * Listens until the task is killed or calls the returned function. Throws ProgramError for a bad or busy
 * port.
 */
export function listen(task: Task, port: number, server: Server): () => void {
  task.signal.throwIfAborted();
  if (!Number.isInteger(port) || port < 1 || port > 65_535)
    throw new ProgramError('the port must be a number from 1 to 65535');
  const close = requireContainer(task).listen(port, server);
  if (close === undefined)
    throw new ProgramError(`bind() to 0.0.0.0:${port} failed (98: Address already in use)`);
  const removeAbortListener = onAbort(task.signal, close);
  return () => {
    removeAbortListener();
    close();
  };
}

/** Resolves with the exit code 0, `drainMs` after SIGTERM. */
export function waitForSigterm(task: Task, drainMs = 0): Promise<number> {
  return new Promise((resolve) =>
    requireContainer(task).onTerminate(() => task.system.world.timers.setTimeout(() => resolve(0), drainMs)),
  );
}

export const pathWithoutQuery = ({ path }: HttpRequest): string => path.split('?')[0] ?? '';

/** Returns the file that a request names below `root`, or undefined. */
export function readRequestedFile(task: Task, root: string, request: HttpRequest): string | undefined {
  const path = pathWithoutQuery(request).replace(/\/$/, '/index.html');
  return task.system.files.read(resolvePath(task, `${root}/${diskPath(path)}`));
}
