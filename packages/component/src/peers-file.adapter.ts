import { readFileSync, watch } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { Logger } from '@kubelab/telemetry';
import { FlagError } from './flags.js';
import { decodePeersFile } from './peers-file.js';

/** The interval of reads if the folder cannot be watched. */
const fallbackMs = 2_000;

/** Returns the flags in a file of peers. Throws FlagError, with the path, if it cannot be used. */
export function readPeersFile(path: string, known: readonly string[]): Record<string, string> {
  try {
    return decodePeersFile(readFileSync(path), known);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new FlagError(`--peers-file ${path} cannot be used: ${error.message}`, { cause: error });
  }
}

/**
 * Calls `reread` now, and whenever the file may have changed. A FlagError from it is logged. The folder is
 * watched, because the file is replaced by renaming another one.
 */
export function followPeersFile(path: string, log: Logger, reread: () => void): void {
  let lastProblem: string | undefined;
  const attempt = () => {
    try {
      reread();
      lastProblem = undefined;
    } catch (error) {
      if (!(error instanceof FlagError)) throw error;
      if (error.message !== lastProblem)
        log.error({ problem: error.message }, 'the peers file is invalid; keeping the previous values');
      lastProblem = error.message;
    }
  };
  // Falls back to polling. A few large clusters can use up Linux's 128 inotify instances per user.
  const poll = (error: unknown) => {
    log.warn({ error, path }, `cannot watch the directory; polling the file every ${fallbackMs} ms`);
    setInterval(attempt, fallbackMs).unref();
  };
  try {
    watch(dirname(path), { persistent: false }, (_event, name) => {
      if (name === null || name === basename(path)) attempt();
    }).once('error', poll);
  } catch (error) {
    poll(error);
  }
  attempt();
}
