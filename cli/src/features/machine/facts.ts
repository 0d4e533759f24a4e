import { dirname } from 'node:path';
import { findOciRuntimes, findProgram, type NodeCapabilities, unmetRequirements } from '@kubelab/kubelet';
import { type ClusterOptions, type OciRuntimeName, readCluster } from '@kubelab/supervisor/cluster';
import {
  currentUser,
  findIdMappings,
  probeSystemdScope,
  startOutboundNetwork,
} from '@kubelab/supervisor/rootless';
import { DiskError, NetworkError } from '@kubelab/world';
import { isPortInUse } from '../../cluster/port.adapter.js';
import type { CommandHost } from '../../host/command-host.js';
import { diskErrorReason } from '../../host/disk-error.js';
import { findOnPath } from '../../host/find-on-path.js';
import { detectContainerSupport } from './containers.js';
import type {
  RuntimeCandidate,
  RuntimeFailure,
  UnmetRequirements,
  WorkingRuntime,
} from './runtime-search.js';
import { selfTest } from './self-test.adapter.js';
import { hasNodeAddresses, noNodeAddressesMessage, windowsUnsupportedMessage } from './system.js';

/** What `kubelab doctor` has detected about this machine. */
export type MachineFacts =
  | { readonly unsupported: string }
  | {
      readonly containers: ContainerFacts | UnmetRequirements;
      /** The user has chosen the process runtime for the existing cluster. */
      readonly usesProcessRuntime: boolean;
      /** Whether this user may listen on ports below 1024. */
      readonly canUseLowPorts: boolean;
      readonly kubectl: string | undefined;
      /** Set if the checks ran in the folder of temporary clusters instead of the data directory. */
      readonly dataDirectoryProblem?: string | undefined;
    };

export interface ContainerFacts extends WorkingRuntime, NodeCapabilities {
  /** The runtimes that start a container. `failures` has all others that are installed. */
  readonly workingRuntimes: readonly OciRuntimeName[];
  /** Set if containers have only one user id: instructions for getting more. */
  readonly singleIdAdvice: string | undefined;
  /** The requirement for CPU limits. It completes the sentence "CPU limits take effect when ...". */
  readonly cpuLimitsRequirement: string;
  /**
   * Why the cluster's isolated network has no outbound connectivity. Empty if neither slirp4netns nor pasta
   * is installed.
   */
  readonly outboundProblem: string | undefined;
  /** Whether nft or iptables is installed. One of them is needed to masquerade the pods' traffic. */
  readonly hasNatProgram: boolean;
  readonly missingForIpv6: readonly string[];
}

/** Runs the checks of `kubelab up` for the data directory. Bypasses the self-test cache. */
export async function examineMachine(host: CommandHost, dataDirectory: string): Promise<MachineFacts> {
  if (host.platform === 'win32') return { unsupported: windowsUnsupportedMessage };
  if (!(await hasNodeAddresses())) return { unsupported: noNodeAddressesMessage };
  const cluster = await readCluster(host.world, dataDirectory).catch((error: unknown) => {
    // The host conditions name the cause, such as another owner.
    if (error instanceof DiskError) return undefined;
    throw error;
  });
  const previousOptions =
    cluster?.runtime === 'namespace' && cluster.containerRuntimeEndpoint === undefined ? cluster : undefined;
  const folderIn = (parent: string): string => `${parent}/.kubelab-doctor.${host.pid}`;
  const dataFolder = folderIn(await findExistingAncestor(host, dataDirectory));
  const failure = await tryCreateFolder(host, dataFolder);
  const dataDirectoryProblem =
    failure &&
    `the data directory ${dataDirectory} is not writable (${failure}); choose another with --data DIR`;
  // `kubelab test` needs no data directory, so it also works in a read-only installation.
  const folder = failure ? folderIn(host.resolvePath(host.env.TMPDIR || '/var/tmp')) : dataFolder;
  if (dataDirectoryProblem && (await tryCreateFolder(host, folder)))
    return { unsupported: dataDirectoryProblem };
  try {
    return {
      containers: await examineContainers(host, folder, previousOptions),
      usesProcessRuntime: cluster?.runtime === 'process' && cluster.containers !== true,
      canUseLowPorts: await mayListenAt(80),
      kubectl: await findOnPath(host, 'kubectl'),
      dataDirectoryProblem,
    };
  } finally {
    await host.world.disk.remove(folder);
  }
}

