import type { RaftObservation } from '@kubelab/etcd-raft';
import type { Simulation } from '@kubelab/world';
import type { SimulatedEtcdCluster } from '../cluster.js';
import { Violation } from '../invariants.js';
import { type DamageInputs, type DamageKind, damages, isDetectable } from './damage.js';

type Raft = RaftObservation['raft'];

const restartDelayMs = 10;

/** The state of a member just before its disk lost data. */
interface ForgottenState {
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly isDetectable: boolean;
}

/**
 * Makes one member at a time lose synced data, and keeps the run within the contract of docs/design/raft.md.
 *
 * A member gets no help with damage that it can detect. After an older copy, however, no algorithm is safe if
 * the member breaks a forgotten promise before a leader has told it of the loss. The member then crashes
 * before it sends such a vote. Its files are never changed to reveal the loss.
 */
export class LostData {
  readonly #simulation: Simulation;
  readonly #cluster: SimulatedEtcdCluster;
  #forgotten: ForgottenState = { term: 0, lastIndex: 0, lastTerm: 0, isDetectable: true };
  /** The damaged member's current process, and its state at its previous step. */
  #previous: { readonly raft: Raft; readonly vote: string; readonly wasLost: boolean } | undefined;
  /** The members that have been damaged. A crash can make a member repeat a finished repair. */
  readonly #everDamaged = new Set<string>();

  constructor(simulation: Simulation, cluster: SimulatedEtcdCluster) {
    this.#simulation = simulation;
    this.#cluster = cluster;
    cluster.onStep((name, { raft }) => this.#onStep(name, raft));
  }

  /**
   * Crashes a member and replaces its data. Returns false, and does nothing, if the member is down, another
   * member is damaged, or the loss would be outside the contract.
   */
  inject(name: string, kind: DamageKind, inputs: DamageInputs): boolean {
    const cluster = this.#cluster;
    const raft = cluster.raft(name);
    if (raft === undefined || cluster.damagedMember() !== undefined || !cluster.hasQuorumWithout(name))
      return false;
    const { term, log } = raft;
    // A member that has forgotten its term, and cannot know that, would follow a leader of an earlier term.
    const isAnyTermEarlier = cluster.members().some((other) => (cluster.raft(other)?.term ?? term) < term);
    if (isAnyTermEarlier && !isDetectable(kind)) return false;
    const { lastIndex, lastTerm } = log;
    this.#forgotten = { term, lastIndex, lastTerm, isDetectable: isDetectable(kind) };
    this.#everDamaged.add(name);
    cluster.crash(name);
    cluster.replaceData(name, damages[kind](cluster.copyData(name), inputs));
    return true;
  }

  #onStep(name: string, raft: Raft): void {
    const { integrity } = raft;
    if (integrity === 'diverged' || (integrity === 'lost' && !this.#everDamaged.has(name)))
      throw new Violation('false alarm', `${name} reports its log as ${integrity}`);
    if (name !== this.#cluster.damagedMember()) return;
    const { votedFor, term } = raft.hardState;
    const vote = votedFor === undefined ? '' : `${term} ${votedFor}`;
    const previous = this.#previous?.raft === raft ? this.#previous : undefined;
    if (integrity === 'lost' && previous?.wasLost !== true) this.#cluster.note(`${name} knows of its loss`);
    this.#previous = { raft, vote, wasLost: integrity === 'lost' };
    if (integrity === 'lost' || previous === undefined) return;
    if (previous.wasLost && !this.#hasForgottenLog(raft))
      throw new Violation('repair', `${name} votes again without entry ${this.#forgotten.lastIndex}`);
    if (integrity === 'verified' && this.#hasForgottenState(raft)) this.#settle(name, raft);
    else if (
      !previous.wasLost &&
      vote !== '' &&
      vote !== previous.vote &&
      this.#isOutsideContract(name, raft)
    )
      this.#crashBeforeVote(name, raft);
  }

  /** The member counts as repaired when its disk no longer has the marker. */
  #settle(name: string, raft: Raft): void {
    if (this.#cluster.copyData(name).files.has('wal-lost')) return;
    this.#cluster.note(`${name} has caught up, at entry ${raft.log.stable}`);
    this.#cluster.markRepaired(name);
  }

  /** Whether the member's new vote may break a promise that it cannot know of. */
  #isOutsideContract(name: string, { hardState: { term, votedFor } }: Raft): boolean {
    if (this.#forgotten.isDetectable) return false;
    const cluster = this.#cluster;
    const others = cluster.members().flatMap((other) => (other === name ? [] : [cluster.raft(other)]));
    if (others.every((other) => this.#hasForgottenState(other))) return false;
    const candidate = [cluster.raft(name), ...others].find((raft) => raft?.id === votedFor);
    // The member would have given this vote without its loss too.
    return !(term > this.#forgotten.term && candidate?.term === term && this.#hasForgottenLog(candidate));
  }

  #crashBeforeVote(name: string, raft: Raft): void {
    const cluster = this.#cluster;
    // The vote is sent after it is written, which takes longer than this.
    this.#simulation.schedule(0, () => {
      if (cluster.raft(name) !== raft) return;
      cluster.note(`${name} crashes before a vote that its older state makes unsafe`);
      cluster.crash(name);
      this.#simulation.schedule(restartDelayMs, () => cluster.restart(name));
    });
  }

  /** Whether the synced part of the log is at least as up-to-date as the forgotten log. */
  #hasForgottenLog({ log }: Raft): boolean {
    const { lastIndex, lastTerm } = this.#forgotten;
    const syncedTerm = log.termAt(log.stable) ?? 0;
    return syncedTerm > lastTerm || (syncedTerm === lastTerm && log.stable >= lastIndex);
  }

  /** An entry of the forgotten term also proves that the election of that term is over. */
  #hasForgottenState(raft: Raft | undefined): boolean {
    if (raft === undefined || !this.#hasForgottenLog(raft)) return false;
    return (raft.log.termAt(raft.log.stable) ?? 0) >= this.#forgotten.term;
  }
}
