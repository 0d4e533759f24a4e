import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import type { RaftMessage } from '../../raft/types.js';
import type { RaftTransport } from '../peers/raft-transport.js';

/**
 * If commits follow each other within this time, further entries are likely soon,
 * and they carry the commit index.
 */
const burstWindowMs = 5;
/** How long the commit index waits for such entries. */
const holdMs = 2;

/**
 * Delays messages that only report a new commit index (`commit`); passes all others on. A single write is
 * reported as soon as its caller has the response. In a series of writes, the entries of each carry the
 * commit index of the one before, which saves every member a message, a wake-up and a pass of its loop. A
 * ReadIndex reply never overtakes the commit index.
 */
export class CommitNotifier {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #transport: Pick<RaftTransport, 'send'>;
  readonly #held = new Map<MemberId, RaftMessage>();
  #timer: Timer | undefined;
  #latestMs = Number.NEGATIVE_INFINITY;

  constructor(world: Pick<World, 'clock' | 'timers'>, transport: Pick<RaftTransport, 'send'>) {
    this.#world = world;
    this.#transport = transport;
  }

  send(message: RaftMessage): void {
    if (message.type === 'commit') {
      this.#held.set(message.to, message);
      this.#timer ??= this.#scheduleFlush();
      return;
    }
    if (this.#held.size > 0) this.#dropOrSendHeld(message);
    this.#transport.send(message);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#held.clear();
  }

  /**
   * Drops the held commit message if `message` carries the commit index anyway. Sends it ahead of a ReadIndex
   * reply.
   */
  #dropOrSendHeld(message: RaftMessage): void {
    const held = this.#held.get(message.to);
    if (held === undefined) return;
    const carriesCommit = message.type === 'appendEntries' || message.type === 'heartbeat';
    if (!carriesCommit && message.type !== 'readIndexReply') return;
    this.#held.delete(message.to);
    if (!carriesCommit) this.#transport.send(held);
    if (this.#held.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #scheduleFlush(): Timer {
    const nowMs = this.#world.clock.monotonicMs();
    const isBurst = nowMs - this.#latestMs < burstWindowMs;
    this.#latestMs = nowMs;
    const { timers } = this.#world;
    const flush = () => this.#flush();
    return isBurst ? timers.setTimeout(flush, holdMs) : timers.setImmediate(flush);
  }

  #flush(): void {
    this.#timer = undefined;
    const held = [...this.#held.values()];
    this.#held.clear();
    for (const message of held) this.#transport.send(message);
  }
}
