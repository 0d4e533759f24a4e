import type { Cidr } from '@kubelab/api';
import { podKind } from '@kubelab/api';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import type { Store } from '@kubelab/store';
import { type ServerHealth, serveWire, type WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial, World } from '@kubelab/world';
import { timingsOf } from '@kubelab/world';
import { Admission } from './admission/admission.js';
import type { AdmissionOptions } from './admission/contract.js';
import { ApiServices } from './aggregation/api-services.js';
import { Auditor } from './audit/auditor.js';
import type { AuditConfig } from './audit/contract.js';
import { authenticate, type Credentials } from './auth/authenticate.js';
import { type AuthorizationMode, Authorizer, mastersGroup } from './auth/authorize.js';
import { defaultTokenConfig, type TokenConfig, Tokens } from './auth/tokens/index.js';
import { AvailabilityMeter } from './availability/meter.js';
import { slowRequestRecorder } from './availability/slow-requests.js';
import { finishAndCloseStore } from './availability/while-stopping.js';
import { CustomResources } from './crd/custom-resources.js';
import { type ClusterDialer, createClusterDialer, openTarget } from './endpoints/cluster-dialer.js';
import { AccessMetrics } from './endpoints/monitoring/access-metrics.js';
import { createHealthChecks } from './endpoints/monitoring/health.js';
import { createInfoEndpoints } from './endpoints/monitoring/info-endpoints.js';
import { ApiMetrics, meteredStore, registerScrapeTimeMetrics } from './endpoints/monitoring/metrics.js';
import { MetricsApi } from './endpoints/monitoring/metrics-api.js';
import { ApiFaults } from './faults/api-faults.js';
import type { ApiFaultControl } from './faults/contract.js';
import { FlowControl } from './flow/flow-control.js';
import { flowSchemaStatusController } from './flow/flow-schema-status.js';
import { FlowMetrics } from './flow/metrics.js';
import { createHandler } from './handler.js';
import { ApiObjects } from './objects/api-objects.js';
import { Bootstrap, type ExtraObjects } from './objects/bootstrap.js';
import { compactionIntervalMsDefault } from './objects/compactor.js';
import { policyStatusController } from './objects/policy-status.js';
import { ipAddressRepairController } from './objects/strategies/ip-addresses.js';
import type { NodePortPolicy } from './objects/strategies/node-ports.js';
import { ServiceAllocator } from './objects/strategies/service.js';
import type { ApiHandler } from './request/contract.js';
import { tracedChangesPerSecondDefault, WriteTraceSampler } from './request/write-trace-sampler.js';
import { ChangeJournal } from './storage/change-journal.js';
import { objectKeyText } from './storage/keys.js';
import { Storage } from './storage/storage.js';
import { tracedStore } from './storage/traced-store.js';
import { openStore, type StoreConfig } from './store-config.js';
import { createStrategyLookup } from './strategies.js';
import { serveHttps } from './transport/https.adapter.js';
import { superviseHttpsClients } from './transport/https-clients.js';
import { createWireService } from './transport/wire.js';
import { WebhookConnections } from './webhook/webhook-caller.adapter.js';

