import { readdirSync, readFileSync } from 'node:fs';

/** Clock ticks per second in /proc (USER_HZ): 100 on every Linux system that Node.js supports. */
const ticksPerSecond = 100;

interface ProcessEntry {
  readonly pid: number;
  readonly parentPid: number;
  readonly command: string;
  /**
   * Includes the CPU time of exited children, because health check processes exit too quickly to be sampled.
   */
  readonly cpuSeconds: number;
}

/** All processes of this machine, read from /proc (Linux). */
export function listProcesses(): ReadonlyMap<number, ProcessEntry> {
  const processesByPid = new Map<number, ProcessEntry>();
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    const entry = readEntry(Number(name));
    if (entry !== undefined) processesByPid.set(entry.pid, entry);
  }
  return processesByPid;
}

function readEntry(pid: number): ProcessEntry | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The command's name may contain any character, so parse what follows it: field 2 is the parent,
    // fields 12 to 15 are CPU times.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
    return { pid, parentPid: Number(fields[1]), command, cpuSeconds: ticks / ticksPerSecond };
  } catch {
    return undefined; // The process has exited.
  }
}

export interface DockerCpuSeconds {
  /** Processes in the containers: components and pods. */
  readonly containers: number;
  /** The engine and its helper processes, mainly for health checks. */
  readonly engine: number;
}

/** CPU seconds that these containers have used so far, and those of the Docker engine that runs them. */
export function readDockerCpuSeconds(containerIds: readonly string[]): DockerCpuSeconds {
  const processesByPid = listProcesses();
  const shimPids = new Set<number>();
  let engine = 0;
  for (const { pid, command, cpuSeconds } of processesByPid.values()) {
    const isShim = command.includes('containerd-shim') && containerIds.some((id) => command.includes(id));
    if (isShim) shimPids.add(pid);
    if (isShim || /^\S*(dockerd|containerd|docker-proxy)( |$)/.test(command)) engine += cpuSeconds;
  }
  const descendsFromShim = (entry: ProcessEntry | undefined): boolean =>
    entry !== undefined &&
    (shimPids.has(entry.parentPid) || descendsFromShim(processesByPid.get(entry.parentPid)));
  const containers = [...processesByPid.values()]
    .filter((entry) => !shimPids.has(entry.pid) && descendsFromShim(entry))
    .reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
  return { containers, engine };
}
