import type { Pod } from '@kubelab/api';
import { Client, connectApiserver, EventRecorder, monitorInformers } from '@kubelab/client';
import {
  type ComponentConfig,
  nodeFaultService,
  type RunningComponent,
  withDataDirectory,
  withoutClockFaults,
  withoutDiskFaults,
} from '@kubelab/component';
import { nodeRequestService } from '@kubelab/component/send-service-request';
import { ImageStore, manageImages } from '@kubelab/registry';
import type { Logger } from '@kubelab/telemetry';
import type { ExtraMount, OciRuntimeName, RuntimeName } from '@kubelab/topology';
import {
  type MaybeLive,
  serveWire,
  type WireContext,
  type WireServer,
  type WireService,
} from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { volumeBackupService } from './backup/service.js';
import { finishPowerOff, stopAllPods } from './cleanup.js';
import { convertDataDirectory } from './convert-data.js';
import { LazyVolumes } from './csi/lazy-volumes.js';
import { startVolumeDeleter } from './deleted-volumes.js';
import type { NodeFaults } from './faults/node-faults.js';
import { openNodeFaults } from './faults/open.js';
import { createImageService } from './image-service.js';
import { createKubeletService } from './kubelet-service.js';
import { watchOnce } from './log/watch.adapter.js';
import { type Machine, readMachine } from './machine/machine.adapter.js';
import { parseThresholds, type Threshold } from './node/eviction.js';
import { capacityOf, Heartbeat } from './node/heartbeat.js';
import { Housekeeping } from './node/housekeeping.js';
import type { ImageGcThresholds } from './node/image-gc.js';
import { MasqueradeReconciler } from './node/masquerade.js';
import type { NodeOverrides } from './node/node-flags.js';
import { NodeRoutes, type NodeRoutesOptions } from './node/routes.js';
import { createNodeShutdown, type ShutdownPeriods } from './node/shutdown.js';
import { openNodeMounts } from './node-mounts.js';
import { Backoff } from './pod/containers/backoff.js';
import { buildPodDns, type ClusterDns } from './pod/sources/dns.js';
import { PodCertificates } from './pod/sources/pod-certificates.js';
import { PodSyncLoop } from './pod/sync-loop.js';
import type { NodeMounts } from './pod/volumes/node-files.adapter.js';
import type { ContainerRuntime } from './runtime/cri.js';
import type { NodeIpv6Config } from './runtime/dual-stack.js';
import type { RegistrySettings } from './runtime/namespace/image/images.js';
import type { PodNetwork } from './runtime/namespace/network/pod-network.js';
import { type OpenedRuntime, openRuntime } from './runtime/open.js';
import type { NetworkMode } from './runtime/process/network.js';
import type { DnsServers } from './runtime/process/pod-dns.js';
import { readResolvConf } from './runtime/resolv-conf.js';
import { KubeletMetrics } from './stats/kubelet-metrics.js';
import { createNodeStats, type NodeStats } from './stats/node-stats.js';
import { LogCatalogue } from './streaming/log-catalogue.js';
import { createLogShipmentService } from './streaming/log-shipment.js';
import type { LogDependencies } from './streaming/logs.js';

/**
 * The default of `--eviction-hard`. The memory threshold is Kubernetes' default. The disk threshold is an
 * amount instead of a percentage, because only the free space is measured.
 */
export const evictionHardDefault = 'memory.available<100Mi,nodefs.available<512Mi';

