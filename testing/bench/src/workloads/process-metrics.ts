import { readFileSync } from 'node:fs';

/** Clock ticks per second in /proc (USER_HZ): 100 on every Linux system that Node.js supports. */
const ticksPerSecond = 100;

export interface ProcessMetrics {
  readonly residentBytes: number;
  /**
   * The proportional set size (PSS). Shared pages are divided by the number of processes that use them, so
   * these values can be added up, unlike resident sizes.
   */
  readonly proportionalBytes: number;
  /** Pages that only this process uses: heap, stacks and compiled code. */
  readonly ownBytes: number;
  /** Pages that are not backed by a file. Unlike file-backed pages, the kernel cannot simply drop them. */
  readonly anonymousBytes: number;
  readonly cpuSeconds: number;
}

/** Reads the metrics of a process on this machine from /proc (Linux). */
export function readProcessMetrics(pid: number): ProcessMetrics {
  const smapsRollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const readKiB = (name: string) =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(smapsRollup)?.[1] ?? 0);
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The command's name may contain any character, so parse what follows it: fields 12
  // and 13 are user and system time.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return {
    residentBytes: readKiB('Rss') * 1024,
    proportionalBytes: readKiB('Pss') * 1024,
    ownBytes: (readKiB('Private_Clean') + readKiB('Private_Dirty')) * 1024,
    anonymousBytes: readKiB('Anonymous') * 1024,
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / ticksPerSecond,
  };
}

/** Returns the most memory that a process has had resident, or undefined if it is exiting. */
export function readPeakResidentMiB(pid: number): number | undefined {
  const peakKiB = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return peakKiB === undefined ? undefined : Number(peakKiB) / 1024;
}
