import type { Architecture } from './executable.js';
import { AT, O, PR, SIG } from './linux.js';
import { monitorFiles } from './monitor-files.js';
import { Plan, type Variable } from './plan.js';
import { prepareStage, type Stage } from './stage.js';
import { closeFrom, fork, killOnParentExit, open, recordProcess, writeFile } from './syscall-helpers.js';
import { listenForTerminal, relayTerminal } from './terminal.js';

export interface MonitorOptions {
  readonly architecture: Architecture;
  /** The monitor's working directory, in which the `monitorFiles` are created. */
  readonly directory: string;
  /** The mounts that the monitor prepares before it starts the runtime. */
  readonly stage: Stage;
  /** The folders of cgroups that the runtime joins before it starts. */
  readonly cgroups: readonly string[];
  /** The runtime's command, which starts one process, writes its pid and exits. The path is absolute. */
  readonly command: readonly string[];
  readonly env: readonly string[];
  readonly terminal: boolean;
  /** Also write `ok` to descriptor 3 when the process runs. */
  readonly notifiesKubelet: boolean;
}

const signalSet = (...signals: readonly number[]) =>
  signals.reduce((set, signal) => set + 2 ** (signal - 1), 0);

/**
 * Returns the launcher plan (a list of system calls) for a container's monitor, the equivalent of
 * containerd's shim. The monitor prepares the mounts, runs an OCI runtime to start a process, adopts that
 * process and exits with its exit code, or with 128 plus its signal. SIGTERM makes the monitor kill the
 * process and its group. If the process does not start, the exit code is 128. The methods of `plan` only
 * append instructions: `call` takes an error label and a system call that must succeed, and `tryCall`
 * tolerates errors.
 */
export function monitorPlan(options: MonitorOptions): Uint8Array {
  const { directory, command, notifiesKubelet } = options;
  const [setDescriptorFlags, setSignalMask, joinKeyring] = [2, 2, 1];
  const plan = new Plan(options.architecture);
  closeFrom(plan, notifiesKubelet ? 4 : 3);
  // This sets FD_CLOEXEC (1) on the kubelet's socket, so that the runtime does not inherit it.
  if (notifiesKubelet) plan.tryCall('fcntl', 3, setDescriptorFlags, 1);
  plan.tryCall('prctl', PR.SET_NAME, 'kubelab-monitor');
  plan.call(`chdir ${directory}`, 'chdir', directory);
  plan.set(plan.errorOutput, open(plan, monitorFiles.error, O.WRONLY | O.CREAT | O.APPEND));
  plan.tryCall('umask', 0o022);
  // Resets the signals that a shell sets to "ignore" for background commands. The last argument, 8, is the
  // size of a signal set.
  for (const signal of [SIG.HUP, SIG.INT, SIG.QUIT, SIG.PIPE, SIG.TERM])
    plan.tryCall('rt_sigaction', signal, plan.allocateWords(0, 0, 0, 0), 0, 8);
  // Join a new session keyring, so that containers cannot access the user's keys. Errors are ignored, because
  // not every kernel has keyrings.
  if (notifiesKubelet) plan.tryCall('keyctl', joinKeyring, 0);
  // Open the cgroup files first, because `prepareStage` may remount the cgroups read-only.
  const cgroupFiles = options.cgroups.map((folder) => {
    const errorContext = `cannot join the cgroup ${folder}`;
    return {
      errorContext,
      file: plan.call(errorContext, 'openat', AT.FDCWD, `${folder}/cgroup.procs`, O.WRONLY | O.CLOEXEC),
    };
  });
  prepareStage(plan, options.stage, directory);
  const listener = options.terminal ? listenForTerminal(plan) : undefined;
  plan.call('become a subreaper', 'prctl', PR.SET_CHILD_SUBREAPER, 1);
  const awaitedSignals = plan.allocateWords(signalSet(SIG.CHLD, SIG.TERM));
  plan.tryCall('rt_sigprocmask', setSignalMask, awaitedSignals, 0, 8);
  const runtimePid = fork(plan, () => {
    // Starts a new session, so that `kill 0` cannot reach the monitor. Not every runtime does this itself.
    plan.call('setsid', 'setsid');
    killOnParentExit(plan);
    plan.tryCall('rt_sigprocmask', setSignalMask, plan.allocateWords(0), 0, 8);
    for (const { errorContext, file } of cgroupFiles) plan.check(errorContext, plan.print(file, '0'));
    const [program = ''] = command;
    plan.call(
      `exec ${program}`,
      'execve',
      program,
      plan.allocateWords(...command, 0),
      plan.allocateWords(...options.env, 0),
    );
  });
  const waitStatus = plan.variable();
  plan.call('wait for the runtime', 'wait4', runtimePid, waitStatus.address);
  // The low seven bits of a wait status hold the terminating signal, and the next byte holds the exit code.
  plan.when(plan.compute('and', waitStatus, 0x7f), 'nonzero', () =>
    plan.fail('the OCI runtime was killed; is the memory limit too low?'),
  );
  plan.when(waitStatus, 'nonzero', () => plan.exit(128));
  const pid = readPid(plan);
  recordProcess(plan, pid, monitorFiles.record);
  const drainTerminal = listener && relayTerminal(plan, listener);
  writeFile(plan, monitorFiles.state, 'ok\n', O.CREAT);
  if (notifiesKubelet) notifyKubelet(plan);
  const exitCode = waitForExit(plan, pid, awaitedSignals);
  drainTerminal?.();
  plan.exit(exitCode);
  return plan.encode();
}

