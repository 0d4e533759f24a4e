import type { Disk } from '@kubelab/world';
import { lostDataRemedy } from '../backup/contract.js';
import type { Entry, HardState, SnapshotMetadata } from '../raft/types.js';
import { decodeFrame, frameAt, hasLaterHeader, headerBytes, type WalRecord } from './frames.js';
import { isMarkedAsDiverged, isMarkedAsLost, type LogEnd, readLogEnd } from './markers.js';
import { isTornWrite, isZero } from './torn-write.js';

const fileNamePattern = /^[0-9a-f]{16}\.wal$/;

export interface WalContents {
  readonly hardState: HardState;
  /** The latest snapshot that replaced the log, if any. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** Consecutive entries; the first may have any index. */
  readonly entries: Entry[];
}

/** The log was damaged after it was written. A crash cannot cause this. */
export class WalCorruptionError extends Error {
  override readonly name = 'WalCorruptionError';
  /** The place and the kind of the damage, without the remedy. */
  readonly damage: string;

  constructor(path: string, offset: number, reason: string) {
    const damage = `${path} is damaged at byte ${offset}: ${reason}`;
    super(`${damage}. Acknowledged data is lost on this member. ${lostDataRemedy('NAME')}`);
    this.damage = damage;
  }
}

export interface Segment {
  readonly sequence: number;
  readonly path: string;
  /**
   * Index of the last entry in the segment. The segment can be removed once a snapshot contains that entry.
   */
  lastIndex: number;
}

export interface StoredWal {
  /** If the log is damaged, the part before the damage. */
  readonly contents: WalContents;
  readonly segments: Segment[];
  /** The end of the last complete frame in the last segment. */
  readonly position: number;
  /** The size of the last segment. */
  readonly size: number;
  /** Whether an incomplete write follows `position`. */
  readonly isTorn: boolean;
  readonly corruption: WalCorruptionError | undefined;
}

export const segmentPath = (directory: string, sequence: number): string =>
  `${directory}/${sequence.toString(16).padStart(16, '0')}.wal`;

/** Returns the paths of the log's segments, oldest first. */
export async function listSegments(disk: Disk, directory: string): Promise<string[]> {
  const names = (await disk.exists(directory)) ? await disk.list(directory) : [];
  return names.filter((name) => fileNamePattern.test(name)).map((name) => `${directory}/${name}`);
}

/** Reads the log without changing it. Rejects with WalFormatError, NewerFormatError or DiskError. */
export async function readWal(disk: Disk, directory: string): Promise<StoredWal> {
  const paths = await listSegments(disk, directory);
  const replay = new WalReplay();
  const segments: Segment[] = [];
  let bytes: Uint8Array = new Uint8Array(0);
  let position = 0;
  let corruption: WalCorruptionError | undefined;
  for (const path of paths) {
    bytes = await disk.readFile(path);
    const result = readSegment(path, bytes, path === paths.at(-1), replay);
    const sequence = Number.parseInt(path.slice(directory.length + 1), 16);
    segments.push({ sequence, path, lastIndex: replay.lastIndex });
    position = result.position;
    if (result.damage === undefined) continue;
    corruption = new WalCorruptionError(path, position, result.damage);
    break;
  }
  corruption ??= await checkEnd(disk, directory, { sequence: segments.at(-1)?.sequence ?? 0, position });
  const { snapshot, entries } = replay;
  const hardState = await withMarkers(disk, directory, replay.hardState);
  const isTorn = !isZero(bytes.subarray(position));
  const contents = { hardState, snapshot, entries };
  return { contents, segments, position, size: bytes.byteLength, isTorn, corruption };
}

async function withMarkers(disk: Disk, directory: string, state: HardState): Promise<HardState> {
  if (await isMarkedAsDiverged(disk, directory)) return { hasDiverged: true, ...state };
  return (await isMarkedAsLost(disk, directory)) ? { hasLostData: true, ...state } : state;
}

/** Detects a log that is shorter than it was when the member last started or stopped. */
async function checkEnd(disk: Disk, directory: string, end: LogEnd): Promise<WalCorruptionError | undefined> {
  const earlierEnd = await readLogEnd(disk, directory);
  if (earlierEnd === undefined || end.sequence > earlierEnd.sequence) return undefined;
  const position = end.sequence === earlierEnd.sequence ? end.position : 0;
  if (position >= earlierEnd.position) return undefined;
  const reason = `it had records up to byte ${earlierEnd.position}`;
  return new WalCorruptionError(segmentPath(directory, earlierEnd.sequence), position, reason);
}

/** Replays the frames of a segment. Returns the end of the last usable frame, and any damage after it. */
function readSegment(
  path: string,
  bytes: Uint8Array,
  isLast: boolean,
  replay: WalReplay,
): { readonly position: number; readonly damage?: string } {
  let position = 0;
  while (position < bytes.byteLength) {
    const payload = frameAt(bytes, position);
    if (payload === undefined) {
      // Each frame is synced before the next is written. So a later header proves
      // that this frame was once complete.
      if (isLast && !hasLaterHeader(bytes, position + 1) && isTornWrite(bytes, position)) return { position };
      return { position, damage: 'a synced record does not match its checksum' };
    }
    // Entries are views of the segment's bytes, not copies. A segment's bytes stay in memory while the log
    // has one of its entries.
    const record = decodeFrame(path, position, payload);
    if (replay.hasGapBefore(record))
      return { position, damage: `the entries after ${replay.lastIndex} are missing` };
    replay.add(record);
    position += headerBytes + payload.byteLength;
  }
  return { position };
}

/** Rebuilds the hard state and the entries by replaying WAL records in order. */
class WalReplay {
  hardState: HardState = { term: 0, votedFor: undefined, commit: 0 };
  snapshot: SnapshotMetadata | undefined;
  readonly entries: Entry[] = [];

  get lastIndex(): number {
    return this.entries.at(-1)?.index ?? this.snapshot?.index ?? 0;
  }

  /** Whether entries are missing between the log so far and the record. */
  hasGapBefore({ snapshot, entries: [firstEntry] }: WalRecord): boolean {
    const lastIndex = snapshot?.index ?? this.lastIndex;
    return firstEntry !== undefined && lastIndex > 0 && firstEntry.index > lastIndex + 1;
  }

  add(record: WalRecord): void {
    if (record.hardState !== undefined) this.hardState = record.hardState;
    if (record.snapshot !== undefined) {
      this.snapshot = record.snapshot;
      this.entries.length = 0;
    }
    for (const entry of record.entries) this.#put(entry);
  }

  /** Adds an entry. It replaces the one with the same index, and all after it. */
  #put(entry: Entry): void {
    const firstEntry = this.entries[0];
    if (firstEntry !== undefined)
      this.entries.length = Math.min(this.entries.length, Math.max(0, entry.index - firstEntry.index));
    this.entries.push(entry);
  }
}
