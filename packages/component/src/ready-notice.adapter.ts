import { closeSync, fstatSync, writeSync } from 'node:fs';
import type { RunningComponent } from './contract.js';
import { FlagError } from './flags.js';

/**
 * `announceReady` never closes descriptors 0 to 2. Otherwise the next file to be opened would reuse the
 * number and receive the logs.
 */
const standardErrorFd = 2;
/** Interval at which `ready()` is polled until it first returns true. */
const pollIntervalMs = 50;

/**
 * Writes the component's role to an open file descriptor as soon as the component is ready, and closes the
 * descriptor. The parent process can thus wait for readiness without connecting to the component.
 */
export function announceReady(fd: number, component: Pick<RunningComponent, 'role' | 'ready'>): void {
  if (!isPipeOrSocket(fd)) return;
  const pollReadiness = () => {
    if (!component.ready()) return void setTimeout(pollReadiness, pollIntervalMs).unref();
    try {
      writeSync(fd, `${component.role()}\n`);
    } catch {
      // EPIPE: the reader has closed its end.
    }
    if (fd > standardErrorFd) closeSync(fd);
  };
  pollReadiness();
}

function isPipeOrSocket(fd: number): boolean {
  try {
    const stats = fstatSync(fd);
    return stats.isFIFO() || stats.isSocket();
  } catch {
    throw new FlagError(`--notification-fd ${fd}: this file descriptor is not open`);
  }
}
