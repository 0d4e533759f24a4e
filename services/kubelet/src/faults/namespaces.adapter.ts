import { readlinkSync } from 'node:fs';

/** Identifies the mount and PID namespaces of a process. Undefined if it has exited or is another user's. */
export function namespacesOf(pid: number): string | undefined {
  try {
    return ['mnt', 'pid'].map((kind) => readlinkSync(`/proc/${pid}/ns/${kind}`)).join();
  } catch {
    return undefined;
  }
}
