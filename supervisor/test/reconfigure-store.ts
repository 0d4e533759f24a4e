import { debugService } from '@kubelab/component';
import { createCheapPasswordHasher, startEtcdRaft } from '@kubelab/etcd-raft';
import { connectStore } from '@kubelab/store';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createSimulation, type TlsMaterial } from '@kubelab/world';
import type { ClusterOptions } from '../src/cluster/cluster-options.js';
import type { InstanceDriver } from '../src/control/reconfigure-contract.js';
import { connectMembers } from '../src/reconfigure/members.js';
import { type Reconfigurer, startReconfigurer } from '../src/reconfigure/reconfigurer.js';
import { instanceNames } from '../src/reconfigure/topology.js';

const addressOf = (host: string) => ({ host, port: 2380 });

function fakeTls(commonName: string, group: string): TlsMaterial {
  return { caPem: '', certPem: '', keyPem: '', identity: { commonName, organizations: [group] } };
}

const operatorTls = fakeTls('kubernetes-admin', 'kubelab:operators');

/**
 * A fixture for membership tests, which runs real etcd members and a real Reconfigurer in simulated time. Its
 * instance driver mimics a cluster of processes.
 */
export class SimulatedStore {
  readonly simulation;
  /**
   * The content of cluster.json. `own` has per-member settings, in which `phase` marks an unfinished
   * membership change.
   */
  storedOptions: ClusterOptions = {
    port: 6443,
    nodes: 1,
    hollowNodes: 0,
    dataDirectory: '/state',
    containers: true,
  };
  reconfigurer!: Reconfigurer;
  /** Members that cannot start. */
  readonly brokenMembers = new Set<string>();
  /** The value is undefined while the member is starting. */
  readonly #runningMembers = new Map<string, { ready(): boolean } | undefined>();
  /** How often each member's data was erased. The count is part of the data directory's name. */
  readonly #diskGenerations = new Map<string, number>();
  readonly #membersWithData = new Set<string>();

  constructor(seed: number) {
    this.simulation = createSimulation({ seed });
  }

  get memberNames(): string[] {
    return instanceNames(this.storedOptions, 'etcd-raft');
  }

  /** Advances virtual time until `work` settles. */
  async runUntilSettled<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const markDone = () => {
      isDone = true;
    };
    work.then(markDone, markDone);
    await this.runUntil(() => isDone);
    return work;
  }

  async runUntil(isReached: () => boolean): Promise<void> {
    await this.simulation.run({ untilMs: this.simulation.nowMs + 60_000, until: isReached });
    if (!isReached())
      throw new Error(
        `not reached: ${JSON.stringify(this.memberNames.map((name) => this.reconfigurer.progress(name)))}`,
      );
  }

  /** Advances virtual time. */
  async advanceTime(ms: number): Promise<void> {
    await this.simulation.run({ untilMs: this.simulation.nowMs + ms });
  }

  waitForChanges(): Promise<void> {
    return this.runUntil(() =>
      this.memberNames.every((name) => this.storedOptions.own?.[name]?.phase === undefined),
    );
  }

  /** Starts the supervisor, and the members that do not run. */
  startAll(): void {
    const driver: InstanceDriver = {
      apply: async (cluster) => {
        this.storedOptions = cluster;
      },
      isReady: async (name) => this.#runningMembers.get(name)?.ready() === true,
      start: async (name) => this.start(name),
      stop: async (name) => this.kill(name),
      erase: async (name) => {
        this.#diskGenerations.set(name, (this.#diskGenerations.get(name) ?? 0) + 1);
        this.#membersWithData.delete(name);
      },
    };
    this.reconfigurer = startReconfigurer({
      context: this.#createContext('supervisor'),
      tls: operatorTls,
      cluster: this.storedOptions,
      driver,
    });
    for (const name of this.memberNames)
      if (this.storedOptions.own?.[name]?.phase !== 'joining' || this.#membersWithData.has(name))
        this.start(name);
  }

  start(name: string): void {
    if (this.#runningMembers.has(name) || this.brokenMembers.has(name)) return;
    this.#runningMembers.set(name, undefined);
    this.#membersWithData.add(name);
    const context = this.#createContext(name);
    const processInfo = () => ({ pid: 0, memoryBytes: 0 });
    const debug = debugService({
      ...context,
      name,
      component: 'etcd-raft',
      processInfo,
      running: () => undefined,
    });
    const peers = this.memberNames.filter(
      (other) => other === name || !this.storedOptions.own?.[other]?.phase,
    );
    // A member that fails to start is restarted after 250 ms, as the supervisor would do.
    startEtcdRaft(context.world, {
      ...context,
      name,
      debug,
      dataDirectory: `/data-${this.#diskGenerations.get(name) ?? 0}`,
      listen: addressOf(name),
      tls: fakeTls(name, 'kubelab:etcd-members'),
      initialCluster: Object.fromEntries(peers.map((peer) => [peer, addressOf(peer)])),
      initialClusterState: this.storedOptions.own?.[name]?.joins ? 'existing' : 'new',
      hasher: createCheapPasswordHasher(),
    }).then(
      (member) => this.#runningMembers.set(name, member),
      () =>
        context.world.timers.setTimeout(() => {
          this.kill(name);
          this.start(name);
        }, 250),
    );
  }

  kill(name: string): void {
    this.#runningMembers.delete(name);
    this.simulation.crash(name);
  }

  /** Returns etcd's member list, with `?` after learners. */
  async listMembers(): Promise<string[]> {
    const addresses = this.memberNames.map((name) => ({ name, listen: addressOf(name) }));
    const client = connectMembers(this.#createContext('reader'), operatorTls, addresses);
    const members = await this.runUntilSettled(client.list().finally(() => client.close()));
    return members.map(({ name, isLearner }) => `${name}${isLearner ? '?' : ''}`).sort();
  }

  connectClient() {
    const addresses = [0, 1, 2, 3, 4].map((number) => addressOf(`etcd-raft-${number}`));
    return connectStore(this.#createContext('writer'), { addresses, tls: operatorTls });
  }

  #createContext(name: string) {
    const world = this.simulation.world(name);
    return { world, telemetry: silentTelemetry(world, name, name), links: createLinks() };
  }
}
