import type { Simulation } from '@kubelab/world';
import type { SimulatedEtcdCluster } from '../cluster.js';
import type { EtcdAdmin } from '../etcd-admin.js';
import type { SimulationRecorder } from '../recording.js';
import { partitionHost } from './host-fault.js';
import { FaultInjector, healthySyncMsMax } from './injector.js';
import {
  describeSimulatedFault,
  type LeaderCrash,
  type SimulatedFault,
  type StoreFaultEntry,
} from './store-schedule.js';

/** The time limit for a series of leader crashes (the fault kind `hunt`), in case no leader is elected. */
const crashSeriesMsMax = 6_000;
const leaderPollMs = 5;
/** How long a member stays down while its log is corrupted. */
const corruptionDownMs = 120;

/**
 * Injects a schedule of faults into the simulated etcd cluster. `heal` repairs the cluster at the end of the
 * run.
 */
export class FaultRunner {
  readonly #simulation: Simulation;
  readonly #etcdCluster: SimulatedEtcdCluster;
  readonly #admin: EtcdAdmin;
  readonly injector: FaultInjector;
  /** The deadline of the current series of leader crashes. No other series starts while one is running. */
  #crashSeriesUntilMs = 0;
  #isHealed = false;

  constructor(
    simulation: Simulation,
    etcdCluster: SimulatedEtcdCluster,
    admin: EtcdAdmin,
    recorder: SimulationRecorder | undefined,
  ) {
    this.injector = new FaultInjector({
      simulation,
      recorder,
      hosts: () => etcdCluster.members(),
      crash: (name) => etcdCluster.crash(name),
      restart: (name) => etcdCluster.restart(name),
      note: (text) => etcdCluster.note(text),
    });
    this.#simulation = simulation;
    this.#etcdCluster = etcdCluster;
    this.#admin = admin;
  }

  start(faults: readonly StoreFaultEntry[]): void {
    for (const fault of faults) this.#simulation.schedule(fault.atMs, () => this.#startFault(fault));
  }

  heal(): void {
    this.#crashSeriesUntilMs = 0;
    this.#isHealed = true;
    this.injector.heal((name) => {
      const disk = this.#simulation.diskFaults(name);
      const hadDiskFault = disk.failing || disk.full;
      Object.assign(disk, { failing: false, full: false, syncMsMax: healthySyncMsMax });
      // A member whose disk failed has stopped permanently and must be restarted.
      if (hadDiskFault || !this.#etcdCluster.isServing(name)) this.injector.crashAndRestart(name);
    });
    this.#rollingRestart();
  }

  /**
   * Restarts all members once, one after the other, because a disk fault that has already ended
   * may have stopped some of them.
   */
  #rollingRestart(): void {
    this.#etcdCluster.members().forEach((name, index) => {
      this.#simulation.schedule(1_500 + index * 1_500, () => this.injector.crashAndRestart(name));
    });
  }

  #startFault({ id, target, fault }: StoreFaultEntry): void {
    const members = this.#etcdCluster.members();
    const name = target === 'leader' ? this.#etcdCluster.leader() : members[target ?? 0];
    if (name === undefined) return;
    if (typeof fault === 'function') this.injector.startFaults(id, fault(name, members));
    else this.#startSimulatedFault(id, fault, name);
  }

  /**
   * Starts a fault that exists only in the etcd simulation. `hunt` crashes one leader per entry of `strikes`,
   * and `rot` corrupts a log. `#admin` performs leadership and membership changes.
   */
  #startSimulatedFault(id: number, fault: SimulatedFault, name: string): void {
    const { injector } = this;
    const durationMs = fault.kind === 'failingDisk' ? fault.durationMs : 0;
    const text = describeSimulatedFault(fault, name);
    injector.recordFault(`${id}`, fault, text, fault.kind === 'rot' ? undefined : durationMs);
    if (fault.kind === 'hunt') this.#crashLeaders([...fault.strikes]);
    else if (fault.kind === 'rot') this.#corruptLog(name, fault.at);
    else if (fault.kind === 'failingDisk') {
      this.#simulation.diskFaults(name).failing = true;
      injector.endAfter(durationMs, () => injector.repairDisk(name, 'failing'));
    } else this.#admin[fault.kind](name);
  }

  /**
   * Crashes successive leaders and restarts each shortly afterwards. Some leaders are partitioned first, so
   * that their latest entries are not replicated. The members end up with uncommitted entries from different
   * terms, as in figure 8 of the Raft paper.
   */
  #crashLeaders(crashes: LeaderCrash[]): void {
    if (this.#simulation.nowMs < this.#crashSeriesUntilMs) return;
    this.#crashSeriesUntilMs = this.#simulation.nowMs + crashSeriesMsMax;
    const crashNextLeader = () => {
      if (this.#simulation.nowMs >= this.#crashSeriesUntilMs) return;
      const leader = this.#etcdCluster.leader();
      if (leader === undefined) return this.#simulation.schedule(leaderPollMs, crashNextLeader);
      const crash = crashes.shift();
      if (crash === undefined) {
        this.#crashSeriesUntilMs = 0;
        return undefined;
      }
      // `cut` means that the leader is partitioned for the `aliveMs` until it crashes.
      if (crash.cut)
        this.injector.inject(partitionHost(leader, this.#etcdCluster.members(), 'both', crash.aliveMs));
      return this.#simulation.schedule(crash.aliveMs, () => {
        if (this.#simulation.nowMs >= this.#crashSeriesUntilMs) return;
        this.#etcdCluster.note(`the hunted ${leader} crashes`);
        this.injector.inject({ kind: 'kill', target: leader, durationMs: crash.downMs });
        this.#simulation.schedule(leaderPollMs, crashNextLeader);
      });
    };
    crashNextLeader();
  }

  /**
   * Crashes a member, flips a bit in its write-ahead log and restarts it. The member must detect the
   * corruption and refuse to start. Skipped if the cluster would lose its quorum.
   */
  #corruptLog(name: string, position: number): void {
    const isMember = this.#etcdCluster.members().includes(name);
    if (this.#isHealed || !isMember || !this.#etcdCluster.hasQuorumWithout(name)) return;
    if (this.#admin.isBusy) {
      this.#simulation.schedule(corruptionDownMs, () => this.#corruptLog(name, position));
      return;
    }
    this.#etcdCluster.markCorrupt(name);
    this.#etcdCluster.crash(name);
    this.#simulation.schedule(corruptionDownMs / 2, () => {
      const corruptionText = this.#etcdCluster.corruptLog(name, position);
      this.#etcdCluster.note(corruptionText ?? 'its log is still too short for that');
    });
    this.#simulation.schedule(corruptionDownMs, () => this.#etcdCluster.restart(name));
  }
}