export interface KubeletConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  readonly nodeName: string;
  /** Configured properties of the Node object, such as its capacity. */
  readonly nodeOverrides?: NodeOverrides;
  readonly nodeIp: string;
  readonly podCidr: string;
  /** The node's IPv6 addresses, in a cluster with both IP families. Needs the namespace runtime. */
  readonly ipv6?: NodeIpv6Config | undefined;
  readonly network: NetworkMode;
  /** Default: `restricted`. */
  readonly runtime?: RuntimeName;
  /** Tells the user how to run the pods that the runtime `restricted` refuses. */
  readonly restrictionRemedies?: string;
  /**
   * The program that runs the containers of the namespace runtime. Defaults to the first available of crun,
   * runc and the built-in runtime.
   */
  readonly ociRuntime?: OciRuntimeName | undefined;
  /**
   * The CIDR of Services. Needed by the namespace runtime with network loopback, whose pods do not share
   * this machine's loopback interface.
   */
  readonly serviceCidr?: string;
  /** The pod CIDR of the whole cluster. Traffic to other destinations is masqueraded. */
  readonly clusterCidr?: string | undefined;
  /** The Unix socket of containerd, CRI-O or another runtime, which then replaces `runtime`. */
  readonly runtimeSocket?: string | undefined;
  /** An absolute path. */
  readonly dataDirectory: string;
  /** The folder of the local provisioner's volumes. An absolute path. Default: each volume's own path. */
  readonly localVolumeDirectory?: string | undefined;
  /**
   * The folder of the cloud provider's disks. An absolute path. If omitted, the node cannot mount cloud
   * disks.
   */
  readonly diskDirectory?: string | undefined;
  /** The folders of this machine that a hostPath can reach. */
  readonly extraMounts?: readonly ExtraMount[];
  /** An absolute path. */
  readonly imageDirectory: string;
  /** Only for the namespace runtime: the folder of images from registries. An absolute path. */
  readonly imageStore?: string | undefined;
  /** If undefined, image pulls are disabled. */
  readonly registries?: RegistrySettings | undefined;
  /** The parent of the pods' cgroups, relative to the cgroup mount point. Default: the root. */
  readonly cgroupRoot?: string | undefined;
  readonly imageGc?: ImageGcThresholds;
  readonly containerRestartBackoffMs: number;
  /** The thresholds of `--eviction-hard`, below which pods are evicted. */
  readonly evictionHard?: readonly Threshold[];
  /** The folder of static pods. An absolute path. */
  readonly podManifestPath?: string | undefined;
  readonly shutdown?: ShutdownPeriods;
  /** If undefined, pods use the machine's resolver configuration. */
  readonly clusterDns?: (ClusterDns & Pick<DnsServers, 'endpoints'>) | undefined;
  /** The base for the pods' resolv.conf files. Default: /etc/resolv.conf. */
  readonly resolvConf?: string;
}

const noClusterDns = { servers: [], endpoints: [], domain: 'cluster.local' };
const noGracefulShutdown: ShutdownPeriods = {
  shutdownGracePeriodMs: 0,
  shutdownGracePeriodCriticalPodsMs: 0,
};
/** Time for the rest of stop(), after the shutdown's grace period. */
const stopMarginMs = 5_000;

/**
 * Runs the pods of one node. stop() leaves them running for the next kubelet, unless a grace
 * period for node shutdown is set.
 */
export function startKubelet(world: World, config: KubeletConfig): Promise<RunningComponent> {
  const { name, dataDirectory: directory, telemetry } = config;
  return withDataDirectory(world, { name, directory, log: telemetry.log }, () => startNode(world, config));
}

async function startNode(world: World, config: KubeletConfig): Promise<RunningComponent> {
  const { telemetry, links, tls, nodeName, nodeIp, podCidr, ipv6, nodeOverrides } = config;
  const { log } = telemetry;
  const context = { world, telemetry, links };
  const machine = readMachine();
  const nodeMounts = await openNodeMounts(world, {
    ...config,
    isInContainer: config.network === 'interface',
  });
  const { runtime, podNetwork, faults, ...runtimeInfo } = await openNodeRuntime(world, config, machine);
  const transport = connectApiserver(context, { addresses: config.apiservers, tls });
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  const events = new EventRecorder({ world, log, client, component: 'kubelet', host: nodeName });
  const commonOptions = { world, log, client, nodeName, nodeIp, nodeIpv6: ipv6?.nodeIp };
  const podLayer: PodLayer = createPodLayer(config, commonOptions, {
    machine,
    runtime,
    runtimeHandlers: runtimeInfo.handlers,
    nodeMounts,
    faults,
    events,
    isShuttingDown: (): boolean => shutdown.hasStarted,
  });
  const { allocatable, metrics, logShipping, csi, podSyncLoop, stats } = podLayer;
  const { dataDirectory, evictionHard: thresholds = parseThresholds(evictionHardDefault) } = config;
  const { server, nodeIpServer } = await serveKubelet(context, config, { podLayer, faults, machine });
  const podCidrs = ipv6 === undefined ? [podCidr] : [podCidr, ipv6.podCidr];
  const nodeOptions = {
    ...commonOptions,
    podCidrs,
    kubeletPort: server.address.port,
    machine,
    dataDirectory,
    thresholds,
    runtimeInfo,
  };
  const heartbeat = new Heartbeat({ ...nodeOptions, events, capacity: allocatable, nodeOverrides });
  const networkReconcilers = createNetworkReconcilers(commonOptions, config, podNetwork);
  const shutdownPeriods = config.shutdown ?? noGracefulShutdown;
  const shutdown = createNodeShutdown({ world, log, runtime, pods: podSyncLoop, heartbeat, shutdownPeriods });
  const housekeeping = new Housekeeping({
    ...nodeOptions,
    runtime,
    podSyncLoop,
    stats,
    metrics,
    imageGc: config.imageGc,
  });
  await csi.start();
  housekeeping.start();
  podSyncLoop.start();
  const volumeDeleter = startVolumeDeleter(commonOptions, heartbeat.nodeInformer, {
    diskDirectory: config.diskDirectory,
    isMounted: (name) => faults.powerLoss.isMounted(name),
    hasSeparateFileSystem: config.network === 'interface',
  });
  heartbeat.nodeInformer.addHandlers({ changed: (node) => csi.observeNode(node) });
  heartbeat.start();
  for (const reconciler of networkReconcilers) reconciler.start();
  stats.start();
  return {
    address: server.address,
    role: () => 'serving',
    ready: () => podSyncLoop.synced && heartbeat.isRegistered,
    hostConditions: () => informerMonitor.conditions(),
    stopGraceMs: shutdownPeriods.shutdownGracePeriodMs + stopMarginMs,
    stop: async () => {
      metrics.shutdownStartTime.set({}, world.clock.nowMs() / 1000);
      await shutdown.run();
      transport.stopReconnecting?.();
      heartbeat.stop();
      volumeDeleter.stop();
      for (const reconciler of networkReconcilers) await reconciler.stop();
      stats.stop();
      housekeeping.stop();
      await podSyncLoop.stop();
      await csi.stop();
      events.stop();
      await nodeIpServer?.close();
      await server.close();
      await Promise.all([transport.close(), logShipping.close()]);
    },
    ...createMachineControl(withoutDiskFaults(world), config, faults),
  };
}

