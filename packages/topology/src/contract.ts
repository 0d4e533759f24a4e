/**
 * Everything that the rest of kubelab knows about a kind of component. README.md lists what is derived from
 * each field.
 */
export interface ComponentDescription<Kind extends string = string> {
  /**
   * The component's type, such as "scheduler". It also names the program, `dist/KIND.mjs`, and prefixes the
   * instance names.
   */
  readonly kind: Kind;
  /** One sentence for learners. */
  readonly about: string;
  /** The component's compiled entry point, relative to the project's root. */
  readonly main: string;
  /** The number of instances in a new cluster, numbered from 0. `Topology.numbers` replaces it. */
  readonly instanceCount: (topology: Topology) => number;
  /** Each node has one instance. An instance has the same number as its node, starting at 1. */
  readonly perNode?: true;
  /** Replaces `kind` in the names of instances. */
  readonly instancePrefix?: string;
  /** Only one instance is active at a time. Faults can name it as `active KIND`. */
  readonly usesLeaderElection?: true;
  /**
   * The component monitors or heals other components. Faults for `*` leave it out, and its links have no
   * faults.
   */
  readonly isExemptFromFaults?: true;
  /**
   * The kinds whose wire port this component calls. The component waits for those kinds at startup, and
   * faults can be injected into its links to them.
   */
  readonly calledKinds: readonly string[];
  /** Other kinds that the component waits for at startup. */
  readonly waitsFor?: readonly string[];
  readonly identity: Identity;
  /**
   * The component's ports by name. `wire` is for kubelab's RPC protocol between components. It has the debug
   * service, /metrics, and the component's own API.
   */
  readonly ports: { readonly wire: Port } & Readonly<Record<string, Port>>;
  /** The flags of an instance, without those that all components have. */
  readonly flags: (context: InstanceContext) => Flags;
  /** Prometheus endpoints besides /metrics, by the name of their job. */
  readonly metrics?: Readonly<Record<string, string>>;
  readonly process?: ProcessSettings;
  readonly container: Container;
  /** How the component appears in the dashboard and the terminal. */
  readonly appearance: Appearance;
}

/** The shape of a cluster: how many instances of each component it has, and their settings. */
export interface Topology {
  /** The value of `--kubernetes-version`. If absent, the flag's default applies. */
  readonly kubernetesVersion?: string;
  readonly etcdMembers: number;
  readonly apiservers: number;
  /** The number of scheduler instances, which is also the number of controller-manager instances. */
  readonly electedInstances: number;
  readonly nodes: number;
  /** Default: 0. */
  readonly dnsServers?: number;
  /** Processes that each simulate the kubelets of many nodes. Default: 0. */
  readonly hollowKubelets?: number;
  /** Whether the components run in containers, where each node has a network of its own. */
  readonly containers?: boolean;
  /** The NodePorts that are published on the user's machine, because it cannot reach the nodes directly. */
  readonly nodePorts?: PortRange | undefined;
  /** The number of machines over which the containers are spread, any one of which may fail. Default: 1. */
  readonly machines?: number;
  /**
   * The instance numbers (name suffixes) of each kind that `kubelab add`, `remove` or `up --without` have
   * changed: `{ scheduler: [1, 2] }`. Kinds with `perNode` follow `kubelet`, unless they have an entry.
   */
  readonly numbers?: Readonly<Record<string, readonly number[]>> | undefined;
  /** The settings of single instances, by their names. */
  readonly own?: Readonly<Record<string, InstanceSettings>> | undefined;
}

/** The differences between one instance and the others of its kind. */
export interface InstanceSettings extends NodeSettings {
  /**
   * Set while the instance is being added, removed or replaced. Clients do not call such an etcd member or
   * apiserver.
   */
  readonly phase?: 'joining' | 'leaving' | 'replacing';
  /** The store's membership has changed, so this member must join it and never bootstrap a new store. */
  readonly joins?: true;
  /** Another program runs in the place of kubelab's. */
  readonly program?: Program;
}

export interface NodeSettings {
  /** The node's capacity, as quantities: `2`, `500m`; `4Gi`. Default: that of the machine. */
  readonly cpu?: string;
  readonly memory?: string;
  /** The node's labels, including its zone as `topology.kubernetes.io/zone`. */
  readonly labels?: Readonly<Record<string, string>>;
  /** `KEY=VALUE:EFFECT` or `KEY:EFFECT`. */
  readonly taints?: readonly string[];
  readonly extraMounts?: readonly ExtraMount[];
}

