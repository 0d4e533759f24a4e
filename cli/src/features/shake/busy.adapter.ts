import { readdirSync } from 'node:fs';
import { isProcessInaccessible, readProc } from '../test-run/process-table.adapter.js';

/**
 * Whether a thread of the process or its descendants is runnable (state R) or waiting for I/O (state D).
 * `kubelab shake` uses this to distinguish a CPU-starved operator from an idle one. Always false on systems
 * other than Linux.
 */
export function isBusy(pid: number): boolean {
  return threadsOf(pid).some((thread) => {
    const stat = readProc(pid, `task/${thread}/stat`) ?? '';
    if (/^\) [RD]/.test(stat.slice(stat.lastIndexOf(')')))) return true;
    const children = readProc(pid, `task/${thread}/children`)?.match(/\d+/g) ?? [];
    return children.some((child) => isBusy(Number(child)));
  });
}

function threadsOf(pid: number): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch (error) {
    if (isProcessInaccessible(error)) return [];
    throw error;
  }
}
