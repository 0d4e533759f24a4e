import { type ApiserverConfig, type RunningApiserver, startApiserver } from '@kubelab/apiserver';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { nodeMonitorGraceMsDefault, startControllerManager } from '@kubelab/controller-manager';
import { startHistory } from '@kubelab/history-service';
import { startScheduler } from '@kubelab/scheduler';
import type { Address, TlsMaterial, World } from '@kubelab/world';

/*
 * Starts the real control plane components on simulated hosts. Used by the simulator and by the cluster that
 * runs inside a browser tab.
 */

export const wirePort = 6_444;
const etcdPeerPort = 2_380;

/**
 * Returns the address of a component's internal RPC server. Each simulated host is named after its component.
 */
export function wireAddressOf(host: string): Address {
  return { host, port: host.startsWith('etcd-raft-') ? etcdPeerPort : wirePort };
}

export function wireAddressesOf(hosts: readonly string[]): Record<string, Address> {
  return Object.fromEntries(hosts.map((host) => [host, wireAddressOf(host)]));
}

export const apiservers: readonly Address[] = ['apiserver-0', 'apiserver-1'].map(wireAddressOf);

/** Returns TLS material without keys, because the simulated network checks only the identity. */
export function tlsOf(commonName: string, organizations: readonly string[] = []): TlsMaterial {
  return { caPem: '', certPem: '', keyPem: '', identity: { commonName, organizations } };
}

/** Returns the configuration of an apiserver without HTTPS. */
export function simulatedApiserverConfig(config: ComponentConfig): ApiserverConfig {
  const secureListen = { host: config.name, port: 6_443 };
  return {
    ...config,
    secureListen,
    advertise: secureListen,
    serviceCidr: '10.96.0.0/16',
    defaultTolerationSeconds: 30,
    serveSecure: async () => ({ address: secureListen, close: async () => undefined }),
  };
}

/** `members` is the number of etcd members. */
export function startSimulatedApiserver(
  world: World,
  config: ComponentConfig,
  { members, ...settings }: Partial<ApiserverConfig> & { readonly members: number },
): Promise<RunningApiserver> {
  const servers = Array.from({ length: members }, (_, index) => wireAddressOf(`etcd-raft-${index}`));
  const store = { type: 'kubelab', tls: config.tls, servers } as const;
  return startApiserver(world, { ...simulatedApiserverConfig(config), ...settings, store });
}

export function startSimulatedControllers(
  world: World,
  config: ComponentConfig,
  start = startControllerManager,
): Promise<RunningComponent> {
  return start(world, {
    ...config,
    apiservers,
    controllers: ['*'],
    nodeMonitorGraceMs: nodeMonitorGraceMsDefault,
    localVolumeDir: '/volumes',
  });
}

export function startSimulatedScheduler(world: World, config: ComponentConfig): Promise<RunningComponent> {
  return startScheduler(world, { ...config, apiservers });
}

/** Starts the history service, which collects events from `componentHosts` and builds incident reports. */
export function startSimulatedHistory(
  world: World,
  config: ComponentConfig,
  { componentHosts, bytesMax }: { readonly componentHosts: readonly string[]; readonly bytesMax: number },
  start = startHistory,
): Promise<RunningComponent> {
  return start(world, {
    ...config,
    components: wireAddressesOf(componentHosts),
    apiservers,
    dataDirectory: '/history',
    hasNodeNetworks: true,
    limits: { bytesMax, ageMaxMs: 24 * 3_600_000 },
  });
}
