import { type Node, nodeKind, type Pod, podKind, type Service } from '@kubelab/api';
import { Client, connectApiserver, EventRecorder, Informer, monitorInformers } from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { NftablesWatch } from '@kubelab/component';
import { HopRecorder } from '@kubelab/telemetry/connections';
import { type MaybeLive, serveWire } from '@kubelab/wire';
import type { Address, Timer, World } from '@kubelab/world';
import { LocalAddresses } from './addresses.js';
import { ClientNames } from './client-names.js';
import { ClusterNodes } from './cluster-nodes.js';
import { DeniedPorts } from './denied-ports.js';
import { PodFaults } from './faults/pod-faults.js';
import { ExternalServices } from './nftables/external-services.js';
import { NodeServices, type NodeServicesOptions } from './nftables/node-services.js';
import { translationService } from './nftables/translations.js';
import { hostCidrs, ipv6AddressesOf, nodeHosts } from './node-hosts.js';
import { NodePods } from './node-pods.js';
import { hasPodNetworks, NodePolicies } from './policy/node-policies.js';
import { DataPlane, type DataPlaneOptions, type ServiceDataPlane } from './proxy/data-plane.js';
import { ProxySpans } from './proxy-spans.js';
import { healthChecks } from './rules/health-checks.js';
import { type DesiredListener, desiredListeners, type RulesInput } from './rules/rules.js';
import { externalIpFilter, hasHints, hasLocalTrafficPolicy, topologyOf } from './rules/topology.js';
import { ServiceFeed } from './service-feed.js';

/** Changes within this time are applied together. */
const syncDelayMs = 20;
/** The interval of full resyncs, which retry failed `ip` commands. */
const resyncIntervalMs = 10_000;
/** The retry delay for Service addresses, because the node's interface may not exist yet. */
const addressRetryMs = 1_000;

export interface KubeProxyConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  readonly nodeName: string;
  readonly nodeIp: string;
  /** The node's second InternalIP, in a cluster with both IP families. */
  readonly nodeIpv6?: string | undefined;
  readonly network: 'loopback' | 'interface';
  /** How connections to Services get to their endpoints (README.md). Default: userspace. */
  readonly proxyMode?: 'userspace' | 'nftables' | undefined;
  /** The addresses of load balancers, whose connections are traced as relayed. */
  readonly loadBalancerIps?: readonly string[];
  /**
   * Set if several kube-proxies share the addresses of Services: a local TCP address through which they
   * connect to each other, to learn immediately when one of them has exited. Without it, addresses that are
   * in use are tried every 250 ms.
   */
  readonly coordinationAddress?: Address | undefined;
  /**
   * On a simulated node, creates a data plane without real sockets. Service addresses are then not assigned
   * to an interface.
   */
  readonly createSimulatedDataPlane?: (options: DataPlaneOptions) => ServiceDataPlane;
}

export interface RunningKubeProxy extends RunningComponent {
  /** Lets code in the same process inject faults. */
  readonly faults: Pick<PodFaults, 'add'>;
}

