import type { Address } from '@kubelab/world';
import {
  apiserverCount,
  type ComponentKind,
  type ComponentSpec,
  dnsServerCount,
  memberCount,
  standbyCount,
} from './component-spec.js';
import { containerComponents } from './container-topology.js';
import { type IpFamilies, ipv6Addresses } from './ip-families.js';
import type { Placement } from './placement.js';

export * from './component-spec.js';

/** The options of `kubelab up`. They are stored in cluster.json for later commands and restarts. */
export interface ClusterOptions {
  /** The port of the endpoint for kubectl. All other ports are derived from it. */
  readonly port: number;
  readonly nodes: number;
  /**
   * The number of nodes without processes, which one kubelet simulates
   * (services/kubelet/src/hollow). 0 for none.
   */
  readonly hollowNodes: number;
  /** The absolute path of a KubeSchedulerConfiguration. If undefined, Kubernetes' defaults apply. */
  readonly schedulerConfig?: string | undefined;
  /** The absolute path of the directory with the cluster's data. */
  readonly dataDirectory: string;
  /** How nodes run pods (docs/runtimes.md). Default: `process`. */
  readonly runtime?: RuntimeName;
  /**
   * The address of containerd or CRI-O, which runs the pods of the nodes. Only with the runtime `namespace`.
   */
  readonly containerRuntimeEndpoint?: string | undefined;
  /** The program that runs containers in this start. Default: the kubelets choose. */
  readonly ociRuntime?: OciRuntimeName | undefined;
  /** The place of a cluster with containers, which later starts keep. Read it with placementOf(). */
  readonly placement?: Placement | undefined;
  /** Default: `ipv4`. Both families need the runtime `namespace`. */
  readonly ipFamilies?: IpFamilies;
  /** How connections to Services get to their pods (services/kube-proxy/README.md). Default: `userspace`. */
  readonly proxyMode?: ProxyMode | undefined;
  /**
   * The servers that names outside of the cluster are looked up at: `ADDRESS[:PORT],...`, or `none`.
   * Default: those of this machine.
   */
  readonly dnsUpstream?: string | undefined;
  /**
   * A Unix socket that connects kubelets and DNS servers with other machines
   * (rootless/contract.ts). Not stored.
   */
  readonly egressSocket?: string | undefined;
  /** The control group for those of pods (rootless/control-groups.adapter.ts). Not stored. */
  readonly cgroupRoot?: string | undefined;
  /**
   * Whether this is the cluster of docker-compose.yml. Its components have the containers' names as host
   * names, and there is no supervisor.
   */
  readonly containers?: boolean;
}

export const runtimeNames = ['process', 'namespace'] as const;
export type RuntimeName = (typeof runtimeNames)[number];

export const ociRuntimeNames = ['crun', 'runc', 'built-in'] as const;
export type OciRuntimeName = (typeof ociRuntimeNames)[number];

export const proxyModes = ['userspace', 'nftables'] as const;
export type ProxyMode = (typeof proxyModes)[number];

export const defaultNodes = 2;
export const nodesMax = 20;
export const hollowNodesMax = 10_000;
/**
 * The number of ports, from the endpoint's port on, that a cluster can use (docs/architecture.md, "Ports and
 * addresses").
 */
export const portSpan = 101 + 2 * nodesMax;
export const defaultPort = 6443;
/** The number of subnets. Up to this number, clusters with different port ranges have different addresses. */
export const subnetCount = 31;

const host = '127.0.0.1';
const local = (port: number): Address => ({ host, port });
const text = (address: Address): string => `${address.host}:${address.port}`;
const range = (count: number, from = 0): number[] =>
  Array.from({ length: count }, (_, index) => from + index);

