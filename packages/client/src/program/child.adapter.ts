// Starts and supervises an external program, such as the real kube-scheduler, as a child process. The parent
// process is called the host.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

/** Longer lines of output are split. */
const lineLengthMax = 8_192;
/** How long to wait for more output after the program exits, in case its children keep the pipes open. */
const drainTimeoutMs = 200;
/**
 * Wait this long before signalling the program. The supervisor may already have signalled the whole process
 * group, and a second SIGTERM makes Kubernetes' programs exit without releasing their Lease.
 */
const signalDelayMs = 500;
const stopGraceMs = 3_000;

/**
 * A shell script that kills the program ($1) when its stdin closes, which happens when the host ($2) exits,
 * even by SIGKILL. A line on stdin means that the program has already exited. The script also kills the
 * program's children through process group $2, which exists only if the host is the group leader.
 */
const watchdogScript = 'read _ || kill -s KILL "$1"; read _; kill -s KILL -- "-$2"';

export interface Child {
  /** 0 if the program could not be started. */
  readonly pid: number;
  /** Resolves after the program's last output, with a text such as `ended with exit code 1`. */
  readonly exited: Promise<string>;
  /** The program's resident memory; 0 if the system does not report it. */
  memoryBytes(): number;
  stop(): Promise<void>;
}

export interface ChildOptions {
  readonly path: string;
  readonly args: readonly string[];
  readonly directory: string;
  /** Environment variables to add to those of this process. */
  readonly env: Readonly<Record<string, string>>;
  /** Called for each line of stdout and stderr. */
  readonly onOutput: (line: string) => void;
}

/**
 * Whether the file is a JavaScript file. Such a file is run with the current Node.js binary, so it need not
 * be executable.
 */
export const isNodeScript = (path: string): boolean => /\.[cm]?js$/.test(path);

/** Starts a program in this process group, so that the signals for a component also reach the program. */
export async function startChild({ path, args, directory, env, onOutput }: ChildOptions): Promise<Child> {
  const [command, scriptArgs] = isNodeScript(path) ? [process.execPath, [path]] : [path, []];
  const child = spawn(command, [...scriptArgs, ...args], {
    cwd: directory,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const { pid } = child;
  if (pid === undefined) return failedChild((await once(child, 'error'))[0]);
  // The watchdog has its own session, so it keeps running while the component is paused.
  const watchdogProcess = spawn(
    '/bin/sh',
    ['-c', watchdogScript, 'watchdog', String(pid), String(process.pid)],
    {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    },
  );
  watchdogProcess.unref();
  if (watchdogProcess.stdin instanceof Socket) watchdogProcess.stdin.unref();
  watchdogProcess.stdin.on('error', () => undefined); // EPIPE: the watchdog was killed.
  for (const stream of [child.stdout, child.stderr]) readLines(stream, onOutput);
  const pipesClosed = once(child, 'close');
  const exited = once(child, 'exit').then(async ([code, signal]) => {
    watchdogProcess.stdin.write('\n');
    await Promise.race([pipesClosed, sleep(drainTimeoutMs)]);
    return signal === null ? `ended with exit code ${code}` : `ended by ${signal}`;
  });
  const stop = async () => {
    const timers = [
      setTimeout(() => child.kill('SIGTERM'), signalDelayMs),
      setTimeout(() => child.kill('SIGKILL'), stopGraceMs),
    ];
    await exited;
    for (const timer of timers) clearTimeout(timer);
  };
  return { pid, exited, stop, memoryBytes: () => residentBytes(pid) };
}

function failedChild(error: NodeJS.ErrnoException): Child {
  const reasonByCode: Readonly<Record<string, string>> = {
    ENOENT: 'it is missing, or so is the interpreter or the C library that it needs',
    EACCES: 'it is not executable for this user',
  };
  const exited = Promise.resolve(`cannot be started: ${reasonByCode[error.code ?? ''] ?? error.message}`);
  return { pid: 0, exited, stop: async () => undefined, memoryBytes: () => 0 };
}

function readLines(stream: Readable, output: (line: string) => void): void {
  let partialLine = '';
  const emit = (line: string) => {
    for (let offset = 0; offset < line.length; offset += lineLengthMax)
      output(line.slice(offset, offset + lineLengthMax));
  };
  stream.setEncoding('utf8').on('data', (text: string) => {
    const lines = `${partialLine}${text}`.split(/\r?\n/);
    partialLine = (lines.at(-1)?.length ?? 0) < lineLengthMax ? (lines.pop() ?? '') : '';
    for (const line of lines) emit(line);
  });
  stream.on('end', () => emit(partialLine));
}

function residentBytes(pid: number): number {
  try {
    return Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1024;
  } catch {
    return 0; // The program has exited, or this is not Linux.
  }
}
