import type { Container } from '@kubelab/api';
import { DiskError, type World } from '@kubelab/world';
import { readLogTail } from '../../log/reader.js';
import type { ContainerStatus, PodSandbox } from '../../runtime/cri.js';

/**
 * Kubernetes' limits for termination messages, when read from the termination log file or from the tail of
 * the container log.
 */
const messageBytesMax = 4_096;
const logBytesMax = 2_048;
const logLinesMax = 80;

/**
 * Returns the host path of the file that is mounted at terminationMessagePath, or undefined for a runtime
 * without files.
 */
export function terminationLogPathOf(
  sandbox: PodSandbox,
  containerName: string,
  attempt: number,
): string | undefined {
  return sandbox.directory === ''
    ? undefined
    : `${sandbox.directory}/termination-log/${containerName}_${attempt}`;
}

/**
 * Returns the content of an exited container's termination log. Falls back to the tail of the container log
 * if the file is empty, the container failed, and the policy is FallbackToLogsOnError.
 */
export async function readTerminationMessage(
  world: World,
  container: Pick<Container, 'terminationMessagePolicy'>,
  run: ContainerStatus,
  path: string | undefined,
): Promise<string> {
  const fileMessage = path === undefined ? '' : await readMessageFile(world, path);
  const fallsBackToLogs =
    container.terminationMessagePolicy === 'FallbackToLogsOnError' && run.exitCode !== 0;
  if (fileMessage !== '' || !fallsBackToLogs || run.logPath === '') return fileMessage;
  const tail = new TextEncoder().encode(await readLogTail(world, run.logPath, logLinesMax));
  return new TextDecoder().decode(tail.subarray(-logBytesMax));
}

async function readMessageFile(world: World, path: string): Promise<string> {
  try {
    const file = await world.disk.open(path);
    try {
      return new TextDecoder().decode(await file.read(0, messageBytesMax));
    } finally {
      await file.close();
    }
  } catch (error) {
    // The container removed the file or replaced it with something else.
    if (error instanceof DiskError) return '';
    throw error;
  }
}