/** Descriptor 3 is a socket to the kubelet. If the kubelet has exited, the write must not raise SIGPIPE. */
function notifyKubelet(plan: Plan): void {
  const noSignal = 0x4000;
  plan.tryCall('sendto', 3, 'ok\n', 3, noSignal);
  plan.tryCall('close', 3);
}

function readPid(plan: Plan): Variable {
  const [pid, character] = [plan.variable(), plan.variable()];
  const file = open(plan, monitorFiles.pid, O.RDONLY);
  plan.loop((breakLoop) => {
    plan.when(plan.call('read the pid', 'read', file, character.address, 1), 'zero', breakLoop);
    // 48 is the ASCII code of "0".
    const digit = plan.compute('add', character, -48);
    plan.when(digit, 'failed', breakLoop); // A negative value means a line break, which ends the number.
    plan.set(pid, plan.compute('add', plan.compute('multiply', pid, 10), digit));
  });
  plan.tryCall('close', file);
  return pid;
}

/**
 * Reaps all children until `pid` has exited, and returns its exit code. The `awaitedSignals` signals are
 * blocked.
 */
function waitForExit(plan: Plan, pid: Variable, awaitedSignals: number): Variable {
  const noHang = 1;
  const [waitStatus, exitCode] = [plan.variable(), plan.variable()];
  plan.loop((breakLoop) => {
    const reapedPid = plan.call('wait for the process', 'wait4', -1, waitStatus.address, noHang);
    plan.whenEqual(reapedPid, pid, breakLoop);
    plan.when(reapedPid, 'zero', () =>
      plan.whenEqual(plan.tryCall('rt_sigtimedwait', awaitedSignals, 0, 0, 8), SIG.TERM, () => {
        const processGroup = plan.tryCall('getpgid', pid);
        plan.when(processGroup, 'positive', () =>
          plan.tryCall('kill', plan.compute('multiply', processGroup, -1), SIG.KILL),
        );
        plan.tryCall('kill', pid, SIG.KILL);
      }),
    );
  });
  const signal = plan.compute('and', waitStatus, 0x7f);
  plan.when(
    signal,
    'zero',
    () => plan.set(exitCode, plan.compute('divide', waitStatus, 256)),
    () => plan.set(exitCode, plan.compute('add', signal, 128)),
  );
  return exitCode;
}
