import type { ClusterOptions, RuntimeName } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';

type RuntimeOptions = Pick<ClusterOptions, 'runtime' | 'containerRuntimeEndpoint' | 'ociRuntime'>;
type ResolvedRuntime = RuntimeOptions & Pick<ClusterOptions, 'placement'> & { readonly runtime: RuntimeName };

/** How this machine runs containers, or the requirements that it does not meet. */
export type ContainerSupport =
  | Pick<ClusterOptions, 'placement' | 'ociRuntime'>
  | { readonly missing: readonly string[] };

/**
 * Returns the runtime for `kubelab up`. A new cluster runs pods as containers (the `namespace` runtime) if
 * this machine supports that, and otherwise as host processes. Rejects with UsageError if the user asked for
 * something that is not possible.
 */
export async function resolveRuntime(
  flags: RuntimeOptions,
  cluster: { readonly previousOptions: RuntimeOptions | undefined; readonly nodes: number },
  machine: {
    checkContainers(runtimeChoice: RuntimeOptions): Promise<ContainerSupport>;
    onUnavailable(feature: string): void;
  },
): Promise<ResolvedRuntime> {
  const chosen = chooseRuntime(flags, cluster.previousOptions);
  if (chosen.runtime === 'process') return { runtime: 'process' };
  // A cluster with only hollow nodes runs no pods, so it needs no containers.
  if (chosen.runtime === undefined && cluster.nodes === 0) return { runtime: 'process' };
  const containerSupport = await machine.checkContainers(chosen);
  if (!('missing' in containerSupport)) return { ...chosen, ...containerSupport, runtime: 'namespace' };
  const missingText = containerSupport.missing.join('; ');
  const alternative =
    cluster.previousOptions === undefined ? '--runtime process' : 'A new cluster with --runtime process';
  if (chosen.runtime !== undefined)
    throw new UsageError(
      `--runtime namespace needs ${missingText}. ${alternative} works without it (docs/tasks/runtimes.md)`,
    );
  machine.onUnavailable('containers (pods run as host processes)');
  return { runtime: 'process' };
}

/**
 * Returns the runtime that the flags and the cluster determine, or an undefined runtime if the choice depends
 * on what this machine supports. `previousOptions` are the options of the cluster's last start. The runtime
 * of an existing cluster cannot change, because addresses differ between runtimes and are part of
 * certificates and stored Services. A cluster that uses containerd or CRI-O counts as `namespace`, because
 * its pods also have their own network namespaces.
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
  const needsContainers = endpoint !== undefined || flags.ociRuntime !== undefined;
  const runtime = flags.runtime ?? (needsContainers ? 'namespace' : undefined);
  const existingRuntime = previousOptions === undefined ? undefined : (previousOptions.runtime ?? 'process');
  const changesRuntime =
    existingRuntime !== undefined && runtime !== undefined && runtime !== existingRuntime;
  if (
    changesRuntime ||
    (existingRuntime !== undefined &&
      endpoint !== previousOptions?.containerRuntimeEndpoint &&
      !hasEndpoint(previousOptions))
  )
    throw new UsageError(
      `this cluster was created with --runtime ${existingRuntime}; delete it with 'kubelab down --wipe', or start another one with --name NAME`,
      2,
    );
  const runtimeChoice = runtime ?? existingRuntime;
  return endpoint === undefined
    ? { runtime: runtimeChoice }
    : { runtime: runtimeChoice, containerRuntimeEndpoint: endpoint };
}

/** A cluster that was made with a CRI endpoint may change that endpoint. Other clusters cannot add one. */
const hasEndpoint = (previousOptions: RuntimeOptions | undefined) =>
  previousOptions?.containerRuntimeEndpoint !== undefined;
