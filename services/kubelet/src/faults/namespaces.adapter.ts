import { readlinkSync } from 'node:fs';

/**
 * Identifies the mount and PID namespaces of a process. Returns undefined if the process has exited or
 * belongs to another user.
 */
export function namespacesOf(pid: number): string | undefined {
  try {
    return ['mnt', 'pid'].map((kind) => readlinkSync(`/proc/${pid}/ns/${kind}`)).join();
  } catch {
    return undefined;
  }
}
