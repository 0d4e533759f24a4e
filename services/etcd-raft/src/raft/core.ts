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
    this.outbox.send(message, this.durableTerm === this.term);
  }
}
