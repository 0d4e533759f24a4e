import {
  Client,
  connectCluster,
  createWatchableProcess,
  EventRecorder,
  LeaderElector,
  monitorInformers,
  QueueMetrics,
} from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import type { CertificateKeyPair } from '@kubelab/pki';
import type { SigningKey } from '@kubelab/pki/tokens';
import { type MaybeLive, serveWire } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { timingsOf } from '@kubelab/world';
import { type Controller, runControllers } from './controller.js';
import { controllers } from './controllers/index.js';
import { rootCaPublisher } from './controllers/namespaces/namespace-defaults.js';

export const leaseName = 'kube-controller-manager';

export interface ControllerManagerConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  /** The path of a kubeconfig, whose apiserver is used instead of `apiservers`. */
  readonly kubeconfig?: string | undefined;
  /** The names of the controllers to run: `*` for all, `-name` to leave one out. */
  readonly controllers: readonly string[];
  readonly nodeMonitorGraceMs: number;
  /**
   * How long a kubelet that has exited may take to restart before its node is unreachable. Default: 5,000.
   */
  readonly nodeRestartGraceMs?: number;
  readonly localVolumeDir: string;
  /** The apiserver's certificate, if the cluster's CA did not sign it. */
  readonly servingCertPem?: string | undefined;
  /** Signs certificate requests. If not set, approved requests wait for another signer. */
  readonly signer?: CertificateKeyPair | undefined;
  /** Signs the tokens that are stored in Secrets. If not set, no such tokens are created. */
  readonly tokenKey?: SigningKey | undefined;
  /** If there are more terminated pods than this, some are removed. 0 disables the limit. */
  readonly terminatedPodsMax?: number | undefined;
}

/** Resolves the --controllers flag. Throws for unknown names, and if no controller remains. */
export function chooseControllers(entries: readonly string[]): readonly Controller[] {
  const controllerNames = controllers.map((controller) => controller.name);
  const unknownNames = entries.filter(
    (entry) => entry !== '*' && !controllerNames.includes(entry.replace(/^-/, '')),
  );
  const isEnabled = (name: string) =>
    !entries.includes(`-${name}`) && (entries.includes('*') || entries.includes(name));
  const enabledControllers = controllers.filter((controller) => isEnabled(controller.name));
  if (unknownNames.length === 0 && enabledControllers.length > 0) return enabledControllers;
  const problem =
    unknownNames.length === 0 ? 'leaves none' : `has unknown names (${unknownNames.join(', ')})`;
  throw new Error(`--controllers ${problem}; choose from: ${controllerNames.join(', ')}`);
}

/**
 * Starts a controller-manager. If there are several, only the holder of the Lease kube-controller-manager
 * runs the controllers.
 */
export async function startControllerManager(
  world: World,
  config: ControllerManagerConfig,
): Promise<RunningComponent> {
  const { telemetry, links, tls, name, kubeconfig } = config;
  const { log, tracer } = telemetry;
  const context = { world, telemetry, links };
  const { transport, caPem } = await connectCluster(context, {
    addresses: config.apiservers,
    tls,
    kubeconfig,
  });
  const enabledControllers = chooseControllers(config.controllers).filter(
    (controller) => controller !== rootCaPublisher || caPem !== undefined,
  );
  if (caPem === undefined)
    log.warn({}, 'the kubeconfig has no CA certificate, so kube-root-ca.crt is not published');
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  const events = new EventRecorder({ world, log, client, component: 'kube-controller-manager' });
  const { nodeMonitorGraceMs, nodeRestartGraceMs, terminatedPodsMax } = config;
  const { localVolumeDir, tokenKey, signer, servingCertPem } = config;
  const limits = { nodeMonitorGraceMs, nodeRestartGraceMs, terminatedPodsMax };
  const options = { ...limits, localVolumeDir, tokenKey, signer, servingCertPem, caPem: caPem ?? '' };
  const queueMetrics = new QueueMetrics(world, telemetry.metrics);
  let hasObservedLease = false;
  const services = [config.debug];
  const server = config.isStandalone
    ? undefined
    : await serveWire(context, { address: config.listen, tls, services });
  const address = server?.address ?? config.listen;
  // With an external cluster (--kubeconfig), do not monitor other components for exits: their loopback
  // addresses may be on another machine.
  const watchesPeers = kubeconfig === undefined && timingsOf(world).detectsProcessExit;
  // Lets this process and its peers notice each other's exit without waiting for a Lease to expire.
  const watchable = watchesPeers ? createWatchableProcess(context, { name, address, tls }) : undefined;
  const controllerContext = {
    world,
    log,
    tracer,
    client,
    events,
    options,
    queueMetrics,
    watchProcess: watchable?.watch,
  };
  const elector = new LeaderElector({
    world,
    log,
    tracer: config.telemetry.tracer,
    client,
    name: leaseName,
    identity: name,
    watchable,
    lead: (signal, termClient) =>
      runControllers(enabledControllers, { ...controllerContext, client: termClient }, signal),
    onLeaseObserved: () => {
      hasObservedLease = true;
    },
  });
  elector.start();
  return {
    address,
    role: () => (elector.isLeader ? 'active' : 'standby'),
    ready: () => hasObservedLease,
    hostConditions: () => informerMonitor.conditions(),
    prepareReset: () => transport.close(),
    stop: async () => {
      transport.stopReconnecting?.();
      await elector.stop();
      events.stop();
      await server?.close();
      await transport.close();
    },
  };
}
