import { readdir, readFile, readlink, realpath } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import { parseInstanceName, programPathOf } from '@kubelab/topology';

export interface ComponentProcess {
  readonly name: string;
  readonly pid: number;
  /** Whether a kubelet started the process as a static pod. */
  readonly isInPod: boolean;
}

/** Errors from reading /proc/PID when the process has exited or belongs to another user. */
const unreadableProcessCodes = ['ENOENT', 'ESRCH', 'EACCES', 'EPERM', 'ENOTDIR'];

function ignoreUnreadable(error: NodeJS.ErrnoException): undefined {
  if (unreadableProcessCodes.includes(error.code ?? '')) return undefined;
  throw error;
}

/**
 * Finds the components of a `kubelab by-hand` cluster by scanning /proc. A process matches if it runs a
 * component's program with a certificate from this data directory, even if it is paused or the user started
 * it manually.
 */
export async function findComponentProcesses(dataDirectory: string): Promise<ComponentProcess[]> {
  const directory = await realpath(dataDirectory).catch(ignoreUnreadable);
  const pids = ((await readdir('/proc').catch(ignoreUnreadable)) ?? []).filter((name) => /^\d+$/.test(name));
  const processes: ComponentProcess[] = [];
  // Reads the processes sequentially, because a machine may have more processes than the limit of open files.
  for (const pid of pids) {
    const component = await identifyProcess(Number(pid), directory).catch(ignoreUnreadable);
    if (component !== undefined) processes.push(component);
  }
  return processes;
}

async function identifyProcess(
  pid: number,
  directory: string | undefined,
): Promise<ComponentProcess | undefined> {
  const [, ...args] = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
  const splitArgs = args.flatMap((word) => word.split(/(?<=^--cert-file)=/));
  const certificatePath = splitArgs.includes('--cert-file')
    ? splitArgs[splitArgs.indexOf('--cert-file') + 1]
    : undefined;
  const instance = parseInstanceName(basename(certificatePath ?? '', '.crt'));
  if (certificatePath === undefined || instance === undefined) return undefined;
  // Checks the first argument to skip a pod's shim, whose command line also contains the program.
  const program = splitArgs.find((word) => !word.startsWith('-'));
  if (program?.endsWith(programPathOf(instance.description.kind)) !== true) return undefined;
  const pkiDirectory = dirname(resolve(await readlink(`/proc/${pid}/cwd`), certificatePath));
  if ((await realpath(dirname(pkiDirectory))) !== directory) return undefined;
  const envEntries = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0');
  return { name: instance.name, pid, isInPod: envEntries.some((text) => text.startsWith('KUBELAB_MOUNTS=')) };
}