/** Starts kube-proxy, which serves the cluster's Services on this node. */
export async function startKubeProxy(world: World, config: KubeProxyConfig): Promise<RunningKubeProxy> {
  const { telemetry, links, tls } = config;
  const { log } = telemetry;
  const context = { world, telemetry, links };
  const transport = connectApiserver(context, { addresses: config.apiservers, tls });
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  // Watch only this node's Node object, which contains its zone. The object does not exist until the kubelet
  // registers it.
  const fieldSelector = `metadata.name=${config.nodeName}`;
  const nodes = new Informer<Node>(client, nodeKind, { world, log, fieldSelector });
  const spans = new ProxySpans(telemetry.tracer);
  const feed = new ServiceFeed({ world, log, client, spans, onChange: (): void => syncLoop.scheduleSync() });
  const { services, slices } = feed;
  const watch = new NftablesWatch({ world, log });
  const policies = new NodePolicies({ world, log, client, slices, nodes, watch, localNode: config });
  const events = new EventRecorder({ world, log, client, component: 'kube-proxy', host: config.nodeName });
  const createPodInformer = () => new Informer<Pod>(client, podKind, { world, log });
  const dataPlaneHooks = {
    seesAllConnections: config.createSimulatedDataPlane !== undefined,
    onFaultsChanged: (): void => dataPlane.onFaultsChanged?.(),
  };
  const faults = new PodFaults({ ...config, ...dataPlaneHooks, world, nodes, createPodInformer, watch });
  const clientIdentifier = createClientNames(world, config, {
    nodes,
    createPodInformer,
    localPodAt: (ip) => syncLoop.pods.podAt(ip),
  });
  const dataPlane = openDataPlane(world, config, {
    clientIdentifier,
    spans,
    policies,
    faults,
    services,
    events,
  });
  const syncLoop: SyncLoop = createSyncLoop(world, config, {
    client,
    feed,
    nodes,
    policies,
    dataPlane,
    watch,
  });
  const { scheduleSync, allNodes, nftablesServices, externalServices, pods } = syncLoop;
  const rpcServices = [
    config.debug,
    faults.service(),
    ...(nftablesServices ? [translationService(world)] : []),
  ];
  const server = await serveWire(context, { address: config.listen, tls, services: rpcServices });
  feed.start();
  onTopologyChange(nodes, scheduleSync);
  nodes.start();
  void nodes.whenSynced().then(scheduleSync);
  policies.start(scheduleSync);
  const resyncTimer = world.timers.setInterval(scheduleSync, resyncIntervalMs);
  return {
    address: server.address,
    faults,
    role: () => 'serving',
    hostConditions: () => informerMonitor.conditions(),
    ready: syncLoop.hasSynced,
    proxyMode: config.proxyMode,
    stop: async () => {
      syncLoop.stop();
      resyncTimer.cancel();
      const parts = [feed, nodes, pods, policies, allNodes, events, dataPlane, clientIdentifier, watch];
      for (const part of parts) part.stop();
      await Promise.all([faults.stop(), nftablesServices?.stop(), externalServices?.stop()]);
      await server.close();
      await transport.close();
    },
  };
}

interface SyncLoopDependencies {
  readonly client: Client;
  readonly feed: ServiceFeed;
  readonly nodes: Informer<Node>;
  readonly policies: NodePolicies;
  readonly dataPlane: ServiceDataPlane;
  readonly watch: NftablesWatch;
}

/** The manager of the node's nftables table. At most one field is set. */
interface KernelRules {
  readonly nftablesServices?: NodeServices;
  readonly externalServices?: ExternalServices;
}

interface SyncLoop extends KernelRules {
  readonly allNodes: ClusterNodes;
  readonly pods: NodePods;
  readonly scheduleSync: () => void;
  /** Whether the data plane has received its first rules. */
  readonly hasSynced: () => boolean;
  /** Stops syncing. The caller stops `allNodes`, the kernel rules and `pods`. */
  readonly stop: () => void;
}

