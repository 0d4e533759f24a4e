import {
  type Entry,
  type HardState,
  Raft,
  RaftLog,
  type RaftMessage,
  type Ready,
} from '@kubelab/etcd-raft/core';
import { RaftInvariants } from '../invariants.js';
import type { StoreBug } from '../planted/store-bugs.js';

/** An undelivered message or an unfinished disk write. The group queues these oldest first. */
type PendingItem =
  | { readonly type: 'message'; readonly message: RaftMessage }
  | { readonly type: 'write'; readonly at: number };

/** One step of a Raft group. The field "at" is the index of a member. */
export type Action =
  /** An election timeout passes without a message from a leader, and this member's timer fires first. */
  | { readonly type: 'campaign'; readonly at: number }
  | { readonly type: 'propose'; readonly at: number }
  /** The process exits, loses what was not synced, and restarts from its disk. */
  | { readonly type: 'crash'; readonly at: number }
  /**
   * Delivers the message or finishes the write at this position. Position 0 of the queue preserves FIFO
   * order; any other position is a reordering.
   */
  | { readonly type: 'next'; readonly queueIndex: number }
  /** The oldest message is lost. */
  | { readonly type: 'lose' };

/** How often each action may occur in a run. Deliveries in the order of sending are not limited. */
export interface Bounds {
  readonly members: number;
  readonly campaigns: number;
  readonly proposals: number;
  readonly crashes: number;
  /** Number of messages that are lost, and of messages or writes that overtake others. */
  readonly deviations: number;
}

const electionTicks = 4;
/**
 * The fixed value of Raft's random source, which maximizes the randomized election timeout. After
 * `electionTicks` ticks, a member is willing to vote but does not campaign yet.
 */
const fixedRandomValue = 0.99;
const memberNames = ['a', 'b', 'c', 'd', 'e'];

interface Member {
  readonly name: string;
  raft: Raft;
  hardState: HardState;
  entries: readonly Entry[];
  /** The batch of Raft state and entries (etcd's Ready) that is being written to disk. */
  writing: Ready | undefined;
}

/** The Raft implementation to check. A bug can be planted on purpose, to verify that the search finds it. */
export interface RaftUnderTest {
  /** Defaults to the unmodified Raft core. */
  readonly core?: { readonly Raft: typeof Raft };
  /** Bugs in the persistence code lie outside the core, so the group's simulated disks imitate them. */
  readonly plantedBug?: StoreBug | undefined;
}

/**
 * The state that the model checker in explore.ts explores: Raft members, their disks and all undelivered
 * messages. The state changes only through `apply`.
 */
export class RaftGroup {
  readonly #bounds: Bounds;
  readonly #plantedBug: StoreBug | undefined;
  readonly #Raft: typeof Raft;
  readonly #members: readonly Member[];
  readonly #invariants = new RaftInvariants();
  readonly #remainingBudget: { campaign: number; propose: number; crash: number; deviate: number };
  #proposalCount = 0;
  #pendingItems: PendingItem[] = [];
  /** History that the properties are checked against: the leader of each term, and the entries applied. */
  readonly #history = new Set<string>();

