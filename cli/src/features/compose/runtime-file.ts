import type { ProxyMode, RuntimeName } from '@kubelab/supervisor/cluster';
import type { CommandHost } from '../../host/command-host.js';
import { runtimeFileName } from './compose-nodes.js';

export interface NodeOptions {
  /** The value of KUBELAB_RUNTIME. */
  readonly runtime?: RuntimeName | '';
  readonly proxyMode?: ProxyMode;
  /**
   * The shared directory from which Docker Compose nodes read the name of their pod runtime. Not set with
   * Docker Swarm.
   */
  readonly nodesFolder?: string;
}

/** Saves the name of the pod runtime, so that deploy/compose/kubelet.sh can start each kubelet with it. */
export async function writeRuntimeFile(
  { world }: CommandHost,
  runtime: RuntimeName,
  { nodesFolder }: NodeOptions,
): Promise<void> {
  if (nodesFolder !== undefined)
    await world.disk.writeFileAtomic(`${nodesFolder}/${runtimeFileName}`, `${runtime}\n`);
}
