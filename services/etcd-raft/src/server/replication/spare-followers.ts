import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import { sizeOf } from '../../raft/entries.js';
import type { RaftMessage } from '../../raft/types.js';
import type { RaftTransport } from '../peers/raft-transport.js';

/** Messages that follow each other within this time count as a burst. */
const seriesGapMs = 5;
/**
 * How long messages are held for a spare follower, which is a follower that the leader does not need for a
 * quorum.
 */
const holdMs = 2;
/** Larger messages are sent immediately, because little is saved by combining them. */
const heldBytesMax = 64 * 1024;

type HeldMessage = RaftMessage & { readonly type: 'appendEntries' | 'heartbeat' };

/**
 * Batches a Raft leader's messages to spare followers. During a burst of requests, only the fastest majority
 * gets each message immediately. Spare followers get one batch every `holdMs`, which saves them wake-ups and
 * fsyncs, and they stay close enough to replace a follower that fails. This is safe, because Raft tolerates
 * delayed messages and lost heartbeats.
 */
export class SpareFollowers {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #transport: Pick<RaftTransport, 'send'>;
  readonly #isSpare: (member: MemberId) => boolean;
  readonly #held = new Map<MemberId, HeldMessage[]>();
  readonly #latestMs = new Map<MemberId, number>();
  #timer: Timer | undefined;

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
    const held = this.#held.get(message.to);
    if (canDelay(message) && this.#isSpare(message.to) && this.#isInBurst(message.to)) {
      if (held === undefined) this.#held.set(message.to, [message]);
      else coalesce(held, message);
      this.#timer ??= this.#world.timers.setTimeout(() => this.#flush(), holdMs);
      return;
    }
    if (held !== undefined) this.#release(message.to, held);
    this.#transport.send(message);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#held.clear();
  }

  #isInBurst(member: MemberId): boolean {
    const nowMs = this.#world.clock.monotonicMs();
    const sinceMs = nowMs - (this.#latestMs.get(member) ?? Number.NEGATIVE_INFINITY);
    this.#latestMs.set(member, nowMs);
    return sinceMs < seriesGapMs;
  }

  #flush(): void {
    this.#timer = undefined;
    for (const [member, held] of this.#held) this.#release(member, held);
  }

  #release(member: MemberId, held: readonly HeldMessage[]): void {
    this.#held.delete(member);
    for (const message of held) this.#transport.send(message);
  }
}

function canDelay(message: RaftMessage): message is HeldMessage {
  if (message.type === 'heartbeat') return true;
  return (
    message.type === 'appendEntries' && message.entries.length > 0 && sizeOf(message.entries) <= heldBytesMax
  );
}

/**
 * Adds a message to the batch. Consecutive AppendEntries are merged, and a heartbeat replaces a heartbeat
 * that directly precedes it.
 */
function coalesce(held: HeldMessage[], message: HeldMessage): void {
  const lastMessage = held.at(-1);
  if (lastMessage?.type === 'heartbeat' && message.type === 'heartbeat' && lastMessage.term === message.term) {
    held[held.length - 1] = message;
    return;
  }
  const canMerge =
    lastMessage?.type === 'appendEntries' &&
    message.type === 'appendEntries' &&
    lastMessage.term === message.term &&
    lastMessage.prevIndex + lastMessage.entries.length === message.prevIndex &&
    sizeOf(lastMessage.entries) <= heldBytesMax;
  if (!canMerge) {
    held.push(message);
    return;
  }
  const { prevIndex, prevTerm } = lastMessage;
  held[held.length - 1] = { ...message, prevIndex, prevTerm, entries: [...lastMessage.entries, ...message.entries] };
}
