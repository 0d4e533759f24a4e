import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { type DnsConfig, startDns } from '@kubelab/dns';
import { type DataPlaneOptions, startKubeProxy } from '@kubelab/kube-proxy';
import { startSimulatedKubelet } from '@kubelab/kubelet/machine';
import type { MaybeLive } from '@kubelab/wire';
import type { Address, Simulation, World } from '@kubelab/world';
import { NetworkClient, nodeErrorText } from './network/client.js';
import { ConnectError, returnConnectError, type Server } from './network/contract.js';
import { createDnsSockets } from './network/dns-sockets.js';
import { PodNetwork } from './network/network.js';
import { createProbeClient } from './network/probes.js';
import { SimulatedDataPlane } from './network/simulated-data-plane.js';
import { Machine, nodeIpOf } from './node/machine.js';
import { MachineFaults } from './node/machine-faults.js';
import { MachineRuntime } from './node/runtime.js';
import { nodeSize } from './system/contract.js';
import { diskPath } from './system/files.js';

const clusterDomain = 'cluster.local';
const userMachineIp = '192.168.49.1';
const containerRestartBackoffMs = 10_000;
const capacity = {
  cpu: String(nodeSize.cores),
  memory: `${nodeSize.memoryBytes / 2 ** 30}Gi`,
  'ephemeral-storage': '100Gi',
  pods: '110',
};

interface InstanceConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  /** The number of the node or of the DNS server, which determines its addresses. */
  readonly index: number;
}

type NodeConfig = InstanceConfig & { readonly nodeName: string };

/**
 * Simulates the nodes' machines and the pod network in a browser tab, and starts the real kubelet, kube-proxy
 * and DNS code on them.
 */
export class SimulatedPods {
  readonly #simulation: Simulation;
  readonly #dnsIp: string;
  readonly #network: PodNetwork;
  readonly #machines = new Map<string, Machine>();
  readonly #faultsByNode = new Map<string, MachineFaults>();

  /** `dnsIp` is the address of the Service kube-dns. */
  constructor(simulation: Simulation, { dnsIp }: { readonly dnsIp: string }) {
    this.#simulation = simulation;
    this.#dnsIp = dnsIp;
    this.#network = new PodNetwork((host) => simulation.isUp(host));
  }

  /** The node's pods keep running when the kubelet exits. */
  async startKubelet(world: World, config: NodeConfig): Promise<RunningComponent> {
    const { nodeName, index } = config;
    const network = this.#network;
    const machine =
      this.#machines.get(nodeName) ??
      new Machine(this.#simulation.world(podsHostName(nodeName)), network, index);
    this.#machines.set(nodeName, machine);
    const faults = this.#faultsByNode.get(nodeName) ?? new MachineFaults(machine);
    this.#faultsByNode.set(nodeName, faults);
    faults.powerOn();
    this.setMachinePaused(nodeName, false);
    const { ip, podCidr } = machine;
    this.#simulation.network.alias(ip, world.host);
    const kubeletMachine = {
      nodeName,
      nodeIp: ip,
      podCidr,
      capacity,
      faults,
      clusterDns: { servers: [this.#dnsIp], domain: clusterDomain },
      runtime: new MachineRuntime(machine, world.timers),
      probeClient: createProbeClient(new NetworkClient({ world, network, ip, nodeIp: ip })),
      writeFolder: machine.writeFolder.bind(machine),
      readFile: (path: string) => machine.disk.get(diskPath(path)),
    };
    const kubelet = await startSimulatedKubelet(kubeletMachine, world, {
      ...config,
      containerRestartBackoffMs,
    });
    return { ...kubelet, killPods: async () => this.powerOffMachine(nodeName) };
  }

  /** Kills the node's containers, as a power cut does. */
  powerOffMachine(nodeName: string): void {
    this.#machines.get(nodeName)?.powerOff();
    this.setMachinePaused(nodeName, false);
  }

  setMachinePaused(nodeName: string, isPaused: boolean): void {
    if (isPaused) this.#simulation.pause(podsHostName(nodeName));
    else this.#simulation.resume(podsHostName(nodeName));
  }

  startKubeProxy(world: World, config: NodeConfig): Promise<RunningComponent> {
    const nodeIp = nodeIpOf(config.index);
    // Creates the data plane that kube-proxy uses in place of real sockets.
    const createSimulatedDataPlane = (options: DataPlaneOptions) => {
      const dataPlane = new SimulatedDataPlane(options, nodeIp);
      this.#network.setDataPlane(nodeIp, dataPlane);
      return dataPlane;
    };
    return startKubeProxy(world, { ...config, nodeIp, network: 'interface', createSimulatedDataPlane });
  }

  startDns(world: World, config: InstanceConfig & Pick<DnsConfig, 'peers'>): Promise<RunningComponent> {
    return startDns(world, {
      ...config,
      dnsListen: { host: `192.168.49.${200 + config.index}`, port: 53 },
      clusterDomain,
      clusterIp: this.#dnsIp,
      upstreams: [{ host: userMachineIp, port: 53 }],
      sockets: createDnsSockets(this.#network),
    });
  }

  /** Returns a network client for the user's machine. The client resolves names like a pod in `namespace`. */
  externalClient(world: World, namespace = 'default'): NetworkClient {
    const searches = [`${namespace}.svc.${clusterDomain}`, `svc.${clusterDomain}`, clusterDomain];
    const dns = { servers: [this.#dnsIp], searches, options: ['ndots:5'] };
    return new NetworkClient({ world, network: this.#network, ip: userMachineIp, nodeIp: undefined, dns });
  }

  /** Returns the server that listens at a pod's address, bypassing Services and NetworkPolicies. */
  serverAt(address: Address): Server | undefined {
    return this.#network.serverAt(address);
  }

  /**
   * Sends a GET request for the chaos service's checks and scenarios. Returns an error message, or undefined
   * for the status 200.
   */
  readonly httpFailure = async (
    target: Address & { readonly path: string },
    timeoutMs: number,
    world = this.#simulation.world('pods'),
  ): Promise<string | undefined> => {
    const { host, port, path } = target;
    const request = { method: 'GET', path, headers: { host: `${host}:${port}` } };
    const response = await this.externalClient(world)
      .request(target, request, { timeoutMs })
      .catch(returnConnectError);
    const url = `http://${host}:${port}${path}`;
    if (response instanceof ConnectError)
      return `${url}: ${nodeErrorText(response, `no answer within ${timeoutMs} ms`)}`;
    return response.status === 200 ? undefined : `${url} answered ${response.status}`;
  };
}

/**
 * Returns the name of the simulated host that runs a node's pods. It is separate from the kubelet's host, so
 * that pods survive a kubelet crash.
 */
const podsHostName = (nodeName: string) => `pods of ${nodeName}`;
