import type { ExerciseCaller } from '@kubelab/chaos';
import { createPatcher } from '@kubelab/chaos-engine/caller';
import { connectApi } from '@kubelab/supervisor/api-client';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import type { EngineOptions } from './engine.js';

/**
 * Like `createPatcher`, but connects to the apiserver only when a patch is needed, because most scenarios
 * need none.
 */
export function patchAsUser(
  host: CommandHost,
  dataDirectory: string,
  { kubeconfig }: EngineOptions,
): ExerciseCaller['patch'] {
  const connect = async () => {
    const context = host.createWireContext('kubelab');
    if (kubeconfig === undefined) return connectApi(context, await clusterOf(host, dataDirectory));
    const { connectKubeconfig } = await import('@kubelab/client/https');
    const options = { path: host.resolvePath(kubeconfig), userAgent: 'kubelab' };
    return (await connectKubeconfig({ world: host.world, log: context.telemetry.log }, options)).transport;
  };
  return async (request) => {
    const api = await connect();
    return createPatcher(api)(request).finally(() => api.close());
  };
}