/** A file or folder of the user's machine that a node's hostPath volumes can reach. The names are kind's. */
export interface ExtraMount {
  /** The path on the user's machine. */
  readonly hostPath: string;
  /** The path on the node: absolute and normalized. */
  readonly containerPath: string;
  readonly readOnly?: true;
}

export interface Program {
  /** An absolute path. */
  readonly path: string;
  /** The user's own arguments. */
  readonly args: readonly string[];
}

/** Both ends belong to the range. */
export interface PortRange {
  readonly first: number;
  readonly last: number;
}

export interface Identity {
  /** The user in the certificate (its common name). Default: the instance's name. */
  readonly user?: (instance: string) => string;
  readonly groups?: readonly string[];
  /** The component serves the API, so its certificate has the names of the Service `kubernetes`. */
  readonly servesApi?: true;
  /** Users connect to it, so its certificate has the address at which the cluster is published. */
  readonly servesUsers?: true;
  /**
   * Files in the `pki` folder that the component needs in addition to its certificate and key. Its container
   * gets no other keys.
   */
  readonly sharedKeys?: readonly string[];
}

export interface Port {
  /**
   * Instance N listens on 127.0.0.1 at the cluster's port + offset + N * step. docker compose publishes the
   * port with the same number.
   */
  readonly hostPortOffset: number;
  /** Default: 1. */
  readonly hostPortStep?: number;
  /** The port number inside a container. */
  readonly containerPort: number;
  /** docker compose publishes the port at KUBELAB_ADDRESS, which other machines may be able to reach. */
  readonly isExposed?: true;
  /** The environment variable that overrides this port's published number in docker compose. */
  readonly envVariable?: string;
}

/** Flags by name, without `--`. `true` is a flag without a value. Undefined ones are left out. */
export type Flags = Readonly<Record<string, string | true | undefined>>;

/**
 * The environment in which one instance runs: as a process, in docker compose, or in Swarm. Values are only
 * passed on to flags, and never inspected, because in a generated file they may be expressions like
 * `${KUBELAB_NET}`.
 */
export interface InstanceContext {
  readonly name: string;
  readonly index: number;
  readonly topology: Topology;
  readonly instanceSettings: InstanceSettings;
  /** Returns the HOST:PORT on which the instance listens for the named port. */
  listenAddress(port: string): string;
  /** Returns the IP:PORT at which other components reach the instance's named port. */
  advertisedAddress(port: string): string;
  /** Returns the HOST:PORT on the user's machine for a port in the container's `publishedPorts`. */
  publishedAddress(port: number): string;
  /** The address of its container. Undefined for a process. */
  readonly containerIp: string | undefined;
  /**
   * Returns the instances of a kind, with the HOST:PORT of one of their ports (default: `wire`). Other
   * members and apiservers are left out while they join or leave.
   */
  peers(kind: string, port?: string): readonly Peer[];
  /** All other instances of the cluster, with their wire ports. */
  otherInstances(): readonly Peer[];
  /** Returns the path of a file of the folder `pki`. */
  pkiFile(name: string): string;
  /** The instance's data directory. In a container, it requires `hasDataVolume`. */
  readonly dataDirectory: string;
  readonly network: Network;
  readonly settings: Settings;
}

export interface Peer {
  readonly name: string;
  readonly kind: string;
  readonly address: string;
  readonly containerIp: string | undefined;
}

/** Addresses and ranges. In a cluster with both IP families, some are lists of two. */
export interface Network {
  /** `loopback`: all nodes share the network of one machine. `interface`: each has its own. */
  readonly mode: 'loopback' | 'interface';
  nodeIp(node: number): string;
  podCidr(node: number): string;
  readonly serviceCidr: string;
  readonly loadBalancerCidr: string;
  /** The address of the Service `kube-dns`. */
  readonly dnsService: string;
  /** Returns the HOST:PORT on which a DNS server listens for queries. */
  dnsListen(index: number): string;
}

