import {
  Client,
  connectCluster,
  createWatchableProcess,
  LeaderElector,
  monitorInformers,
} from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { type MaybeLive, serveWire } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { defaultConfiguration, parseConfiguration } from './config/configuration.js';
import { whyService } from './record/why-service.js';
import { Scheduler } from './scheduler.js';

export const leaseName = 'kube-scheduler';

export interface SchedulerConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  /** The path of a kubeconfig, whose apiserver is used instead of `apiservers`. */
  readonly kubeconfig?: string | undefined;
  /** The text of a KubeSchedulerConfiguration. If omitted, Kubernetes' defaults apply. */
  readonly configuration?: string | undefined;
}

/**
 * Starts a scheduler. With several replicas, only the holder of the `kube-scheduler` Lease schedules pods.
 */
export async function startScheduler(world: World, config: SchedulerConfig): Promise<RunningComponent> {
  const { telemetry, links, tls, name, kubeconfig } = config;
  const { log } = telemetry;
  const context = { world, telemetry, links };
  const { transport } = await connectCluster(context, { addresses: config.apiservers, tls, kubeconfig });
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  const configuration =
    config.configuration === undefined ? defaultConfiguration : parseConfiguration(config.configuration);
  const { tracer, metrics, journal } = telemetry;
  const scheduler = new Scheduler({ world, log, tracer, journal, name, client, configuration, metrics });
  const services = [config.debug, whyService(scheduler)];
  // The debug calls are served over the wire protocol, kubelab's internal RPC. A standalone scheduler does
  // not serve them.
  const server = config.isStandalone
    ? undefined
    : await serveWire(context, { address: config.listen, tls, services });
  const address = server?.address ?? config.listen;
  const elector = new LeaderElector({
    world,
    log,
    tracer: config.telemetry.tracer,
    client,
    name: leaseName,
    identity: name,
    // Standbys normally watch the leader's process for faster failover. This is disabled for an external
    // cluster, where the leader's loopback address may refer to another machine.
    watchable: kubeconfig === undefined ? createWatchableProcess(context, { name, address, tls }) : undefined,
    lead: (signal) => scheduler.lead(signal),
  });
  scheduler.start();
  elector.start();
  return {
    address,
    role: () => (elector.isLeader ? 'active' : 'standby'),
    ready: () => scheduler.synced,
    hostConditions: () => informerMonitor.conditions(),
    prepareReset: () => transport.close(),
    stop: async () => {
      transport.stopReconnecting?.();
      await elector.stop();
      scheduler.stop();
      await server?.close();
      await transport.close();
    },
  };
}
