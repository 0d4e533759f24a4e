import {
  type ApiHandler,
  type ApiserverConfig,
  createInProcessTransport,
  defaultTokenConfig,
  type RunningApiserver,
  serveApiserver,
} from '@kubelab/apiserver';
import { Client } from '@kubelab/client';
import { type DebugOptions, debugService, type RunningComponent } from '@kubelab/component';
import { controllers, nodeMonitorGraceMsDefault, startControllerManager } from '@kubelab/controller-manager';
import { openSoloStore } from '@kubelab/etcd-raft/solo';
import type { RunningHollowKubelet } from '@kubelab/kubelet/hollow';
import { groups } from '@kubelab/pki';
import { generateSigningKeyPem, parseServiceAccountKeys, type ServiceAccountKeys } from '@kubelab/pki/tokens';
import { startScheduler } from '@kubelab/scheduler';
import type { Store } from '@kubelab/store';
import { createTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { type ApplyContext, applyAll, hasDefaultServiceAccount } from './apply.js';
import type { Cluster } from './contract.js';
import { adminUser, Credentials } from './credentials.js';
import { ClusterOptionError, ClusterTimeoutError } from './errors.js';
import type { FaultObjects } from './fault-objects.js';
import { FaultInjector, type FaultTargets } from './faults.js';
import { type Internals, registerInternals } from './internals.js';
import { readCrds, readManifests, type SourcedObject } from './manifest-files.js';
import type { ComponentConfigFactory } from './nodes.js';
import { type CheckedOptions, checkOptions, checkUser, type StartOptions } from './options.js';
import { type ClaimSubnet, reserveSubnet, type Subnet } from './subnets.js';

const host = '127.0.0.1';
const readyPollMs = 2;
const defaultTolerationSeconds = 5;

/** Changes the apiserver beyond the public options, so that it can stand in for kube-apiserver. */
export interface ApiserverOverrides {
  readonly tokenKeys?: ServiceAccountKeys;
  /** The serving certificate, if `configure` replaces it with one from another CA. */
  readonly servingCertPem?: string;
  configure(defaults: ApiserverConfig): ApiserverConfig;
  /** Opens a store to use instead of the default store. The cluster closes it on stop. */
  openStore?(world: World, config: ApiserverConfig): Promise<Store>;
}

/**
 * The environment of a cluster: its own World (clock, timers, disk and network) and the resources of this
 * process that it may use.
 */
export interface ClusterEnvironment {
  readonly world: World;
  /** An absolute path of an existing, empty directory. stop() deletes it. */
  readonly directory: string;
  readonly imageDirectory: string;
  /** The folder of the built dashboard. */
  readonly siteDirectory: string;
  readonly processInfo: DebugOptions['processInfo'];
  readonly writeLog: (line: string) => void;
  readonly claimSubnet: ClaimSubnet;
  readonly apiserverOverrides?: ApiserverOverrides | undefined;
  /** Called last, when the cluster no longer uses the World. */
  readonly onReleased: () => void;
}

export function checkStartOptions(options: StartOptions): CheckedOptions {
  return checkOptions(
    options,
    controllers.map(({ name }) => name),
  );
}

/**
 * Starts the in-process cluster behind startCluster(): kubelab's apiserver, controller-manager and scheduler.
 * They communicate over an in-memory network; only HTTPS uses a socket. If one part fails to start, the
 * others are stopped.
 */
export async function runCluster(environment: ClusterEnvironment, options: CheckedOptions): Promise<Cluster> {
  const { world, directory } = environment;
  const runningComponents: RunningComponent[] = [];
  const subnet = await reserveSubnet(world, environment.claimSubnet);
  let stopPromise: Promise<void> | undefined;
  let controls: Controls | undefined;
  const requireRunning = () => {
    if (controls === undefined) throw new Error('the cluster has stopped');
    return controls;
  };
  const stopAll = async () => {
    const readyToStop = controls?.prepareToStop();
    controls = undefined;
    await readyToStop;
    // Stops in reverse order, because nodes and controllers send their last requests to the apiserver. The
    // list is emptied, so that a stopped Cluster object does not keep its components in memory.
    const [apiserver, ...otherComponents] = runningComponents.splice(0);
    await Promise.all(otherComponents.reverse().map((component) => component.stop()));
    await apiserver?.stop();
    subnet.release();
    await world.disk.remove(directory);
    environment.onReleased();
  };
  const stop = () => {
    stopPromise ??= stopAll();
    return stopPromise;
  };
  try {
    const warn = (text: string) => environment.writeLog(`kubelab: warning: ${text}\n`);
    const objects = [
      ...(await readCrds(world.disk, options.crds, warn)),
      ...(await readManifests(world.disk, options.manifests, warn)),
    ];
    const credentials = await Credentials.create(world);
    const tokenKeys =
      environment.apiserverOverrides?.tokenKeys ?? parseServiceAccountKeys(generateSigningKeyPem(), '');
    const startup: StartupState = {
      ...environment,
      options,
      credentials,
      tokenKeys,
      subnet,
      runningComponents,
      hostByComponent: new Map(),
      proxies: [],
    };
    const { server, ...internals } = await startControlPlane(startup);
    const kubeconfigFor: Cluster['kubeconfigFor'] = async (identity) =>
      credentials.kubeconfig({ cluster: options.name, server, directory, ...checkUser(identity) });
    const kubeconfig = await kubeconfigFor(adminUser);
    await untilReady(startup);
    const applyContext = createApplyContext(startup, internals.handler);
    controls = createControls(startup, applyContext, server, internals);
    if (options.podRules !== undefined) await controls.setPodRules(options.podRules);
    await prepareCluster(startup, applyContext, controls, objects);
    return registerInternals(internals, {
      name: options.name,
      url: server,
      kubeconfig,
      caPem: credentials.caPem,
      kubeconfigFor,
      stop,
      setPodRules: async (rules) => requireRunning().setPodRules(rules),
      dashboardLink: async () => requireRunning().dashboardLink(),
      inject: async (fault) => requireRunning().faults.inject(fault),
      heal: async () => controls?.heal(),
      [Symbol.asyncDispose]: stop,
    });
  } catch (error) {
    await stop();
    throw error;
  }
}

interface StartupState extends ClusterEnvironment {
  readonly options: CheckedOptions;
  readonly credentials: Credentials;
  /** The keys that sign the tokens of service accounts. */
  readonly tokenKeys: ServiceAccountKeys;
  readonly subnet: Subnet;
  /** The running components. The apiserver is first. */
  readonly runningComponents: RunningComponent[];
  /** The host on which each component listens, by its name. */
  readonly hostByComponent: Map<string, string>;
  readonly proxies: FaultTargets['proxies'][number][];
  hollowKubelet?: RunningHollowKubelet;
  faultObjects?: FaultObjects;
}

async function startControlPlane(startup: StartupState): Promise<Internals & { readonly server: string }> {
  const { world, credentials, options, runningComponents } = startup;
  const componentConfigOf = componentConfigFactory(startup);
  const { apiserver, store } = await startApi(startup, componentConfigOf);
  runningComponents.push(apiserver);
  const { port } = apiserver.secureAddress;
  // Waits for the apiserver. A component that started earlier would be refused and lose time in backoff.
  await untilReady(startup);
  const sharedConfig = { apiservers: [apiserver.address] };
  if (options.controllers.length > 0)
    runningComponents.push(
      await startControllerManager(world, {
        ...componentConfigOf(
          'controller-manager',
          'controller-manager-0',
          credentials.inProcessIdentity('system:kube-controller-manager'),
        ),
        ...sharedConfig,
        controllers: options.controllers,
        tokenKey: startup.tokenKeys.signingKey,
        signer: credentials.authority,
        servingCertPem: startup.apiserverOverrides?.servingCertPem,
        nodeMonitorGraceMs: nodeMonitorGraceMsDefault,
        localVolumeDir: `${startup.directory}/volumes`,
      }),
    );
  if (options.scheduler)
    runningComponents.push(
      await startScheduler(world, {
        ...componentConfigOf(
          'scheduler',
          'scheduler-0',
          credentials.inProcessIdentity('system:kube-scheduler'),
        ),
        ...sharedConfig,
      }),
    );
  await startNodes(startup, componentConfigOf, apiserver.address);
  return {
    server: `https://${host}:${port}`,
    handler: apiserver.handler,
    store,
    apiFaults: apiserver.faults,
  };
}

async function startApi(
  startup: StartupState,
  componentConfigOf: ComponentConfigFactory,
): Promise<{ readonly apiserver: RunningApiserver } & Pick<Internals, 'store'>> {
  const { world, credentials, options, subnet, apiserverOverrides } = startup;
  const name = 'apiserver-0';
  const certificateNames = ['localhost', host, 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc'];
  const tls = await credentials.issue({ commonName: name, organizations: [groups.apiservers] }, [
    ...certificateNames,
    'kubernetes.default.svc.cluster.local',
    subnet.kubernetesService,
  ]);
  const secureListen = { host, port: options.port };
  const defaults: ApiserverConfig = {
    ...componentConfigOf('apiserver', name, tls),
    secureListen,
    advertise: secureListen,
    serviceCidr: subnet.serviceCidr,
    defaultTolerationSeconds,
    tokens: defaultTokenConfig(startup.tokenKeys),
  };
  const config = apiserverOverrides?.configure(defaults) ?? defaults;
  const store =
    (await apiserverOverrides?.openStore?.(world, config)) ?? openSoloStore(world, config.telemetry);
  const apiserver = await serveApiserver(world, config, store).catch(async (error: unknown) => {
    await store.close();
    throw error;
  });
  return { apiserver, store };
}

/**
 * Prepares the cluster for the first test: waits for the default namespace's ServiceAccount, if the
 * serviceaccount controller runs, and applies `objects`. The controller for Fault custom resources starts
 * first, because `objects` may contain Faults.
 */
async function prepareCluster(
  startup: StartupState,
  applyContext: ApplyContext,
  { faults }: Controls,
  objects: readonly SourcedObject[],
): Promise<void> {
  if (startup.options.faultObjects) {
    const { startFaultObjects } = await import('./fault-objects.js');
    const { telemetry } = componentConfigFactory(startup)(
      'chaos',
      'chaos-0',
      startup.credentials.inProcessIdentity('kubelab:chaos-0'),
    );
    startup.faultObjects = startFaultObjects(startup.world, telemetry, applyContext, faults);
    await startup.faultObjects.untilHandled();
  }
  if (applyContext.createsServiceAccounts)
    await applyContext.until('the first service account exists', () =>
      hasDefaultServiceAccount(applyContext.client, 'default'),
    );
  await applyAll(applyContext, objects);
  await startup.faultObjects?.untilHandled();
}

function createApplyContext({ world, options }: StartupState, handler: ApiHandler): ApplyContext {
  const user = { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] };
  return {
    client: new Client(createInProcessTransport(world, handler, user)),
    createsServiceAccounts: options.controllers.some((name) => name === '*' || name === 'serviceaccount'),
    until: (description, condition) => until(world, options, description, condition),
  };
}

/** Methods that refer to the components. stop() drops them, so that the components' memory is freed. */
interface Controls extends Pick<Cluster, 'setPodRules' | 'dashboardLink' | 'heal'> {
  readonly faults: FaultInjector;
  /**
   * Heals all faults and waits for a dashboard that is still starting, so that neither interferes with
   * shutdown.
   */
  prepareToStop(): Promise<unknown>;
}

function createControls(
  startup: StartupState,
  applyContext: ApplyContext,
  server: string,
  { apiFaults }: Internals,
): Controls {
  const faults = new FaultInjector(startup.world, { api: apiFaults, proxies: startup.proxies });
  let dashboard: Promise<{ link(): string }> | undefined;
  return {
    setPodRules: async (rules) => {
      const { hollowKubelet, world } = startup;
      if (hollowKubelet === undefined) throw new ClusterOptionError('podRules needs simulatedNodes');
      const { loadPodRules, writePodRules } = await import('./simulated-nodes.js');
      await writePodRules(applyContext, hollowKubelet, await loadPodRules(world.disk, rules));
    },
    dashboardLink: async () => {
      dashboard ??= addDashboard(startup, server);
      return (await dashboard).link();
    },
    faults,
    heal: async () => {
      await startup.faultObjects?.heal();
      await faults.heal();
    },
    prepareToStop: () => Promise.allSettled([startup.faultObjects?.stop(), faults.heal(), dashboard]),
  };
}

async function addDashboard(startup: StartupState, server: string): Promise<{ link(): string }> {
  const { startEmbeddedDashboard } = await import('./dashboard.js');
  const components: Record<string, Address> = {};
  for (const name of startup.hostByComponent.keys()) {
    const component = findComponent(startup, name);
    if (component !== undefined) components[name] = component.address;
  }
  const dashboard = await startEmbeddedDashboard({
    ...startup,
    componentConfig: componentConfigFactory(startup),
    server,
    components,
  });
  startup.runningComponents.push(dashboard);
  return dashboard;
}

/** Starts the nodes and a DNS server for their pods. Loads their code only if the cluster has nodes. */
async function startNodes(
  startup: StartupState,
  componentConfig: ComponentConfigFactory,
  apiserver: Address,
): Promise<void> {
  const { nodes, simulatedNodes } = startup.options;
  const nodeOptions = { ...startup, componentConfig, apiserver };
  if (simulatedNodes > 0) {
    const { startSimulatedNodes } = await import('./simulated-nodes.js');
    startup.hollowKubelet = await startSimulatedNodes(nodeOptions, startup.options);
    startup.runningComponents.push(startup.hollowKubelet);
  }
  if (nodes === 0) return;
  const { startCloudControllers, startDnsServer, startNode } = await import('./nodes.js');
  const dns = await startDnsServer(nodeOptions);
  startup.runningComponents.push(dns);
  for (let index = 1; index <= nodes; index += 1) {
    const node = await startNode({ ...nodeOptions, dns, runtime: startup.options.runtime }, index);
    startup.runningComponents.push(node);
    startup.proxies.push(node.faults);
  }
  if (startup.options.controllers.includes('*'))
    startup.runningComponents.push(await startCloudControllers(nodeOptions));
}

function componentConfigFactory(startup: StartupState): ComponentConfigFactory {
  const { world, options, writeLog, processInfo, hostByComponent } = startup;
  return (component, name, tls, listenHost = name) => {
    hostByComponent.set(name, listenHost);
    const links = createLinks();
    const destination = { write: writeLog };
    const telemetry = createTelemetry({
      component,
      instance: name,
      world,
      level: options.logLevel,
      destination,
    });
    const running = () => findComponent(startup, name);
    const debug = debugService({ world, name, component, telemetry, links, running, processInfo });
    return { name, tls, links, debug, telemetry, listen: { host: listenHost, port: 0 } };
  };
}

function findComponent(
  { runningComponents, hostByComponent }: StartupState,
  name: string,
): RunningComponent | undefined {
  return runningComponents.find(({ address }) => address.host === hostByComponent.get(name));
}

function untilReady({ world, options, runningComponents }: StartupState): Promise<void> {
  return until(world, options, 'the cluster is ready', async () =>
    runningComponents.every((component) => component.ready()),
  );
}

async function until(
  world: World,
  { readyTimeoutMs }: CheckedOptions,
  description: string,
  condition: () => Promise<boolean>,
): Promise<void> {
  const deadlineMs = world.clock.monotonicMs() + readyTimeoutMs;
  while (!(await condition())) {
    if (world.clock.monotonicMs() > deadlineMs)
      throw new ClusterTimeoutError(
        `not ready after ${readyTimeoutMs} ms (readyTimeoutMs): waited until ${description}; logLevel: 'info' shows the reason`,
      );
    await world.timers.sleep(readyPollMs);
  }
}
