import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import { sizeOf } from '../../raft/entries.js';
import type { RaftMessage } from '../../raft/types.js';
import type { RaftTransport } from '../peers/raft-transport.js';

/** Messages that follow each other within this time count as a series. */
const seriesGapMs = 5;
/** How long messages to a spare follower are held. */
const holdMs = 2;
/** Larger messages are sent immediately, because little is saved by combining them. */
const heldBytesMax = 64 * 1024;

type HeldMessage = RaftMessage & { readonly type: 'appendEntries' | 'heartbeat' };

/**
 * Delays messages to followers that are not needed for a majority. A majority decides, so in a series of
 * writes or reads only the fastest majority gets each message immediately. The other followers get a batch
 * every two milliseconds: one message, one wake-up, one sync of their disk, often on the same machine. If a
 * fast follower fails, the next one is up to date within those two milliseconds and replaces it. For the core
 * this looks like a network with a small delay that sometimes loses a heartbeat when a newer one follows.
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
    if (canDelay(message) && this.#isSpare(message.to) && this.#continuesSeries(message.to)) {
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

  #continuesSeries(member: MemberId): boolean {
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

/** Combines entries that continue the previous message. Of several heartbeats only the latest is needed. */
function coalesce(held: HeldMessage[], message: HeldMessage): void {
  const last = held.at(-1);
  if (last?.type === 'heartbeat' && message.type === 'heartbeat' && last.term === message.term) {
    held[held.length - 1] = message;
    return;
  }
  const continues =
    last?.type === 'appendEntries' &&
    message.type === 'appendEntries' &&
    last.term === message.term &&
    last.prevIndex + last.entries.length === message.prevIndex &&
    sizeOf(last.entries) <= heldBytesMax;
  if (!continues) {
    held.push(message);
    return;
  }
  const { prevIndex, prevTerm } = last;
  held[held.length - 1] = { ...message, prevIndex, prevTerm, entries: [...last.entries, ...message.entries] };
}
