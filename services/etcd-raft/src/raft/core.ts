import type { MemberId } from '@kubelab/store';
import type { Configuration } from '../contract.js';
import type { RaftLog } from './log.js';
import { Outbox } from './outbox.js';
import { Quorum } from './quorum.js';
import type { HardState, RaftConfig, RaftMessage, Role } from './types.js';

/** A Raft message without the fields that send() fills in. */
export type MessageBody = RaftMessage extends infer M
  ? M extends RaftMessage
    ? Omit<M, 'from' | 'to' | 'term'> & { readonly term?: number }
    : never
  : never;

/**
 * The state of one Raft member that its leader, follower and election logic share: its term and vote, its
 * log, the configuration, and its outgoing messages. Only Raft (raft.ts) changes role and term.
 */
export class RaftCore {
  readonly settings: RaftConfig;
  readonly log: RaftLog;
  readonly outbox = new Outbox();
  role: Role = 'follower';
  term: number;
  votedFor: MemberId | undefined;
  leader: MemberId | undefined;
  electionTicks: number;
  heartbeatTicks: number;
  /** The latest term known to be on this member's disk. */
  durableTerm: number;
  /** Defined while this member knows that it has lost data (repair.ts). */
  repairId: number | undefined;
  /**
   * The leader's log contradicts an entry that this member knows to be committed. Only lost data elsewhere
   * can cause that. This member then takes no further part, which preserves its data.
   */
  hasDiverged: boolean;
  #configuration: Configuration;
  #quorum: Quorum;

  constructor(
    config: RaftConfig,
    savedState: {
      readonly hardState: HardState;
      readonly log: RaftLog;
      readonly configuration: Configuration;
    },
  ) {
    this.settings = config;
    this.log = savedState.log;
    this.term = savedState.hardState.term;
    this.durableTerm = this.term;
    this.votedFor = savedState.hardState.votedFor;
    this.electionTicks = config.electionTicks;
    this.heartbeatTicks = config.heartbeatTicks;
    this.#configuration = savedState.configuration;
    this.#quorum = new Quorum(savedState.configuration);
    this.hasDiverged = savedState.hardState.hasDiverged === true;
    if (savedState.hardState.hasLostData === true) this.beginRepair();
  }

  toJSON(): unknown {
    const { role, term, votedFor, leader, durableTerm, repairId, hasDiverged } = this;
    const roleState = [role, term, votedFor, leader, durableTerm, repairId, hasDiverged];
    return [...roleState, this.#configuration, this.outbox, this.log];
  }

  get hardState(): HardState {
    const { term, votedFor, log } = this;
    const state = { term, votedFor, commit: log.commit };
    if (this.hasDiverged) return { hasDiverged: true, ...state };
    return this.repairId === undefined ? state : { hasLostData: true, ...state };
  }

  beginRepair(): void {
    this.repairId ??= Math.floor(this.settings.random() * 2 ** 48);
  }

  get id(): MemberId {
    return this.settings.id;
  }

  /**
   * The cluster's voters and learners as of the last applied entry, not of the last entry in the log;
   * docs/design/raft.md explains why.
   */
  get configuration(): Configuration {
    return this.#configuration;
  }

  get quorum(): Quorum {
    return this.#quorum;
  }

  setConfiguration(configuration: Configuration): void {
    this.#quorum = new Quorum(configuration);
    this.#configuration = configuration;
  }

  send(to: MemberId, body: MessageBody): void {
    const message: RaftMessage = { ...body, from: this.id, to, term: body.term ?? this.term };
    const { repairId } = this;
    if (repairId !== undefined && (message.type === 'appendReply' || message.type === 'heartbeatReply'))
      // The leader forgets what this member acknowledged, so the loss must be on disk first.
      this.outbox.send({ repairId, ...message }, false);
    else this.outbox.send(message, this.durableTerm === this.term);
  }
}
