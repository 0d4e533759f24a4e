import {
  type ClusterLayout,
  dnsAddress,
  type Instance,
  localPort,
  type Network,
  type Settings,
} from '@kubelab/topology';
import {
  addressText,
  local,
  networkOf,
  ports,
  routableDnsAddresses,
  subnetOf,
  withIpv6IfDualStack,
} from './addresses.js';
import { type ClusterOptions, imageStorePath, registryConfigPath, topologyOf } from './cluster-options.js';

/**
 * Returns the addresses, directories and settings of a cluster that `kubelab up` starts. All components are
 * processes, with their ports on 127.0.0.1. The endpoints of the Services `kubernetes` and `kube-dns` are at
 * the advertised address, if there is one.
 */
export function processLayoutOf(options: ClusterOptions): ClusterLayout {
  const addressOf = (instance: Instance, portName: string) => {
    const loopback = local(localPort(instance, portName, options.port));
    const servesApi = instance.description.identity.servesApi === true && portName === 'secure';
    return addressText({ ...loopback, host: (servesApi && options.advertiseAddress) || loopback.host });
  };
  return {
    topology: topologyOf(options),
    network: networkLayoutOf(options),
    settings: settingsOf(options),
    listen: addressOf,
    address: addressOf,
    advertised: addressOf,
    containerIp: () => undefined,
    dataDirectory: ({ name }) => `${options.dataDirectory}/${name}`,
    pkiDirectory: `${options.dataDirectory}/pki`,
    peerFlagsMode: 'flagsAndFile',
  };
}

function networkLayoutOf(options: ClusterOptions): Network {
  const ipv4 = networkOf(options);
  return {
    mode: 'loopback',
    nodeIp: (node) => withIpv6IfDualStack(options, ipv4.node(node), (ipv6) => ipv6.node(node)),
    podCidr: (node) => withIpv6IfDualStack(options, ipv4.podCidr(node), (ipv6) => ipv6.podCidr(node)),
    serviceCidr: withIpv6IfDualStack(options, ipv4.serviceCidr, (ipv6) => ipv6.serviceCidr),
    loadBalancerCidr: withIpv6IfDualStack(options, ipv4.loadBalancerCidr, (ipv6) => ipv6.loadBalancerCidr),
    dnsService: ipv4.dnsService,
    dnsListen: (index) => {
      const { host, port } = dnsAddress(subnetOf(options.port), index);
      if (options.hasRoutableDns)
        return addressText({ host: routableDnsAddresses(options.port).host(index), port });
      const advertisedHost = options.advertiseAddress;
      return addressText(
        advertisedHost === undefined ? { host, port } : { host: advertisedHost, port: port + index },
      );
    },
  };
}

function settingsOf(options: ClusterOptions): Settings {
  return {
    ...runtimeSettingsOf(options),
    advertisedApi: options.advertiseAddress && `${options.advertiseAddress}:${options.port}`,
    containerRuntimeEndpoint: options.containerRuntimeEndpoint,
    proxyMode: options.proxyMode,
    dnsUpstream: options.dnsUpstream,
    schedulerConfig: options.schedulerConfig,
    historyMiB: options.historyMiB?.toString(),
    historyHours: options.historyHours?.toString(),
    electOnDisconnect: options.electOnDisconnect?.toString(),
    timings: options.timings,
    strict: options.strict?.toString(),
    endpointDelay: options.endpointDelay,
    auditPolicyFile: options.auditPolicyFile,
    hollowNodes: String(options.hollowNodes),
    egressSocket: options.egressSocket,
    // The static pods of a cluster that is built by hand mount its keys and data.
    sharedHostPaths: [...(options.byHand ? [options.dataDirectory] : []), ...(options.sharedHostPaths ?? [])],
    volumeDirectory: `${options.dataDirectory}/volumes`,
    diskDirectory: `${options.dataDirectory}/volumes/disks`,
    proxyCoordinationAddress: addressText(networkOf(options).proxyCoordination),
    supervisor: addressText(ports(options.port).supervisor),
  };
}

function runtimeSettingsOf(options: ClusterOptions): Partial<Settings> {
  if (options.runtime !== 'namespace') {
    const { dnsServers = 0 } = topologyOf(options);
    const dnsAddresses = Array.from({ length: dnsServers }, (_, index) =>
      networkLayoutOf(options).dnsListen(index),
    );
    return { runtime: options.runtime, dnsEndpoints: dnsAddresses.join(',') };
  }
  return {
    runtime: 'namespace',
    localServiceCidr: networkOf(options).serviceCidr,
    clusterCidr: options.advertiseAddress && networkOf(options).podRange,
    imageStore: imageStorePath(options.dataDirectory),
    registryConfig: registryConfigPath(options.dataDirectory),
    cgroupRoot: options.cgroupRoot,
    ociRuntime: options.ociRuntime,
  };
}
