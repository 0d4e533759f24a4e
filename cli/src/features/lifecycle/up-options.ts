import type { Versioned } from '@kubelab/api';
import { findNamespaceRuntimeProblems } from '@kubelab/kubelet';
import {
  type ClusterOptions,
  clusterPaths,
  defaultPort,
  type IpFamilies,
  type OciRuntimeName,
  type Placement,
  type ProxyMode,
  type RuntimeName,
} from '@kubelab/supervisor/cluster';
import { NoSupervisorError } from '@kubelab/supervisor/control';
import { lowestAllowedPort } from '@kubelab/world/low-ports';
import { clusterNameOf } from '../../cluster/data-directory.js';
import { claimDataDirectory, requireDataDirectory } from '../../cluster/data-ownership.js';
import type { CommandHost } from '../../host/command-host.js';
import { ignoreDiskError } from '../../host/disk-error.js';
import { readPreviousOptions, versionInPeersFiles } from '../backup/lost-cluster-file.js';
import { pendingBackupVersion } from '../backup/pending-backup.js';
import { chooseAdvertiseAddress, requireAdvertisable } from '../join/advertise.js';
import { chooseContainerSetup } from '../machine/containers.js';
import { requireCompatibleRuntime, requireUsableOptions } from '../machine/preflight.js';
import { requireNodeAddresses, requireSupportedOs } from '../machine/system.js';
import { checkProgram } from '../reconfigure/program.js';
import { chooseTopology, type TopologyFlags } from '../reconfigure/up-topology.js';
import { chooseIpFamilies } from '../settings/ip-families.js';
import { type ContainerSupport, resolveRuntime } from '../settings/runtime-choice.js';
import { chooseTuning, type TuningFlags } from '../settings/tuning.js';
import { chooseVersion, readVersion } from '../settings/version-choice.js';
import { chooseSharedHostPaths } from './shared-host-paths.js';

export interface UpFlags extends TuningFlags, TopologyFlags {
  /**
   * Set in the child process of `up --detach`. The parent has checked the machine, and passes on its choices.
   */
  readonly prepared?: boolean;
  /**
   * Selects whether the cluster runs directly on the machine or in an isolated network. Without `prepared`,
   * it is only a preference.
   */
  readonly placement?: Placement;
  readonly kubernetesVersion?: string;
  readonly config?: string;
  readonly hollowNodes?: number;
  readonly runtime?: RuntimeName;
  readonly ociRuntime?: OciRuntimeName;
  readonly ipFamilies?: IpFamilies;
  readonly containerRuntimeEndpoint?: string;
  readonly proxyMode?: ProxyMode;
  readonly port?: number;
  readonly schedulerConfig?: string;
  readonly auditPolicyFile?: string;
  readonly dnsUpstream?: string;
  readonly advertiseAddress?: string;
  readonly untilExitOf?: number;
  readonly mergeKubeconfig: boolean;
  readonly detach: boolean;
}

/**
 * Resolves the cluster options for `kubelab up` from the flags, the options of the previous start, and this
 * machine's capabilities. Calls `onUnavailable` with each optional feature that this machine does not
 * support. Rejects with UsageError if the cluster cannot start.
 */
