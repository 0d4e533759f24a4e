import { Client } from '@kubelab/client';
import { roundMs, SteadyWork } from '@kubelab/sim/steady-work';
import { Cluster } from '../../src/cluster/cluster.js';
import { testSite } from '../support.js';

const startMsMax = 60_000;
/** Simulated pods run no JavaScript. */
const logger = {
  name: 'main',
  image: 'busybox',
  command: ['sh', '-c', 'while true; do seq 50; sleep 1; done'],
};

/** The whole simulated cluster under the steady workload of the memory benchmark. */
export class SteadyCluster {
  readonly cluster: Cluster;
  /** The number of completed rounds. */
  rounds = 0;
  #failure: unknown;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  static async start(seed: number): Promise<SteadyCluster> {
    const cluster = new Cluster(seed, await testSite());
    cluster.start();
    const until = () => cluster.processes.every(({ isReady }) => isReady);
    if (!(await cluster.simulation.run({ untilMs: startMsMax, until }))) {
      throw new Error('the cluster does not start');
    }
    const steady = new SteadyCluster(cluster);
    steady.#work().catch((error: unknown) => {
      steady.#failure = error;
    });
    return steady;
  }

  /** Advances virtual time. Throws if a round fails, because a cluster without work would not grow. */
  async runUntil(untilMs: number): Promise<void> {
    await this.cluster.simulation.run({ untilMs, until: () => this.#failure !== undefined });
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #work(): Promise<void> {
    const { api, wire } = this.cluster.user;
    const { world } = wire;
    const killLeader = async () => this.#killLeader();
    const work = new SteadyWork({ world, client: new Client(api), logger, killLeader });
    await work.begin();
    for (;;) {
      await Promise.all([work.round(this.rounds + 1), world.timers.sleep(roundMs)]);
      this.rounds += 1;
    }
  }

  #killLeader(): void {
    const members = this.cluster.processes.filter(({ definition }) => definition.kind === 'etcd-raft');
    const leader = members.find((member) => member.status().role === 'leader');
    if (leader === undefined) throw new Error('etcd has no leader');
    leader.kill({ stayDown: false });
  }
}