export interface ApiserverConfig extends ComponentConfig {
  /** Address for HTTPS, which kubectl and other clients use. */
  readonly secureListen: Address;
  /** The certificate for HTTPS, and the CAs of its clients. Default: `tls`. */
  readonly secureTls?: TlsMaterial;
  readonly serviceCidr: string;
  /** Ranges of pods and Services that this machine only reaches through kubelets. Default: none. */
  readonly unroutedCidrs?: readonly Cidr[];
  /** Default: all NodePorts are chosen at random. */
  readonly nodePorts?: NodePortPolicy;
  /**
   * Address of secureListen for other machines, used for the Service `kubernetes`. Port 0 stands for
   * the port that secureListen got.
   */
  readonly advertise: Address;
  /**
   * Seconds for which pods stay bound to a node that is not ready or unreachable (DefaultTolerationSeconds).
   */
  readonly defaultTolerationSeconds: number;
  readonly admission?: Pick<AdmissionOptions, 'plugins' | 'unreachableTolerationSeconds'>;
  /** Default: no audit log. */
  readonly audit?: AuditConfig | undefined;
  /** Default: Node, RBAC. */
  readonly authorizationModes?: readonly AuthorizationMode[];
  /** Which objects to create beyond those of kube-apiserver, such as kubelab's roles. Default: `all`. */
  readonly extraObjects?: ExtraObjects;
  /**
   * Interval of compactions of the store. The default is Kubernetes' 5 minutes. 0 disables them, if
   * something else compacts the store.
   */
  readonly compactionIntervalMs?: number;
  /** Number of changes by clients whose traces are sampled each second, regardless of the sampling rate. */
  readonly tracedChangesPerSecond?: number;
  /**
   * Calls webhooks for admission and conversion. The default uses HTTPS. Simulations pass their own
   * implementation.
   */
  readonly callWebhook?: AdmissionOptions['callWebhook'];
  /**
   * Certificate for requests to extension servers, and the CA with which they verify the certificate.
   * Default: `tls`.
   */
  readonly frontProxy?: TlsMaterial | undefined;
  /**
   * Keys and issuer of tokens. Without them, this instance creates its own key,
   * which suits a single instance.
   */
  readonly tokens?: TokenConfig;
  /** Serves secureListen. The default is real HTTPS. Simulated worlds replace it. */
  readonly serveSecure?: typeof serveHttps;
  /**
   * True for a server on a read-only store. It creates no objects, and is not an endpoint of the Service
   * `kubernetes`.
   */
  readonly isReadOnly?: boolean;
  /** The command-line flags, for /flagz. */
  readonly flags?: object;
}

const stopMarginMs = 3_000;

export interface RunningApiserver extends RunningComponent {
  /** The bound address of HTTPS. */
  readonly secureAddress: Address;
  /** For calls within the process; see createInProcessTransport. */
  readonly handler: ApiHandler;
  readonly faults: ApiFaultControl;
}

/**
 * Starts an apiserver. It serves requests immediately. While the store is not available it returns 503 or
 * 504, and it recovers without a restart.
 */
export async function startApiserver(
  world: World,
  config: ApiserverConfig & { readonly store: StoreConfig },
): Promise<RunningApiserver> {
  const { telemetry, links } = config;
  let meter: AvailabilityMeter | undefined;
  const store = await openStore({ world, telemetry, links }, config.store, () =>
    meter?.onMemberDisconnected(),
  );
  meter = new AvailabilityMeter(world, telemetry, store);
  return serveApiserver(world, config, meter.instrumentedStore(), meter);
}

/** Creates the storage and flow control, with their metrics. */
function createStorage(world: World, config: ApiserverConfig, store: Store) {
  const { metrics } = config.telemetry;
  const storage: Storage = new Storage(
    world,
    tracedStore(meteredStore(store, world, metrics), config.telemetry.tracer),
    config.telemetry.log,
    new ChangeJournal(
      config.telemetry,
      (namespace, name) => storage.cache(podKind).get(objectKeyText(podKind, namespace, name))?.object,
    ),
    slowRequestRecorder(config.telemetry, 'reads'),
  );
  const flowMetrics = new FlowMetrics(metrics);
  const flow = new FlowControl(world, storage, flowMetrics.createObserver);
  flowMetrics.registerCollector(flow);
  registerScrapeTimeMetrics(metrics, flow, storage);
  return { metrics, storage, flow };
}

/** Creates authorization and token authentication, with their metrics. */
function createAccessControl(world: World, config: ApiserverConfig, storage: Storage) {
  const accessMetrics = new AccessMetrics(world, config.telemetry.metrics);
  const authorizer = new Authorizer(
    world,
    storage,
    (mode) => accessMetrics.countAllowed(mode),
    config.authorizationModes,
  );
  const tokens = new Tokens(world, storage, config.tokens ?? defaultTokenConfig());
  return { accessMetrics, authorizer, tokens };
}

/**
 * Creates ApiObjects with its admission, the custom resources, and the controllers that run inside the
 * apiserver.
 */
