import { readFileSync, statfsSync } from 'node:fs';
import { arch, cpus, freemem, platform, release, totalmem } from 'node:os';

export interface Machine {
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly os: string;
  readonly architecture: string;
  readonly kernelVersion: string;
  /** The Node.js version. */
  readonly nodeVersion: string;
  /** The path of the Node.js executable. */
  readonly nodePath: string;
  /** The value of the PATH environment variable. */
  readonly path: string;
}

/** Reads the facts about this machine that the Node object and the containers' PATH need. */
export function readMachine(): Machine {
  return {
    cpus: cpus().length,
    memoryBytes: totalmem(),
    os: platform(),
    architecture: arch() === 'x64' ? 'amd64' : arch(),
    kernelVersion: release(),
    nodeVersion: process.version,
    nodePath: process.execPath,
    path: process.env.PATH ?? '/usr/local/bin:/usr/bin:/bin',
  };
}

/** Returns the size in bytes of the file system that holds the directory. */
export function readDiskSize(directory: string): number {
  const { blocks, bsize } = statfsSync(directory);
  return blocks * bsize;
}

/**
 * The current free memory and number of processes. The latter is undefined where it
 * cannot be measured (outside Linux).
 */
export interface MachineUsage {
  readonly availableMemoryBytes: number;
  readonly processes: number | undefined;
  readonly processesMax: number | undefined;
}

export function readMachineUsage(): MachineUsage {
  return {
    availableMemoryBytes: freemem(),
    // In `0.20 0.18 0.12 1/80 11206`, the second part of the fourth field is the number of tasks (proc(5)).
    processes: readNumberFromFile('/proc/loadavg', /\/(\d+)/),
    processesMax: readNumberFromFile('/proc/sys/kernel/pid_max', /(\d+)/),
  };
}

function readNumberFromFile(path: string, pattern: RegExp): number | undefined {
  try {
    const text = pattern.exec(readFileSync(path, 'utf8'))?.[1];
    return text === undefined ? undefined : Number(text);
  } catch {
    return undefined; // The file does not exist outside Linux.
  }
}

/** Returns the resources that this process used since its start. */
export function readProcessUsage(): { readonly cpuNanoSeconds: number; readonly memoryBytes: number } {
  const { user, system } = process.cpuUsage();
  return { cpuNanoSeconds: (user + system) * 1000, memoryBytes: process.memoryUsage.rss() };
}
