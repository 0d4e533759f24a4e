import { monitorFiles } from '@kubelab/launcher';
import type { ProcessReference, World } from '@kubelab/world';
import { readLogTail } from '../../log/reader.js';
import { RuntimeError } from '../cri.js';
import { waitForLogDrain } from '../log-writer.js';
import { readRecordedProcess } from '../recorded-process.js';
import { hasStarted, readStartError } from './monitor.js';
import { killGroup } from './sandbox.js';

const startTimeoutMs = 30_000;
/** How many log lines the error message includes when a container fails to start. */
const logLinesMax = 10;

/**
 * Waits until a container runs its command. Rejects with RuntimeError if it exits before that.
 * `waitForChange` resolves when the state may have changed.
 */
export async function waitUntilStarted(
  world: World,
  container: {
    readonly directory: string;
    readonly shim: ProcessReference | undefined;
    readonly waitForChange: () => Promise<void>;
  },
): Promise<void> {
  const { directory, shim, waitForChange } = container;
  const startedAtMs = world.clock.monotonicMs();
  for (;;) {
    await waitForChange();
    const hasExited =
      shim === undefined ||
      (await world.disk.exists(`${directory}/exit`)) ||
      !(await world.processes.isAlive(shim));
    if (await hasStarted(world, directory)) return;
    const timedOut = world.clock.monotonicMs() - startedAtMs > startTimeoutMs;
    if (!hasExited && !timedOut) continue;
    await killRecordedProcesses(world, directory);
    await waitForLogDrain(world, directory);
    const reason =
      (await readStartError(world, directory)) ||
      (await readLogTail(world, `${directory}/log`, logLinesMax)).trim();
    throw new RuntimeError(
      timedOut
        ? `not started after ${startTimeoutMs / 1000} s: ${reason}`
        : reason || 'the container exited during its start, without an error message',
    );
  }
}

/**
 * Kills the processes whose pids are recorded in the container's folder: by default, the shim and the
 * container's first process. The shim is killed first, so it writes no exit code.
 */
export async function killRecordedProcesses(
  world: World,
  directory: string,
  recordNames: readonly string[] = ['shim', monitorFiles.record],
): Promise<void> {
  for (const name of recordNames) {
    const process = await readRecordedProcess(world, `${directory}/${name}`);
    if (process !== undefined) await killGroup(world, process);
  }
}