/** Cluster-wide options that become component flags. An undefined option sets no flag. */
export interface Settings {
  readonly runtime?: string | undefined;
  readonly ociRuntime?: string | undefined;
  readonly containerRuntimeEndpoint?: string | undefined;
  readonly proxyMode?: string | undefined;
  readonly dnsUpstream?: string | undefined;
  readonly schedulerConfig?: string | undefined;
  readonly hollowNodes?: string | undefined;
  readonly egressSocket?: string | undefined;
  readonly cgroupRoot?: string | undefined;
  /** An additional HOST:PORT of the API's load balancer, for nodes on other machines. */
  readonly advertisedApi?: string | undefined;
  /** The CIDR of all pods. Set if some pods are reached through other nodes' addresses. */
  readonly clusterCidr?: string | undefined;
  /** The range of Services for which kubelets set a local route. */
  readonly localServiceCidr?: string | undefined;
  /** The DNS servers' own addresses, for pods that cannot reach port 53. */
  readonly dnsEndpoints?: string | undefined;
  /** The folder of images, which all nodes share. */
  readonly imageStore?: string | undefined;
  /** The folder of hosts.toml files. */
  readonly registryConfig?: string | undefined;
  /** The path of `registryConfig` on the user's machine, if it differs. */
  readonly registryConfigName?: string | undefined;
  /** Paths of this machine that every node has under the same name. */
  readonly sharedHostPaths?: readonly string[] | undefined;
  /** The folder of persistent volumes. */
  readonly volumeDirectory: string;
  /** The folder of disks, which all nodes and cloud-controller-managers share. Swarm has none. */
  readonly diskDirectory?: string | undefined;
  /** The address at which kube-proxies that share a network coordinate with each other. */
  readonly proxyCoordinationAddress?: string | undefined;
  /** The supervisor that kills and pauses processes on behalf of chaos-0. */
  readonly supervisor?: string | undefined;
  /** The supervisor of docker compose. Only history-0 and dashboard-0 call it. */
  readonly containerSupervisor?: string | undefined;
  /** The limits of the history's size and age. */
  readonly historyMiB?: string | undefined;
  readonly historyHours?: string | undefined;
  /** `true` or `false`: whether etcd starts an election as soon as its leader's process has exited. */
  readonly electOnDisconnect?: string | undefined;
  /** `kubelab` or `kubernetes`: whose time-outs the components use. */
  readonly timings?: string | undefined;
  /** `true` or `false` (docs/reference/strict-clusters.md). */
  readonly strict?: string | undefined;
  /** A duration such as `2s`. */
  readonly endpointDelay?: string | undefined;
  /** The audit Policy: a file for processes, and a text for containers. */
  readonly auditPolicyFile?: string | undefined;
  readonly auditPolicy?: string | undefined;
}

export interface ProcessSettings {
  /**
   * The size in MiB of V8's semi-spaces (half of the young generation). V8's default is 16, and a component
   * that is always busy never releases that memory. Components whose heap shrinks when they are idle keep
   * the default.
   */
  readonly semiSpaceMiB?: number;
  /**
   * How far the heap may outgrow its live objects before V8 collects the garbage. V8's default is up to 300%,
   * which suits small heaps: a lower value costs CPU time under load.
   */
  readonly heapGrowthPercent?: number;
  /** Variables for glibc's malloc, which override the defaults that all components get. */
  readonly allocator?: Readonly<Record<string, string>>;
  /**
   * The component connects to servers outside of the cluster, so it needs the public certificate authorities.
   */
  readonly needsPublicCas?: true;
}

export interface Container {
  /**
   * With a number, instance N gets its own address, whose last byte is that number + N. With `machine`, the
   * instance shares the network of a node. That is its own node with `perNode`, and otherwise node N + 1.
   */
  readonly ipLastByte: number | 'machine';
  /**
   * In Swarm, the machine of instance 0. Further instances run on the following machines. Applies only to
   * instances with their own address. Default: 1.
   */
  readonly firstSwarmMachine?: number;
  /** The container has a volume of the same name, for `InstanceContext.dataDirectory`. */
  readonly hasDataVolume?: true;
  /** Ports besides `ports` that docker compose publishes on 127.0.0.1, under the same port numbers. */
  readonly publishedPorts?: (topology: Topology) => readonly PortRange[];
  /** The capabilities of Linux that it needs. Default: none. */
  readonly capabilities?: readonly string[];
  /** Variables of the user that docker compose passes on to this kind only. */
  readonly envVariables?: readonly string[];
}

/** The component's card in the dashboard's topology, and its colour in the terminal. */
export interface Appearance {
  /**
   * `store` and `api` are the rows in the middle. `clients` and `controllers` are on the left, `others` and
   * `schedulers` on the right. `machine` is in the box of its node.
   */
  readonly zone: 'store' | 'api' | 'clients' | 'controllers' | 'others' | 'schedulers' | 'machine';
  /** A few words on its card that say what it does. */
  readonly task?: string;
  readonly colour?: 'yellow' | 'cyan' | 'magenta' | 'green' | 'blue';
}