/** Creates the loop that keeps the data plane up to date with Services, nodes and hostPorts. */
function createSyncLoop(world: World, config: KubeProxyConfig, dependencies: SyncLoopDependencies): SyncLoop {
  const { client, feed, nodes, policies, dataPlane, watch } = dependencies;
  const { telemetry } = config;
  const { log } = telemetry;
  const hosts = nodeHosts(config);
  const addresses = createLocalAddresses(world, config);
  let syncTimer: Timer | undefined;
  let retryTimer: Timer | undefined;
  let isStopped = false;
  let hasSynced = false;
  /** Calculates the listeners from the objects in the API, and applies the differences. */
  const sync = async () => {
    syncTimer = undefined;
    // Wait for the informers, because incomplete data would remove listeners that are still needed.
    if (isStopped || !feed.synced || !policies.isSynced || !nodes.synced) return;
    const serviceState = { ...feed.current(), nodeName: config.nodeName };
    const node = nodes.get(config.nodeName);
    const otherNodeFields = otherNodesInput(serviceState, config, () => allNodes.list());
    // The kernel still has the previous process's rules, including those for hostPorts and external IPs.
    if (nftablesServices !== undefined && !hasSynced && (!pods.synced || allNodes.isLoading)) return;
    const serviceListeners = desiredListeners({
      ...serviceState,
      ...localNodeInput(node, config),
      ...otherNodeFields,
      nodePortHosts: hosts.tcp,
      udpNodePortHosts: hosts.udp,
    });
    const unassignedAddresses = await addresses?.sync(
      addressesToAssign(serviceListeners, serviceState, config),
      dataPlane.hostsInUse?.(),
    );
    if (isStopped) return;
    const hostPorts = pods.listeners();
    const listeners = [
      ...hostPorts,
      ...serviceListeners.filter(({ host }) => !unassignedAddresses?.has(host)),
    ];
    const applyKernelRules =
      nftablesServices &&
      (() => nftablesServices.apply({ ...serviceState, ...otherNodeFields }, { node, hostPorts }));
    dataPlane.apply(
      nftablesServices?.userspaceListeners(listeners) ?? listeners,
      healthChecks(serviceState),
      applyKernelRules,
    );
    void externalServices?.apply(serviceState, node);
    hasSynced = true;
    // The retry has its own timer, so that it does not delay other changes.
    retryTimer?.cancel();
    if (unassignedAddresses?.size) retryTimer = world.timers.setTimeout(scheduleSync, addressRetryMs);
  };
  const scheduleSync = () => {
    syncTimer ??= world.timers.setTimeout(() => void sync(), syncDelayMs);
  };
  const watchOptions = { world, log, client, nodeName: config.nodeName, onChange: scheduleSync };
  const allNodes = new ClusterNodes(watchOptions);
  const kernelRules = createKernelRules(config, {
    world,
    telemetry,
    watch,
    listNodes: () => allNodes.list(),
    hasPolicies: () => policies.hasPolicies,
  });
  const { nftablesServices, externalServices } = kernelRules;
  const pods: NodePods = new NodePods({ ...watchOptions, hosts: hosts.udp });
  const stop = () => {
    isStopped = true;
    syncTimer?.cancel();
    retryTimer?.cancel();
  };
  return { ...kernelRules, allNodes, pods, scheduleSync, hasSynced: () => hasSynced, stop };
}

function createClientNames(
  world: World,
  { loadBalancerIps = [], network, nodeName, createSimulatedDataPlane }: KubeProxyConfig,
  dependencies: {
    nodes: Informer<Node>;
    createPodInformer: () => Informer<Pod>;
    localPodAt: NodePods['podAt'];
  },
): ClientNames {
  return new ClientNames({
    world,
    loadBalancerIps,
    localPodAt: dependencies.localPodAt,
    createPodInformer: network === 'loopback' ? dependencies.createPodInformer : undefined,
    podsAreProcesses: () =>
      createSimulatedDataPlane === undefined && !hasPodNetworks(dependencies.nodes.get(nodeName)),
  });
}

interface DataPlaneDependencies {
  readonly clientIdentifier: ClientNames;
  readonly spans: ProxySpans;
  readonly policies: NodePolicies;
  readonly faults: PodFaults;
  readonly services: Informer<Service>;
  readonly events: EventRecorder;
}

function openDataPlane(
  world: World,
  config: KubeProxyConfig,
  dependencies: DataPlaneDependencies,
): ServiceDataPlane {
  const { telemetry, coordinationAddress } = config;
  const deniedPorts = new DeniedPorts({
    log: telemetry.log,
    findService: (key) => dependencies.services.get(key),
    recordEvent: (service, event) => {
      if (dataPlane.reportsSharedProblems) dependencies.events.record(service, event);
    },
  });
  const createDataPlane = config.createSimulatedDataPlane ?? ((options) => new DataPlane(options));
  const dataPlane: ServiceDataPlane = createDataPlane({
    world,
    telemetry,
    coordinationAddress,
    hops: new HopRecorder({
      timers: world.timers,
      telemetry,
      role: 'kube-proxy',
      identifyClient: dependencies.clientIdentifier.identify,
      isAlwaysWatched: config.createSimulatedDataPlane !== undefined,
    }),
    spans: dependencies.spans,
    permits: dependencies.policies.permits,
    openLink: dependencies.faults.openLink,
    healthHosts: nodeHosts(config).health,
    onDenied: (service) => deniedPorts.report(service),
  });
  return dataPlane;
}