/** Returns the ports by role. All offsets are defined here. */
export function ports(port: number) {
  return {
    endpoint: local(port),
    apiserverSecure: (index: number) => local(port + 1 + index),
    apiserverWire: (index: number) => local(port + 11 + index),
    etcdRaft: (index: number) => local(port + 21 + index),
    /** For etcdctl and other etcd clients (gRPC). */
    etcdClient: (index: number) => local(port + 61 + index),
    controllerManager: (index: number) => local(port + 31 + index),
    cloudControllerManager: local(port + 73),
    scheduler: (index: number) => local(port + 41 + index),
    endpointDebug: local(port + 51),
    supervisor: local(port + 52),
    hollowKubelet: local(port + 53),
    chaos: local(port + 54),
    /** The web page: HTTPS, and HTTP for browsers on this machine. */
    dashboardSecure: local(port + 55),
    dashboardPlain: local(port + 56),
    dashboard: local(port + 57),
    dns: (index: number) => local(port + 71 + index),
    kubelet: (node: number) => local(port + 100 + 2 * node),
    kubeProxy: (node: number) => local(port + 101 + 2 * node),
  };
}

/**
 * Returns the addresses on the loopback network. They depend on the port, so clusters with different
 * ports can run on one machine. With the default port, the second number is 32, 64 or 96, and the
 * third is the node's number or 0.
 */
export function loopbackAddresses(port: number) {
  return addressesInSubnet(subnetOf(port));
}

export function addressesInSubnet(subnet: number) {
  return {
    node: (node: number) => `127.32.${subnet}.${node}`,
    podCidr: (node: number) => `127.${64 + subnet}.${node}.0/24`,
    /** Contains the pod CIDRs of all nodes. */
    podRange: `127.${64 + subnet}.0.0/16`,
    serviceCidr: `127.${96 + subnet}.0.0/16`,
    kubernetesService: `127.${96 + subnet}.0.1`,
    loadBalancerCidr: `127.${160 + subnet}.0.0/16`,
    dnsService: `127.${96 + subnet}.0.10`,
    proxyMeeting: proxyMeetingAddress(subnet),
  };
}

/**
 * Returns the addresses for pods with their own network. They reach this machine at their node's own
 * interface, never at its loopback address.
 */
function bridgedAddresses(port: number) {
  const subnet = subnetOf(port);
  return {
    node: (node: number) => `10.${64 + subnet}.${node}.1`,
    podCidr: (node: number) => `10.${64 + subnet}.${node}.0/24`,
    podRange: `10.${64 + subnet}.0.0/16`,
    serviceCidr: `10.${96 + subnet}.0.0/16`,
    kubernetesService: `10.${96 + subnet}.0.1`,
    // On this machine, so that people can open them.
    loadBalancerCidr: addressesInSubnet(subnet).loadBalancerCidr,
    dnsService: `10.${96 + subnet}.0.10`,
    proxyMeeting: proxyMeetingAddress(subnet),
  };
}

/** The address of a DNS server, behind the Service `kube-dns`. Ordinary users cannot listen on port 53. */
export function dnsAddress(subnet: number, index: number): Address {
  return { host: `127.32.${subnet}.${230 + index}`, port: 10_053 };
}

/**
 * The kube-proxies meet here, because they share the addresses of Services (services/kube-proxy/README.md).
 */
function proxyMeetingAddress(subnet: number): Address {
  return { host: `127.32.${subnet}.255`, port: 29_998 };
}

/**
 * A cluster with nodes listens at this address as long as it runs, so that others can
 * tell that the subnet is taken.
 */
export function subnetClaimAddress(subnet: number): Address {
  return { host: `127.32.${subnet}.255`, port: 29_999 };
}

export function networkOf({ port, runtime }: Pick<ClusterOptions, 'port' | 'runtime'>) {
  return runtime === 'namespace' ? bridgedAddresses(port) : loopbackAddresses(port);
}

type Ipv6Addresses = ReturnType<typeof ipv6Addresses>;

/** Returns an address or range, and the one of IPv6 behind it if the cluster has both families. */
function ofFamilies(
  { port, ipFamilies }: ClusterOptions,
  ipv4: string,
  ipv6: (of: Ipv6Addresses) => string,
): string {
  return ipFamilies === 'ipv4,ipv6' ? `${ipv4},${ipv6(ipv6Addresses(subnetOf(port)))}` : ipv4;
}

export function subnetOf(port: number): number {
  const spanOf = (first: number) => Math.floor(first / (portSpan + 1));
  return (((spanOf(port) - spanOf(defaultPort)) % subnetCount) + subnetCount) % subnetCount;
}

