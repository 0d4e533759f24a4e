import type { MessageFilter, PendingMessage } from '@kubelab/dashboard/tab';
import { describeRaftMessage } from '@kubelab/etcd-raft';
import { decodeFrames } from '@kubelab/wire';
import type { InFlightMessage } from '@kubelab/world';
import type { Cluster } from '../cluster/cluster.js';
import { historyHost } from '../cluster/components.js';

/** Delivered messages are pruned each time this many new messages have been sent. */
const pruneEvery = 64;
const raftKinds = /^((PreVote|RequestVote|AppendEntries)(Reply)?|TimeoutNow|Commit|InstallSnapshot)$/;

interface SentMessage {
  readonly inFlight: InFlightMessage;
  /** Computed on demand. `null` marks a protocol message, such as a ping. */
  description?: PendingMessage | null;
}

/**
 * Tracks the simulated network's messages, so that the user can step through or drop those in flight. It also
 * hashes all messages, to detect a replay that diverges. Messages from and to the history service are
 * excluded: they contain stack traces, which differ between browsers, and no component waits for them.
 */
export class MessageTracker {
  readonly #cluster: Cluster;
  readonly #sentMessages = new Map<number, SentMessage>();
  #sentCount = 0;
  #hash = 0x811c9dc5;
  /**
   * The term of the latest election seen, and the index of the new leader's first log entry. They identify
   * the messages that replicate that entry, which count as part of the election.
   */
  #latestElection: { readonly term: number; firstIndex?: number } | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    cluster.simulation.network.onSend = (flight) => {
      if (flight.from !== historyHost && flight.to !== historyHost) this.#add(flight);
    };
  }

  get hash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, '0');
  }

  /**
   * Returns the messages in flight, in order of arrival. Datagrams are the one-way messages that Raft uses.
   */
  pending(filter: MessageFilter): PendingMessage[] {
    this.#pruneDelivered();
    const matches: PendingMessage[] = [];
    for (const [id, sentMessage] of this.#sentMessages) {
      if (filter !== 'all' && !sentMessage.inFlight.isDatagram) continue;
      const message = this.find(id);
      if (message !== undefined && this.#matchesFilter(message, filter)) matches.push(message);
    }
    return matches.sort((a, b) => a.arrivesAtMs - b.arrivesAtMs);
  }

  /** Returns undefined unless the message is in flight. */
  find(id: number): PendingMessage | undefined {
    const sentMessage = this.#sentMessages.get(id);
    if (sentMessage === undefined || sentMessage.inFlight.arrivesAtMs <= this.#cluster.simulation.nowMs)
      return undefined;
    if (sentMessage.description === undefined)
      sentMessage.description = this.#describe(id, sentMessage.inFlight);
    return sentMessage.description ?? undefined;
  }

  drop(id: number): void {
    if (this.find(id) === undefined) return;
    this.#sentMessages.get(id)?.inFlight.drop();
    this.#sentMessages.delete(id);
  }

  /** The hash is FNV-1a of each message's time of arrival and bytes. */
  #add(inFlight: InFlightMessage): void {
    const { data, arrivesAtMs } = inFlight;
    let hash = Math.imul(this.#hash ^ Math.round(arrivesAtMs * 1_000), 0x01000193);
    for (let at = 0; at < data.length; at += 1) hash = Math.imul(hash ^ (data[at] ?? 0), 0x01000193);
    this.#hash = hash;
    this.#sentCount += 1;
    this.#sentMessages.set(this.#sentCount, { inFlight });
    if (this.#sentCount % pruneEvery === 0) this.#pruneDelivered();
  }

  #pruneDelivered(): void {
    const { nowMs } = this.#cluster.simulation;
    for (const [id, { inFlight }] of this.#sentMessages)
      if (inFlight.arrivesAtMs <= nowMs) this.#sentMessages.delete(id);
  }

  /**
   * A response frame does not name its request, so the label comes from the sender's record of the message.
   * That record is found by the frame's size.
   */
  #describe(
    id: number,
    { from, to, data, sentAtMs, arrivesAtMs, isDatagram }: InFlightMessage,
  ): PendingMessage | null {
    const frames = [...decodeFrames(data)].filter(({ frame }) => 'message' in frame || 'error' in frame);
    const [firstFrame] = frames;
    if (firstFrame === undefined) return null;
    const sentAtEpochMs = this.#cluster.simulation.startMs + sentAtMs;
    const label =
      firstFrame.frame.type === 'datagram'
        ? describeRaftMessage(firstFrame.frame.method, firstFrame.frame.message)
        : this.#cluster
            .telemetryOf(from)
            ?.messages.recent()
            .findLast(
              (record) =>
                record.to === to && record.bytes === firstFrame.bytes && record.timeMs <= sentAtEpochMs,
            );
    const { kind, key } = label ?? { kind: firstFrame.frame.type, key: '' };
    const extraFramesText = frames.length > 1 ? ` and ${frames.length - 1} more` : '';
    const fields = { id, from, to, bytes: data.length, sentAtMs, arrivesAtMs, isDatagram };
    return { ...fields, kind, key: key + extraFramesText, ...(isDatagram && { raft: parseRaftLabel(key) }) };
  }

  #matchesFilter(message: PendingMessage, filter: MessageFilter): boolean {
    if (filter === 'all') return !/^(debug\.|supervisor\.status)/.test(message.kind);
    return raftKinds.test(message.kind) && (this.#isElectionMessage(message) || filter === 'raft');
  }

  #isElectionMessage({ kind, key, raft }: PendingMessage): boolean {
    const term = raft?.term ?? 0;
    if (/Vote|TimeoutNow/.test(kind)) {
      if (kind.startsWith('RequestVote') && term > (this.#latestElection?.term ?? 0))
        this.#latestElection = { term };
      return true;
    }
    const [, index] = /(?:idx|match) (\d+)/.exec(key) ?? [];
    if (index === undefined || this.#latestElection?.term !== term) return false;
    this.#latestElection.firstIndex ??= Number(index);
    return this.#latestElection.firstIndex === Number(index);
  }
}

/** Reads a label such as `term 3 idx 17..20` or `term 3 refused`. */
function parseRaftLabel(key: string): NonNullable<PendingMessage['raft']> {
  const [, term, word = '', first, last] = /^term (\d+) ?(\w+)? ?(\d+)?(?:\.\.(\d+))?/.exec(key) ?? [];
  const fields = { term: Number(term) };
  if (word === 'idx') return { ...fields, entries: Number(last) - Number(first) + 1 };
  if (word === 'granted' || word === 'match') return { ...fields, rejected: false };
  return word === 'refused' || word === 'rejected' ? { ...fields, rejected: true } : fields;
}
