import type { ClusterOptions, RuntimeName } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';

type RuntimeOptions = Pick<ClusterOptions, 'runtime' | 'containerRuntimeEndpoint' | 'ociRuntime'>;
type ResolvedRuntime = RuntimeOptions & Pick<ClusterOptions, 'placement'> & { readonly runtime: RuntimeName };

/** How this machine runs containers, or the requirements that it does not meet. */
export type ContainerSupport =
  | Pick<ClusterOptions, 'placement' | 'ociRuntime'>
  | { readonly missing: readonly string[] };

/**
 * Returns the runtime for `kubelab up`. Unless the user has chosen a runtime, pods run as containers (the
 * `namespace` runtime) if this machine supports that. Otherwise the runtime is `restricted`, and the next
 * start tries again. Rejects with UsageError if containers are needed but not available.
 */
export async function resolveRuntime(
  flags: RuntimeOptions & { readonly prepared?: boolean },
  cluster: { readonly previousOptions: RuntimeOptions | undefined; readonly nodes: number },
  machine: {
    checkContainers(runtimeChoice: RuntimeOptions): Promise<ContainerSupport>;
    onUnavailable(feature: string): void;
  },
): Promise<ResolvedRuntime> {
  const chosen = chooseRuntime(flags, cluster.previousOptions);
  if (chosen.runtime === 'process') return { runtime: 'process' };
  // Hollow nodes need no containers. With `prepared`, the parent process has already looked for them.
  if (chosen.runtime === undefined && (cluster.nodes === 0 || flags.prepared))
    return { runtime: 'restricted' };
  const containerSupport = await machine.checkContainers(chosen);
  if (!('missing' in containerSupport)) return { ...chosen, ...containerSupport, runtime: 'namespace' };
  if (chosen.runtime !== undefined)
    throw new UsageError(
      `--runtime namespace needs ${containerSupport.missing.join('; ')}. --runtime process works without it (docs/tasks/runtimes.md)`,
    );
  machine.onUnavailable("containers (only the built-in images' own programs run)");
  return { runtime: 'restricted' };
}

/**
 * Returns the runtime that the flags and the cluster determine, or an undefined runtime if the choice depends
 * on what this machine supports. `previousOptions` are the options of the cluster's last start. A cluster
 * that uses containerd or CRI-O counts as `namespace`, because its pods also have their own network
 * namespaces.
 */
export function chooseRuntime(
  flags: RuntimeOptions,
  previousOptions: RuntimeOptions | undefined,
): RuntimeOptions {
  const { containerRuntimeEndpoint: endpoint = previousOptions?.containerRuntimeEndpoint } = flags;
  if (endpoint !== undefined && flags.runtime === 'process')
    throw new UsageError('--container-runtime-endpoint cannot be used with --runtime process', 2);
  if (flags.ociRuntime !== undefined && (endpoint !== undefined || flags.runtime === 'process'))
    throw new UsageError(
      `--oci-runtime cannot be used with ${endpoint === undefined ? '--runtime process' : '--container-runtime-endpoint'}`,
      2,
    );
  // A cluster may change its endpoint, but cannot add one: its pods' records belong to kubelab's runtimes.
  if (endpoint !== undefined && previousOptions && previousOptions.containerRuntimeEndpoint === undefined)
    throw new UsageError(
      "this cluster was created without --container-runtime-endpoint; delete it with 'kubelab down --wipe', or start another one with --name NAME",
      2,
    );
  if (endpoint !== undefined) return { runtime: 'namespace', containerRuntimeEndpoint: endpoint };
  const runtime = flags.runtime ?? (flags.ociRuntime === undefined ? previousOptions?.runtime : 'namespace');
  return { runtime: runtime === 'restricted' ? undefined : runtime };
}