interface PodLayerDependencies {
  readonly machine: Machine;
  readonly runtime: OpenedRuntime['runtime'];
  readonly runtimeHandlers: OpenedRuntime['handlers'];
  readonly nodeMounts: NodeMounts;
  readonly faults: NodeFaults;
  readonly events: EventRecorder;
  readonly isShuttingDown: () => boolean;
}

interface CommonOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly nodeIpv6: string | undefined;
}

type PodLayer = ReturnType<typeof createPodLayer>;

/** Creates the pod sync loop, with the volumes, logs and statistics of its pods. */
function createPodLayer(
  config: KubeletConfig,
  commonOptions: CommonOptions,
  dependencies: PodLayerDependencies,
) {
  const { world, client } = commonOptions;
  const { machine, runtime, runtimeHandlers, faults, events, isShuttingDown } = dependencies;
  const backoff = new Backoff(config.containerRestartBackoffMs);
  const allocatable = { ...capacityOf(machine, config.dataDirectory), ...config.nodeOverrides?.capacity };
  const metrics = new KubeletMetrics();
  const logShipping = createLogShipping(world, config, faults.runtime, (key) => podSyncLoop.pod(key));
  const csi = new LazyVolumes({
    ...config,
    ...commonOptions,
    events,
    enqueuePod: (key) => podSyncLoop.enqueue(key),
  });
  const podSyncLoop: PodSyncLoop = new PodSyncLoop({
    ...commonOptions,
    tracer: config.telemetry.tracer,
    runtime: logShipping.runtime,
    probeClient: faults.probeClient,
    events,
    backoff,
    allocatable,
    manifestDirectory: config.podManifestPath,
    runtimeHandlers,
    localVolumeDirectory: config.localVolumeDirectory,
    nodeMounts: dependencies.nodeMounts,
    csi,
    powerLoss: faults.powerLoss,
    certificates: new PodCertificates({ world, client, events }),
    isShuttingDown,
    metrics,
    onContainersStarted: (ids) => stats.onContainersStarted(ids),
    dnsOf: (pod) => resolvePodDns(world, config, pod),
  });
  const stats: NodeStats = createNodeStats(
    { world, runtime, machine, allocatable, pods: () => podSyncLoop.pods() },
    config,
  );
  return { allocatable, metrics, logShipping, csi, podSyncLoop, stats, nodeMounts: dependencies.nodeMounts };
}

/** Serves all RPC services at the listen address, and the service for apiservers also at the node's IP. */
async function serveKubelet(
  context: WireContext,
  config: KubeletConfig,
  { podLayer, faults, machine }: { podLayer: PodLayer; faults: NodeFaults; machine: Machine },
) {
  const { world } = context;
  const { metrics, logShipping, podSyncLoop, stats } = podLayer;
  const waitingReasonOf: LogDependencies['waitingReasonOf'] = (uid, container) =>
    podSyncLoop.manager.waitingReasonOf(uid, container);
  const service = createKubeletService({
    world,
    runtime: faults.runtime,
    waitingReasonOf,
    stats,
    metrics,
    pods: podSyncLoop,
  });
  const services = [
    service,
    config.debug,
    ...logShipping.services,
    ...createImageServices(world, config, machine),
  ];
  services.push(nodeFaultService(faults), podSyncLoop.createInspectionService());
  services.push(nodeRequestService(config.imageDirectory));
  services.push(volumeBackupService(world, { ...config, keptVolumes: podLayer.nodeMounts.keptVolumes }));
  const server = await serveWire(context, { address: config.listen, tls: config.tls, services });
  const nodeIpServer = await serveAtNodeIp(context, config, server.address.port, service);
  return { server, nodeIpServer };
}

