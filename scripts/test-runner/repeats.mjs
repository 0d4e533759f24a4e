// @ts-check
// Decides which failed test files may run again: those that ran under CPU pressure and check no safety
// property.
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { root } from '../prepare.mjs';

/** @import { FileResult } from './contract.js' */

const pressureFile = '/proc/pressure/cpu';
/** Processes waited for a CPU for this share of the file's time. */
const pressureMin = 0.5;
/** Consensus, storage, stored formats, permissions and secrets. */
const safetyPath =
  /^(services\/etcd-raft|packages\/(store|pki)|sim)\/|fuzz|power-loss|backup|verdict|format-1|upgrade\.|auth|redact|permission|credential|token|certificate|namespace-host/;
/** Tests that look for lost writes or leaked secrets, or that generate their cases. */
const safetySource =
  /acknowledged|lostWrites|lineariz|under-load|secret-redaction|fast-check|createSimulation/i;

/** Returns a function that returns the CPU pressure since this call, from 0 to 1. */
export function measurePressure() {
  const [startedAtMs, firstUs] = [performance.now(), stalledUs()];
  return () => {
    const share = (stalledUs() - firstUs) / 1_000 / (performance.now() - startedAtMs);
    // Without the kernel's pressure stall information, the load beyond the number of CPUs is an estimate.
    const estimate = () => 1 - availableParallelism() / Math.max(availableParallelism(), loadavg()[0] ?? 0);
    return Number.isNaN(share) ? estimate() : Math.min(1, share);
  };
}

function stalledUs() {
  try {
    return Number(/total=(\d+)/.exec(readFileSync(pressureFile, 'utf8'))?.[1]);
  } catch {
    // The file is missing on other systems, and unreadable if the kernel has the feature turned off.
    return Number.NaN;
  }
}

/** @type {(result: Pick<FileResult, 'file' | 'pressure'>) => boolean} */
export function mayRepeat({ file, pressure = 0 }) {
  if (pressure < pressureMin || safetyPath.test(file)) return false;
  const path = join(root, file);
  return existsSync(path) && !safetySource.test(readFileSync(path, 'utf8'));
}
