import type { MemberId } from '@kubelab/store';
import type { Timer, World } from '@kubelab/world';
import type { RaftMessage } from '../../raft/types.js';
import type { RaftTransport } from '../peers/raft-transport.js';

/**
 * Commits within this interval count as a burst, in which another AppendEntries message is likely to follow
 * soon.
 */
const burstWindowMs = 5;
/** How long a `commit` message is delayed during a burst. */
const burstDelayMs = 2;

/**
 * Sends a Raft leader's messages, but briefly delays `commit` messages, which only announce a new commit
 * index. During a burst of writes, the next AppendEntries carries that index, so the delayed message is
 * dropped and followers wake up less often. After an isolated write, the message is sent in the next turn of
 * the event loop. A delayed message is always sent before a ReadIndex reply.
 */
export class CommitNotifier {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #transport: Pick<RaftTransport, 'send'>;
  readonly #delayedCommits = new Map<MemberId, RaftMessage>();
  #flushTimer: Timer | undefined;
  #lastScheduledAtMs = Number.NEGATIVE_INFINITY;

  constructor(world: Pick<World, 'clock' | 'timers'>, transport: Pick<RaftTransport, 'send'>) {
    this.#world = world;
    this.#transport = transport;
  }

  send(message: RaftMessage): void {
    if (message.type === 'commit') {
      this.#delayedCommits.set(message.to, message);
      this.#flushTimer ??= this.#scheduleFlush();
      return;
    }
    if (this.#delayedCommits.size > 0) this.#dropOrSendDelayedCommit(message);
    this.#transport.send(message);
  }

  stop(): void {
    this.#flushTimer?.cancel();
    this.#delayedCommits.clear();
  }

  /**
   * Drops the delayed commit message if `message` carries the commit index anyway. Sends it ahead of a
   * ReadIndex reply.
   */
  #dropOrSendDelayedCommit(message: RaftMessage): void {
    const delayedCommit = this.#delayedCommits.get(message.to);
    if (delayedCommit === undefined) return;
    const carriesCommit = message.type === 'appendEntries' || message.type === 'heartbeat';
    if (!carriesCommit && message.type !== 'readIndexReply') return;
    this.#delayedCommits.delete(message.to);
    if (!carriesCommit) this.#transport.send(delayedCommit);
    if (this.#delayedCommits.size > 0) return;
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
  }

  #scheduleFlush(): Timer {
    const nowMs = this.#world.clock.monotonicMs();
    const isBurst = nowMs - this.#lastScheduledAtMs < burstWindowMs;
    this.#lastScheduledAtMs = nowMs;
    const { timers } = this.#world;
    const flush = () => this.#flush();
    return isBurst ? timers.setTimeout(flush, burstDelayMs) : timers.setImmediate(flush);
  }

  #flush(): void {
    this.#flushTimer = undefined;
    const delayedCommits = [...this.#delayedCommits.values()];
    this.#delayedCommits.clear();
    for (const message of delayedCommits) this.#transport.send(message);
  }
}
