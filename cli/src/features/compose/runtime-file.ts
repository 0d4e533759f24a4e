import type { ProxyMode, RuntimeName } from '@kubelab/supervisor/cluster';
import type { CommandHost } from '../../host/command-host.js';
import { runtimeFileName } from './compose-nodes.js';

export interface NodeOptions {
  /** The value of KUBELAB_RUNTIME. */
  readonly runtime?: RuntimeName | '';
  readonly proxyMode?: ProxyMode;
  /** The folder from which the nodes of docker compose read their runtime. Those of Swarm run processes. */
  readonly nodesFolder?: string;
}

/** Writes the file that deploy/compose/kubelet.sh reads. */
export async function writeRuntimeFile(
  { world }: CommandHost,
  runtime: RuntimeName,
  { nodesFolder }: NodeOptions,
): Promise<void> {
  if (nodesFolder !== undefined)
    await world.disk.writeFileAtomic(`${nodesFolder}/${runtimeFileName}`, `${runtime}\n`);
}
