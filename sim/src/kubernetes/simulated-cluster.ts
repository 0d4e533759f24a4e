import { type ApiserverConfig, defaultTokenConfig, type RunningApiserver } from '@kubelab/apiserver';
import { Client, connectApiserver } from '@kubelab/client';
import { type ComponentConfig, operatorsGroup, type RunningComponent } from '@kubelab/component';
import type { startControllerManager } from '@kubelab/controller-manager';
import type { startHistory } from '@kubelab/history-service';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import type { Address, Simulation, TlsMaterial, World } from '@kubelab/world';
import { SimulatedEtcdCluster } from '../cluster.js';
import {
  type ComponentDependencies,
  type ObservationOptions,
  runSimulated,
} from '../component-dependencies.js';
import {
  apiservers,
  startSimulatedApiserver,
  startSimulatedControllers,
  startSimulatedHistory,
  startSimulatedScheduler,
  tlsOf,
  wireAddressOf,
} from './control-plane.js';
import { Machine } from './machine.js';
import type { ClusterSettings } from './settings.js';

type StartComponent = (world: World, dependencies: ComponentDependencies) => Promise<RunningComponent>;

/** A host that runs a component other than etcd. */
interface Host {
  readonly component: string;
  readonly start: StartComponent;
  startCount: number;
  runningComponent: RunningComponent | undefined;
}

export interface ClusterOptions extends ObservationOptions {
  readonly settings: ClusterSettings;
  /** Timing overrides for all components except etcd. */
  readonly timings?: World['timings'];
  readonly kubernetesVersion?: World['kubernetesVersion'];
  /** Replaces the controller-manager, for example with a copy that has a deliberately planted bug. */
  readonly startControllerManager?: typeof startControllerManager;
  readonly startHistory?: typeof startHistory;
  /** Whether there is a second controller-manager and scheduler. Default: true. */
  readonly hasStandbys?: boolean;
  readonly apiserverSettings?: Partial<ApiserverConfig>;
  /** Called whenever an apiserver has started. */
  readonly onApiserver?: (apiserver: RunningApiserver) => void;
  /** Default: the cluster has no kube-proxy. */
  readonly startProxy?: StartComponent;
  readonly fail: (property: string, message: string) => void;
}

/** The signing keys for service account tokens, shared by all runs because they are expensive to create. */
let tokenConfig: ReturnType<typeof defaultTokenConfig> | undefined;

/**
 * A whole cluster in virtual time. Each control plane component and kubelet runs its production code on a
 * separate simulated host.
 */
export class SimulatedCluster {
  readonly etcd: SimulatedEtcdCluster;
  readonly machines = new Map<string, Machine>();
  readonly #simulation: Simulation;
  readonly #options: ClusterOptions;
  readonly #hosts = new Map<string, Host>();

