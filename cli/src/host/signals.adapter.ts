/**
 * How a command exits when it gets a signal, or when its output pipe is closed.
 *
 * The first such interruption calls the handlers, and the command then exits on its own. Without a handler,
 * or after a second Ctrl-C, the process exits immediately. In every case the clean-ups run. While there is
 * neither a handler nor a clean-up, no signal is caught, so that a signal terminates the process even if its
 * event loop is blocked.
 */
import { constants } from 'node:os';

/** A terminal sends these to all processes of its foreground group. */
export const keyboardSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT'];

/**
 * The signals that terminate a process, except crash signals such as SIGSEGV and signals that Node.js
 * reserves.
 */
export const terminationSignals: readonly NodeJS.Signals[] = (
  [
    ...keyboardSignals,
    'SIGTERM',
    'SIGHUP',
    'SIGUSR2',
    'SIGALRM',
    'SIGVTALRM',
    'SIGXCPU',
    'SIGIO',
    'SIGPWR',
  ] as const
).filter((signal) => signal in constants.signals);

/** Two signals within this time count as one. Without a terminal, `docker compose run` sends Ctrl-C twice. */
const sameInterruptMs = 200;

/** `signal` is undefined if the cause is not a signal, but a failed output stream or a process exit. */
type Listener = (signal: NodeJS.Signals | undefined) => unknown;

const handlers = new Set<Listener>();
const cleanUps = new Set<Listener>();
let interruptedAtMs: number | undefined;

/** Adds a handler. Returns a function that removes it. */
export const onInterrupt = (handler: Listener): (() => void) => register(handlers, handler);

/**
 * Runs `work`. If the process exits before `work` has settled, calls `cleanUp`, which must be synchronous.
 */
export async function withCleanUp<T>(cleanUp: Listener, work: () => Promise<T>): Promise<T> {
  const unregister = register(cleanUps, cleanUp);
  try {
    return await work();
  } finally {
    unregister();
  }
}

/** Runs `work` with a signal that an interruption aborts. */
export async function withInterruptSignal<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interruption = new AbortController();
  const unregister = onInterrupt(() => interruption.abort());
  try {
    return await work(interruption.signal);
  } finally {
    unregister();
  }
}

/** Runs short `work` that must not stop halfway. A signal takes effect afterwards. */
export async function deferSignals<T>(work: () => Promise<T>): Promise<T> {
  let deferredSignal: NodeJS.Signals | undefined;
  const unregister = onInterrupt((signal) => {
    deferredSignal = signal;
  });
  try {
    return await work();
  } finally {
    unregister();
    if (deferredSignal !== undefined && handlers.size === 0) exitWithSignal(deferredSignal);
  }
}

/** Call this when an output has failed. Without a handler, the process exits with `exitCode`. */
export function handleOutputFailure(exitCode: number): void {
  if (handlers.size === 0 && interruptedAtMs === undefined) process.exit(exitCode);
  interrupt(undefined);
}

function register(listeners: Set<Listener>, listener: Listener): () => void {
  if (handlers.size + cleanUps.size === 0) setProcessListeners('on');
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (handlers.size + cleanUps.size === 0) setProcessListeners('off');
  };
}

function setProcessListeners(method: 'on' | 'off'): void {
  for (const signal of terminationSignals) process[method](signal, handleSignal);
  process[method]('exit', runCleanUps);
}

function handleSignal(signal: NodeJS.Signals): void {
  if (handlers.size === 0) exitWithSignal(signal);
  const isSecondInterrupt =
    interruptedAtMs !== undefined && performance.now() - interruptedAtMs >= sameInterruptMs;
  // When a terminal closes, both the shell and the kernel send SIGHUP.
  if (isSecondInterrupt && signal !== 'SIGHUP') process.exit(130);
  interrupt(signal);
}

function interrupt(signal: NodeJS.Signals | undefined): void {
  if (interruptedAtMs !== undefined) return;
  interruptedAtMs = performance.now();
  for (const handler of [...handlers]) handler(signal);
}

function runCleanUps(): void {
  for (const cleanUp of cleanUps) cleanUp(undefined);
}

/** Exits by re-raising the signal, so that a shell also stops the script or loop around this command. */
function exitWithSignal(signal: NodeJS.Signals): never {
  setProcessListeners('off');
  for (const cleanUp of cleanUps) cleanUp(signal);
  if (process.platform !== 'win32') process.kill(process.pid, signal);
  // This line is reached as PID 1 in a container, where an unhandled signal is ignored, and on Windows.
  process.exit(128 + constants.signals[signal]);
}
