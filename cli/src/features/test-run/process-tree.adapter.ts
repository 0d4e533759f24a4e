import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '@kubelab/terminal';
import { findTree, isProcessInaccessible } from './process-table.adapter.js';

export interface ProcessTreeOptions {
  /** The program and its arguments. They are not interpreted by a shell. */
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly directory?: string | undefined;
  /**
   * Receives the command's output. If set, the command has no stdin. By default, the command inherits this
   * process's stdio.
   */
  readonly onOutput?: ((bytes: Uint8Array, stream: 'stdout' | 'stderr') => void) | undefined;
  /** Leaves the command in this process's group: it can use the terminal, and gets Ctrl-C from there. */
  readonly sharesTerminal?: boolean | undefined;
}

/**
 * A command and all processes that it starts. They are killed if this process exits before `end` is called.
 */
export interface ProcessTree {
  /** The process of the command itself. */
  readonly pid: number | undefined;
  /** The exit code of the command itself, or 128 + n if signal n terminated it. Never rejects. */
  readonly exited: Promise<number>;
  /** Sends the signal to all processes before it returns. On Windows every signal kills them. */
  signal(signal: NodeJS.Signals): void;
  /**
   * Sends SIGTERM, and SIGKILL after `graceMs`; with 0 only SIGKILL. Resolves when the processes are gone and
   * their output is delivered. Must be called even if the command has already exited. Idempotent.
   */
  end(graceMs: number): Promise<void>;
}

/** Processes that outlive a test command have this time between SIGTERM and SIGKILL. */
export const leftoverGraceMs = 2_000;
const pollMs = 10;
/** The wait is limited: a process of another user, or one stuck in the kernel, survives SIGKILL. */
const killWaitMsMax = 5_000;
/** The wait for output is limited, because an undetected process may hold the pipes open. */
const outputWaitMsMax = 1_000;

const liveTrees = new Set<ProcessTree>();

function killLiveTrees(): void {
  for (const tree of liveTrees) tree.signal('SIGKILL');
}

/** The exit code that a shell reports for a process that the signal has terminated. */
export function exitCodeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/** Returns a unique name for `TreeCriteria.markerVariable`. */
export function createMarkerVariable(): string {
  return `KUBELAB_RUN_${randomBytes(8).toString('hex')}`;
}

/** Rejects with a UsageError whose exit code is 127 if the program is missing, and 126 if it cannot run. */
export async function startProcessTree(options: ProcessTreeOptions): Promise<ProcessTree> {
  const { onOutput } = options;
  const [program = '', ...args] = options.command;
  const markerVariable = createMarkerVariable();
  const detached = options.sharesTerminal !== true && process.platform !== 'win32';
  let child: ChildProcess;
  try {
    child = spawn(program, args, {
      cwd: options.directory,
      env: { ...options.env, [markerVariable]: '1' },
      stdio: onOutput === undefined ? 'inherit' : ['ignore', 'pipe', 'pipe'],
      detached,
    });
    await once(child, 'spawn');
  } catch (error) {
    throw toStartError(program, error);
  }
  child.stdout?.on('data', (bytes: Buffer) => onOutput?.(bytes, 'stdout'));
  child.stderr?.on('data', (bytes: Buffer) => onOutput?.(bytes, 'stderr'));
  return new SpawnedTree(child, markerVariable, detached ? child.pid : undefined);
}

function toStartError(program: string, error: unknown): UsageError {
  const code = error instanceof Error && 'code' in error ? error.code : error;
  if (code === 'ENOENT' || program === '') return new UsageError(`'${program}': command not found`, 127);
  const reason = code === 'EACCES' ? 'permission denied; check that it is an executable file' : code;
  return new UsageError(`cannot run '${program}': ${reason}`, 126);
}

class SpawnedTree implements ProcessTree {
  readonly pid: number | undefined;
  readonly exited: Promise<number>;
  readonly #streamsClosed: Promise<unknown>;
  readonly #child: ChildProcess;
  readonly #markerVariable: string;
  readonly #group: number | undefined;
  #termination: Promise<void> | undefined;

  constructor(child: ChildProcess, markerVariable: string, group: number | undefined) {
    this.pid = child.pid;
    this.#child = child;
    this.#markerVariable = markerVariable;
    this.#group = group;
    this.exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => resolve(signal === null ? (code ?? 1) : exitCodeOfSignal(signal)));
    });
    this.#streamsClosed = new Promise((resolve) => child.once('close', resolve));
    if (liveTrees.size === 0) process.on('exit', killLiveTrees);
    liveTrees.add(this);
  }

  signal(signal: NodeJS.Signals): void {
    if (liveTrees.has(this)) sendSignal(this.#runningPids([]), signal);
  }

  end(graceMs: number): Promise<void> {
    this.#termination ??= this.#terminate(graceMs);
    return this.#termination;
  }

  async #terminate(graceMs: number): Promise<void> {
    await terminateProcesses((previousPids) => this.#runningPids(previousPids), graceMs);
    liveTrees.delete(this);
    if (liveTrees.size === 0) process.off('exit', killLiveTrees);
    await Promise.race([this.#streamsClosed, sleep(outputWaitMsMax, undefined, { ref: false })]);
    this.#child.stdout?.destroy();
    this.#child.stderr?.destroy();
  }

  #runningPids(previousPids: readonly number[]): number[] {
    const { pid, exitCode, signalCode } = this.#child;
    const rootPids = pid !== undefined && exitCode === null && signalCode === null ? [pid] : [];
    if (process.platform === 'win32') return rootPids;
    const rows = findTree({
      pids: [...rootPids, ...previousPids],
      group: this.#group,
      markerVariable: this.#markerVariable,
    });
    return rows.map((row) => row.pid);
  }
}

/**
 * Sends SIGTERM, and SIGKILL after `graceMs`; with 0 only SIGKILL. `findPids` gets its previous result, so
 * that it still finds processes that have been orphaned since.
 */
export async function terminateProcesses(
  findPids: (previousPids: readonly number[]) => number[],
  graceMs: number,
): Promise<void> {
  const killAtMs = performance.now() + graceMs;
  let runningPids = findPids([]);
  if (graceMs > 0) sendSignal(runningPids, 'SIGTERM');
  for (
    let killAttempts = 0;
    runningPids.length > 0 && killAttempts < killWaitMsMax / pollMs;
    runningPids = findPids(runningPids)
  ) {
    if (performance.now() >= killAtMs) {
      sendSignal(runningPids, 'SIGKILL');
      killAttempts += 1;
    }
    await sleep(pollMs);
  }
}

function sendSignal(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      if (process.platform === 'win32') spawnSync('taskkill', ['/pid', String(pid), '/t', '/f']);
      else process.kill(pid, signal);
    } catch (error) {
      if (!isProcessInaccessible(error)) throw error;
    }
  }
}
