import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { codeOf } from '@kubelab/world/helpers';

/** Criteria that identify all processes that a spawned command has started. */
export interface TreeCriteria {
  /** Processes that are known to belong to the command. */
  readonly pids: readonly number[];
  /** The process group, if the command has its own. */
  readonly group: number | undefined;
  /**
   * An environment variable that only the command's processes have. It identifies daemonized processes, on
   * Linux only.
   */
  readonly markerVariable: string;
}

interface ProcessRow {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The start time in clock ticks. 0 on other systems than Linux. */
  readonly startTicks: number;
}

/** Returns the running processes that match any of the criteria, and their descendants. Not for Windows. */
export function findTree({ pids, group, markerVariable }: TreeCriteria): ProcessRow[] {
  const isLinux = process.platform === 'linux';
  const rows = isLinux ? listFromProc() : listFromPs();
  const tree = new Set(rows.filter((row) => pids.includes(row.pid) || row.group === group));
  for (const row of isLinux ? possibleOrphans(rows) : [])
    if (readProc(row.pid, 'environ')?.includes(`${markerVariable}=`) === true) tree.add(row);
  // The loop also visits the rows that it adds.
  for (const { pid } of tree) for (const row of rows) if (row.parent === pid) tree.add(row);
  return [...tree];
}

/**
 * Returns the processes that could be orphans of the command: those that are not older than this process,
 * and were adopted by this process or an ancestor.
 */
function possibleOrphans(rows: readonly ProcessRow[]): ProcessRow[] {
  const byPid = new Map(rows.map((row) => [row.pid, row]));
  const ancestorPids = new Set([1, process.pid]);
  for (const pid of ancestorPids) ancestorPids.add(byPid.get(pid)?.parent ?? 1);
  const selfStartTicks = byPid.get(process.pid)?.startTicks ?? 0;
  return rows.filter(({ parent, startTicks }) => ancestorPids.has(parent) && startTicks >= selfStartTicks);
}

function listFromProc(): ProcessRow[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const stat = readProc(pid, 'stat');
    if (stat === undefined) return [];
    // See proc(5). The program's name, in parentheses, may contain any character.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (fields[0] === 'Z') return [];
    return [{ pid, parent: Number(fields[1]), group: Number(fields[2]), startTicks: Number(fields[19]) }];
  });
}

function listFromPs(): ProcessRow[] {
  const columns = ['pid=', 'ppid=', 'pgid=', 'stat='].flatMap((column) => ['-o', column]);
  const text = execFileSync('/bin/ps', ['-A', ...columns], { encoding: 'utf8' });
  return [...text.matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z ]/gm)].map(([, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    startTicks: 0,
  }));
}

export function readProc(pid: number, file: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch (error) {
    if (isProcessInaccessible(error)) return undefined;
    throw error;
  }
}

/** Whether the error says that a process has exited, or belongs to another user. */
export function isProcessInaccessible(error: unknown): boolean {
  const code = codeOf(error);
  return ['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(code);
}
