import { isObject } from '@kubelab/api';
import type { ExerciseCaller } from '@kubelab/chaos';
import type { ApiTransport } from '@kubelab/client';
import { connectApi } from '@kubelab/supervisor/api-client';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import type { EngineOptions } from './engine.js';

/**
 * During a scenario or exercise, chaos-0 can ask the CLI to patch an object with the user's credentials.
 * Returns the function that sends such a patch to the apiserver.
 */
export function createPatcher(api: ApiTransport): ExerciseCaller['patch'] {
  return async ({ path, query, contentType, body }) => {
    const headers = { 'content-type': contentType };
    const response = await api.request({
      method: 'PATCH',
      path,
      query,
      headers,
      body: new TextEncoder().encode(body),
    });
    if (response.code < 300) return;
    const status: unknown = JSON.parse(new TextDecoder().decode(response.body));
    throw new Error(isObject(status) ? String(status.message) : `status ${response.code}`);
  };
}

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
