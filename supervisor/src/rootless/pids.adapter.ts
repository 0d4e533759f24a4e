import { readdir, readFile, readlink } from 'node:fs/promises';

/** Returns the pid namespace of this process, such as `pid:[4026532201]`. */
export function readPidNamespace(): Promise<string> {
  return readlink('/proc/self/ns/pid');
}

/** Maps the pid of each process in a pid namespace to its pid on this machine. */
export async function hostPidsOf(namespace: string): Promise<ReadonlyMap<number, number>> {
  const hostPids = new Map<number, number>();
  const addIfInNamespace = async (pid: string) => {
    try {
      if ((await readlink(`/proc/${pid}/ns/pid`)) !== namespace) return;
      // NSpid lists the pid in each namespace, from the outermost to the process's own (proc(5)).
      const [, pidList = ''] = /^NSpid:\s*(.*)$/m.exec(await readFile(`/proc/${pid}/status`, 'utf8')) ?? [];
      hostPids.set(Number(pidList.split(/\s+/).at(-1)), Number(pid));
    } catch {
      // The process has exited, or belongs to another user.
    }
  };
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  await Promise.all(pids.map(addIfInNamespace));
  return hostPids;
}
