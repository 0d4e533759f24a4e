import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly cwd?: string;
  readonly input?: string;
  readonly timeoutMs?: number;
}

/**
 * Runs a command until it exits and collects its output. A command that exceeds its time
 * limit is killed and gets code 124.
 */
export function run(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { env: { ...process.env, ...options.env }, cwd: options.cwd });
    const output = collectOutput(child);
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, options.timeoutMs ?? 60_000);
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      resolve({ code: timedOut ? 124 : (code ?? 1), ...output() });
    });
    // Writing fails if a command exits before it has read its input. Its exit code
    // shows whether that is an error.
    child.stdin.on('error', () => undefined);
    child.stdin.end(options.input ?? '');
  });
}

/** Like run(), but throws an error with the command's output if the exit code is not 0. */
export async function mustRun(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  return requireSuccess([command, ...args], await run(command, args, options));
}

/** Returns the standard output. Throws an error with all output if the exit code is not 0. */
export function requireSuccess(command: readonly string[], { code, stdout, stderr }: CommandResult): string {
  if (code === 0) return stdout;
  throw new Error(`'${command.join(' ')}' ended with ${code}:\n${stderr}${stdout}`);
}

/** A command that runs in the background. */
export interface BackgroundCommand {
  output(): Omit<CommandResult, 'code'>;
  /** Sends SIGINT, like Ctrl-C, and waits until the command exits. */
  interrupt(): Promise<void>;
  stop(): Promise<void>;
  signal(signal: NodeJS.Signals): void;
  /** Writes to standard input. */
  write(text: string): void;
}

export function runInBackground(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): BackgroundCommand {
  const child = spawn(command, args, { env: { ...process.env, ...options.env }, cwd: options.cwd });
  const output = collectOutput(child);
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()));
  child.on('error', () => undefined);
  const killAndWait = async (signal: 'SIGINT' | 'SIGKILL') => {
    child.kill(signal);
    await closed;
  };
  return {
    output,
    interrupt: () => killAndWait('SIGINT'),
    stop: () => killAndWait('SIGKILL'),
    signal: (signal) => void child.kill(signal),
    write: (text) => void child.stdin.on('error', () => undefined).write(text),
  };
}

function collectOutput(child: ChildProcess): () => Omit<CommandResult, 'code'> {
  const stdout: Buffer[] = [];
  const stderr: Buffer[] = [];
  child.stdout?.on('data', (chunk: Buffer) => stdout.push(chunk));
  child.stderr?.on('data', (chunk: Buffer) => stderr.push(chunk));
  return () => ({ stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() });
}

const pauseMaxMs = 1_000;

/**
 * Repeats `probe` until it succeeds. The error after the time limit says what was expected and what happened
 * last. The pause between probes is twice the duration of the last probe, up to `pauseMaxMs`: most probes
 * start a program, and running them back to back would starve the cluster of CPU.
 */
export async function until<T>(
  description: string,
  probe: () => Promise<T | undefined | false>,
  options: { timeoutMs: number; everyMs?: number },
): Promise<T> {
  const startedAtMs = performance.now();
  let lastError: unknown = 'nothing';
  for (;;) {
    const probeStartedAtMs = performance.now();
    try {
      const result = await probe();
      if (result !== undefined && result !== false) return result;
    } catch (error) {
      lastError = error instanceof Error ? error.message : error;
    }
    if (performance.now() - startedAtMs > options.timeoutMs) {
      throw new Error(
        `timed out after ${options.timeoutMs} ms waiting until ${description}; last error: ${String(lastError)}`,
      );
    }
    const pauseMs = Math.min(2 * (performance.now() - probeStartedAtMs), pauseMaxMs);
    await sleep(Math.max(options.everyMs ?? 100, pauseMs));
  }
}

export { sleep };
