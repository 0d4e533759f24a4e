import type { ContainerConfig, PodSandboxConfig } from '../cri.js';
import type { RuntimeHandler } from './messages.js';

interface RuntimeFeatures {
  readonly runtimeHandlers: readonly RuntimeHandler[];
  readonly features?: { readonly supplementalGroupsPolicy: boolean } | undefined;
}

/**
 * Returns why a container is not created. A runtime ignores fields of the interface that are newer than
 * itself, so this asks for its `status` if the container needs one of them.
 */
export async function refusalOf(
  { runtimeHandler = '' }: PodSandboxConfig,
  { linux, mounts }: ContainerConfig,
  status: () => Promise<RuntimeFeatures>,
): Promise<string | undefined> {
  const { unsupported = [], strictGroups = false } = linux?.securityContext ?? {};
  if (unsupported.length > 0) return `not supported: ${unsupported.join(', ')}`;
  const isRecursive = mounts.some(({ recursiveReadOnly }) => recursiveReadOnly === true);
  if (!strictGroups && !isRecursive) return undefined;
  const { runtimeHandlers, features } = await status();
  const handler = runtimeHandlers.find(({ name }) => name === runtimeHandler);
  if (isRecursive && handler?.features?.recursiveReadOnlyMounts !== true)
    return 'recursiveReadOnly: Enabled is not supported by this runtime; containerd has it from version 2 on';
  if (strictGroups && features?.supplementalGroupsPolicy !== true)
    return 'supplementalGroupsPolicy: Strict is not supported by this runtime; containerd has it from version 2 on';
  return undefined;
}
