import {
  Client,
  connectApiserver,
  createWatchableProcess,
  EventRecorder,
  LeaderElector,
  monitorInformers,
  QueueMetrics,
  runControllers,
} from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { currentValueOf, type MaybeLive, onChange, serveWire } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import type { CloudController } from './controller.js';
import { ingressController } from './controllers/ingress.js';
import { nodeController } from './controllers/node.js';
import { serviceController } from './controllers/service.js';
import { volumeController } from './controllers/volumes.js';
import type { IngressNodePorts } from './ingress/service.js';
import { createMachineProvider, type MachineOptions } from './machine/provider.js';
import type { CloudProvider } from './provider.js';

export interface CloudControllerManagerConfig extends ComponentConfig, MachineOptions {
  readonly apiservers: MaybeLive<readonly Address[]>;
  /** An address of this machine that every kube-proxy can reach. Ingresses are served there. */
  readonly ingressHost: string;
  /** Default: Ingresses have no NodePorts. */
  readonly ingressNodePorts?: IngressNodePorts | undefined;
  /** Whether another instance can take over. Default: false. */
  readonly hasStandby?: MaybeLive<boolean>;
}

/** Returns the controllers for the features that a cloud provider supports. */
export function selectControllers(cloud: CloudProvider): readonly CloudController[] {
  return [
    ...(cloud.loadBalancers === undefined ? [] : [serviceController]),
    ...(cloud.instances === undefined ? [] : [nodeController]),
    ...(cloud.disks === undefined ? [] : [volumeController(cloud.disks)]),
  ];
}

/** Starts the controllers. If there are several instances, only the holder of the Lease runs them. */
export async function startCloudControllerManager(
  world: World,
  config: CloudControllerManagerConfig,
): Promise<RunningComponent> {
  const { telemetry, links, tls, name } = config;
  const { log, tracer } = telemetry;
  const context = { world, telemetry, links };
  const transport = connectApiserver(context, { addresses: config.apiservers, tls });
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  const events = new EventRecorder({ world, log, client, component: 'cloud-controller-manager' });
  const queueMetrics = new QueueMetrics(world, telemetry.metrics);
  // Serves the debug service over the wire protocol, kubelab's internal RPC protocol.
  const server = await serveWire(context, { address: config.listen, tls, services: [config.debug] });
  let servesIngresses = false;
  // Ingress traffic flows through the leader, so a short Lease lets a standby take over quickly.
  const needsFastFailover = () => servesIngresses && currentValueOf(config.hasStandby ?? false);
  const shortenLeaseIfNeeded = () => {
    if (needsFastFailover()) elector.renewNow();
  };
  const builtInIngressController = ingressController({
    host: config.ingressHost,
    certificate: tls.certPem === '' ? undefined : { cert: tls.certPem, key: tls.keyPem },
    telemetry,
    nodePorts: config.ingressNodePorts,
    onServingChanged: (isServing) => {
      servesIngresses = isServing;
      shortenLeaseIfNeeded();
    },
  });
  let hasObservedLease = false;
  const elector = new LeaderElector({
    world,
    log,
    tracer: config.telemetry.tracer,
    client,
    name: 'cloud-controller-manager',
    identity: name,
    isUrgent: needsFastFailover,
    // Standbys connect to this address to notice when the leader exits. It is the node's address, because in
    // a container this process shares a node's network and its name does not resolve.
    watchable: createWatchableProcess(context, { name: config.ingressHost, address: server.address, tls }),
    lead: (signal, termClient) => {
      // Each leadership term gets a new provider, because another leader may have changed the load balancers
      // meanwhile.
      const cloud = createMachineProvider(config);
      const controllerContext = { world, log, tracer, client: termClient, events, queueMetrics, cloud };
      return runControllers(
        [...selectControllers(cloud), builtInIngressController],
        controllerContext,
        signal,
      );
    },
    onLeaseObserved: () => {
      hasObservedLease = true;
    },
  });
  elector.start();
  const unsubscribe = onChange(config.hasStandby ?? false, shortenLeaseIfNeeded);
  return {
    address: server.address,
    role: () => (elector.isLeader ? 'active' : 'standby'),
    ready: () => hasObservedLease,
    hostConditions: () => informerMonitor.conditions(),
    prepareReset: () => transport.close(),
    stop: async () => {
      transport.stopReconnecting?.();
      unsubscribe();
      await elector.stop();
      events.stop();
      await server.close();
      await transport.close();
    },
  };
}
