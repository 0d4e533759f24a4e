import type { Traceparent, Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Entry } from '../../raft/types.js';
import { sampledTraceOf } from '../../state/entry-trace.js';

/**
 * The maximum number of entries whose fsync time is remembered until they commit. Further entries get a
 * commit span of zero length.
 */
const trackedEntriesMax = 1_024;

/**
 * Records the tracing spans of a sampled write on this member: append with fsync, the wait for the quorum,
 * and apply. The parent of each span is the apiserver's context, which is stored in the entry, so that no
 * trace is broken when a member dies.
 */
export class RaftSpans {
  readonly #tracer: Tracer;
  readonly #clock: World['clock'];
  readonly #syncedAtMsByIndex = new Map<number, number>();
  /** Entries up to this index were appended before a restart. Replaying them must not add to old traces. */
  #recoveredIndex: number;

  constructor(tracer: Tracer, world: Pick<World, 'clock'>, recoveredIndex: number) {
    this.#recoveredIndex = recoveredIndex;
    this.#tracer = tracer;
    this.#clock = world.clock;
  }

  /**
   * Starts the spans of a WAL write. Call the returned function when the write is durable. Undefined if no
   * entry is sampled.
   */
  startAppend(entries: readonly Entry[], role: string): (() => void) | undefined {
    // A new leader can overwrite recovered entries.
    if (entries[0] !== undefined) this.#recoveredIndex = Math.min(this.#recoveredIndex, entries[0].index - 1);
    const sampledEntries = this.#findSampled(entries);
    if (sampledEntries === undefined) return undefined;
    const startedAtMs = this.#clock.monotonicMs();
    return () => {
      for (const { trace, index, term } of sampledEntries) {
        const attributes = {
          'raft.index': index,
          'raft.term': term,
          'raft.role': role,
          'raft.entries': entries.length,
        };
        this.#tracer.record('raft append+fsync', trace, startedAtMs, attributes);
        if (this.#syncedAtMsByIndex.size < trackedEntriesMax)
          this.#syncedAtMsByIndex.set(index, this.#clock.monotonicMs());
      }
    };
  }

  /**
   * Records the commit spans and starts the apply spans. Call the returned function after applying the
   * entries.
   */
  startApply(committedEntries: readonly Entry[]): (() => void) | undefined {
    const sampledEntries = this.#findSampled(committedEntries);
    if (sampledEntries === undefined) {
      if (this.#syncedAtMsByIndex.size >= trackedEntriesMax) this.#syncedAtMsByIndex.clear();
      return undefined;
    }
    const nowMs = this.#clock.monotonicMs();
    for (const { trace, index, term } of sampledEntries) {
      const attributes = { 'raft.index': index, 'raft.term': term };
      // Without a recorded time of the fsync, as beyond `trackedEntriesMax`, the span is empty.
      this.#tracer.record('raft commit', trace, this.#syncedAtMsByIndex.get(index) ?? nowMs, attributes);
      this.#syncedAtMsByIndex.delete(index);
    }
    return () => {
      for (const { trace, index } of sampledEntries)
        this.#tracer.record('raft apply', trace, nowMs, { 'raft.index': index });
    };
  }

  #findSampled(entries: readonly Entry[]): SampledEntry[] | undefined {
    let sampledEntries: SampledEntry[] | undefined;
    for (const { index, term, type, data } of entries) {
      const trace = type === 'normal' && index > this.#recoveredIndex ? sampledTraceOf(data) : undefined;
      if (trace === undefined) continue;
      sampledEntries ??= [];
      sampledEntries.push({ trace, index, term });
    }
    return sampledEntries;
  }
}

interface SampledEntry {
  readonly trace: Traceparent;
  readonly index: number;
  readonly term: number;
}