/** Returns the reason if the folder cannot be created. */
async function tryCreateFolder({ world }: CommandHost, folder: string): Promise<string | undefined> {
  try {
    await world.disk.makeDirectory(folder, { private: true });
    return undefined;
  } catch (error) {
    if (error instanceof DiskError) return diskErrorReason(error);
    throw error;
  }
}

async function examineContainers(
  host: CommandHost,
  folder: string,
  previousOptions: ClusterOptions | undefined,
): Promise<ContainerFacts | UnmetRequirements> {
  const { world } = host;
  let capabilities: NodeCapabilities | undefined;
  let outboundProblem: string | undefined;
  const tryRuntime = async (candidate: RuntimeCandidate) => {
    const inspectNetwork = async (pid: number) => {
      outboundProblem = await startOutboundNetwork(pid, candidate.placement);
    };
    // The placement `machine` uses the host network. Other placements have an isolated network, whose
    // outbound access is checked too.
    const extraChecks =
      candidate.placement === 'machine' ? { terminal: true } : { terminal: true, inspectNetwork };
    const result = await selfTest(host, folder, candidate, capabilities === undefined ? extraChecks : {});
    if ('failure' in result) return result.failure;
    capabilities ??= result.abilities;
    return undefined;
  };
  const searchResult = await detectContainerSupport(
    host,
    { previousOptions, ociRuntime: undefined, ipv6: false },
    tryRuntime,
  );
  if ('missing' in searchResult) return searchResult;
  if (capabilities === undefined) throw new Error('containers were found without a proof');
  const { placement } = searchResult;
  const workingRuntimes = [searchResult.ociRuntime];
  const failures: RuntimeFailure[] = [...searchResult.failures];
  const untriedRuntimes = (await findOciRuntimes(world)).slice(failures.length + 1);
  for (const { name: ociRuntime } of untriedRuntimes) {
    const reason = await tryRuntime({ placement, ociRuntime });
    if (reason === undefined) workingRuntimes.push(ociRuntime);
    else failures.push({ ociRuntime, reason });
  }
  const natPrograms = await Promise.all(['nft', 'iptables'].map((name) => findProgram(world, name)));
  // For an existing cluster, `detectContainerSupport` tries only the cluster's current placement. The reasons
  // why the host network is unavailable must then be looked up here.
  const staysInIsolatedNetwork = host.uid === 0 && previousOptions !== undefined && placement !== 'machine';
  return {
    ...searchResult,
    missingForMachine: staysInIsolatedNetwork
      ? await unmetRequirements(world, ['machine-network', 'rights'])
      : searchResult.missingForMachine,
    ...capabilities,
    workingRuntimes,
    failures,
    singleIdAdvice: (await findIdMappings()).singleIdAdvice,
    cpuLimitsRequirement: (await probeSystemdScope(currentUser())).cpuLimitsAdvice,
    outboundProblem,
    hasNatProgram: natPrograms.some((path) => path !== undefined),
    missingForIpv6: await unmetRequirements(world, ['ipv6']),
  };
}

/**
 * Returns the folder, or the nearest one above it that exists. A new data directory would be on the same file
 * system.
 */
async function findExistingAncestor(host: CommandHost, folder: string): Promise<string> {
  return folder === dirname(folder) || (await host.world.disk.exists(folder))
    ? folder
    : findExistingAncestor(host, dirname(folder));
}

async function mayListenAt(port: number): Promise<boolean> {
  try {
    // A port in use also counts as allowed, because Linux checks the permission first.
    await isPortInUse({ host: '127.0.0.1', port });
    return true;
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    return false;
  }
}