/**
 * Returns all processes of the cluster in the order of the status table. Pure: the
 * same options give the same list.
 */
export function components(options: ClusterOptions): ComponentSpec[] {
  return options.containers === true ? containerComponents(options) : processComponents(options);
}

/** The folder of images from registries and files, which all nodes of the machine share. */
export const imageStoreOf = (dataDirectory: string): string => `${dataDirectory}/images`;

/** The folder of hosts.toml files for this cluster. */
export const registryConfigOf = (dataDirectory: string): string => `${dataDirectory}/certs.d`;

export function addressesOf(options: ClusterOptions, kind: ComponentKind): Address[] {
  return components(options).flatMap((spec) => (spec.kind === kind ? [spec.listen] : []));
}

function processComponents(options: ClusterOptions): ComponentSpec[] {
  const shown = clusterComponents(options);
  return [...shown, dashboard(options, shown)];
}

/** The dashboard needs the addresses of all other components, whose status it shows. */
function dashboard(options: ClusterOptions, shown: readonly ComponentSpec[]): ComponentSpec {
  const at = ports(options.port);
  const apiservers = range(apiserverCount).map((index) => text(at.apiserverSecure(index)));
  return {
    name: 'dashboard-0',
    kind: 'dashboard',
    entry: 'dist/dashboard.mjs',
    args: [
      ...commonArgs(options, 'dashboard-0', at.dashboard),
      ...['--secure-listen', text(at.dashboardSecure), '--plain-listen', text(at.dashboardPlain)],
      ...['--apiserver', apiservers.join(',')],
      ...['--components', shown.map(({ name, listen }) => `${name}=${text(listen)}`).join(',')],
    ],
    listen: at.dashboard,
    ports: [at.dashboard.port, at.dashboardSecure.port, at.dashboardPlain.port],
  };
}

function clusterComponents(options: ClusterOptions): ComponentSpec[] {
  const at = ports(options.port);
  const wireServers = range(apiserverCount)
    .map((index) => text(at.apiserverWire(index)))
    .join(',');
  const secureServers = range(apiserverCount)
    .map((index) => text(at.apiserverSecure(index)))
    .join(',');
  const etcd = range(memberCount);
  const spec = (
    kind: ComponentKind,
    name: string,
    listen: Address,
    more: { args?: readonly string[]; ports?: readonly number[]; entry?: string } = {},
  ): ComponentSpec => ({
    name,
    kind,
    entry: more.entry ?? `dist/${kind}.mjs`,
    args: [...commonArgs(options, name, listen), ...(more.args ?? [])],
    listen,
    ports: [listen.port, ...(more.ports ?? [])],
  });
  const apiserver = ['--apiserver', wireServers];
  const signingKey = `${options.dataDirectory}/pki/sa.key`;
  const cluster = [
    ...etcd.map((index) =>
      spec('etcd-raft', `etcd-raft-${index}`, at.etcdRaft(index), {
        args: [
          '--data-dir',
          `${options.dataDirectory}/etcd-raft-${index}`,
          '--initial-cluster',
          etcd.map((member) => `etcd-raft-${member}=${text(at.etcdRaft(member))}`).join(','),
          '--listen-client',
          text(at.etcdClient(index)),
        ],
        ports: [at.etcdClient(index).port],
      }),
    ),
    ...range(apiserverCount).map((index) =>
      spec('apiserver', `apiserver-${index}`, at.apiserverWire(index), {
        args: [
          '--secure-listen',
          text(at.apiserverSecure(index)),
          '--etcd-servers',
          etcd.map((member) => text(at.etcdRaft(member))).join(','),
          '--service-cluster-ip-range',
          ofFamilies(options, networkOf(options).serviceCidr, (ipv6) => ipv6.serviceCidr),
          '--advertise-address',
          text(at.apiserverSecure(index)),
          ...['--service-account-signing-key-file', signingKey],
          ...['--service-account-key-file', `${options.dataDirectory}/pki/sa.pub`],
          ...frontProxyArgs(`${options.dataDirectory}/pki`),
        ],
        ports: [at.apiserverSecure(index).port],
      }),
    ),
    spec('endpoint', 'endpoint-0', at.endpointDebug, {
      entry: 'dist/endpoint.mjs',
      args: ['--forward', `${text(at.endpoint)}=${secureServers}`],
      ports: [options.port],
    }),
    ...range(standbyCount).map((index) =>
      spec('controller-manager', `controller-manager-${index}`, at.controllerManager(index), {
        args: [...apiserver, ...controllerArgs(options, signingKey)],
      }),
    ),
    spec('cloud-controller-manager', 'cloud-controller-manager-0', at.cloudControllerManager, {
      args: [...apiserver, ...cloudArgs(options)],
    }),
    ...range(standbyCount).map((index) =>
      spec('scheduler', `scheduler-${index}`, at.scheduler(index), {
        args: [...apiserver, ...schedulerArgs(options)],
      }),
    ),
    ...range(options.nodes, 1).flatMap((node) => nodeComponents(options, node, spec, apiserver)),
    ...dnsComponents(options, spec, apiserver),
    ...hollowComponents(options, spec, apiserver),
  ];
  return [...cluster, chaosComponent(options, spec, cluster)];
}

