// Decodes stored log lines. Each line consists of a fixed-width timestamp, a letter for its stream, and the
// text.

import { type ContainerOrigin, linePrefixBytes, timeDigits } from '@kubelab/history/container-logs';
import type { LogLine } from '@kubelab/history/logs';
import { parseInstanceName } from '@kubelab/topology';
import type { BlockHead } from '../storage/block.js';

export const newline = 10;
const zeroCharCode = '0'.charCodeAt(0);

export interface ComponentOrigin {
  /** The instance, such as `scheduler-0`. */
  readonly component: string;
}

export interface PodOrigin extends ContainerOrigin {
  readonly node: string;
}

/**
 * The component or container that wrote a block of log lines. The body of a block is its origin as a line of
 * JSON, then the lines.
 */
export type Origin = ComponentOrigin | PodOrigin;

export interface LinesHead extends BlockHead {
  /** A number that sorts blocks by arrival across the whole log store. */
  readonly order: number;
}

/** Returns the kind of a component, such as `kubelet` for `node-1`. */
export function kindOf(instance: string): string {
  return parseInstanceName(instance)?.description.kind ?? instance;
}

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

export function lineAt(origin: Origin, body: Buffer, start: number): LogLine {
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

/** The field names and punctuation of a line in JSON, with its time, its stream and a trace ID. */
const fixedJsonBytes = 170;

/** An upper bound of a line's size in a response. The names of its source need no escaping. */
export function jsonBytesMax(line: LogLine): number {
  const { text, component = '', namespace = '', pod = '', container = '', node = '' } = line;
  const nameBytes = component.length + namespace.length + pod.length + container.length + node.length;
  return fixedJsonBytes + nameBytes + Buffer.byteLength(JSON.stringify(text));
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
