import { fstatSync } from 'node:fs';
import type { Logger } from '@kubelab/telemetry';
import { defaultStopGraceMs } from './contract.js';
import { terminateSelf } from './signals.adapter.js';

const parentPollIntervalMs = 1_000;

/** On SIGTERM or SIGINT, runs `cleanUp` for at most `graceMs`, and exits. */
export function stopOnSignals(
  log: Logger,
  cleanUp: () => Promise<void>,
  graceMs: number = defaultStopGraceMs,
): void {
  let isStopping = false;
  const stop = async (signal: NodeJS.Signals) => {
    if (isStopping) return;
    isStopping = true;
    log.info({ signal }, 'stopping');
    setTimeout(() => process.exit(1), graceMs).unref();
    await cleanUp();
    process.exit(0);
  };
  process.on('SIGTERM', (signal) => void stop(signal));
  process.on('SIGINT', (signal) => void stop(signal));
}

/**
 * Stops this process when its supervisor is gone, so that no process is left behind. If stdin is a pipe from
 * the supervisor, checks start only when that pipe closes; until then they would wake the process for
 * nothing.
 */
export function stopWithParent(): void {
  const parentPid = process.ppid;
  const pollParent = () => {
    setInterval(() => {
      if (process.ppid !== parentPid) terminateSelf();
    }, parentPollIntervalMs).unref();
  };
  const stdinStats = fstatSync(0);
  if (stdinStats.isFIFO() || stdinStats.isSocket())
    process.stdin.once('end', pollParent).once('error', pollParent).resume().unref();
  else pollParent();
}