  constructor(simulation: Simulation, options: ClusterOptions) {
    this.#simulation = simulation;
    this.#options = options;
    const { settings, withLogs, withHistory } = options;
    // The two settings with the value 0 are placeholders. Only the etcd-only simulation reads them.
    this.etcd = new SimulatedEtcdCluster(simulation, {
      settings: { ...settings.store, faultEveryMsMax: 0, finalCrashFraction: 0 },
      withLogs,
      withHistory,
      cpuWaitedMsOf: options.cpuWaitedMsOf,
      linksOf: options.linksOf,
      members: settings.members,
      timing: { electionTimeoutMs: 1_000, heartbeatIntervalMs: 200 },
      recorder: options.recorder,
    });
    for (const index of [0, 1]) {
      this.#addHost(`apiserver-${index}`, 'apiserver', (...args) => this.#startApiserver(...args));
      if (index > 0 && options.hasStandbys === false) continue;
      this.#addHost(`controller-manager-${index}`, 'controller-manager', (...args) =>
        this.#startControllerManager(...args),
      );
      this.#addHost(`scheduler-${index}`, 'scheduler', (...args) => this.#startScheduler(...args));
    }
    while (this.machines.size < settings.nodes) this.addNode();
    if (options.startProxy !== undefined) this.#addHost('kube-proxy-3', 'kube-proxy', options.startProxy);
    if (withHistory === true) this.#addHost('history-0', 'history', (...args) => this.#startHistory(...args));
  }

  get nodeNames(): string[] {
    return [...this.machines.keys()];
  }

  /** Adds a machine, and returns its name. Its kubelet starts with start() or restart(). */
  addNode(): string {
    const nodeNumber = this.machines.size + 1;
    const name = `node-${nodeNumber}`;
    const machine = new Machine(this.#simulation, name, nodeNumber);
    const tls = tlsOf(`system:node:${name}`, ['system:nodes']);
    this.machines.set(name, machine);
    this.#addHost(name, 'kubelet', (world, dependencies) =>
      machine.startKubelet(world, configOf(dependencies, tls)),
    );
    return name;
  }

  /** All hosts that faults may affect. */
  hosts(): string[] {
    return [...this.etcd.members(), ...this.#hosts.keys()];
  }

  start(): void {
    this.etcd.start();
    for (const name of this.#hosts.keys()) this.restart(name);
  }

  /** With `wholeNode`, the node's containers are killed too. */
  crash(name: string, wholeNode = false): void {
    const host = this.#hosts.get(name);
    if (host === undefined) {
      this.etcd.crash(name);
      return;
    }
    host.runningComponent = undefined;
    this.#simulation.crash(name);
    if (wholeNode) this.machines.get(name)?.powerOff();
    this.recordStatus();
  }

  /** Stops a component other than etcd gracefully. */
  async stop(name: string): Promise<void> {
    await this.#hosts.get(name)?.runningComponent?.stop();
    this.crash(name);
  }

  restart(name: string): void {
    const host = this.#hosts.get(name);
    if (host === undefined) {
      this.etcd.restart(name);
      return;
    }
    host.startCount += 1;
    const { startCount } = host;
    const { timings, kubernetesVersion } = this.#options;
    const world = { timings, kubernetesVersion, ...this.#simulation.world(name) };
    runSimulated(world, host.component, this.#options, (dependencies) =>
      host.start(world, dependencies),
    ).then(
      (running) => {
        if (host.startCount === startCount && this.#simulation.isUp(name)) host.runningComponent = running;
      },
      (error: unknown) => {
        const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
        if (host.startCount === startCount) this.#options.fail('start', `${name} does not start: ${reason}`);
      },
    );
  }

  /** Records the status of each host. */
  recordStatus(): void {
    const { recorder } = this.#options;
    if (recorder === undefined) return;
    for (const [name, { runningComponent }] of this.#hosts) {
      const up = this.#simulation.isUp(name);
      recorder.recordStatus(name, {
        up,
        role: runningComponent?.role() ?? '',
        ready: runningComponent?.ready() === true,
      });
    }
  }

  /** Whether all components other than etcd are running and ready. */
  isReady(): boolean {
    return [...this.#hosts.values()].every(({ runningComponent }) => runningComponent?.ready() === true);
  }

  describeUnready(): string {
    const unready = [...this.#hosts].filter(([, { runningComponent }]) => runningComponent?.ready() !== true);
    return unready.map(([name]) => name).join(', ');
  }

  /** The conditions that `kubelab status` would show for the host. */
  conditionsOf(name: string): readonly object[] {
    return this.#hosts.get(name)?.runningComponent?.hostConditions?.() ?? [];
  }

  roleOf(name: string): string {
    return this.#hosts.get(name)?.runningComponent?.role() ?? '';
  }

  /** Creates a cluster-admin API client on a simulated host outside the cluster. */
  adminClient(name: string, addresses = apiservers): { readonly world: World; readonly client: Client } {
    const world = this.#simulation.world(name);
    const tls = tlsOf('kubernetes-admin', ['system:masters']);
    return { world, client: this.#createClient(world, tls, addresses) };
  }

  #addHost(name: string, component: string, start: StartComponent): void {
    this.#hosts.set(name, { component, start, startCount: 0, runningComponent: undefined });
  }

  #createClient(world: World, tls: TlsMaterial, addresses: readonly Address[]): Client {
    const telemetry = silentTelemetry(world, 'client', world.host);
    this.#options.recorder?.recordTelemetry(telemetry);
    return new Client(connectApiserver({ world, telemetry, links: createLinks() }, { addresses, tls }));
  }

  async #startApiserver(world: World, dependencies: ComponentDependencies): Promise<RunningApiserver> {
    tokenConfig ??= defaultTokenConfig();
    const config = configOf(dependencies, tlsOf(world.host, ['kubelab:apiservers']));
    const apiserver = await startSimulatedApiserver(world, config, {
      ...this.#options.apiserverSettings,
      tokens: tokenConfig,
      members: this.#options.settings.members,
    });
    this.#options.onApiserver?.(apiserver);
    return apiserver;
  }

  #startControllerManager(world: World, dependencies: ComponentDependencies): Promise<RunningComponent> {
    const config = configOf(dependencies, tlsOf('system:kube-controller-manager'));
    return startSimulatedControllers(world, config, this.#options.startControllerManager);
  }

  #startScheduler(world: World, dependencies: ComponentDependencies): Promise<RunningComponent> {
    return startSimulatedScheduler(world, configOf(dependencies, tlsOf('system:kube-scheduler')));
  }

  #startHistory(world: World, dependencies: ComponentDependencies): Promise<RunningComponent> {
    const componentHosts = this.hosts().filter((name) => name !== world.host);
    const config = configOf(dependencies, tlsOf('kubelab:history', [operatorsGroup]));
    return startSimulatedHistory(
      world,
      config,
      { componentHosts, bytesMax: 2 ** 30 },
      this.#options.startHistory,
    );
  }
}

function configOf(dependencies: ComponentDependencies, tls: TlsMaterial): ComponentConfig {
  return { ...dependencies, listen: wireAddressOf(dependencies.name), tls };
}
