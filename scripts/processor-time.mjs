// Processor time of a test file: its own process, everything that this process started and waited for, and
// daemons, such as the supervisor of a cluster that `kubelab up --detach` started.
import { readdirSync, readFileSync } from 'node:fs';

/** Runs a command and writes the processor time of its processes to file descriptor 3, as POSIX' `times`. */
export const timed = ['/bin/sh', '-c', '"$@" 3>&-; code=$?; times >&3; exit "$code"', 'sh'];

/** Seconds in the output of `times`: user and system time of the shell, and of its children. */
export function secondsOf(times) {
  const parts = [...times.matchAll(/(\d+)m([\d.]+)s/g)];
  return parts.reduce((sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds), 0);
}

const sampleMs = 500;
const ticksPerSecond = 100;

/** Tracks processes that outlive their parent, whose CPU time `times` misses. Outside Linux, it counts 0. */
export function watchDaemons() {
  /** From process id to the root of its tree, for the trees that are watched; undefined for all others. */
  let roots = new Map();
  const watched = new Set();
  const seconds = new Map();
  const sample = () => {
    const next = new Map();
    // A parent has a lower process id than its children, except when the ids wrap around.
    for (const pid of processes()) {
      const known = roots.has(pid);
      if (known && roots.get(pid) === undefined) {
        next.set(pid, undefined);
        continue;
      }
      const stat = statOf(pid);
      if (stat === undefined) continue;
      const root = known ? roots.get(pid) : watched.has(pid) ? pid : next.get(stat.parent);
      next.set(pid, root);
      if (root !== undefined && stat.parent === 1) seconds.set(`${root} ${pid}`, stat.seconds);
    }
    roots = next;
  };
  const timer = setInterval(sample, sampleMs);
  return {
    watch: (pid) => void watched.add(pid),
    /** Returns the CPU seconds of this process tree, and stops tracking it. */
    secondsOf: (pid) => {
      watched.delete(pid);
      const own = [...seconds].filter(([key]) => key.startsWith(`${pid} `));
      for (const [key] of own) seconds.delete(key);
      return own.reduce((sum, [, used]) => sum + used, 0);
    },
    stop: () => clearInterval(timer),
  };
}

/** Processor time of a process and of the children that it waited for; 0 outside of Linux. */
export const secondsOfProcess = (pid) => statOf(pid)?.seconds ?? 0;

function processes() {
  try {
    return readdirSync('/proc')
      .map(Number)
      .filter(Number.isInteger)
      .sort((a, b) => a - b);
  } catch {
    return [];
  }
}

/** The parent's process id, and the time of the process and of the children that it waited for. */
function statOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return { parent: Number(fields[1]), seconds: ticks / ticksPerSecond };
  } catch {
    return undefined; // gone
  }
}
