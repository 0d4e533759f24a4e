import {
  DiskError,
  type ExitStatus,
  findScriptUtility,
  type InteractiveProcess,
  type ProcessReference,
  type Signal,
  terminalCommand,
  type World,
} from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { type CommandStreams, type ContainerConfig, type ExecResult, RuntimeError } from '../cri.js';
import { readRecord, writeRecord } from './files.js';
import { hostPathOf } from './paths.js';

/** The output limit for commands of probes and hooks. */
const execOutputBytesMax = 16 * 1024;
/** How long to wait for further output if the command's child processes keep the pipes open. */
const drainTimeoutMs = 500;
const signalNumbers: Readonly<Record<string, number>> = {
  SIGHUP: 1,
  SIGINT: 2,
  SIGQUIT: 3,
  SIGABRT: 6,
  SIGFPE: 8,
  SIGKILL: 9,
  SIGSEGV: 11,
  SIGPIPE: 13,
  SIGTERM: 15,
};

/** The process group of a command, as stored in `execs/`. */
interface ExecRecord extends ProcessReference {
  /** The command has exited, and left processes in the background. */
  readonly isBackground?: true;
}

/**
 * Returns 128 + the signal's number if a signal terminated the process, like shells and container runtimes.
 */
export function exitCodeOf({ exitCode, signal }: ExitStatus): number {
  return exitCode ?? 128 + (signalNumbers[signal ?? ''] ?? 9);
}

/**
 * Rewrites volume mount paths in a command to their host paths, because the process runtime does not mount
 * volumes. `kubectl cp` runs `tar c` and rejects unexpected names, so an option tells tar to archive the
 * files under their container paths.
 */
