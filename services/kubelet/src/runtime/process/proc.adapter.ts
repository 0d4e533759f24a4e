import { readFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import type { MemorySample } from '../memory-peaks.js';

/** The length of a clock tick in /proc. USER_HZ is 100 on every architecture that Node.js supports. */
const tickNanos = 10_000_000;
const pageBytes = 4_096;
/** The number of files that are read at a time. */
const batchSize = 64;

/** A process as described in /proc/PID/stat. */
export interface ProcessRow {
  readonly pid: number;
  readonly parentPid: number;
  readonly session: number;
  /** CPU time of the process and of its children that it has waited for. */
  readonly cpuNanoSeconds: number;
  readonly rssBytes: number;
}

/**
 * Lists all processes of this machine. Returns undefined where there is no /proc (outside Linux). The kernel
 * generates these files within microseconds. Reading them through libuv's thread pool would take ten times as
 * long, so they are read synchronously, yielding to the event loop between batches.
 */
export async function readProcessTable(): Promise<ProcessRow[] | undefined> {
  const entryNames = await readdir('/proc').catch(() => undefined);
  const pids = entryNames?.filter((name) => /^\d+$/.test(name));
  if (pids === undefined || pids.length === 0) return undefined;
  const rows: ProcessRow[] = [];
  for (let batchStart = 0; batchStart < pids.length; batchStart += batchSize) {
    for (const pid of pids.slice(batchStart, batchStart + batchSize)) {
      const row = parseStat(readProcFile(pid, 'stat'));
      if (row !== undefined) rows.push(row);
    }
    await setImmediate();
  }
  return rows;
}

/** Returns '' for a process that has exited. */
function readProcFile(pid: string | number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/**
 * Returns the anonymous resident memory of the processes. Pages that processes share since a fork count once
 * per process. In /proc/PID/statm the second field is resident memory, and the third is its part that
 * consists of files (mostly the program's code) and shared memory.
 */
export async function readAnonymousBytes(pids: readonly number[]): Promise<number> {
  let pages = 0;
  for (let batchStart = 0; batchStart < pids.length; batchStart += batchSize) {
    if (batchStart > 0) await setImmediate();
    for (const pid of pids.slice(batchStart, batchStart + batchSize)) {
      const [, residentPages = 0, sharedPages = 0] = readProcFile(pid, 'statm').split(' ').map(Number);
      pages += Math.max(0, residentPages - sharedPages);
    }
  }
  return pages * pageBytes;
}

/** The names of the monitor, and of the OCI runtimes while they start a process. */
const wrapperNamePattern = /^Name:\t(kubelab-monitor|crun|runc|runc:\[.*)$/m;

/**
 * Measures the memory of a container's processes, and returns the pids of those that count. The shim and
 * other wrappers contribute only their page faults.
 */
export async function readMemorySample(
  allPids: readonly number[],
  shimPid: number | undefined,
): Promise<{ readonly pids: readonly number[]; readonly sample: MemorySample }> {
  const pids: number[] = [];
  const sample = { privateBytes: 0, sharedBytes: 0, peakResidentBytes: 0, pageFaults: 0 };
  for (const [index, pid] of allPids.entries()) {
    if (index % batchSize === batchSize - 1) await setImmediate();
    const status = readProcFile(pid, 'status');
    const bytesOf = (name: string): number =>
      Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1] ?? 0) * 1_024;
    // Fields 10 to 13 are minflt, cminflt, majflt and cmajflt.
    const fieldAt = parseStatFields(readProcFile(pid, 'stat'));
    sample.pageFaults += fieldAt(10) + fieldAt(11) + fieldAt(12) + fieldAt(13);
    if (pid === shimPid || wrapperNamePattern.test(status) || bytesOf('VmHWM') === 0) continue;
    pids.push(pid);
    sample.privateBytes += bytesOf('RssAnon');
    sample.sharedBytes = Math.max(sample.sharedBytes, bytesOf('RssFile') + bytesOf('RssShmem'));
    sample.peakResidentBytes = Math.max(sample.peakResidentBytes, bytesOf('VmHWM'));
  }
  return { pids, sample };
}

/**
 * Like `readAnonymousBytes`, but shared pages count only once, as in a cgroup. The kernel has to walk every
 * page, so this takes much longer. Falls back to `readAnonymousBytes` on kernels before 5.3.
 */
export async function readProportionalAnonymousBytes(pids: readonly number[]): Promise<number> {
  let bytes = 0;
  for (const pid of pids) {
    const text = await readFile(`/proc/${pid}/smaps_rollup`, 'utf8').catch(() => '');
    const [, kilobytes] = /^Pss_Anon: +(\d+) kB$/m.exec(text) ?? [];
    bytes += kilobytes === undefined ? await readAnonymousBytes([pid]) : Number(kilobytes) * 1_024;
  }
  return bytes;
}

/**
 * Returns a function that looks up a field by its number in proc(5): `PID (COMMAND) STATE PPID PGRP SESSION
 * ...`. The command may contain any character, including brackets.
 */
export function parseStatFields(text: string): (fieldNumber: number) => number {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  // proc(5) counts fields from 1; the first element here is field 3.
  return (fieldNumber) => Number(fields[fieldNumber - 3] ?? 0);
}

export function parseStat(text: string): ProcessRow | undefined {
  if (!text.includes(')')) return undefined;
  const fieldAt = parseStatFields(text);
  // Fields 14 to 17 are utime, stime, cutime and cstime.
  const ticks = fieldAt(14) + fieldAt(15) + fieldAt(16) + fieldAt(17);
  return {
    pid: Number.parseInt(text, 10),
    parentPid: fieldAt(4),
    session: fieldAt(6),
    cpuNanoSeconds: ticks * tickNanos,
    rssBytes: fieldAt(24) * pageBytes,
  };
}
