import type { Logger } from '@kubelab/telemetry';
import type { OciRuntimeName } from '@kubelab/topology';
import type { World } from '@kubelab/world';
import type { NodeIpv6Config } from '../dual-stack.js';
import { writeRecord } from '../process/files.js';
import { Cgroups } from './cgroups/cgroup.adapter.js';
import type { NodeContext } from './container.js';
import { isFilePresent, readBoundingCapabilities } from './host/host.adapter.js';
import { Launcher } from './host/launcher.js';
import { chooseOciRuntime } from './host/oci-runtimes.js';
import { tryOverlay } from './host/overlay.js';
import { isPivotRootForbidden } from './host/preflight.js';
import { copyTools } from './host/tools.js';
import { NamespaceImages, type RegistrySettings } from './image/images.js';
import { type PodNetwork, setUpPodNetwork } from './network/pod-network.js';
import { nodeFileName, nodeResourceNames } from './records.js';

export interface NamespaceRuntimeOptions {
  readonly world: World;
  readonly log: Logger;
  /** Absolute, like imageDirectory. */
  readonly dataDirectory: string;
  readonly imageDirectory: string;
  readonly podCidr: string;
  readonly nodeIp: string;
  readonly ipv6?: NodeIpv6Config | undefined;
  /**
   * The CIDR of Services if kube-proxies listen on this machine's own addresses
   * (network loopback), or '' otherwise.
   */
  readonly serviceCidr: string;
  /** The pod CIDR of the whole cluster. Traffic to other destinations is masqueraded. */
  readonly clusterCidr?: string | undefined;
  readonly nodePath: string;
  readonly architecture: string;
  /** The folder of images from registries and files. Absolute; nodes of one machine may share it. */
  readonly imageStore: string;
  /** If undefined, image pulls are disabled. */
  readonly registries: RegistrySettings | undefined;
  /**
   * This node's name, set only if the other nodes that share the image store cannot see its data directory.
   */
  readonly separateNode?: string | undefined;
  readonly cgroupRoot?: string | undefined;
  /** The program that runs containers. Default: the first of findOciRuntimes(). */
  readonly ociRuntime?: OciRuntimeName | undefined;
}

export interface NodeResources {
  readonly network: PodNetwork;
  readonly cgroups: Cgroups | string;
  readonly nodeContext: NodeContext;
  /** Writes the node's record and tools again if they were deleted. */
  readonly restoreFiles: () => Promise<void>;
}

/** Sets up what all pods of the node share: the network, cgroups, tools and images. */
export async function setUpNode(options: NamespaceRuntimeOptions): Promise<NodeResources> {
  const { world, dataDirectory, podCidr, serviceCidr, clusterCidr, ipv6, cgroupRoot } = options;
  const resourceNames = nodeResourceNames(dataDirectory);
  const network = {
    name: resourceNames.bridge,
    podCidr,
    serviceCidr,
    clusterCidr,
    ipv6Cidr: ipv6?.podCidr,
  };
  const nodeFile = `${dataDirectory}/${nodeFileName}`;
  const installFiles = async (): Promise<Launcher> => {
    await world.disk.makeDirectory(`${dataDirectory}/pods`, { private: true });
    await writeRecord(world, nodeFile, { bridge: network, cgroup: resourceNames.cgroup, cgroupRoot });
    return Launcher.install(world, { ...options, directory: `${dataDirectory}/tools` });
  };
  const launcher = await installFiles();
  const sleep = (ms: number) => world.timers.sleep(ms);
  const ociRuntime = await chooseOciRuntime(world, options.ociRuntime);
  const [overlayOptions, cgroups, toolsDirectory, capabilities, withoutPivotRoot] = await Promise.all([
    tryOverlay(world, launcher, `${dataDirectory}/overlay-probe`),
    Cgroups.open({ name: resourceNames.cgroup, parent: cgroupRoot, sleep }),
    copyTools(world, `${dataDirectory}/tools`),
    readBoundingCapabilities(),
    isPivotRootForbidden(world),
    setUpPodNetwork(world, network),
  ]);
  const nodeContext = {
    world,
    launcher,
    ociRuntime,
    overlayOptions,
    capabilities,
    withoutPivotRoot,
    images: new NamespaceImages({ ...options, toolsDirectory }),
    cgroups: typeof cgroups === 'string' ? undefined : cgroups,
    profilesDirectory: `${dataDirectory}/seccomp`,
  };
  let pendingRestore: Promise<unknown> | undefined;
  const restoreFiles = async (): Promise<void> => {
    const paths = [nodeFile, launcher.path, toolsDirectory];
    if (!paths.every(isFilePresent))
      pendingRestore ??= installFiles()
        .then(() => copyTools(world, `${dataDirectory}/tools`))
        .finally(() => {
          pendingRestore = undefined;
        });
    await pendingRestore;
  };
  return { network, cgroups, nodeContext, restoreFiles };
}
