import { Freezer, stopAllPods } from '@kubelab/kubelet';
import { inputFolders } from '@kubelab/topology';
import { divideFolder } from '@kubelab/world/ownership';
import { writeCluster } from '../cluster/cluster-file.js';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { prepareComponents } from '../cluster/cluster-pki.js';
import { type ComponentSpec, components } from '../cluster/topology.js';
import type { InstanceDriver } from '../control/reconfigure-contract.js';
import { ManagedProcess, type ProcessHost } from './managed-process.js';
import type { Prober } from './prober.js';

/** The time that a component has to exit before it gets SIGKILL. */
export const stopGraceMs = 4_000;

/** Manages one process per component, and adds or removes processes when the cluster's topology changes. */
export class Processes implements InstanceDriver {
  readonly #host: ProcessHost;
  readonly #prober: Prober;
  readonly #onReconfigured: (cluster: ClusterOptions) => void;
  #cluster: ClusterOptions;
  #processesByName = new Map<string, ManagedProcess>();

  constructor(
    host: ProcessHost,
    dependencies: {
      cluster: ClusterOptions;
      prober: Prober;
      onReconfigured: (cluster: ClusterOptions) => void;
    },
  ) {
    this.#host = host;
    this.#prober = dependencies.prober;
    this.#onReconfigured = dependencies.onReconfigured;
    this.#cluster = dependencies.cluster;
    this.#syncSpecs(components(dependencies.cluster));
  }

  get cluster(): ClusterOptions {
    return this.#cluster;
  }

  /** In the order of the status table. */
  get all(): ManagedProcess[] {
    return [...this.#processesByName.values()];
  }

  find(name: string): ManagedProcess | undefined {
    return this.#processesByName.get(name);
  }

  /** Starts all processes, except new etcd members, which must first be added to the member list. */
  async startAll(): Promise<void> {
    // `own` has the per-instance settings.
    const { own, dataDirectory } = this.#cluster;
    const startIfAllowed = async (component: ManagedProcess) => {
      const { name, kind } = component.spec;
      const isJoining = kind === 'etcd-raft' && own?.[name]?.phase === 'joining';
      if (!isJoining || (await this.#host.world.disk.exists(`${dataDirectory}/${name}/member.json`)))
        await component.start();
    };
    await Promise.all(this.all.map(startIfAllowed));
  }

  /**
   * Stores a new topology and stops removed components. Added components do not run until start() is called.
   */
  async apply(cluster: ClusterOptions): Promise<void> {
    // After a crash between these two writes, `up` rewrites the components' peer address files from
    // cluster.json.
    await prepareComponents(this.#host.world, cluster);
    await writeCluster(this.#host.world, cluster);
    this.#cluster = cluster;
    const previousProcesses = this.all;
    this.#syncSpecs(components(cluster));
    for (const component of previousProcesses.filter(({ spec }) => !this.#processesByName.has(spec.name))) {
      await component.stop(stopGraceMs);
      this.#prober.disconnect(component.spec.name);
    }
    this.#onReconfigured(cluster);
  }

  async isReady(name: string): Promise<boolean> {
    const component = this.find(name);
    return component?.readyRole !== undefined && (await this.#prober.queryStatus(component)).ready;
  }

  async start(name: string): Promise<void> {
    await this.find(name)?.start();
  }

  async stop(name: string): Promise<void> {
    const component = this.find(name);
    await component?.stop(stopGraceMs);
    if (component !== undefined) await this.killPodsOf(component);
  }

  /**
   * Deletes an instance's data directory and the given local volumes, which are in a separate folder that all
   * nodes share. The user's own files stay. Without `localVolumes`, so do a node's hostPath files.
   */
  async erase(name: string, localVolumes?: readonly string[]): Promise<void> {
    const { dataDirectory } = this.#cluster;
    // `disks` is the folder of the cloud provider's volumes.
    for (const volume of localVolumes?.filter((folder) => folder !== 'disks') ?? []) {
      const { removeFolder } = await import('@kubelab/kubelet/backup');
      await removeFolder(`${dataDirectory}/volumes/${volume}`);
    }
    const { disk } = this.#host.world;
    const patterns = [name, ...inputFolders.map((folder) => `!${name}/${folder}/*`)];
    if (localVolumes === undefined) patterns.push(`!${name}/host-paths`);
    for (const path of (await divideFolder(disk, dataDirectory, patterns)).selected)
      await disk.remove(`${dataDirectory}/${path}`);
  }

  /**
   * Kills a kubelet's pods, which keep running when it stops, as in Kubernetes. Ignores other components.
   * With `keepsPartitions`, injected network partitions stay in place.
   */
  async killPodsOf({ spec }: ManagedProcess, { keepsCuts: keepsPartitions = false } = {}): Promise<void> {
    if (spec.kind !== 'kubelet') return;
    const dataDirectory = `${this.#cluster.dataDirectory}/${spec.name}`;
    const problem = await stopAllPods(this.#host.world, { dataDirectory, keepsPartitions });
    if (problem !== undefined) this.#host.log.warn({ dataDirectory }, problem);
  }

  /** Returns the object that pauses and resumes a kubelet's pods, or undefined for other components. */
  freezerOf({ spec }: ManagedProcess): Freezer | undefined {
    if (spec.kind !== 'kubelet') return undefined;
    return new Freezer(this.#host.world, `${this.#cluster.dataDirectory}/${spec.name}`);
  }

  #syncSpecs(specs: readonly ComponentSpec[]): void {
    const entries = specs.map((spec) => {
      const component = this.#processesByName.get(spec.name) ?? new ManagedProcess(this.#host, spec);
      component.spec = spec;
      return [spec.name, component] as const;
    });
    this.#processesByName = new Map(entries);
  }
}
