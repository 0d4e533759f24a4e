import { type GrpcChannel, GrpcError, grpcCode } from '@kubelab/wire/grpc';
import { criMethods, fromPairs } from './messages.js';

/** The parent for the systemd cgroup driver. systemd creates the slice on first use. */
const systemdParent = '/kubelab.slice';
/**
 * containerd's default. It must be set explicitly, because containerd does not measure pods without a parent.
 */
const cgroupfsParent = '/k8s.io';

/**
 * Returns the `cgroup_parent` for pods. The value depends on the CRI runtime's cgroup driver: the systemd
 * driver requires a slice. Rejects with GrpcError.
 */
export async function detectCgroupParent(channel: GrpcChannel, timeoutMs: number): Promise<string> {
  try {
    const { linux } = await channel.call(criMethods.runtimeConfig, {}, timeoutMs);
    return linux?.cgroupDriver === 'SYSTEMD' ? systemdParent : cgroupfsParent;
  } catch (error) {
    if (!(error instanceof GrpcError && error.code === grpcCode.unimplemented)) throw error;
  }
  // containerd 1 does not implement RuntimeConfig, so read the configuration from its verbose status.
  const { info } = await channel.call(criMethods.status, { verbose: true }, timeoutMs);
  return usesSystemd(fromPairs(info).config) ? systemdParent : cgroupfsParent;
}

interface ContainerdConfig {
  readonly containerd?: {
    readonly defaultRuntimeName?: string;
    readonly runtimes?: Record<string, { readonly options?: { readonly SystemdCgroup?: boolean } | null }>;
  };
}

function usesSystemd(configJson = '{}'): boolean {
  const { containerd }: ContainerdConfig = JSON.parse(configJson);
  return containerd?.runtimes?.[containerd.defaultRuntimeName ?? '']?.options?.SystemdCgroup === true;
}