function hollowComponents(
  { port, nodes, hollowNodes }: ClusterOptions,
  spec: SpecOf,
  apiserver: readonly string[],
): ComponentSpec[] {
  if (hollowNodes === 0) return [];
  // If there are also nodes that run pods, only pods that tolerate the taint are scheduled to hollow nodes.
  const taint = nodes > 0 ? ['--taint'] : [];
  return [
    spec('hollow-kubelet', 'hollow-kubelet-0', ports(port).hollowKubelet, {
      args: [...apiserver, '--nodes', String(hollowNodes), ...taint],
    }),
  ];
}

function dnsEndpoints({ port }: ClusterOptions): string[] {
  return range(dnsServerCount).map((index) => text(dnsAddress(subnetOf(port), index)));
}

/** Only pods ask for names, so a cluster without nodes has no DNS servers. */
function dnsComponents(options: ClusterOptions, spec: SpecOf, apiserver: readonly string[]): ComponentSpec[] {
  const at = ports(options.port);
  const servers = options.nodes === 0 ? [] : range(dnsServerCount);
  return servers.map((index) => {
    const peers = servers.filter((other) => other !== index);
    return spec('dns', `dns-${index}`, at.dns(index), {
      args: [
        ...apiserver,
        ...['--dns-listen', text(dnsAddress(subnetOf(options.port), index))],
        ...['--cluster-dns', networkOf(options).dnsService],
        ...['--peers', peers.map((other) => `dns-${other}=${text(at.dns(other))}`).join(',')],
        ...(options.dnsUpstream === undefined ? [] : ['--upstream', options.dnsUpstream]),
        ...egressArgs(options),
      ],
    });
  });
}

/**
 * The chaos engine needs the addresses of all other components, and of the supervisor, which can kill them.
 */
function chaosComponent(
  options: ClusterOptions,
  spec: SpecOf,
  cluster: readonly ComponentSpec[],
): ComponentSpec {
  const at = ports(options.port);
  const known = cluster.map(({ name, listen }) => `${name}=${text(listen)}`);
  const apiservers = cluster.filter(({ kind }) => kind === 'apiserver').map(({ listen }) => text(listen));
  return spec('chaos', 'chaos-0', at.chaos, {
    args: [
      ...['--components', known.join(','), '--apiserver', apiservers.join(',')],
      ...['--supervisor', text(at.supervisor), '--data-dir', `${options.dataDirectory}/chaos-0`],
    ],
  });
}

function controllerArgs({ dataDirectory }: ClusterOptions, tokenKey: string): string[] {
  return [
    ...['--service-account-private-key-file', tokenKey],
    // The cluster's CA also signs approved certificate requests.
    ...['--cluster-signing-cert-file', `${dataDirectory}/pki/ca.crt`],
    ...['--cluster-signing-key-file', `${dataDirectory}/pki/ca.key`],
    ...['--local-volume-dir', `${dataDirectory}/volumes`],
  ];
}

