// Test helpers that run Raft state machines in memory, without a real disk, network or clock.

import type { Configuration, MembershipChange } from '../src/contract.js';
import { decodeConfigurationData } from '../src/raft/configuration.js';
import type { MessageBody } from '../src/raft/core.js';
import { RaftLog } from '../src/raft/log.js';
import { Raft } from '../src/raft/raft.js';
import type { Entry, HardState, RaftConfig, RaftMessage, ReadState } from '../src/raft/types.js';
import { describeMessage } from './raft-script-text.js';

export const memberIds = ['a', 'b', 'c'];
const initialHardState: HardState = { term: 0, votedFor: undefined, commit: 0 };
export const bytes = (text: string) => new Uint8Array(Buffer.from(text));
export const makeEntry = (index: number, term: number, text: string): Entry => ({
  index,
  term,
  type: 'normal',
  data: bytes(text),
  headBytes: 0,
});
export const configWithVoters = (...voters: string[]): Configuration => ({
  voters,
  votersOutgoing: [],
  learners: [],
});

export interface MemberOptions {
  readonly hardState?: HardState;
  readonly entries?: readonly Entry[];
  readonly configuration?: Configuration;
  readonly config?: Partial<RaftConfig>;
}

/**
 * Creates a Raft member. Election timeouts increase in alphabetical order of `id`, so member a campaigns
 * first.
 */
export function createMember(id: string, options: MemberOptions = {}): Raft {
  const log = new RaftLog({ index: 0, term: 0 }, options.entries ?? [], 0);
  return new Raft(
    {
      id,
      electionTicks: 10,
      heartbeatTicks: 1,
      random: () => Math.min(0.9, (id.charCodeAt(0) - 'a'.charCodeAt(0)) * 0.2),
      nowMs: () => 0,
      leaseMs: 0,
      learnerReadyEntries: 5,
      ...options.config,
    },
    {
      hardState: options.hardState ?? initialHardState,
      log,
      configuration: options.configuration ?? configWithVoters(...memberIds),
    },
  );
}

/**
 * Handles all of a member's Readys (batches of pending work): persists and applies their entries, and returns
 * their messages, confirmed reads and snapshot requests.
 */
export function processReady(raft: Raft) {
  const messages: RaftMessage[] = [];
  const readStates: ReadState[] = [];
  const snapshotsWanted: string[] = [];
  while (raft.hasReady(true)) {
    const ready = raft.takeReady(true);
    raft.persisted(ready);
    for (const { type, data } of ready.committed)
      if (type === 'configuration') raft.applyConfiguration(decodeConfigurationData(data).configuration);
    const lastEntry = ready.committed.at(-1);
    if (lastEntry !== undefined) raft.appliedTo(lastEntry.index);
    messages.push(...ready.messages, ...ready.messagesAfterPersist);
    readStates.push(...ready.readStates);
    snapshotsWanted.push(...ready.snapshotsWanted);
  }
  return { messages, readStates, snapshotsWanted };
}

/** Persists and applies everything immediately, and returns all messages. */
export function drainMessages(raft: Raft): RaftMessage[] {
  return processReady(raft).messages;
}

/** Delivers messages until there are none left. `isDelivered` can drop some of them. */
export function deliverAll(
  rafts: readonly Raft[],
  isDelivered: (message: RaftMessage) => boolean = () => true,
): void {
  for (let round = 0; round < 200; round += 1) {
    const messages = rafts.flatMap(drainMessages).filter(isDelivered);
    if (messages.length === 0) return;
    for (const message of messages) rafts.find((raft) => raft.id === message.to)?.step(message);
  }
  throw new Error('the members still send messages after 200 rounds');
}

/** Ticks all members and delivers their messages, `ticks` times. */
export function runTicks(
  rafts: readonly Raft[],
  ticks: number,
  isDelivered?: (message: RaftMessage) => boolean,
): void {
  for (let tick = 0; tick < ticks; tick += 1) {
    for (const raft of rafts) raft.tick();
    deliverAll(rafts, isDelivered);
  }
}

/** A group in which `a` leads. */
export function createElectedGroup(config: Partial<RaftConfig> = {}): Raft[] {
  const rafts = memberIds.map((name) => createMember(name, { config }));
  for (let tick = 0; tick < 10; tick += 1) rafts[0]?.tick();
  deliverAll(rafts);
  return rafts;
}

export const memberById = (rafts: readonly Raft[], id: string): Raft => {
  const match = rafts.find((raft) => raft.id === id);
  if (match === undefined) throw new Error(id);
  return match;
};

/** Proposes a membership change with an arbitrary context, which Raft does not interpret. */
export const proposeChange = (raft: Raft, ...changes: MembershipChange[]) =>
  raft.proposeChange(changes, bytes('why'));

/** Like `drainMessages`, but formats each message as text, such as `a -> b commit term=1 commit=3`. */
export const takeSentMessages = (raft: Raft): string[] => drainMessages(raft).map(describeMessage);

/**
 * Delivers one message to a member, and returns the messages that the member sends. The message's term
 * defaults to the member's term.
 */
export function receive(raft: Raft, from: string, body: MessageBody): string[] {
  raft.step({ ...body, from, to: raft.id, term: body.term ?? raft.term });
  return takeSentMessages(raft);
}

/** Ticks a member, and returns the messages that it sends. */
export function tick(raft: Raft, times: number): string[] {
  for (let count = 0; count < times; count += 1) raft.tick();
  return takeSentMessages(raft);
}

/** Entries from index 1 on, with these terms and two bytes each. */
export const entriesWithTerms = (...terms: number[]): Entry[] =>
  terms.map((term, offset) => makeEntry(offset + 1, term, 'xy'));
