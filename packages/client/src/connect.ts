import { programName } from '@kubelab/api';
import type { WireContext } from '@kubelab/wire';
import type { KubeconfigConnection } from './https/index.js';
import { connectApiserver } from './wire-transport.js';

type WireOptions = Parameters<typeof connectApiserver>[1];

/**
 * Connects a component to the apiserver: over HTTPS if a kubeconfig path is given, and otherwise over
 * kubelab's internal WebSocket protocol. Rejects with UserFileError if the kubeconfig is invalid.
 */
export async function connectCluster(
  context: WireContext,
  { kubeconfig, ...options }: WireOptions & { readonly kubeconfig: string | undefined },
): Promise<KubeconfigConnection> {
  if (kubeconfig === undefined)
    return { transport: connectApiserver(context, options), caPem: options.tls.caPem };
  const { connectKubeconfig } = await import('./https/index.js');
  const { log, component } = context.telemetry;
  return connectKubeconfig(
    { world: context.world, log },
    { path: kubeconfig, userAgent: `${programName(component)}/kubelab` },
  );
}
