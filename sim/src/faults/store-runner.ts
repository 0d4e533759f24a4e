import type { InFlightMessage, Simulation } from '@kubelab/world';
import type { SimulatedEtcdCluster } from '../cluster.js';
import type { EtcdAdmin } from '../etcd-admin.js';
import type { SimulationRecorder } from '../recording.js';
import { isDetectable } from './damage.js';
import { partitionHost } from './host-fault.js';
import { FaultInjector, healthySyncMsMax } from './injector.js';
import { LostData } from './lost-data.js';
import {
  type DataLoss,
  describeSimulatedFault,
  type LeaderCrash,
  type SimulatedFault,
  type StoreFaultEntry,
} from './store-schedule.js';

/** The time limit for a series of leader crashes (the fault kind `hunt`), in case no leader is elected. */
const crashSeriesMsMax = 6_000;
const leaderPollMs = 5;
const dataLossRetryMs = 100;
/** How long a follower waits behind a partition for a damaged member to learn of its loss. */
const temptationMs = 700;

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
  readonly #lostData: LostData;
  /** The messages that were sent at the latest instant. */
  #latestMessages: InFlightMessage[] = [];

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
    this.#lostData = new LostData(simulation, etcdCluster);
    simulation.network.onSend = (message) => {
      if (this.#latestMessages[0]?.sentAtMs === message.sentAtMs) this.#latestMessages.push(message);
      else this.#latestMessages = [message];
    };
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
   * Starts a fault that exists only in the etcd simulation. `hunt` crashes one leader per entry of `strikes`.
   * `#admin` performs leadership and membership changes.
   */
  #startSimulatedFault(id: number, fault: SimulatedFault, name: string): void {
    const { injector } = this;
    const durationMs = fault.kind === 'failingDisk' ? fault.durationMs : 0;
    const text = describeSimulatedFault(fault, name);
    injector.recordFault(`${id}`, fault, text, durationMs);
    if (fault.kind === 'hunt') this.#crashLeaders([...fault.strikes]);
    else if (fault.kind === 'dataLoss') this.#copyThenLoseData(name, fault);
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
    const isOver = () => this.#simulation.nowMs >= this.#crashSeriesUntilMs;
    let previousLeader = '';
    const crashLeader = (leader: string, crash: LeaderCrash) => {
      if (crash.cut) this.#cutOff(leader, crash.aliveMs);
      this.#simulation.schedule(crash.aliveMs, () => {
        if (isOver()) return;
        this.#etcdCluster.note(`the hunted ${leader} crashes`);
        this.injector.inject({ kind: 'kill', target: leader, durationMs: crash.downMs });
        if (crash.from !== 'known' && previousLeader !== leader) this.#etcdCluster.restart(previousLeader);
        previousLeader = leader;
        crashNextLeader();
      });
    };
    const crashNextLeader = () => {
      const crash = crashes.shift();
      if (crash === undefined) this.#crashSeriesUntilMs = 0;
      else this.#awaitLeader(crash.from, isOver, (leader) => crashLeader(leader, crash));
    };
    crashNextLeader();
  }

  #awaitLeader(from: LeaderCrash['from'], isOver: () => boolean, found: (leader: string) => void): void {
    if (isOver()) return;
    if (from === 'known') {
      const leader = this.#etcdCluster.leader();
      if (leader !== undefined) found(leader);
      else this.#simulation.schedule(leaderPollMs, () => this.#awaitLeader(from, isOver, found));
      return;
    }
    const firstCommitByTerm = new Map<number, number>();
    const stopWaiting = this.#etcdCluster.onStep((name, { status: { role, term, commitIndex } }) => {
      if (isOver()) stopWaiting();
      if (isOver() || role !== 'leader') return;
      if (!firstCommitByTerm.has(term)) firstCommitByTerm.set(term, commitIndex);
      if (from === 'committed' && commitIndex === firstCommitByTerm.get(term)) return;
      stopWaiting();
      found(name);
    });
  }

  /** Partitions a member, and drops the datagrams that it has sent in its current step. */
  #cutOff(name: string, durationMs: number): void {
    this.injector.inject(partitionHost(name, this.#etcdCluster.members(), 'both', durationMs));
    for (const message of this.#latestMessages)
      if (message.from === name && message.isDatagram && message.sentAtMs === this.#simulation.nowMs)
        message.drop();
  }

  #copyThenLoseData(name: string, fault: DataLoss): void {
    const cluster = this.#etcdCluster;
    const whenRunning = (delayMs: number, step: (id: string) => void) =>
      this.#simulation.schedule(delayMs, () => {
        const id = cluster.raft(name)?.id;
        if (this.#isHealed) return;
        // A membership change counts on the members that were intact when it began.
        if (id === undefined || this.#admin.isBusy || cluster.damagedMember() !== undefined)
          whenRunning(dataLossRetryMs, step);
        else step(id);
      });
    if (fault.cutMs > 0) this.#cutOff(name, fault.cutMs);
    whenRunning(fault.cutMs, (copiedId) => {
      const olderCopy = cluster.copyData(name);
      const crashLeader = fault.temptsToVote ? this.#temptToVote(name, fault.copyAgeMs) : undefined;
      whenRunning(fault.copyAgeMs, (id) => {
        if (id !== copiedId || !this.#lostData.inject(name, fault.damage, { olderCopy, at: fault.at }))
          return;
        cluster.note(`${name} crashes, and is left with ${fault.damage}`);
        if (isDetectable(fault.damage)) crashLeader?.();
        this.injector.endAfter(fault.downMs, () => cluster.restart(name));
      });
    });
  }

  /**
   * See `DataLoss.temptsToVote`. The member `name` loses its data after `lossInMs`. Returns a function that
   * crashes the leader without waiting for the member to learn of its loss.
   */
  #temptToVote(name: string, lossInMs: number): (() => void) | undefined {
    const cluster = this.#etcdCluster;
    const leader = cluster.leader();
    const follower = cluster.members().find((member) => member !== name && member !== leader);
    if (leader === undefined || leader === name || follower === undefined) return undefined;
    cluster.note(`${follower} is cut off`);
    this.#cutOff(follower, lossInMs + temptationMs);
    const crashLeader = () => {
      stopWaiting();
      cluster.note(`the leader ${leader} crashes`);
      this.injector.inject({ kind: 'kill', target: leader, durationMs: 2 * temptationMs });
    };
    const stopWaiting = cluster.onStep((member, { raft }) => {
      if (member === name && raft.integrity === 'lost' && !this.#isHealed) crashLeader();
    });
    this.#simulation.schedule(lossInMs + temptationMs, stopWaiting);
    return crashLeader;
  }
}
