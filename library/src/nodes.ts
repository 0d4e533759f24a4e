// Starts the components that an in-process cluster needs to run pods: kubelets, kube-proxies, DNS and the
// cloud controllers.

import { startCloudControllerManager, tryPort } from '@kubelab/cloud-controller-manager';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { type RunningDns, startDns } from '@kubelab/dns';
import { type RunningKubeProxy, startKubeProxy } from '@kubelab/kube-proxy';
import { startKubelet, stopAllPods } from '@kubelab/kubelet';
import { groups } from '@kubelab/pki';
import type { Address, TlsMaterial, World } from '@kubelab/world';
import type { Credentials } from './credentials.js';
import type { CheckedOptions } from './options.js';
import type { Subnet } from './subnets.js';

const containerRestartBackoffMs = 1_000;
const restrictionRemedies =
  "For containers, use a cluster of 'kubelab up'. To run pods as host processes that can change your files, add --runtime process, or pass runtime: 'process' to startCluster()";

/** Returns the configuration with which a component starts. `host` defaults to the component's name. */
export type ComponentConfigFactory = (
  component: string,
  name: string,
  tls: TlsMaterial,
  host?: string,
) => ComponentConfig;

export interface NodeOptions {
  readonly world: World;
  readonly credentials: Credentials;
  readonly componentConfig: ComponentConfigFactory;
  readonly apiserver: Address;
  readonly subnet: Subnet;
  readonly directory: string;
  readonly imageDirectory: string;
}

const clusterDomain = 'cluster.local';

/**
 * Starts the DNS server of the nodes' pods. Any free port will do, because pods use the Service's address.
 */
export function startDnsServer({
  world,
  credentials,
  componentConfig,
  apiserver,
  subnet,
}: NodeOptions): Promise<RunningDns> {
  return startDns(world, {
    ...componentConfig('dns', 'dns-0', credentials.inProcessIdentity('kubelab:dns')),
    apiservers: [apiserver],
    clusterDomain,
    clusterIp: subnet.dnsService,
    peers: {},
    dnsListen: { host: '127.0.0.1', port: 0 },
    upstreams: { resolvConf: '/etc/resolv.conf' },
  });
}

/** Starts a kubelet and a kube-proxy. stop() also kills the pods' processes. */
export async function startNode(
  options: NodeOptions & { readonly dns: RunningDns } & Pick<CheckedOptions, 'runtime'>,
  index: number,
): Promise<RunningComponent & Pick<RunningKubeProxy, 'faults'>> {
  const { world, credentials, componentConfig, subnet, imageDirectory } = options;
  const nodeName = `node-${index}`;
  const nodeIp = subnet.node(index);
  const dataDirectory = `${options.directory}/${nodeName}`;
  const sharedConfig = { apiservers: [options.apiserver], nodeName, nodeIp, network: 'loopback' as const };
  const kubelet = await startKubelet(world, {
    ...componentConfig(
      'kubelet',
      nodeName,
      credentials.inProcessIdentity(`system:node:${nodeName}`, [groups.nodes]),
      nodeIp,
    ),
    ...sharedConfig,
    runtime: options.runtime,
    restrictionRemedies,
    podCidr: subnet.podCidr(index),
    dataDirectory,
    imageDirectory,
    containerRestartBackoffMs,
    localVolumeDirectory: `${options.directory}/volumes`,
    diskDirectory: `${options.directory}/volumes/disks`,
    clusterDns: {
      servers: [subnet.dnsService],
      domain: clusterDomain,
      endpoints: [`${options.dns.dnsAddress.host}:${options.dns.dnsAddress.port}`],
    },
  });
  const proxyName = `kube-proxy-${index}`;
  // The kube-proxies share the Service addresses. They connect to each other at `coordinationAddress`, to
  // notice immediately when one of them exits.
  const proxy = await startKubeProxy(world, {
    ...componentConfig('kube-proxy', proxyName, credentials.inProcessIdentity('system:kube-proxy')),
    ...sharedConfig,
    coordinationAddress: subnet.proxyCoordination,
  });
  return {
    address: kubelet.address,
    faults: proxy.faults,
    role: () => kubelet.role(),
    ready: () => kubelet.ready() && proxy.ready(),
    stop: async () => {
      await Promise.all([proxy.stop(), kubelet.stop()]);
      await stopAllPods(world, { dataDirectory });
    },
  };
}

/**
 * Starts the cloud-controller-manager, which provides load balancers, Ingress and disks. Only clusters with
 * nodes need it.
 */
export function startCloudControllers(options: NodeOptions): Promise<RunningComponent> {
  const { world, credentials, componentConfig, subnet, apiserver } = options;
  const name = 'cloud-controller-manager-0';
  return startCloudControllerManager(world, {
    ...componentConfig(
      'cloud-controller-manager',
      name,
      credentials.inProcessIdentity('system:cloud-controller-manager'),
    ),
    apiservers: [apiserver],
    loadBalancers: { range: subnet.loadBalancerCidr, tryPort },
    disks: { world, directory: `${options.directory}/volumes/disks`, instance: name },
    ingressHost: '127.0.0.1',
  });
}
