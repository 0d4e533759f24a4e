import { monitorFiles } from '@kubelab/launcher';
import { DiskError, type World } from '@kubelab/world';
import { type CommandStreams, type ExecResult, RuntimeError } from '../cri.js';
import { startExec, waitForCommand } from '../process/exec.js';
import { readBundle, readInitProcess } from './container.js';
import { resizeTerminal } from './host/host.adapter.js';
import { buildExecCommand, hasStarted, type MonitorDependencies, readStartError } from './monitor.js';

/** A subfolder of a container's folder, with one folder for each running command. */
export const commandsFolder = 'commands';
const startPollMs = 2;
const startTimeoutMs = 30_000;

/**
 * Starts a command in the running container whose state is in `containerDirectory`, with the user,
 * environment and confinement of the container's own process. Rejects with RuntimeError if it does not start.
 */
export async function execInContainer(
  dependencies: MonitorDependencies,
  containerDirectory: string,
  { command, tty }: { readonly command: readonly string[]; readonly tty: boolean },
): Promise<CommandStreams> {
  const { world } = dependencies;
  const [bundle, initProcess] = await Promise.all([
    readBundle(world, containerDirectory),
    readInitProcess(world, containerDirectory),
  ]);
  if (bundle === undefined || initProcess === undefined)
    throw new RuntimeError('the container is not running');
  const { env } = bundle.spec.process;
  const termEnv = tty && !env.some((entry) => entry.startsWith('TERM=')) ? ['TERM=xterm'] : [];
  const processSpec = { ...bundle.spec.process, args: command, terminal: tty, env: [...env, ...termEnv] };
  const directory = `${containerDirectory}/${commandsFolder}/${world.random.id(8)}`;
  await world.disk.makeDirectory(directory);
  try {
    const argv = await buildExecCommand(dependencies, bundle, {
      directory,
      process: processSpec,
      pid: initProcess.pid,
    });
    // The pod's environment is passed in files, so that it cannot affect the programs that run outside the
    // container.
    const options = { argv, env: {}, workingDirectory: '/', tty: false, killSignal: 'SIGTERM' } as const;
    const streams = await startExec(world, containerDirectory, options);
    await waitUntilRunning(world, directory, streams);
    return {
      ...streams,
      exited: streams.exited.finally(() => removeFolder(world, directory)),
      resize: (size) => resizeTerminal(`${directory}/${monitorFiles.resize}`, size),
    };
  } catch (error) {
    await removeFolder(world, directory);
    throw error;
  }
}

/** Best effort: a remaining folder is removed together with the container's folder. */
async function removeFolder({ disk }: World, directory: string): Promise<void> {
  await disk.remove(directory).catch((error) => {
    if (!(error instanceof DiskError)) throw error;
  });
}

async function waitUntilRunning(world: World, directory: string, streams: CommandStreams): Promise<void> {
  const deadlineMs = world.clock.monotonicMs() + startTimeoutMs;
  const exited = streams.exited.then(() => true);
  for (;;) {
    const hasExited = await Promise.race([exited, world.timers.sleep(startPollMs)]);
    if (await hasStarted(world, directory)) return;
    if (hasExited !== true && world.clock.monotonicMs() < deadlineMs) continue;
    streams.close();
    throw new RuntimeError((await readStartError(world, directory)) || 'the command did not start');
  }
}

/** Runs the command of a probe or hook until it exits. The time limit begins when it has started. */
export async function execSyncInContainer(
  dependencies: MonitorDependencies,
  containerDirectory: string,
  { command, timeoutMs }: { readonly command: readonly string[]; readonly timeoutMs: number },
): Promise<ExecResult> {
  const streams = await execInContainer(dependencies, containerDirectory, { command, tty: false });
  return waitForCommand(dependencies.world, streams, timeoutMs);
}
