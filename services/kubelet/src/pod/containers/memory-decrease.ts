import { type Container, type Pod, quantityValue } from '@kubelab/api';
import { type ContainerRuntime, type ContainerStatus, RuntimeError } from '../../runtime/cri.js';
import type { ContainerSyncState } from '../sync-state.js';

interface Resize {
  readonly pod: Pod;
  readonly container: Container;
  readonly containerState: Pick<ContainerSyncState, 'actuated' | 'actuatedPodResources'>;
}

const limitOf = (resources: Container['resources']): number =>
  quantityValue(resources?.limits?.memory) || Number.POSITIVE_INFINITY;

/**
 * Rejects with RuntimeError and Kubernetes' message if a resize would lower a memory limit of the container
 * or its pod to the current usage or below, which would kill the container.
 */
export async function checkMemoryDecrease(
  runtime: Pick<ContainerRuntime, 'ListContainerStats'>,
  { pod, container, containerState }: Resize,
  run: ContainerStatus,
): Promise<void> {
  const decreases = [
    { subject: 'pod', from: containerState.actuatedPodResources, to: pod.spec?.resources },
    { subject: `container "${container.name}"`, from: containerState.actuated, to: container.resources },
  ].filter(({ from, to }) => limitOf(to) < limitOf(from));
  if (decreases.length === 0) return;
  const stats = await runtime.ListContainerStats();
  for (const { subject, to } of decreases) {
    const usedBytes = stats
      .filter(({ id, podSandboxId }) =>
        subject === 'pod' ? podSandboxId === run.podSandboxId : id === run.id,
      )
      .reduce((sum, { memoryBytes }) => sum + memoryBytes, 0);
    if (usedBytes >= limitOf(to))
      throw new RuntimeError(
        `cannot decrease memory limits: attempting to set ${subject} memory limit (${limitOf(to)}) below current usage (${usedBytes})`,
      );
  }
}