/** The certificate with which apiservers identify themselves to aggregated APIs. */
function frontProxyArgs(pki: string): string[] {
  return [
    ...['--requestheader-client-ca-file', `${pki}/front-proxy-ca.crt`],
    ...['--proxy-client-cert-file', `${pki}/front-proxy-client.crt`],
    ...['--proxy-client-key-file', `${pki}/front-proxy-client.key`],
  ];
}

function cloudArgs(options: ClusterOptions): string[] {
  const nodes = range(options.nodes, 1).map((node) => `node-${node}`);
  return [
    '--load-balancer-cidr',
    ofFamilies(options, networkOf(options).loadBalancerCidr, (ipv6) => ipv6.loadBalancerCidr),
    ...(nodes.length === 0 ? [] : ['--nodes', nodes.join(',')]),
    ...egressArgs(options),
  ];
}

function schedulerArgs({ schedulerConfig }: ClusterOptions): string[] {
  return schedulerConfig === undefined ? [] : ['--config', schedulerConfig];
}

function commonArgs(options: ClusterOptions, name: string, listen: Address): string[] {
  const pki = `${options.dataDirectory}/pki`;
  return [
    ...['--name', name, '--listen', text(listen)],
    ...[
      '--ca-file',
      `${pki}/ca.crt`,
      '--cert-file',
      `${pki}/${name}.crt`,
      '--key-file',
      `${pki}/${name}.key`,
    ],
    ...['--log-file', `${options.dataDirectory}/logs/${name}.log`, '--exit-with-parent'],
  ];
}

const egressArgs = ({ egressSocket }: ClusterOptions): string[] =>
  egressSocket === undefined ? [] : ['--egress-socket', egressSocket];

type SpecOf = (
  kind: ComponentKind,
  name: string,
  listen: Address,
  more: { args: readonly string[] },
) => ComponentSpec;

function nodeComponents(
  options: ClusterOptions,
  node: number,
  spec: SpecOf,
  apiserver: readonly string[],
): ComponentSpec[] {
  const at = ports(options.port);
  const addresses = networkOf(options);
  const identity = [
    '--node-name',
    `node-${node}`,
    '--node-ip',
    ofFamilies(options, addresses.node(node), (ipv6) => ipv6.node(node)),
    '--network',
    'loopback',
  ];
  return [
    spec('kubelet', `node-${node}`, at.kubelet(node), {
      args: [
        ...apiserver,
        ...identity,
        ...['--pod-cidr', ofFamilies(options, addresses.podCidr(node), (ipv6) => ipv6.podCidr(node))],
        ...(options.runtime === 'namespace'
          ? [
              ...['--runtime', 'namespace', '--service-cidr', addresses.serviceCidr],
              ...['--image-store', imageStoreOf(options.dataDirectory)],
              ...['--registry-config-dirs', registryConfigOf(options.dataDirectory)],
              ...egressArgs(options),
              ...(options.cgroupRoot === undefined ? [] : ['--cgroup-root', options.cgroupRoot]),
              ...(options.ociRuntime === undefined ? [] : ['--oci-runtime', options.ociRuntime]),
            ]
          : ['--cluster-dns-endpoints', dnsEndpoints(options).join(',')]),
        ...['--cluster-dns', addresses.dnsService],
        ...(options.containerRuntimeEndpoint === undefined
          ? []
          : ['--container-runtime-endpoint', options.containerRuntimeEndpoint]),
        ...['--data-dir', `${options.dataDirectory}/node-${node}`, '--image-dir', 'images'],
        ...['--local-volume-dir', `${options.dataDirectory}/volumes`],
        // A manifest in this directory becomes a static pod of the node
        // (services/kubelet/src/pod/static-pods.ts).
        ...['--pod-manifest-path', `${options.dataDirectory}/node-${node}/manifests`],
      ],
    }),
    spec('kube-proxy', `kube-proxy-${node}`, at.kubeProxy(node), {
      args: [
        ...[...apiserver, ...identity, '--meeting-address', text(addresses.proxyMeeting)],
        ...(options.proxyMode === undefined ? [] : ['--proxy-mode', options.proxyMode]),
      ],
    }),
  ];
}
