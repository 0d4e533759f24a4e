import { type GrpcChannel, GrpcError, grpcCode } from '@kubelab/wire/grpc';
import { calls, fromPairs } from './messages.js';

/** The cgroup parent with systemd, which creates a slice when the first unit names it. */
const systemdParent = '/kubelab.slice';
/**
 * containerd's default. It must be set explicitly, because containerd does not measure pods without a parent.
 */
const cgroupfsParent = '/k8s.io';

/**
 * Returns the `cgroup_parent` for pods. A runtime that lets systemd make its cgroups needs a slice.
 * Rejects with GrpcError.
 */
export async function cgroupParentOf(channel: GrpcChannel, timeoutMs: number): Promise<string> {
  try {
    const { linux } = await channel.call(calls.runtimeConfig, {}, timeoutMs);
    return linux?.cgroupDriver === 'SYSTEMD' ? systemdParent : cgroupfsParent;
  } catch (error) {
    if (!(error instanceof GrpcError && error.code === grpcCode.unimplemented)) throw error;
  }
  // containerd 1 lacks that call, but its verbose status has its configuration.
  const { info } = await channel.call(calls.status, { verbose: true }, timeoutMs);
  return usesSystemd(fromPairs(info).config) ? systemdParent : cgroupfsParent;
}

interface ContainerdConfig {
  readonly containerd?: {
    readonly defaultRuntimeName?: string;
    readonly runtimes?: Record<string, { readonly options?: { readonly SystemdCgroup?: boolean } | null }>;
  };
}

function usesSystemd(config = '{}'): boolean {
  const { containerd }: ContainerdConfig = JSON.parse(config);
  return containerd?.runtimes?.[containerd.defaultRuntimeName ?? '']?.options?.SystemdCgroup === true;
}
