import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { codeOf } from '@kubelab/world/helpers';
import type { ContainerDetails } from '../cri-stats.js';
import { parseStatFields, readAnonymousBytes } from './proc.adapter.js';

const ticksPerSecond = 100;
/** Reads are synchronous, so the loop yields to the event loop after this many processes. */
const processesPerYield = 32;

/** Returns undefined if the kubelet may not read the file, and '' if the process has exited. */
function readProcFile(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    const code = codeOf(error);
    if (code === 'EACCES' || code === 'EPERM') return undefined;
    if (code === 'ENOENT' || code === 'ESRCH') return '';
    throw error;
  }
}

/** Adds up the metrics in /proc for these processes and the children that they have waited for. */
export async function readProcessDetails(pids: readonly number[]): Promise<ContainerDetails> {
  const fieldReaders: ((field: number) => number)[] = [];
  const ioTexts: (string | undefined)[] = [];
  for (const [index, pid] of pids.entries()) {
    if (index % processesPerYield === processesPerYield - 1) await setImmediate();
    fieldReaders.push(parseStatFields(readProcFile(pid, 'stat') ?? ''));
    ioTexts.push(readProcFile(pid, 'io'));
  }
  const sumStatFields = (...fields: number[]) =>
    fieldReaders.flatMap((field) => fields.map(field)).reduce((sum, value) => sum + value, 0);
  // If the file of any process is unreadable, the sum would be too low. Some kernels do not count I/O at all.
  const hasIoCounters = ioTexts.some(Boolean) && !ioTexts.includes(undefined);
  const sumIo = (pattern: RegExp) =>
    hasIoCounters
      ? ioTexts.reduce((sum, text = '') => sum + Number(pattern.exec(text)?.[1] ?? 0), 0)
      : undefined;
  // The numbers are field positions in /proc/PID/stat; see proc_pid_stat(5).
  return {
    userSeconds: sumStatFields(14, 16) / ticksPerSecond,
    systemSeconds: sumStatFields(15, 17) / ticksPerSecond,
    pageFaults: sumStatFields(10, 11, 12, 13),
    majorPageFaults: sumStatFields(12, 13),
    threads: sumStatFields(20),
    rssBytes: await readAnonymousBytes(pids),
    readBytes: sumIo(/^read_bytes: (\d+)$/m),
    writtenBytes: sumIo(/^write_bytes: (\d+)$/m),
  };
}
