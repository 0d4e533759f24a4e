import type { Pod } from '@kubelab/api';
import { type PodSandbox, RuntimeError } from '../../runtime/cri.js';
import type { ObjectCache } from './object-cache.js';

/**
 * Returns the handler of the pod's RuntimeClass (KEP-585), or '' for the node's default runtime. A sandbox
 * keeps its handler, even if the class was deleted. `knownSinceMs` is when the kubelet first saw the pod;
 * older cache entries are ignored. Rejects with RuntimeError if there is no such class.
 */
export async function resolveRuntimeHandler(
  pod: Pod,
  sandbox: PodSandbox | undefined,
  objectCache: Pick<ObjectCache, 'runtimeClass'>,
  knownSinceMs: number,
): Promise<string> {
  const name = pod.spec?.runtimeClassName ?? '';
  if (sandbox !== undefined) return sandbox.runtimeHandler ?? '';
  if (name === '') return '';
  const runtimeClass = await objectCache.runtimeClass(name, knownSinceMs);
  if (runtimeClass !== undefined) return runtimeClass.handler;
  const reason = `runtimeclass.node.k8s.io "${name}" not found`;
  throw new RuntimeError(`failed to get RuntimeClass ${name}: ${reason}`);
}
