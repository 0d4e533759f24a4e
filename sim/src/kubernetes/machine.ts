import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import {
  type ContainerStatus,
  HollowRuntime,
  type PodSandbox,
  type PodSandboxConfig,
  startSimulatedKubelet,
  TimingWheel,
} from '@kubelab/kubelet/machine';
import type { Simulation, World } from '@kubelab/world';
import { apiservers } from './control-plane.js';

const startMsMax = 1_500;
const stopMsMax = 2_000;
const capacity = { cpu: '8', memory: '16Gi', 'ephemeral-storage': '100Gi', pods: '110' };
const refuseProbe = () => Promise.reject(new Error('a hollow pod has no network to probe'));

/**
 * A simulated node. Its containers are hollow (they run no processes) and survive kubelet restarts. Starting
 * a pod and stopping a container take a random time. These delays use the kubelet's timers, so the operation
 * does not proceed while the kubelet is paused or after it is killed.
 */
export class Machine extends HollowRuntime {
  readonly #name: string;
  /** Called after a container has started. */
  onContainerStart: ((container: ContainerStatus) => void) | undefined;
  /** The folder of static pods on the kubelet's disk, from its next start on. */
  manifestDirectory: string | undefined;
  readonly #addresses: { readonly nodeIp: string; readonly podCidr: string };
  #kubeletWorld: World;

  constructor(simulation: Simulation, name: string, nodeNumber: number) {
    const world = simulation.world(`${name}-pods`);
    const addresses = { nodeIp: `10.0.0.${nodeNumber}`, podCidr: `10.244.${nodeNumber}.0/24` };
    super({ world, wheel: new TimingWheel(world), ...addresses });
    simulation.network.alias(addresses.nodeIp, name);
    this.#name = name;
    this.#addresses = addresses;
    this.#kubeletWorld = world;
  }

  startKubelet(world: World, config: ComponentConfig): Promise<RunningComponent> {
    this.#kubeletWorld = world;
    const nodeConfig = {
      ...this.#addresses,
      nodeName: this.#name,
      capacity,
      clusterDns: { servers: ['10.96.0.10'], domain: 'cluster.local' },
      runtime: this,
      manifestDirectory: this.manifestDirectory,
      probeClient: { http: refuseProbe, tcp: refuseProbe, grpc: refuseProbe },
      // Hollow containers read no files.
      writeFolder: () => undefined,
    };
    // Kubelet Events are disabled for speed: no check reads them, and they would be a sixth of all writes.
    const settings = { apiservers, containerRestartBackoffMs: 10_000, withEvents: false };
    return startSimulatedKubelet(nodeConfig, world, { ...config, ...settings });
  }

  /** Kills and removes all running containers. */
  powerOff(): void {
    for (const { id } of this.runningSandboxes()) void this.RemovePodSandbox(id);
  }

  /** Kills all containers, and keeps their records, as a reboot does. */
  async killContainers(): Promise<void> {
    for (const { id } of this.runningSandboxes()) await this.StopPodSandbox(id);
  }

  /** Kills all containers, and forgets every pod, including finished ones. */
  async loseDisk(): Promise<void> {
    for (const { id } of await this.ListPodSandbox()) await this.RemovePodSandbox(id);
  }

  override async RunPodSandbox(config: PodSandboxConfig): Promise<PodSandbox> {
    // Only a pod that has no sandbox yet gets a start delay.
    if (!this.has(config.uid)) await this.#waitUpTo(startMsMax);
    return super.RunPodSandbox(config);
  }

  override async StartContainer(id: string): Promise<void> {
    await super.StartContainer(id);
    const container = await this.ContainerStatus(id);
    if (container !== undefined) this.onContainerStart?.(container);
  }

  override async StopContainer(id: string, timeoutMs: number): Promise<void> {
    await this.#waitUpTo(stopMsMax);
    await super.StopContainer(id, timeoutMs);
  }

  override GetContainerEvents(onExit: (sandbox: PodSandbox) => void): void {
    const { timers } = this.#kubeletWorld;
    super.GetContainerEvents((sandbox) => void timers.setTimeout(() => onExit(sandbox), 0));
  }

  #waitUpTo(msMax: number): Promise<void> {
    return this.#kubeletWorld.timers.sleep(this.#kubeletWorld.random.int(msMax));
  }
}
