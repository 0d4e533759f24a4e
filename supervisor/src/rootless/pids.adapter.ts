import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readlink } from 'node:fs/promises';

/** Returns the pid namespace of this process, such as `pid:[4026532201]`. */
export function readPidNamespace(): Promise<string> {
  return readlink('/proc/self/ns/pid');
}

/** Maps the pid of each process in a pid namespace to its pid on this machine. /proc never blocks. */
export function hostPidsOf(namespace: string): ReadonlyMap<number, number> {
  const hostPids = new Map<number, number>();
  const addIfInNamespace = (pid: string) => {
    try {
      if (readlinkSync(`/proc/${pid}/ns/pid`) !== namespace) return;
      // NSpid lists the pid in each namespace, from the outermost to the process's own (proc(5)).
      const [, pidList = ''] = /^NSpid:\s*(.*)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
      hostPids.set(Number(pidList.split(/\s+/).at(-1)), Number(pid));
    } catch {
      // The process has exited, or belongs to another user.
    }
  };
  for (const name of readdirSync('/proc')) if (/^\d+$/.test(name)) addIfInNamespace(name);
  return hostPids;
}
