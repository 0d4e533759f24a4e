import { linePrefix } from '@kubelab/history/container-logs';

/** An unfinished line is emitted, marked as partial, when it reaches this size. */
export const lineBytesMax = 64 * 1024;

const newline = 10;
const carriageReturn = 13;
/**
 * Matches the header of a CRI log entry: the time, the stream and the tag (`F` ends a line, `P` is partial).
 */
const entryHeaderPattern = /(\d{4}-[\d:.T-]{14,24}(?:Z|[+-]\d\d:\d\d)) std(out|err) ([FP]) ?/y;

/** `o` is stdout, and `e` is stderr. */
type Stream = 'o' | 'e';
/** Matches a truncated UTF-8 sequence at the end of a string. */
const incompleteUtf8 = /(?:[\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})$/;
const streams: readonly Stream[] = ['o', 'e'];

/** A byte offset in a rotated log. `part` is the number of the log file. */
export interface LogOffset {
  readonly part: number;
  readonly offset: number;
}

/** A batch of lines, encoded for history-0, with the time range that it covers. */
export interface LineBatch {
  readonly payload: Uint8Array;
  readonly fromMs: number;
  readonly toMs: number;
}

interface PartialLine {
  /** Where the line's first entry starts. */
  readonly startOffset: LogOffset;
  readonly timeMs: number;
  text: string;
}

/**
 * Reassembles the CRI entries of a container log into whole lines, to be sent to history-0. Texts are Latin-1
 * strings, in which each character is one byte, so output that is not UTF-8 stays as it is.
 *
 * Entries of stdout and stderr interleave, so there may be no offset at which both streams are at a line
 * boundary. `position` therefore stores, for each stream, the offset of its first entry that has not been
 * emitted.
 */
export class LineJoiner {
  /** The offset of the next entry to read. */
  readOffset: LogOffset;
  /** The number of complete lines before `position`. */
  #lineCount: number;
  /** The position at which each stream resumed. Earlier entries were emitted by a previous reader. */
  readonly #resumeOffsets: Readonly<Record<Stream, LogOffset>>;
  readonly #unfinishedLines = new Map<Stream, PartialLine>();
  /**
   * The bytes of a UTF-8 character that was split at the end of a partial line. They are prepended to the
   * stream's next output.
   */
  #carriedBytes: Record<Stream, string>;
  #output = '';
  #fromMs = Number.POSITIVE_INFINITY;
  #toMs = 0;

  /** Resumes from a saved `position`, or starts at the beginning of the log. */
  constructor(position = '') {
    // A position has seven fields: the line count, the file number and offset for stdout, the same for
    // stderr, and each stream's carried bytes in hex.
    const [lineCount = 0, outPart = 0, outOffset = 0, errPart = 0, errOffset = 0] = position
      .split('-')
      .map(Number);
    const [o = '', e = ''] = position
      .split('-')
      .slice(5)
      .map((hex) => Buffer.from(hex, 'hex').toString('latin1'));
    this.#carriedBytes = { o, e };
    this.#lineCount = lineCount;
    this.#resumeOffsets = {
      o: { part: outPart, offset: outOffset },
      e: { part: errPart, offset: errOffset },
    };
    this.readOffset = isBefore(this.#resumeOffsets.o, this.#resumeOffsets.e)
      ? this.#resumeOffsets.o
      : this.#resumeOffsets.e;
  }

