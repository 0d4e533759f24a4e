import type { Pod } from '@kubelab/api';
import type { PodSandbox, PodSandboxConfig } from '../runtime/cri.js';
import { toLinuxSandboxConfig } from './containers/linux-config.js';
import type { ObjectCache } from './sources/object-cache.js';
import { resolveRuntimeHandler } from './sources/runtime-class.js';
import type { PodSyncState } from './sync-state.js';

export async function buildSandboxConfig(
  pod: Pod,
  { dns, knownSinceMs }: PodSyncState,
  existingSandbox: PodSandbox | undefined,
  objects: ObjectCache,
): Promise<PodSandboxConfig> {
  const { name, namespace = 'default', uid = '', annotations = {} } = pod.metadata;
  const hostNetwork = pod.spec?.hostNetwork === true;
  const linux = toLinuxSandboxConfig(pod, dns);
  const handler = await resolveRuntimeHandler(pod, existingSandbox, objects, knownSinceMs);
  const runtimeHandler = handler === '' ? {} : { runtimeHandler: handler };
  return { name, namespace, uid, hostNetwork, annotations, linux, ...runtimeHandler };
}