export async function clusterOf(
  host: CommandHost,
  dataDirectory: string,
  flags: UpFlags,
  onUnavailable: (feature: string) => void,
): Promise<ClusterOptions> {
  const { world } = host;
  requireSupportedOs(host);
  // requireUsableOptions() explains why a folder cannot be read.
  if (!flags.prepared) await requireDataDirectory(world.disk, dataDirectory).catch(ignoreDiskError);
  const previousOptions = await readPreviousOptions(world, dataDirectory, {
    hasConfig: flags.config !== undefined,
  });
  // With `byHand`, the user starts the components manually, so `kubelab up` does not apply.
  if (previousOptions?.byHand) throw new NoSupervisorError(previousOptions);
  const requestedOptions = {
    port: flags.port ?? previousOptions?.port ?? (await initialPort(host, dataDirectory)),
    ...(await chooseTopology(host, previousOptions, flags)),
    hollowNodes: flags.hollowNodes ?? previousOptions?.hollowNodes ?? 0,
    schedulerConfig:
      flags.schedulerConfig === undefined
        ? previousOptions?.schedulerConfig
        : host.resolvePath(flags.schedulerConfig),
    dnsUpstream: flags.dnsUpstream ?? previousOptions?.dnsUpstream,
    advertiseAddress: chooseAdvertiseAddress(flags.advertiseAddress, previousOptions?.advertiseAddress),
    proxyMode: flags.proxyMode ?? previousOptions?.proxyMode,
    dataDirectory,
    auditPolicyFile: chooseAuditPolicy(host, flags.auditPolicyFile ?? previousOptions?.auditPolicyFile),
    kubernetesVersion: resolveVersion(
      host,
      flags,
      previousOptions ??
        (await pendingBackupVersion(world, dataDirectory)) ??
        (await versionInPeersFiles(world, clusterPaths(dataDirectory).pki)),
    ),
    sharedHostPaths: await chooseSharedHostPaths(host, previousOptions),
    ...chooseTuning(flags, previousOptions),
    ...chooseIpFamilies(flags, previousOptions),
  };
  if (!flags.prepared) {
    if (requestedOptions.nodes > 0) await requireNodeAddresses();
    await requireUsableOptions(world, requestedOptions);
    await claimDataDirectory(world.disk, dataDirectory);
  }
  const { placement, ociRuntime } = flags;
  const checkContainers = async ({
    containerRuntimeEndpoint,
  }: Partial<ClusterOptions>): Promise<ContainerSupport> => {
    if (flags.prepared) return { placement, ociRuntime };
    const requirements = {
      dataDirectory,
      previousOptions,
      ociRuntime,
      ipv6: requestedOptions.ipFamilies === 'ipv4,ipv6',
      prefersOwnNetwork: placement === 'namespaces',
    };
    if (containerRuntimeEndpoint === undefined)
      return chooseContainerSetup(host, requirements, onUnavailable);
    // containerd runs the containers, but kubelab still sets up their network.
    const missing = await findNamespaceRuntimeProblems(world);
    return missing.length === 0 ? {} : { missing };
  };
  const cluster = {
    ...requestedOptions,
    ...(await resolveRuntime(
      flags,
      { previousOptions, nodes: requestedOptions.nodes },
      { checkContainers, onUnavailable },
    )),
  };
  if (!flags.prepared) await requireCompatibleRuntime(world, cluster);
  const hasProcessPods = cluster.runtime !== 'namespace' && cluster.nodes > 0;
  if (!flags.prepared && hasProcessPods && lowestAllowedPort() > 80) onUnavailable('ports below 1024');
  for (const [kind, instances] of Object.entries(flags.parsedConfig?.instances ?? {}))
    for (const { program } of instances)
      if (program !== undefined) await checkProgram(cluster, kind, program);
  if (!flags.prepared) await requireAdvertisable(host, cluster);
  return cluster;
}

function resolveVersion({ terminal }: CommandHost, flags: UpFlags, previousOptions: Versioned | undefined) {
  return chooseVersion(readVersion('--kubernetes-version', flags.kubernetesVersion), previousOptions, {
    remedy: "For another cluster, add --name NAME, or delete this one with 'kubelab down --wipe'",
    printNote: (line) => terminal.progress(line),
  });
}

async function initialPort(host: CommandHost, dataDirectory: string): Promise<number> {
  if (clusterNameOf(host.dataDirectory, dataDirectory) === undefined) return defaultPort;
  const { chooseNewClusterPort } = await import('./named-clusters.js');
  return chooseNewClusterPort(host);
}

function chooseAuditPolicy(host: Pick<CommandHost, 'resolvePath'>, path = 'none'): string | undefined {
  return path === 'none' ? undefined : host.resolvePath(path);
}
