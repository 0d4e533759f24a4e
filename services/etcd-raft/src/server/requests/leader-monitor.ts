import type { Timer, World } from '@kubelab/world';
import type { RaftNode } from '../../contract.js';
import type { KnownLeader } from '../../etcd-server.js';

/** Number of election timeouts without a leader, as in etcd. */
const lostElections = 3;

/**
 * Notifies streams that need a leader once this member has had none for three election
 * timeouts, because it may be cut off.
 */
export class LeaderMonitor implements KnownLeader {
  readonly #node: RaftNode;
  readonly #streams = new Set<() => void>();
  readonly #unsubscribe: () => void;
  /** Runs while there is no leader. */
  #lostTimer: Timer | undefined;
  #lost = false;

  constructor(world: World, node: RaftNode, electionTimeoutMs: number) {
    this.#node = node;
    const look = () => {
      if (this.known) {
        this.#lostTimer?.cancel();
        this.#lostTimer = undefined;
        this.#lost = false;
      } else
        this.#lostTimer ??= world.timers.setTimeout(
          () => this.#reportLost(),
          lostElections * electionTimeoutMs,
        );
    };
    this.#unsubscribe = node.onStatusChange(look);
    look();
  }

  get known(): boolean {
    return this.#node.status().leader !== undefined;
  }

  whenLost(onLost: () => void): () => void {
    if (this.#lost) onLost();
    else this.#streams.add(onLost);
    return () => void this.#streams.delete(onLost);
  }

  close(): void {
    this.#unsubscribe();
    this.#lostTimer?.cancel();
    this.#streams.clear();
  }

  #reportLost(): void {
    this.#lost = true;
    const streams = [...this.#streams];
    this.#streams.clear();
    for (const onLost of streams) onLost();
  }
}