function createObjectLayer(
  world: World,
  config: ApiserverConfig,
  dependencies: {
    storage: Storage;
    authorizer: Authorizer;
    services: ServiceAllocator;
    accessMetrics: AccessMetrics;
  },
) {
  const { storage, authorizer, services, accessMetrics } = dependencies;
  const webhooks = new WebhookConnections(world.timers, (address) => dial(address).then(openTarget));
  const { defaultTolerationSeconds, callWebhook = webhooks.call } = config;
  const { log } = config.telemetry;
  const options: AdmissionOptions = {
    authorizer,
    defaultTolerationSeconds,
    callWebhook,
    ...config.admission,
    customKind: (...gvk) => custom.kindOf(...gvk),
    groupVersions: () => custom.groupVersions(),
  };
  const admission = new Admission(storage, options, accessMetrics.admission);
  const apiObjects = new ApiObjects({
    storage,
    admission,
    strategyOf: createStrategyLookup({ services, storage }),
    // Services have loopback addresses if and only if pods have.
    hasLoopbackPods: config.serviceCidr.startsWith('127.'),
  });
  const custom = new CustomResources(world, apiObjects, log, {
    callWebhook,
    tracer: config.telemetry.tracer,
    timeRules: accessMetrics.timeRules,
  });
  const controllers = [flowSchemaStatusController, policyStatusController, ipAddressRepairController].map(
    (createController) => createController({ world, storage, log }, apiObjects, options),
  );
  const { telemetry, links, tls, unroutedCidrs: unroutedRanges = [] } = config;
  const dial: ClusterDialer = createClusterDialer({
    context: { world, telemetry, links },
    tls,
    apiObjects,
    unroutedRanges,
  });
  return { apiObjects, custom, controllers, dial, webhooks };
}

/** `boundAddress` returns the address of HTTPS. It is advertised if the configured port is 0. */
function createBootstrap(
  world: World,
  config: ApiserverConfig,
  dependencies: { apiObjects: ApiObjects; services: ServiceAllocator; apiServices: ApiServices },
  boundAddress: () => Address,
): Bootstrap {
  const { apiObjects, services: serviceAllocator, apiServices } = dependencies;
  return new Bootstrap({
    world,
    apiObjects,
    log: config.telemetry.log,
    name: config.name,
    get advertise() {
      return config.advertise.port === 0 ? boundAddress() : config.advertise;
    },
    extraObjects: config.extraObjects ?? 'all',
    serviceAddress: serviceAllocator.firstAddress,
    serviceCidrs: serviceAllocator.cidrs,
    compactionIntervalMs: config.compactionIntervalMs ?? compactionIntervalMsDefault,
    onCreated: () => apiServices.startPublishing(),
  });
}

/**
 * Delays components' requests at startup until the default RBAC roles exist. Otherwise the components would
 * get 403 and back off.
 */
function delayUntilRolesExist(bootstrap: Bootstrap, handler: ApiHandler): ApiHandler {
  return (call) =>
    bootstrap.readyWait === undefined || call.user.groups.includes(mastersGroup)
      ? handler(call)
      : bootstrap.readyWait.then(() => handler(call));
}

/** Serves the API over HTTPS for clients, and over the wire protocol for components. */
async function serveTransports(
  context: WireContext,
  config: ApiserverConfig,
  dependencies: {
    handler: ApiHandler;
    auditor: Auditor | undefined;
    bootstrap: Bootstrap;
    faults: ApiFaults;
    tokens: Tokens;
    accessMetrics: AccessMetrics;
    health: ServerHealth | undefined;
    storage: Storage;
  },
) {
  const { world } = context;
  const { telemetry, tls, name, secureTls = tls } = config;
  const { handler, auditor, bootstrap, faults, tokens, accessMetrics, health, storage } = dependencies;
  const tracedChangesMax = config.tracedChangesPerSecond ?? tracedChangesPerSecondDefault;
  const writeSampler = new WriteTraceSampler(world.clock, tracedChangesMax);
  const transportOptions = { world, auditor, tracer: telemetry.tracer, writeSampler };
  const authenticateAndCount = (credentials: Credentials) =>
    accessMetrics.countAuthentication(authenticate(tokens, credentials));
  const httpsServer = await (config.serveSecure ?? serveHttps)({
    ...transportOptions,
    address: config.secureListen,
    tls: secureTls,
    name,
    messages: telemetry.messages,
    authenticate: authenticateAndCount,
    log: telemetry.log,
    handler,
  });
  const wireApiService = createWireService(
    transportOptions,
    delayUntilRolesExist(bootstrap, handler),
    authenticateAndCount,
  );
  const wireServices = [wireApiService, config.debug, faults.service()];
  const wireServer = await serveWire(context, {
    address: config.listen,
    tls,
    services: wireServices,
    health,
  });
  const { clients } = httpsServer;
  const stopSupervision =
    health &&
    clients &&
    (await superviseHttpsClients(context, {
      tls: secureTls,
      advertise: config.advertise.port === 0 ? httpsServer.address : config.advertise,
      health,
      clients,
      storage,
      removeEndpoint: (address) => bootstrap.removeEndpoint(address),
    }));
  const close = () => Promise.all([stopSupervision?.(), httpsServer.close(), wireServer.close()]);
  return { address: wireServer.address, secureAddress: httpsServer.address, close };
}

