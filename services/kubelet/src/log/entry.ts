export type LogStream = 'stdout' | 'stderr';

/**
 * One entry of CRI's log format (kubernetes/design-proposals-archive, node/kubelet-cri-logging.md):
 *
 *     2016-10-06T00:17:09.669794202Z stdout F a whole line, or the end of one
 *     2016-10-06T00:17:10.113242941Z stderr P a part of a line that continues in the stream's next entry
 *
 * The kubelet's own writer always writes nine fractional digits. Other writers, such as containerd, omit
 * trailing zeros and may use the machine's time zone.
 */
export interface LogEntry {
  /** The time in UTC with nine fractional digits. Such times can be compared as text. */
  readonly time: string;
  readonly stream: LogStream;
  /** Includes the newline if the entry ends a line. */
  readonly content: Uint8Array;
  readonly endsLine: boolean;
}

const timeLength = '2016-10-06T00:17:09.669794202Z'.length;
const timeLengthMax = '2016-10-06T00:17:09.669794202+02:00'.length;
/** Offsets after the time: ` stdout F CONTENT`. */
const streamOffset = ' '.length;
const tagOffset = streamOffset + 'stdout '.length;
const contentOffset = tagOffset + 'F '.length;
const newline = 10;
const space = 32;
const utcSuffix = 'Z'.charCodeAt(0);
const fullLineTag = 'F'.charCodeAt(0);
/** Longer lines are split, like in containerd and Docker. */
export const contentBytesMax = 16 * 1024;
export const entryBytesMax = timeLengthMax + contentOffset + contentBytesMax + 1;

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const lineEnd = Uint8Array.of(newline);

export function formatLogTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace('Z', '000000Z');
}

/**
 * Encodes a chunk of output as entries. An unfinished line is written immediately, so clients
 * that follow the log see prompts.
 */
export function encodeEntries(stream: LogStream, time: string, data: Uint8Array): Uint8Array[] {
  const prefixes = { F: encoder.encode(`${time} ${stream} F `), P: encoder.encode(`${time} ${stream} P `) };
  const parts: Uint8Array[] = [];
  for (let startOffset = 0; startOffset < data.length; ) {
    const end = data.indexOf(newline, startOffset);
    const contentEnd = Math.min(end < 0 ? data.length : end, startOffset + contentBytesMax);
    parts.push(contentEnd === end ? prefixes.F : prefixes.P, data.subarray(startOffset, contentEnd), lineEnd);
    startOffset = contentEnd === end ? contentEnd + 1 : contentEnd;
  }
  return parts;
}

/** Returns the offset of the space after the time of an entry. */
function findTimeEnd(data: Uint8Array, startOffset: number): number {
  const hasCanonicalFormat =
    data[startOffset + timeLength - 1] === utcSuffix && data[startOffset + timeLength] === space;
  return hasCanonicalFormat ? startOffset + timeLength : data.indexOf(space, startOffset);
}

function normalizeTime(time: string): string {
  if (time.length === timeLength && time.endsWith('Z')) return time;
  const [, seconds = '', fraction = '', zone = 'Z'] =
    /^([^.]*?)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/.exec(time) ?? [];
  const utcSeconds =
    zone === 'Z' ? seconds : new Date(`${seconds}${zone}`).toISOString().slice(0, seconds.length);
  return `${utcSeconds}.${fraction.padEnd(9, '0')}Z`;
}

/** Parses the complete entries at the beginning of `data`, and returns their total size. */
export function parseEntries(data: Uint8Array): { readonly entries: LogEntry[]; readonly bytes: number } {
  const entries: LogEntry[] = [];
  let startOffset = 0;
  for (;;) {
    const end = data.indexOf(newline, startOffset);
    if (end < 0) return { entries, bytes: startOffset };
    const timeEnd = findTimeEnd(data, startOffset);
    const endsLine = data[timeEnd + tagOffset] === fullLineTag;
    // `stdout` and `stderr` first differ at index 3, so that byte identifies the stream.
    entries.push({
      time: normalizeTime(decoder.decode(data.subarray(startOffset, timeEnd))),
      stream: data[timeEnd + streamOffset + 3] === 'o'.charCodeAt(0) ? 'stdout' : 'stderr',
      content: data.subarray(Math.min(end, timeEnd + contentOffset), endsLine ? end + 1 : end),
      endsLine,
    });
    startOffset = end + 1;
  }
}

/**
 * Counts the entries that end a line. `bytes` is the size of the complete entries, or of all data if none is
 * complete.
 */
export function countLines(data: Uint8Array): { readonly lines: number; readonly bytes: number } {
  let lines = 0;
  let startOffset = 0;
  for (let end = data.indexOf(newline); end >= 0; end = data.indexOf(newline, startOffset)) {
    if (data[findTimeEnd(data, startOffset) + tagOffset] === fullLineTag) lines += 1;
    startOffset = end + 1;
  }
  return { lines, bytes: startOffset === 0 ? data.length : startOffset };
}

/**
 * Finds the offset at which the last `count` lines begin. If `data` does not reach back that far,
 * `remainingLines` is the number of lines still to find in the previous log file. It can be 0, because a line
 * can span two files.
 */
export function findTailOffset(
  data: Uint8Array,
  count: number,
  isNewestFile: boolean,
): { readonly offset: number; readonly remainingLines: number | undefined } {
  let remainingLines = count;
  let isLastEntry = isNewestFile;
  for (let end = data.length; end > 0; ) {
    const start = end < 2 ? 0 : data.lastIndexOf(newline, end - 2) + 1;
    if (isLastEntry || data[findTimeEnd(data, start) + tagOffset] === fullLineTag) {
      if (remainingLines === 0) return { offset: end, remainingLines: undefined };
      remainingLines -= 1;
    }
    isLastEntry = false;
    end = start;
  }
  return { offset: 0, remainingLines };
}
