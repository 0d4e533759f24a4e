import { readFileSync, watch } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Logger } from '@kubelab/telemetry';
import { FlagError } from './flags.js';
import { decodePeersFile } from './peers-file.js';

/** The interval of reads if the folder cannot be watched. */
const pollIntervalMs = 2_000;

/**
 * Reads --peers-file, a JSON file with the current values of the flags that list other components. Throws
 * FlagError if the file is unreadable or invalid.
 */
export function readPeersFile(path: string, knownFlags: readonly string[]): Record<string, string> {
  try {
    return decodePeersFile(readFileSync(path), knownFlags);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new FlagError(`--peers-file ${path} cannot be used: ${error.message}`, { cause: error });
  }
}

/**
 * Calls `reload` now, and whenever the file may have changed. If the callback throws FlagError, the error is
 * logged. The watch is on the directory, because the file is replaced by an atomic rename.
 */
export function watchPeersFile(path: string, log: Logger, reload: () => void): void {
  let lastProblem: string | undefined;
  const tryReload = () => {
    try {
      reload();
      lastProblem = undefined;
    } catch (error) {
      if (!(error instanceof FlagError)) throw error;
      if (error.message !== lastProblem)
        log.error({ problem: error.message }, 'the peers file is invalid; keeping the previous values');
      lastProblem = error.message;
    }
  };
  // Falls back to polling. A few large clusters can use up Linux's 128 inotify instances per user.
  const startPolling = (error: unknown) => {
    log.warn({ error, path }, `cannot watch the directory; polling the file every ${pollIntervalMs} ms`);
    setInterval(tryReload, pollIntervalMs).unref();
  };
  try {
    watch(dirname(path), { persistent: false }, (_event, name) => {
      if (name === null || name === basename(path)) tryReload();
    }).once('error', startPolling);
  } catch (error) {
    startPolling(error);
  }
  tryReload();
}