/**
 * Returns the hooks that simulate a failure or pause of the whole machine, by killing or freezing all pods.
 */
function createMachineControl(
  world: World,
  config: KubeletConfig,
  { freezer }: NodeFaults,
): Pick<RunningComponent, 'killPods' | 'setPodsPaused'> {
  const { dataDirectory, network, telemetry } = config;
  return {
    killPods: async () => {
      const problem = await stopAllPods(world, { dataDirectory, network, keepsPartitions: true });
      if (problem !== undefined) telemetry.log.warn({ dataDirectory }, problem);
    },
    setPodsPaused: (isPaused) => (isPaused ? freezer.pauseNode() : freezer.resumeNode()),
  };
}

async function openNodeRuntime(
  world: World,
  config: KubeletConfig,
  machine: Machine,
): Promise<OpenedRuntime & { readonly faults: NodeFaults }> {
  await convertDataDirectory(world, config.dataDirectory);
  const problem = await finishPowerOff(world, config);
  if (problem !== undefined) config.telemetry.log.warn({}, problem);
  const { runtime = 'restricted', serviceCidr = '', clusterDns = noClusterDns } = config;
  const openedRuntime = await openRuntime({
    ...config,
    world,
    log: config.telemetry.log,
    machine,
    runtime,
    serviceCidr,
    dns: { serviceIps: clusterDns.servers, endpoints: clusterDns.endpoints },
    separateNode: config.network === 'interface' ? config.nodeName : undefined,
  });
  return { ...openedRuntime, faults: await openNodeFaults(world, config, openedRuntime.runtime) };
}

async function resolvePodDns(world: World, config: KubeletConfig, pod: Pod) {
  const { resolvConf = '/etc/resolv.conf', clusterDns = noClusterDns } = config;
  const isolatedPods = config.runtime === 'namespace' || config.runtimeSocket !== undefined;
  return buildPodDns(pod, { isolatedPods, ...clusterDns }, await readResolvConf(world, resolvConf));
}

/**
 * Apiservers connect to a kubelet at its node's InternalIP, which may differ from the kubelet's listen
 * address.
 */
async function serveAtNodeIp(
  context: WireContext,
  { listen, nodeIp, tls }: KubeletConfig,
  port: number,
  service: WireService,
): Promise<WireServer | undefined> {
  if (listen.host === nodeIp || listen.host === '0.0.0.0') return undefined;
  return serveWire(context, { address: { host: nodeIp, port }, tls, services: [service] });
}

/**
 * With network `interface`, a node needs routes to the pods of other nodes. With `loopback`, all pod
 * addresses belong to this machine, unless it has a cluster CIDR for nodes that join from other machines.
 */
function createNetworkReconcilers(
  commonOptions: NodeRoutesOptions,
  { network: mode, clusterCidr }: Pick<KubeletConfig, 'network' | 'clusterCidr'>,
  network: PodNetwork | undefined,
): (NodeRoutes | MasqueradeReconciler)[] {
  const { world, log } = commonOptions;
  return [
    ...(mode === 'interface' ? [new NodeRoutes(commonOptions)] : []),
    ...(mode === 'loopback' && clusterCidr !== undefined
      ? [new NodeRoutes({ ...commonOptions, sharedRange: clusterCidr })]
      : []),
    ...(network === undefined ? [] : [new MasqueradeReconciler({ world, log, network })]),
  ];
}

/**
 * Keeps and serves containers' logs for history-0. Without history-0, as in `startCluster()`, logs are
 * deleted with their containers.
 */
function createLogShipping(
  world: World,
  { telemetry, nodeName, dataDirectory }: KubeletConfig,
  runtime: ContainerRuntime,
  podOf: (key: string) => Pod | undefined,
): { readonly runtime: ContainerRuntime; readonly services: WireService[]; close(): Promise<void> } {
  const { log, journal } = telemetry;
  if (!journal.isEnabled) return { runtime, services: [], close: async () => {} };
  const catalogue = new LogCatalogue({ world, log, runtime, nodeName, dataDirectory, podOf });
  const services = [createLogShipmentService({ world, log, catalogue, watchOnce })];
  return { runtime: catalogue.runtime, services, close: () => catalogue.close() };
}

/** Returns the service behind `kubelab image`, if the node uses a shared image store. */
function createImageServices(world: World, config: KubeletConfig, { architecture }: Machine): WireService[] {
  const { runtime, imageStore, registries } = config;
  if (runtime !== 'namespace' || imageStore === undefined || registries === undefined) return [];
  // Other nodes share the store, so its times must not follow this node's skewed clock.
  const storeWorld = withoutClockFaults(world);
  const store = new ImageStore(storeWorld, imageStore);
  return [createImageService(manageImages({ ...registries, world: storeWorld, store, architecture }))];
}