/** Calls `onChange` when the node's zone or pod CIDRs differ from before, but not for each heartbeat. */
function onTopologyChange(nodes: Informer<Node>, onChange: () => void): void {
  const topologyKey = (node: Node | undefined) =>
    JSON.stringify(
      node === undefined ? [] : [topologyOf(node).zone, node.spec?.podCIDR, node.spec?.podCIDRs],
    );
  nodes.addHandlers({
    changed: (node, oldNode) => void (topologyKey(node) !== topologyKey(oldNode) && onChange()),
  });
}

function createKernelRules(
  { proxyMode, nodeName, nodeIp, nodeIpv6, network, createSimulatedDataPlane }: KubeProxyConfig,
  dependencies: Pick<NodeServicesOptions, 'world' | 'telemetry' | 'listNodes' | 'watch' | 'hasPolicies'>,
): KernelRules {
  if (createSimulatedDataPlane !== undefined) return {};
  const options = { ...dependencies, nodeName, nodeIp, nodeIpv6, network };
  if (proxyMode === 'nftables') return { nftablesServices: new NodeServices(options) };
  // The kernel translates nothing for pods with loopback addresses.
  return nodeIp.startsWith('127.') ? {} : { externalServices: new ExternalServices(options) };
}

/** Returns undefined if the node sets no addresses on an interface. */
function createLocalAddresses(world: World, config: KubeProxyConfig): LocalAddresses | undefined {
  const {
    network,
    nodeIpv6,
    telemetry: { log },
  } = config;
  if (config.createSimulatedDataPlane !== undefined) return undefined;
  if (network === 'interface') return new LocalAddresses({ world, log, device: { name: 'lo' } });
  return nodeIpv6 === undefined
    ? undefined
    : new LocalAddresses({ world, log, device: { address: nodeIpv6 } });
}

/** Returns the addresses of Services that this node has to set on an interface. */
function addressesToAssign(
  serviceListeners: readonly DesiredListener[],
  { services }: Pick<RulesInput, 'services'>,
  config: KubeProxyConfig,
): ReadonlySet<string> {
  if (config.network === 'loopback') return new Set(ipv6AddressesOf(services));
  const { tcp, udp } = nodeHosts(config);
  return new Set(serviceListeners.map(({ host }) => host).filter((host) => ![...tcp, ...udp].includes(host)));
}

function localNodeInput(node: Node | undefined, config: KubeProxyConfig) {
  const topology = node === undefined ? undefined : topologyOf(node);
  const { internalIps } = nodeHosts(config);
  const isShared = config.network === 'loopback';
  return {
    zone: topology?.zone,
    unsharedHosts: isShared ? internalIps : undefined,
    localSources: [...(topology?.sources ?? []), ...(isShared ? [] : hostCidrs(internalIps))],
  };
}

/**
 * Returns the `RulesInput` fields that depend on other nodes. Nodes are listed only if a Service needs those
 * fields.
 */
function otherNodesInput(
  { services, slices }: Pick<RulesInput, 'services' | 'slices'>,
  { network, nodeName }: KubeProxyConfig,
  listNodes: () => readonly Node[] | undefined,
): Partial<RulesInput> {
  if (network === 'interface') {
    if (!services.some(({ spec }) => (spec?.externalIPs ?? []).length > 0)) return {};
    const nodes = listNodes();
    return { servesExternalIp: nodes === undefined ? () => false : externalIpFilter(nodes, nodeName) };
  }
  const isNeeded = slices.some(hasHints) || services.some(hasLocalTrafficPolicy);
  return isNeeded ? { clientNodes: listNodes()?.map(topologyOf) } : {};
}