  /** A resume token. Pass it to the constructor to continue after the lines emitted so far. */
  get position(): string {
    const offsets = streams.map((stream) => {
      const resumeOffset = this.#resumeOffsets[stream];
      return (
        this.#unfinishedLines.get(stream)?.startOffset ??
        (isBefore(this.readOffset, resumeOffset) ? resumeOffset : this.readOffset)
      );
    });
    const carriedBytes = streams.map((stream) =>
      Buffer.from(this.#carriedBytes[stream], 'latin1').toString('hex'),
    );
    return [this.#lineCount, ...offsets.flatMap(({ part, offset }) => [part, offset]), ...carriedBytes].join(
      '-',
    );
  }

  /** When the oldest unfinished line began. */
  get unfinishedSinceMs(): number | undefined {
    const times = [...this.#unfinishedLines.values()].map(({ timeMs }) => timeMs);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  /**
   * Reads the complete entries of `data`, which begins at `readOffset`. Malformed text, which a full disk can
   * leave, counts as a line of standard output at `nowMs`. With `includeIncomplete`, an incomplete entry at
   * the end of `data` is read too.
   */
  read(data: Uint8Array, nowMs: number, includeIncomplete = false): void {
    const bytes = includeIncomplete ? data.length : data.lastIndexOf(newline) + 1;
    const text = Buffer.from(data.buffer, data.byteOffset, bytes).toString('latin1');
    const { part, offset } = this.readOffset;
    let [time, timeMs] = ['', nowMs];
    for (let start = 0, end = 0; start < bytes; start = end + 1) {
      end = text.indexOf('\n', start);
      if (end < 0) end = bytes;
      entryHeaderPattern.lastIndex = start;
      const [header = '', entryTime = time, streamSuffix, tag] = entryHeaderPattern.exec(text) ?? [];
      if (entryTime !== time) [time, timeMs] = [entryTime, Date.parse(entryTime) || timeMs];
      const stream = streamSuffix === 'err' ? 'e' : 'o';
      const startOffset = { part, offset: offset + start };
      if (isBefore(startOffset, this.#resumeOffsets[stream])) continue;
      const line = this.#unfinishedLines.get(stream) ?? { startOffset, timeMs, text: '' };
      line.text += text.slice(start + header.length, end);
      if (tag === 'F') this.#lineCount += 1;
      if (tag !== 'P' || line.text.length >= lineBytesMax) this.#emitLine(stream, line, tag === 'P');
      else this.#unfinishedLines.set(stream, line);
    }
    this.readOffset = { part, offset: offset + bytes };
  }

  /**
   * Emits the unfinished lines that began by `untilMs`. They are marked as partial unless `untilMs` is
   * infinite.
   */
  flush(untilMs = Number.POSITIVE_INFINITY): void {
    for (const [stream, line] of this.#unfinishedLines)
      if (line.timeMs <= untilMs) this.#emitLine(stream, line, Number.isFinite(untilMs));
  }

  /**
   * Skips to a later log file. `lines` is the total number of lines before that file. Returns the number of
   * skipped lines.
   */
  skipTo(part: number, lines: number | undefined): number {
    this.flush();
    this.#carriedBytes = { o: '', e: '' };
    // If the total is unknown, report one missed line.
    const missedLines = lines === undefined ? 1 : Math.max(0, lines - this.#lineCount);
    this.#lineCount += missedLines;
    this.readOffset = { part, offset: 0 };
    return missedLines;
  }

  /** Returns the lines that have been finished since the last call. */
  takeLines(): LineBatch | undefined {
    if (this.#output === '') return undefined;
    const lines = { payload: Buffer.from(this.#output, 'latin1'), fromMs: this.#fromMs, toMs: this.#toMs };
    [this.#output, this.#fromMs, this.#toMs] = ['', Number.POSITIVE_INFINITY, 0];
    return lines;
  }

  #emitLine(stream: Stream, { timeMs, text: newText }: PartialLine, isPartial: boolean): void {
    const text = this.#carriedBytes[stream] + newText;
    const carriedBytes = isPartial ? (incompleteUtf8.exec(text.slice(-3))?.[0] ?? '') : '';
    this.#carriedBytes[stream] = carriedBytes;
    this.#unfinishedLines.delete(stream);
    // A terminal ends its lines with CR LF.
    const content = text.slice(
      0,
      text.length -
        (!isPartial && text.charCodeAt(text.length - 1) === carriageReturn ? 1 : carriedBytes.length),
    );
    this.#output += `${linePrefix(timeMs, stream, isPartial)}${content}\n`;
    this.#fromMs = Math.min(this.#fromMs, timeMs);
    this.#toMs = Math.max(this.#toMs, timeMs);
  }
}

function isBefore(a: LogOffset, b: LogOffset): boolean {
  return a.part < b.part || (a.part === b.part && a.offset < b.offset);
}