export function toHostArgv(command: readonly string[], mounts: ContainerConfig['mounts']): string[] {
  const [program = '', ...args] = command.map((word) => hostPathOf(word, mounts));
  const isTarCreate = program.split('/').at(-1) === 'tar' && /^-?[a-z]*c[a-z]*$/.test(args[0] ?? '');
  if (!isTarCreate) return [program, ...args];
  const transforms = mounts
    .filter(({ hostPath }) => args.some((word) => word === hostPath || word.startsWith(`${hostPath}/`)))
    .map(({ hostPath, containerPath }) => {
      const hostPathPattern = hostPath.replace(/^\//, '').replace(/[.[\]*^$\\|]/g, '\\$&');
      return `--transform=flags=r;s|^/\\?${hostPathPattern}|${containerPath.replace(/^\//, '').replace(/[&\\|]/g, '\\$&')}|`;
    });
  return [program, ...args, ...transforms];
}

/**
 * Waits until the command of a probe or hook exits, or kills it after `timeoutMs`. Processes that it leaves
 * in the background keep running.
 */
export async function waitForCommand(
  { timers }: World,
  streams: CommandStreams,
  timeoutMs: number,
): Promise<ExecResult> {
  streams.endInput();
  const [stdout, stderr] = [captureOutput(streams.stdout), captureOutput(streams.stderr)];
  // Processes that the command leaves behind may continue writing, so the outputs are read to their end.
  const completion = Promise.all([stdout.ended, stderr.ended, streams.exited]).finally(() => streams.close());
  completion.catch(() => undefined); // Avoids an unhandled rejection before it is awaited.
  let timedOut = false;
  const timeoutTimer = timers.setTimeout(() => {
    timedOut = true;
    streams.close();
  }, timeoutMs);
  const exitCode = await streams.exited.finally(() => timeoutTimer.cancel());
  await new Promise<unknown>((resolve, reject) => {
    const drainTimer = timers.setTimeout(() => resolve(undefined), drainTimeoutMs);
    completion.then(resolve, reject).finally(() => drainTimer.cancel());
  });
  return { exitCode, output: stdout.text() + stderr.text(), timedOut };
}

/** Reads the whole stream, but keeps only the first `execOutputBytesMax` bytes. */
function captureOutput(stream: AsyncIterable<Uint8Array>): { readonly ended: Promise<void>; text(): string } {
  let capturedBytes = Buffer.alloc(0);
  const read = async () => {
    for await (const chunk of stream)
      if (capturedBytes.length < execOutputBytesMax)
        capturedBytes = Buffer.concat([capturedBytes, chunk]).subarray(0, execOutputBytesMax);
  };
  return { ended: read(), text: () => capturedBytes.toString() };
}

/**
 * Starts a command in a container's environment. While it runs, it is recorded in `execs/PID`, so that it is
 * killed together with the container, even after a restart of the kubelet.
 */
export async function startExec(
  world: World,
  directory: string,
  options: {
    readonly argv: readonly string[];
    readonly env: Readonly<Record<string, string>>;
    readonly workingDirectory: string;
    readonly tty: boolean;
    /** The signal that kills the command immediately. Default: SIGKILL. */
    readonly killSignal?: Signal;
  },
): Promise<CommandStreams> {
  const { argv, env, workingDirectory, tty, killSignal = 'SIGKILL' } = options;
  const [command = '', ...args] = argv;
  const child = await world.processes
    .spawnInteractive({ command, args, env, workingDirectory, terminal: tty })
    .catch((error: unknown) => {
      throw new RuntimeError(`exec: "${command}": ${messageOf(error)}`);
    });
  const recordPath = `${directory}/execs/${child.pid}`;
  const reference = await world.processes.referenceOf(child.pid);
  try {
    await world.disk.makeDirectory(`${directory}/execs`);
    if (reference !== undefined) await writeRecord(world, recordPath, reference);
  } catch (error) {
    child.kill(killSignal);
    throw error;
  }
  let hasExited = false;
  const exited = child.exited.then(async (status) => {
    hasExited = true;
    await recordBackgroundProcesses(world, directory, child);
    try {
      if (reference !== undefined) await world.disk.remove(recordPath);
    } catch (error) {
      // A leftover record is harmless: `killExecs` removes it later.
      if (!(error instanceof DiskError)) throw error;
    }
    return exitCodeOf(status);
  });
  return {
    stdout: child.stdout,
    stderr: child.stderr,
    exited,
    write: (data) => child.write(data),
    endInput: () => child.endInput(),
    resize: (size) => child.resize(size),
    close: () => {
      if (!hasExited) child.kill(killSignal);
      child.release();
    },
  };
}

/** Records the processes that an exited command left behind, so that they are killed with the container. */
async function recordBackgroundProcesses(
  world: World,
  directory: string,
  child: InteractiveProcess,
): Promise<void> {
  const group = await world.processes.referenceOf((await child.terminalPid) ?? child.pid, { group: true });
  if (group === undefined) return;
  const record: ExecRecord = { isBackground: true, ...group };
  try {
    await writeRecord(world, `${directory}/execs/${group.pid}-background`, record);
  } catch (error) {
    // Without a record, the processes would outlive their container.
    child.kill('SIGKILL');
    if (!(error instanceof DiskError)) throw error;
  }
}

/**
 * Returns the session ids of the commands that have processes in a container. They are not descendants of its
 * shim. Forgets background processes that have exited, because their id can be reused.
 */
export async function listExecPids(world: World, directory: string): Promise<number[]> {
  const folder = `${directory}/execs`;
  const pids: number[] = [];
  for (const name of (await world.disk.exists(folder)) ? await world.disk.list(folder) : []) {
    const reference = await readRecord<ExecRecord>(world, `${folder}/${name}`);
    if (reference === undefined) continue;
    const group = await world.processes.referenceOf(reference.pid, { group: true });
    if (group?.startToken === reference.startToken) pids.push(reference.pid);
    else if (reference.isBackground) await world.disk.remove(`${folder}/${name}`);
  }
  return pids;
}

/** Kills the commands that were started in a container, and by default their background processes. */
export async function killExecs(
  world: World,
  directory: string,
  killSignal: Signal = 'SIGKILL',
  { keepsBackground = false }: { readonly keepsBackground?: boolean } = {},
): Promise<void> {
  const folder = `${directory}/execs`;
  if (!(await world.disk.exists(folder))) return;
  for (const name of await world.disk.list(folder)) {
    const reference = await readRecord<ExecRecord>(world, `${folder}/${name}`);
    if (keepsBackground && reference?.isBackground) continue;
    if (reference !== undefined) await world.processes.signal(reference, killSignal, { group: true });
    await world.disk.remove(`${folder}/${name}`);
  }
}

/** Rejects with RuntimeError if this machine cannot make terminals. */
export async function wrapInTerminal(
  { disk }: World,
  { argv, env }: { readonly argv: readonly string[]; readonly env: Readonly<Record<string, string>> },
  report: string,
) {
  const script = await findScriptUtility(disk, env.PATH).catch((error: Error) => {
    throw new RuntimeError(error.message, { cause: error });
  });
  return terminalCommand(argv, { report, script, shell: env.SHELL });
}
