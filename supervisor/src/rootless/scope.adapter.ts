import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { propertiesOf } from '@kubelab/world/helpers';
import { readCgroup } from './cgroups.adapter.js';
import type { User } from './id-ranges.js';

const runProgram = promisify(execFile);

export interface SystemdScope {
  /** A command prefix that makes systemd run the command in its own scope. May be empty. */
  readonly launcher: readonly string[];
  /**
   * Text for the user that completes the sentence "CPU limits do not work until ...". Used only if the
   * cluster gets no cgroup.
   */
  readonly cpuLimitsAdvice: string;
}

/**
 * Reports whether the user's systemd manager, and thus a scope, lasts as long as a process in `cgroup`.
 * Without lingering, the manager stops after the user's last session. A process in the user's slice either
 * runs under that manager, as in a desktop's terminal, or keeps its session open, even after a logout.
 */
export function runsInUserSlice(cgroup: string | undefined, userId: number): boolean {
  return cgroup?.includes(`/user-${userId}.slice/`) === true;
}

/**
 * Determines whether a rootless cluster can run in a systemd scope with a delegated cgroup, which resource
 * limits require.
 */
export async function probeSystemdScope({ name, id }: User): Promise<SystemdScope> {
  if (id === 0) return { launcher: [], cpuLimitsAdvice: '/sys/fs/cgroup is mounted and writable' };
  const hasSystemdWithCgroupV2 =
    existsSync('/run/systemd/system') && existsSync('/sys/fs/cgroup/cgroup.controllers');
  if (!hasSystemdWithCgroupV2)
    return {
      launcher: [],
      cpuLimitsAdvice: 'root delegates a cgroup to your user (docs/tasks/runtimes.md#limits-without-root)',
    };
  if (!existsSync(`/var/lib/systemd/linger/${name}`) && !runsInUserSlice(await readCgroup('self'), id))
    return {
      launcher: [],
      cpuLimitsAdvice: "you run 'loginctl enable-linger' and start the cluster again",
    };
  const launcher = [
    'env',
    `XDG_RUNTIME_DIR=/run/user/${id}`,
    'systemd-run',
    '--user',
    '--scope',
    '--quiet',
    '--collect',
    '--property=Delegate=yes',
    // The scope needs no process limit, because each pod has its own.
    '--property=TasksMax=infinity',
    '--description=kubelab',
    '--',
  ];
  const [program = '', ...args] = launcher;
  try {
    await runProgram(program, [...args, 'true'], { timeout: 10_000 });
    return {
      launcher,
      cpuLimitsAdvice: `systemd delegates the memory controller to your user (docs/tasks/runtimes.md#limits-without-root)`,
    };
  } catch (error) {
    const stderr = String(propertiesOf(error).stderr ?? '').trim();
    return {
      launcher: [],
      cpuLimitsAdvice: `'systemd-run --user --scope true' works: ${stderr.split('\n').at(-1)}`,
    };
  }
}
