// Starts, forks and kills simulated processes (tasks), and provides their basic I/O helpers.

import type { ContainerControl, Program, Task } from './contract.js';
import { ProgramError } from './errors.js';
import { diskPath } from './files.js';
import { Pipe } from './pipe.js';
import { Tty } from './tty.js';

/**
 * The maximum number of processes per container or machine, which bounds recursion, pipelines and background
 * jobs.
 */
const tasksMax = 64;
/** Starting a program takes simulated time, so that no script can keep the cluster's clock from advancing. */
const startDelayMs = 1;
export const notFoundExitCode = 127;
export const sigintExitCode = 130;
export const sigtermExitCode = 143;

/** Finds a program by its name or by a path such as `/bin/sh`. Any other file runs as a script. */
export function findProgram(task: Task, name: string): Program | undefined {
  const { programs, files } = task.system;
  const sh = programs.get('sh');
  if (sh !== undefined && name.includes('/') && files.read(resolvePath(task, name)) !== undefined)
    return (child, args) => sh(child, [name, ...args]);
  return programs.get(name.replace(/^(\/usr(\/local)?)?(\/s?bin)?\//, ''));
}

/** Runs a program with a copy of the environment. Rejects with the signal's reason when it is killed. */
export async function runProgram(parent: Task, [name = '', ...args]: readonly string[]): Promise<number> {
  await sleep(parent, startDelayMs);
  const program = findProgram(parent, name);
  const title = [name, ...args].join(' ');
  if (program !== undefined) return fork({ ...parent, title }, name, (task) => program(task, args));
  parent.stderr(`sh: ${name}: not found${parent.system.notFoundHint}\n`);
  return notFoundExitCode;
}

/** Runs `work` as a child process. A ProgramError is printed with `name` as its prefix. */
export async function fork(
  parent: Task,
  name: string,
  work: (task: Task) => number | Promise<number>,
): Promise<number> {
  const { tasks, container } = parent.system;
  const task = { ...parent, env: new Map(parent.env) };
  try {
    if (tasks.size >= tasksMax) throw new ProgramError(`can't fork: ${tasksMax} programs are running`, 2);
    tasks.add(task);
    container?.addCpuTime(startDelayMs);
    return await rejectIfKilled(task.signal, Promise.resolve(work(task)));
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    task.stderr(`${name}: ${error.message}\n`);
    return error.exitCode;
  } finally {
    tasks.delete(task);
  }
}

export function rejectIfKilled<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const removeAbortListener = onAbort(signal, () => reject(signal.reason));
    work.finally(removeAbortListener).then(resolve, reject);
  });
}

/** Calls back immediately if the signal has aborted. Returns a function that removes the handler. */
export function onAbort(signal: AbortSignal, handler: () => void): () => void {
  if (signal.aborted) handler();
  signal.addEventListener('abort', handler, { once: true });
  return () => signal.removeEventListener('abort', handler);
}

/** Returns a handler for `catch` that gives a killed program its exit code. */
export function exitCodeIfKilled(signal: AbortSignal, exitCode: number): (error: unknown) => number {
  return (error) => {
    if (signal.aborted && error === signal.reason) return exitCode;
    throw error;
  };
}

/**
 * Runs `work` with a signal that `controller` can abort, too. If `controller` aborts it, the result is
 * `exitCode`.
 */
export async function runKillable(
  parent: Task,
  controller: AbortController,
  exitCode: number,
  work: (task: Task) => Promise<number>,
): Promise<number> {
  const { signal } = controller;
  const removeAbortListener = onAbort(parent.signal, () => controller.abort());
  try {
    const code = await work({ ...parent, signal }).catch(exitCodeIfKilled(signal, exitCode));
    parent.signal.throwIfAborted();
    return code;
  } finally {
    removeAbortListener();
    // Kills the background jobs that `work` started.
    controller.abort();
  }
}

/** Runs `work` in the foreground of the task's terminal, if it has one: Ctrl+C kills only this work. */
export function runInterruptible(task: Task, work: (task: Task) => Promise<number>): Promise<number> {
  if (!(task.stdin instanceof Tty)) return work(task);
  const controller = new AbortController();
  const removeInterruptHandler = task.stdin.onInterrupt(() => {
    task.stdout('^C\n');
    controller.abort();
  });
  onAbort(controller.signal, removeInterruptHandler);
  return runKillable(task, controller, sigintExitCode, (child) => rejectIfKilled(child.signal, work(child)));
}

export function sleep({ system, signal }: Task, delayMs: number): Promise<void> {
  return system.world.timers.sleep(delayMs, signal);
}

/** Never resolves. A program returns this promise to keep running until it is killed. */
export const waitForever = (): Promise<never> => new Promise(() => {});

export function resolvePath({ env }: Pick<Task, 'env'>, name: string): string {
  return `/${diskPath(name.startsWith('/') ? name : `${env.get('PWD') ?? ''}/${name}`)}`;
}

export function readFile(task: Task, name: string): string {
  const { files } = task.system;
  const path = resolvePath(task, name);
  const text = files.read(path);
  if (text !== undefined) return text;
  throw new ProgramError(
    `can't open '${name}': ${files.exists(path) ? 'Is a directory' : 'No such file or directory'}`,
  );
}

/** Yields the named files, or else standard input. */
export async function* readInputs(task: Task, names: readonly string[]): AsyncGenerator<string> {
  for (const name of names.length === 0 ? ['-'] : names)
    yield* name === '-' ? task.stdin : Pipe.of(readFile(task, name));
}

export function requireContainer({ system }: Task): ContainerControl {
  if (system.container === undefined) throw new ProgramError('this command works only in a pod');
  return system.container;
}

/** Returns the exit code 0, so that a program can end with `return printLines(...)`. */
export function printLines(task: Task, lines: readonly string[]): number {
  if (lines.length > 0) task.stdout(`${lines.join('\n')}\n`);
  return 0;
}
