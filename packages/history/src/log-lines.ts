// Decodes stored log lines. Each line consists of a fixed-width timestamp, a letter for its stream, and the
// text.

import { linePrefixBytes, timeDigits } from './container-logs.js';
import type { LogLine, LogSource, PackedLines } from './logs.js';

export const newline = 10;
const zeroCharCode = '0'.charCodeAt(0);

/** Reads the time of the line that begins at `start`. */
export function timeAt(body: Buffer, start: number): number {
  let timeMs = 0;
  for (let at = start; at < start + timeDigits; at++)
    timeMs = timeMs * 10 + ((body[at] ?? zeroCharCode) - zeroCharCode);
  return timeMs;
}

/** Reads the text of the line that begins at `start`. Invalid UTF-8 becomes U+FFFD. */
export function textAt(body: Buffer, start: number): string {
  return body.toString('utf8', start + linePrefixBytes, body.indexOf(newline, start));
}

export function lineAt(origin: LogSource, body: Buffer, start: number): LogLine {
  const timeMs = timeAt(body, start);
  const text = textAt(body, start);
  const traceId = findTraceId(text);
  if ('component' in origin) return { timeMs, text, component: origin.component, traceId };
  const { namespace, pod, container, node } = origin;
  // "o" is stdout and "e" is stderr. Upper case marks a partial line.
  const streamLetter = String.fromCharCode(body[start + timeDigits] ?? 0);
  const stream = 'eE'.includes(streamLetter) ? 'stderr' : 'stdout';
  const line = { timeMs, text, namespace, pod, container, node, stream, traceId } as const;
  return 'OE'.includes(streamLetter) ? { ...line, partial: true } : line;
}

/** Decodes the lines in groups of `groupSize`, which bounds the memory. Yields at least one group. */
export function* unpackLines(
  { sources, sourceIndexes, base64 }: PackedLines,
  groupSize: number,
): Generator<LogLine[]> {
  const body = Buffer.from(base64, 'base64');
  let group: LogLine[] = [];
  let start = 0;
  for (const index of sourceIndexes) {
    if (group.length === groupSize) {
      yield group;
      group = [];
    }
    const source = sources[index];
    if (source === undefined) throw new Error(`a packed line has the unknown source ${index}`);
    group.push(lineAt(source, body, start));
    start = body.indexOf(newline, start) + 1;
  }
  yield group;
}

/** A field such as `"traceId":"ID"` or `trace_id=ID`, or a traceparent of W3C Trace Context. */
const traceIdPattern =
  /trace[_.-]?id["']? ?[=:] ?["']?([0-9a-f]{32})\b|\b00-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}\b/i;

/** Returns the first trace ID in a line. An all-zero ID counts as absent. */
export function findTraceId(text: string): string | undefined {
  const match = traceIdPattern.exec(text);
  const id = match?.[1] ?? match?.[2];
  return id === undefined || /^0+$/.test(id) ? undefined : id.toLowerCase();
}
