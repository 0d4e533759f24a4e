import { PackedBytes } from '@kubelab/component';
import type { Clock } from '@kubelab/world';
import type { RaftLog } from '../../raft/log.js';

const checkIntervalMs = 250;
/**
 * Compression is skipped if the log's size changes by more than this between two checks. Under such a load, a
 * snapshot soon replaces the entries anyway.
 */
const busyThresholdBytes = 256 * 1024;
/** Smaller blocks compress badly. */
const blockBytesMin = 128 * 1024;
/** Limits the pause of the Raft loop to a few milliseconds. */
const blockBytesMax = 512 * 1024;
/** A larger log stays uncompressed, because compressed blocks count towards the limit of V8's heap. */
const compressibleBytesMax = 64 * 2 ** 20;

/**
 * Saves memory by compressing applied Raft log entries while the load is light. Only a lagging follower reads
 * them again. This also releases the buffers that the entries are views of: network messages, and whole WAL
 * segments.
 */
export class LogCompressor {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #log: RaftLog;
  /** The last entry that was read from the WAL. */
  readonly #recoveredIndex: number;
  #previousCheck: { readonly atMs: number; readonly bytes: number; readonly applied: number };

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: RaftLog) {
    this.#clock = clock;
    this.#log = log;
    this.#recoveredIndex = log.lastIndex;
    this.#previousCheck = { atMs: clock.monotonicMs(), bytes: log.bytes, applied: log.applied };
  }

  /** Compresses at most one block of entries that were already applied at the previous check. */
  maybeCompress(): void {
    const log = this.#log;
    const previousCheck = this.#previousCheck;
    const atMs = this.#clock.monotonicMs();
    if (atMs - previousCheck.atMs < checkIntervalMs) return;
    this.#previousCheck = { atMs, bytes: log.bytes, applied: log.applied };
    if (Math.abs(log.bytes - previousCheck.bytes) > busyThresholdBytes || log.bytes > compressibleBytesMax)
      return;
    // Compress entries recovered from the WAL even in small blocks, because a single such entry keeps a whole
    // 16 MiB segment in memory.
    const bytesMin = log.compressedIndex < this.#recoveredIndex ? 0 : blockBytesMin;
    const bounds = { through: previousCheck.applied, bytesMin, bytesMax: blockBytesMax };
    log.compress(bounds, (parts) => new PackedBytes(Buffer.concat(parts)));
  }
}
