// Two plans that measure the resource usage of a process's descendants, which the kernel reports only to
// that process. The first plan starts the process, and the process executes the second one last.

import type { Architecture } from './executable.js';
import { AT, O, PR, SIG } from './linux.js';
import { Plan } from './plan.js';

/** The size of `struct rusage`, and the offsets of its fields `ru_maxrss`, `ru_minflt` and `ru_majflt`. */
const rusage = { bytes: 144, peakKibibytes: 32, minorFaults: 64, majorFaults: 72 };

export interface ChildrenUsage {
  /** The peak resident memory of the largest descendant, including pages of files. */
  readonly peakResidentBytes: number;
  /** The page faults of all descendants. */
  readonly pageFaults: number;
}

/**
 * Returns a plan that executes `command`, whose path is absolute, without transparent huge pages. Each page
 * of private memory that the command or its descendants gain then causes one page fault.
 */
export function smallPagesPlan(
  architecture: Architecture,
  { command, env }: { readonly command: readonly string[]; readonly env: readonly string[] },
): Uint8Array {
  const plan = new Plan(architecture);
  const [program = ''] = command;
  plan.tryCall('prctl', PR.SET_THP_DISABLE, 1);
  const [argv, envp] = [plan.allocateWords(...command, 0), plan.allocateWords(...env, 0)];
  plan.call(`exec ${program}`, 'execve', program, argv, envp);
  return plan.encode();
}

/**
 * Returns a plan that writes the usage of the process's reaped descendants to `usagePath`. It then renames
 * `exitPath.tmp` to `exitPath`, even if the write failed, and kills its own process group.
 */
export function finalUsagePlan(
  architecture: Architecture,
  { usagePath, exitPath }: { readonly usagePath: string; readonly exitPath: string },
): Uint8Array {
  const children = -1;
  const plan = new Plan(architecture);
  const buffer = plan.allocate(new Uint8Array(rusage.bytes));
  plan.tryCall('getrusage', children, buffer);
  const file = plan.tryCall('openat', AT.FDCWD, usagePath, O.WRONLY | O.CREAT | O.TRUNC, 0o600);
  plan.tryCall('write', file, buffer, rusage.bytes);
  plan.tryCall('renameat2', AT.FDCWD, `${exitPath}.tmp`, AT.FDCWD, exitPath, 0);
  plan.tryCall('kill', 0, SIG.KILL);
  return plan.encode();
}

/** Parses the file that `finalUsagePlan` writes. Returns undefined if it is incomplete. */
export function parseChildrenUsage(content: Uint8Array): ChildrenUsage | undefined {
  if (content.length !== rusage.bytes) return undefined;
  const view = new DataView(content.buffer, content.byteOffset);
  const fieldAt = (offset: number): number => Number(view.getBigInt64(offset, true));
  return {
    peakResidentBytes: fieldAt(rusage.peakKibibytes) * 1_024,
    pageFaults: fieldAt(rusage.minorFaults) + fieldAt(rusage.majorFaults),
  };
}