/**
 * Starts an apiserver with the given store. Stopping the apiserver closes the store. Without `meter`, clients
 * are not told when the store is lost, which suits a single instance.
 */
export async function serveApiserver(
  world: World,
  config: ApiserverConfig,
  store: Store,
  meter?: AvailabilityMeter,
): Promise<RunningApiserver> {
  const { telemetry, tls, secureTls = tls, frontProxy = tls } = config;
  const context: WireContext = { world, telemetry, links: config.links };
  const { metrics, storage, flow: flowControl } = createStorage(world, config, store);
  const services = new ServiceAllocator(world, storage, config.serviceCidr, config.nodePorts);
  const access = createAccessControl(world, config, storage);
  const { controllers, ...objectLayer } = createObjectLayer(world, config, { storage, services, ...access });
  const { apiObjects, custom: customResources } = objectLayer;
  const apiServices = new ApiServices({
    context,
    tls,
    clientCaPem: secureTls.caPem,
    frontProxy,
    ...objectLayer,
  });
  const boundAddress = (): Address => transports.secureAddress;
  const bootstrap = createBootstrap(world, config, { apiObjects, services, apiServices }, boundAddress);
  let isStopping = false;
  const storeResponds = () =>
    storage.ready && apiServices.synced && bootstrap.storeResponds && !meter?.hasLostStore;
  const ready = () => storeResponds() && bootstrap.isReady && !isStopping;
  const faults = new ApiFaults(context, storage, customResources);
  const auditor = config.audit && new Auditor(world, telemetry, config.audit);
  const handler = createHandler({
    auditor,
    context,
    tls,
    apiObjects,
    customResources,
    apiServices,
    authorizer: access.authorizer,
    flowControl,
    metrics,
    tokens: access.tokens,
    faults,
    requestMetrics: new ApiMetrics(metrics),
    metricsApi: new MetricsApi(context, tls),
    externalHost: `${config.advertise.host}:${config.advertise.port}`,
    log: telemetry.log,
    infoEndpoints: createInfoEndpoints(world, config.flags),
    health: createHealthChecks({
      etcd: storeResponds,
      'poststarthook/bootstrap': () => bootstrap.isReady,
      shutdown: () => !isStopping,
    }),
  });
  const transports = await serveTransports(context, config, {
    ...access,
    handler,
    auditor,
    bootstrap,
    faults,
    health: meter,
    storage,
  });
  storage.start();
  void storage.loadRemainingKinds();
  if (config.isReadOnly !== true) bootstrap.start();
  const backgroundTasks = [customResources, apiServices, flowControl, ...controllers];
  for (const task of backgroundTasks) task.start();
  let stopPromise: Promise<void> | undefined;
  const stop = async () => {
    isStopping = true;
    for (const part of [faults, ...backgroundTasks]) part.stop();
    await finishAndCloseStore(world, meter, {
      finish: () => bootstrap.stop().then(transports.close),
      closeStore: () => {
        storage.stop();
        return store.close();
      },
    });
    objectLayer.webhooks.close();
  };
  return {
    address: transports.address,
    secureAddress: transports.secureAddress,
    handler,
    faults,
    role: () => 'serving',
    ready,
    failed: bootstrap.incompatibleStore,
    stopGraceMs: timingsOf(world).shutdownGraceMs + stopMarginMs,
    stop: () => {
      stopPromise ??= stop();
      return stopPromise;
    },
  };
}
