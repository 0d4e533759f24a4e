import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { World } from '@kubelab/world';
import type { Block, BlockHead, Cursor } from '../storage/block.js';
import type { Period, Segment, SegmentLog } from '../storage/segment-log.js';
import { hashTag, TagFilter } from './tag-filter.js';

/** A search lets other work run after this long. */
const yieldAfterMs = 10;

export interface TaggedBlockHeader extends BlockHead {
  /** The hashes of the block's tags: search terms such as the object names or trace ids in its lines. */
  readonly tags: readonly number[];
}

/** A position in a log: a segment number and a byte offset in that segment. */
export interface Position {
  readonly segment: number;
  readonly bytes: number;
}

export interface Search extends Period {
  /** A block must have one of these tags. Absent: any block. */
  readonly tags?: readonly string[] | undefined;
  /** A block must have all of these tags. */
  readonly requiredTags?: readonly string[] | undefined;
  readonly after?: Position | undefined;
  /** Blocks that end before this time are skipped. The cutoff may advance during the search. */
  readonly cutoffMs?: (() => number) | undefined;
  readonly signal: AbortSignal;
}

/**
 * A searchable, append-only log of text lines, stored as compressed blocks in segment files. Tags let a
 * search skip most blocks, and most segments without reading them.
 */
export class TaggedLog<Head extends TaggedBlockHeader = TaggedBlockHeader> {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #log: SegmentLog<Head>;
  /**
   * A Bloom filter per segment, built when the whole segment is read. It is valid while the segment's size
   * still equals `bytes`.
   */
  readonly #filters = new WeakMap<Segment, { readonly filter: TagFilter; readonly bytes: number }>();

  constructor(world: Pick<World, 'clock' | 'timers'>, log: SegmentLog<Head>) {
    this.#world = world;
    this.#log = log;
  }

  /**
   * Returns the position of the last record stored from the component `source`, after which its stream
   * resumes.
   */
  cursor(source: string): Cursor | undefined {
    return this.#log.cursor(source);
  }

  get oldestMs(): number | undefined {
    return this.#log.status().oldestMs;
  }

  get newestMs(): number | undefined {
    return this.#log.segments().findLast(({ bytes }) => bytes > 0)?.toMs;
  }

  get position(): Position {
    const lastSegment = this.#log.segments().at(-1);
    return { segment: lastSegment?.number ?? 0, bytes: lastSegment?.bytes ?? 0 };
  }

  /** Whether all blocks after the position are still stored. */
  retains({ segment, bytes }: Position): boolean {
    return (this.#log.segments()[0]?.number ?? 0) <= (bytes === 0 ? segment + 1 : segment);
  }

  append(head: Head, text: string | Uint8Array): Promise<void> {
    return this.#log.append(head, deflateRawSync(text));
  }

  /** Yields the blocks that may have matching lines, the latest first. */
  async *search(search: Search): AsyncGenerator<Block<Head>> {
    const { sinceMs = 0, untilMs = Number.POSITIVE_INFINITY, after, cutoffMs, signal } = search;
    const { clock, timers } = this.#world;
    const anyOfHashes = search.tags && new Set(tagHashes(search.tags));
    const requiredHashes = tagHashes(search.requiredTags ?? []);
    const matchesTags = ({ tags }: TaggedBlockHeader) =>
      (!anyOfHashes || tags.some((tag) => anyOfHashes.has(tag))) &&
      requiredHashes.every((tag) => tags.includes(tag));
    const isInPeriod = ({ fromMs, toMs }: BlockHead) =>
      fromMs <= untilMs && toMs >= Math.max(sinceMs, cutoffMs?.() ?? 0);
    let yieldedAtMs = clock.monotonicMs();
    for (const segment of this.#log.segments(search).toReversed()) {
      if (segment.number < (after?.segment ?? 0)) return;
      if (!isInPeriod(segment) || this.#lacksTags(segment, anyOfHashes, requiredHashes)) continue;
      signal.throwIfAborted();
      const blocks = await this.#readBlocks(segment, segment.number === after?.segment ? after.bytes : 0);
      for (const block of blocks.reverse()) {
        if (!isInPeriod(block.head) || !matchesTags(block.head)) continue;
        yield block;
        if (clock.monotonicMs() - yieldedAtMs < yieldAfterMs) continue;
        await timers.sleep(0, signal);
        yieldedAtMs = clock.monotonicMs();
      }
    }
  }

  #lacksTags(
    segment: Segment,
    anyOfHashes: ReadonlySet<number> | undefined,
    requiredHashes: readonly number[],
  ): boolean {
    const cachedFilter = this.#filters.get(segment);
    if (cachedFilter?.bytes !== segment.bytes) return false;
    const lacksTag = (hash: number) => !cachedFilter.filter.mayContain(hash);
    return requiredHashes.some(lacksTag) || (anyOfHashes !== undefined && [...anyOfHashes].every(lacksTag));
  }

  async #readBlocks(segment: Segment, start: number): Promise<Block<Head>[]> {
    const { bytes } = segment;
    const blocks = await this.#log.read(segment, start);
    if (start === 0 && this.#filters.get(segment)?.bytes !== bytes)
      this.#filters.set(segment, { filter: new TagFilter(blocks.map(({ head }) => head.tags)), bytes });
    return blocks;
  }
}

export function tagHashes(tags: Iterable<string>): number[] {
  return [...new Set(tags)].map(hashTag);
}

export function linesOf({ body }: Block<BlockHead>): string[] {
  return splitLines(inflateRawSync(body));
}

export function splitLines(text: Uint8Array): string[] {
  const lines = Buffer.from(text.buffer, text.byteOffset, text.length).toString().split('\n');
  return lines.filter((line) => line !== '');
}