  constructor(bounds: Bounds, { core, plantedBug }: RaftUnderTest = {}) {
    this.#bounds = bounds;
    this.#plantedBug = plantedBug;
    this.#Raft = core?.Raft ?? Raft;
    const { campaigns, proposals, crashes, deviations } = bounds;
    this.#remainingBudget = { campaign: campaigns, propose: proposals, crash: crashes, deviate: deviations };
    const hardState = { term: 0, votedFor: undefined, commit: 0 };
    this.#members = memberNames.slice(0, bounds.members).map((name) => {
      const raft = this.#createRaft(name, hardState, []);
      return { name, raft, hardState, entries: [], writing: undefined };
    });
  }

  /**
   * Returns the possible next actions. The members are symmetric at the start, so the only initial action is
   * a campaign by the first member.
   */
  enabledActions(): Action[] {
    if (this.#remainingBudget.campaign === this.#bounds.campaigns) return [{ type: 'campaign', at: 0 }];
    const actions: Action[] = this.#pendingItems.length > 0 ? [{ type: 'next', queueIndex: 0 }] : [];
    for (const [at, { raft }] of this.#members.entries()) {
      if (this.#remainingBudget.campaign > 0 && raft.role !== 'leader')
        actions.push({ type: 'campaign', at });
      if (this.#remainingBudget.propose > 0 && raft.role === 'leader') actions.push({ type: 'propose', at });
      if (this.#remainingBudget.crash > 0) actions.push({ type: 'crash', at });
    }
    if (this.#remainingBudget.deviate === 0) return actions;
    for (let queueIndex = 1; queueIndex < this.#pendingItems.length; queueIndex += 1)
      actions.push({ type: 'next', queueIndex });
    if (this.#pendingItems[0]?.type === 'message') actions.push({ type: 'lose' });
    return actions;
  }

  /** Describes an action before it is applied. */
  describeAction(action: Action): string {
    switch (action.type) {
      case 'campaign':
        return `${memberNames[action.at]} hears no leader and stands`;
      case 'propose':
        return `${memberNames[action.at]} is given an entry`;
      case 'crash':
        return `${memberNames[action.at]} crashes and starts again`;
      case 'next':
        return describePending(this.#pendingItems[action.queueIndex], 'comes');
      case 'lose':
        return describePending(this.#pendingItems[0], 'is lost');
      default:
        return action satisfies never;
    }
  }

  /** Throws a Violation if a property does not hold afterwards. */
  apply(action: Action): void {
    switch (action.type) {
      case 'campaign':
        this.#remainingBudget.campaign -= 1;
        this.#expireElectionTimeout(this.#memberAt(action.at));
        return;
      case 'propose': {
        const member = this.#memberAt(action.at);
        this.#remainingBudget.propose -= 1;
        this.#proposalCount += 1;
        member.raft.append([new Uint8Array([this.#proposalCount])]);
        this.#processReady(member);
        return;
      }
      case 'crash':
        this.#remainingBudget.crash -= 1;
        this.#crash(action.at);
        return;
      case 'next':
        this.#deliver(action.queueIndex);
        return;
      case 'lose':
        this.#remainingBudget.deviate -= 1;
        this.#pendingItems.shift();
        return;
      default:
        action satisfies never;
    }
  }

  /**
   * Serializes everything that affects future behavior or the invariant checks, so that the search can skip
   * duplicate states.
   */
  get stateKey(): string {
    const pending = this.#pendingItems.map((item) =>
      item.type === 'write' ? item.at : formatMessage(item.message),
    );
    return JSON.stringify([this.#members, pending, this.#remainingBudget, [...this.#history].sort()]);
  }

  /** Returns a readable summary of each member's role, term, log and commit index. */
  describe(): string {
    return this.#members
      .map(({ name, raft }) => {
        const terms = Array.from({ length: raft.log.lastIndex }, (_, at) => raft.log.termAt(at + 1));
        return `${name}: ${raft.role} of term ${raft.term}, log [${terms.join(' ')}], commit ${raft.log.commit}`;
      })
      .join('; ');
  }

  #createRaft(id: string, hardState: HardState, entries: readonly Entry[]): Raft {
    const { members } = this.#bounds;
    const log = new RaftLog({ index: 0, term: 0 }, entries, hardState.commit, 0);
    const configuration = { voters: memberNames.slice(0, members), votersOutgoing: [], learners: [] };
    const config = {
      id,
      electionTicks,
      heartbeatTicks: 1,
      leaseMs: 0,
      learnerReadyEntries: 1,
      random: () => fixedRandomValue,
      nowMs: () => 0,
    };
    return new this.#Raft(config, { hardState, log, configuration });
  }

  #memberAt(at: number): Member {
    const member = this.#members[at];
    if (member === undefined) throw new RangeError(`there is no member ${at}`);
    return member;
  }

  #deliver(queueIndex: number): void {
    if (queueIndex > 0) this.#remainingBudget.deviate -= 1;
    const [item] = this.#pendingItems.splice(queueIndex, 1);
    if (item === undefined) throw new RangeError(`no message is queued at ${queueIndex}`);
    const member = this.#memberAt(item.type === 'write' ? item.at : memberNames.indexOf(item.message.to));
    if (item.type === 'write') this.#finishWrite(member);
    else member.raft.step(item.message);
    this.#processReady(member);
  }

  #crash(at: number): void {
    const member = this.#memberAt(at);
    member.writing = undefined;
    this.#pendingItems = this.#pendingItems.filter((item) => item.type !== 'write' || item.at !== at);
    member.raft = this.#createRaft(member.name, member.hardState, member.entries);
    this.#invariants.onRestart(member.name);
    this.#processReady(member);
  }

  #send(messages: readonly RaftMessage[]): void {
    for (const message of messages) this.#pendingItems.push({ type: 'message', message });
  }

  /**
   * Lets the election timeout of `candidate` expire. The leader's clock does not advance. The other
   * followers' clocks advance until they are willing to vote.
   */
  #expireElectionTimeout(candidate: Member): void {
    for (const member of this.#members) {
      const { raft } = member;
      if (member === candidate || raft.role !== 'follower' || raft.leader === undefined) continue;
      while (raft.electionElapsed < electionTicks) raft.tick();
      this.#processReady(member);
    }
    const { role, term } = candidate.raft;
    // A follower starts with a pre-vote. A candidate that was not elected tries again.
    for (let tick = 0; tick < 2 * electionTicks; tick += 1) {
      candidate.raft.tick();
      if ((role === 'follower' && candidate.raft.role !== role) || candidate.raft.term !== term) break;
    }
    this.#processReady(candidate);
  }

  /**
   * Sends, persists and applies Raft's output, like the loop of RaftNode
   * (services/etcd-raft/src/server/replication/raft-node.ts), one member at a time.
   */
  #processReady(member: Member): void {
    const { raft } = member;
    while (raft.hasReady(member.writing === undefined)) {
      const ready = raft.takeReady(member.writing === undefined);
      this.#send(ready.messages);
      this.#persist(member, ready);
      for (const { index } of ready.committed.slice(-1)) raft.appliedTo(index);
      this.#observe(member, ready.committed);
    }
    this.#observe(member, []);
  }

  #persist(member: Member, ready: Ready): void {
    const skipsHardState = this.#plantedBug === 'voteWithoutPersisting' && ready.entries.length === 0;
    const writesNothing = (ready.hardState === undefined || skipsHardState) && ready.entries.length === 0;
    if (writesNothing || this.#plantedBug === 'ackBeforeFsync') this.#send(ready.messagesAfterPersist);
    if (!writesNothing) {
      member.writing = ready;
      this.#pendingItems.push({ type: 'write', at: this.#members.indexOf(member) });
    } else if (ready.hardState !== undefined) member.raft.persisted(ready);
  }

  #finishWrite(member: Member): void {
    const { writing } = member;
    if (writing === undefined) return;
    const [firstEntry] = writing.entries;
    if (firstEntry !== undefined)
      member.entries = [...member.entries.slice(0, firstEntry.index - 1), ...writing.entries];
    member.hardState = writing.hardState ?? member.hardState;
    member.writing = undefined;
    member.raft.persisted(writing);
    if (this.#plantedBug !== 'ackBeforeFsync') this.#send(writing.messagesAfterPersist);
  }

  #observe({ name, raft }: Member, applied: readonly Entry[]): void {
    const { role, term, leader, id, configuration, matchIndexes, log } = raft;
    this.#invariants.observe(name, {
      status: {
        id,
        role,
        term,
        leader,
        configuration,
        integrity: raft.integrity,
        matchIndexes,
        lastIndex: log.lastIndex,
        commitIndex: log.commit,
        appliedIndex: log.applied,
        snapshotIndex: 0,
      },
      applied,
      raft,
    });
    if (role === 'leader') this.#history.add(`${term} ${name}`);
    for (const entry of applied) this.#history.add(`${entry.index}:${entry.term}:${entry.data.join('.')}`);
  }
}

function describePending(item: PendingItem | undefined, outcome: string): string {
  if (item === undefined) return 'nothing waits';
  return item.type === 'write'
    ? `${memberNames[item.at]}'s disk has written`
    : `${formatMessage(item.message)} ${outcome}`;
}

/** Formats all fields of a message that affect the receiver, because the text is part of the state key. */
function formatMessage(message: RaftMessage): string {
  const { type, from, to, term } = message;
  switch (message.type) {
    case 'preVote':
      return `${type} ${from}>${to} ${term} ${message.lastIndex}.${message.lastTerm}`;
    case 'requestVote':
      return `${type} ${from}>${to} ${term} ${message.lastIndex}.${message.lastTerm} ${message.transfer}`;
    case 'preVoteReply':
    case 'requestVoteReply':
      return `${type} ${from}>${to} ${term} ${message.granted}`;
    case 'appendEntries': {
      const entries = message.entries.map((entry) => `${entry.term}:${entry.data.join('.')}`).join(' ');
      return `${type} ${from}>${to} ${term} ${message.prevIndex}.${message.prevTerm} [${entries}] ${message.commit}`;
    }
    case 'appendReply':
      return message.ok
        ? `${type} ${from}>${to} ${term} ${message.matchIndex}`
        : `${type} ${from}>${to} ${term} no ${message.rejectedIndex} ${message.hintIndex}.${message.hintTerm}`;
    case 'heartbeat':
      return `${type} ${from}>${to} ${term} ${message.commit} ${message.round} ${message.matchIndex}.${message.matchTerm}`;
    case 'repaired':
      return `${type} ${from}>${to} ${term} ${message.repairId}`;
    case 'heartbeatReply':
      return `${type} ${from}>${to} ${term} ${message.round}`;
    case 'commit':
      return `${type} ${from}>${to} ${term} ${message.commit}`;
    case 'readIndex':
      return `${type} ${from}>${to} ${term} ${message.context}`;
    case 'readIndexReply':
      return `${type} ${from}>${to} ${term} ${message.context} ${message.index}`;
    case 'timeoutNow':
      return `${type} ${from}>${to} ${term}`;
    default:
      return message satisfies never;
  }
}
