import type { World } from '@kubelab/world';
import { interruptedFile } from '../container-file.js';
import type { ContainerStatus } from '../cri.js';
import { writeScratch } from '../process/files.js';
import { toMs } from './convert.js';
import { type Container, fromPairs, type RemoteStatus } from './messages.js';

/**
 * Converts a CRI runtime's container status to the kubelet's type. If the container has exited, also writes
 * its exit code to `directory`.
 */
export async function toContainerStatus(
  world: World,
  { id, directory }: { readonly id: string; readonly directory: string },
  container: Container,
  remoteStatus: RemoteStatus,
): Promise<ContainerStatus> {
  const { state, createdAt, startedAt, finishedAt, exitCode, reason, message, imageRef } = remoteStatus;
  const { disk } = world;
  const hasExited = state === 'CONTAINER_EXITED' || state === 'CONTAINER_UNKNOWN';
  const annotations = fromPairs(container.annotations);
  const isInterrupted = hasExited && (await disk.exists(`${directory}/${interruptedFile}`));
  // Record the exit. cleanup.ts marks containers without an exit file as interrupted when the node stops.
  if (hasExited && !isInterrupted && !(await disk.exists(`${directory}/exit`)))
    await writeScratch(world, `${directory}/exit`, String(exitCode));
  return {
    id,
    podSandboxId: id.slice(0, id.indexOf('_')),
    image: container.image?.image ?? '',
    name: container.metadata?.name ?? '',
    attempt: container.metadata?.attempt ?? 0,
    state: hasExited ? 'CONTAINER_EXITED' : state,
    createdAtMs: toMs(createdAt),
    startedAtMs: toMs(startedAt),
    finishedAtMs: toMs(finishedAt),
    exitCode,
    reason,
    message,
    annotations,
    imageRef,
    logPath: `${directory}/log`,
    ...(isInterrupted ? { interrupted: true } : {}),
  };
}
