import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import { totalDataBytes } from '../../raft/entries.js';
import type { RaftMessage } from '../../raft/types.js';
import type { RaftTransport } from '../peers/raft-transport.js';

/** Messages that follow each other within this time count as a burst. */
const burstGapMs = 5;
/**
 * How long messages are delayed for a spare follower, which is a follower that the leader does not need for a
 * quorum.
 */
const batchDelayMs = 2;
/** Larger messages are sent immediately, because little is saved by combining them. */
const delayableBytesMax = 64 * 1024;

type DelayableMessage = RaftMessage & { readonly type: 'appendEntries' | 'heartbeat' };

/**
 * Batches a Raft leader's messages to spare followers. During a burst of requests, only the fastest majority
 * gets each message immediately. Spare followers get one batch every `batchDelayMs`, which saves them
 * wake-ups and fsyncs, and they stay close enough to replace a follower that fails. This is safe, because
 * Raft tolerates delayed messages and lost heartbeats.
 */
export class SpareFollowerBatcher {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #transport: Pick<RaftTransport, 'send'>;
  readonly #isSpare: (member: MemberId) => boolean;
  readonly #batchesByFollower = new Map<MemberId, DelayableMessage[]>();
  readonly #lastMessageAtMs = new Map<MemberId, number>();
  #flushTimer: Timer | undefined;

  constructor(
    world: Pick<World, 'clock' | 'timers'>,
    transport: Pick<RaftTransport, 'send'>,
    isSpare: (member: MemberId) => boolean,
  ) {
    this.#world = world;
    this.#transport = transport;
    this.#isSpare = isSpare;
  }

  send(message: RaftMessage): void {
    const batch = this.#batchesByFollower.get(message.to);
    if (canDelay(message) && this.#isSpare(message.to) && this.#isInBurst(message.to)) {
      if (batch === undefined) this.#batchesByFollower.set(message.to, [message]);
      else coalesce(batch, message);
      this.#flushTimer ??= this.#world.timers.setTimeout(() => this.#flush(), batchDelayMs);
      return;
    }
    if (batch !== undefined) this.#sendBatch(message.to, batch);
    this.#transport.send(message);
  }

  stop(): void {
    this.#flushTimer?.cancel();
    this.#batchesByFollower.clear();
  }

  #isInBurst(member: MemberId): boolean {
    const nowMs = this.#world.clock.monotonicMs();
    const elapsedMs = nowMs - (this.#lastMessageAtMs.get(member) ?? Number.NEGATIVE_INFINITY);
    this.#lastMessageAtMs.set(member, nowMs);
    return elapsedMs < burstGapMs;
  }

  #flush(): void {
    this.#flushTimer = undefined;
    for (const [member, batch] of this.#batchesByFollower) this.#sendBatch(member, batch);
  }

  #sendBatch(member: MemberId, batch: readonly DelayableMessage[]): void {
    this.#batchesByFollower.delete(member);
    for (const message of batch) this.#transport.send(message);
  }
}

function canDelay(message: RaftMessage): message is DelayableMessage {
  if (message.type === 'heartbeat') return true;
  return (
    message.type === 'appendEntries' &&
    message.entries.length > 0 &&
    totalDataBytes(message.entries) <= delayableBytesMax
  );
}

/**
 * Adds a message to the batch. Consecutive AppendEntries are merged, and a heartbeat replaces a heartbeat
 * that directly precedes it.
 */
function coalesce(batch: DelayableMessage[], message: DelayableMessage): void {
  const lastMessage = batch.at(-1);
  if (
    lastMessage?.type === 'heartbeat' &&
    message.type === 'heartbeat' &&
    lastMessage.term === message.term
  ) {
    batch[batch.length - 1] = message;
    return;
  }
  const canMerge =
    lastMessage?.type === 'appendEntries' &&
    message.type === 'appendEntries' &&
    lastMessage.term === message.term &&
    lastMessage.prevIndex + lastMessage.entries.length === message.prevIndex &&
    totalDataBytes(lastMessage.entries) <= delayableBytesMax;
  if (!canMerge) {
    batch.push(message);
    return;
  }
  const { prevIndex, prevTerm } = lastMessage;
  batch[batch.length - 1] = {
    ...message,
    prevIndex,
    prevTerm,
    entries: [...lastMessage.entries, ...message.entries],
  };
}
