// Creates and parses W3C traceparent values, which have the form VERSION-TRACEID-SPANID-FLAGS. A value has 55
// characters: the trace ID starts at offset 3, the span ID at 36 and the flags at 53.

import type { Traceparent } from './contract.js';

/** Source of random ids; the Random of packages/world has this type. */
export interface RandomBytes {
  bytes(length: number): Uint8Array;
}

const traceparentPattern = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;
/** A valid context of version 00, which needs no parsing. */
const version00Pattern = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;

export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly flags: string;
}

/**
 * Returns undefined for values that W3C Trace Context ignores: other formats,
 * version ff, ids with only zeros.
 */
export function parseTraceparent(text: string | undefined): TraceContext | undefined {
  const match = traceparentPattern.exec(text ?? '');
  const [, version, traceId = '', spanId = '', flags = ''] = match ?? [];
  if (version === undefined || version === 'ff' || /^0+$/.test(traceId) || /^0+$/.test(spanId))
    return undefined;
  if (version === '00' && text?.length !== 55) return undefined;
  return { traceId, spanId, flags };
}

/** Creates an unsampled trace. Its id only connects log lines and messages. */
export function newTraceparent(random: RandomBytes): Traceparent {
  return `00-${toHex(random.bytes(16))}-${toHex(random.bytes(8))}-00`;
}

/** Creates a new span of the parent's trace, or a new trace if the parent is invalid. */
export function childTraceparent(parent: Traceparent | undefined, random: RandomBytes): Traceparent {
  if (parent !== undefined && version00Pattern.test(parent))
    return `${parent.slice(0, 36)}${toHex(random.bytes(8))}${parent.slice(52)}`;
  const context = parseTraceparent(parent);
  if (context === undefined) return newTraceparent(random);
  return `00-${context.traceId}-${toHex(random.bytes(8))}-${context.flags}`;
}

const flagsOffset = 53;
/** The hex digits whose lowest bit, the sampled flag, is set. */
const sampledDigits = '13579bdf';

/** Checks a single character, so it is cheap. */
export function isSampled(trace: Traceparent | undefined): trace is Traceparent {
  return (
    trace !== undefined &&
    trace.length >= flagsOffset + 2 &&
    sampledDigits.includes(trace.charAt(flagsOffset + 1))
  );
}

/** Returns the context with the sampled flag set. */
export function sampledTraceparent(trace: Traceparent): Traceparent {
  return `${trace.slice(0, flagsOffset)}01`;
}

/**
 * Creates a new trace. Its own id decides whether it is sampled (OpenTelemetry's TraceIdRatioBased), so no
 * additional random number is needed.
 */
export function rootTraceparent(random: RandomBytes, samplingRatio: number): Traceparent {
  const ids = toHex(random.bytes(24));
  // Converts the trace ID's last 13 hex digits (52 bits, which a number holds exactly) to a fraction below 1.
  const idFraction = Number.parseInt(ids.slice(19, 32), 16) / 16 ** 13;
  return `00-${ids.slice(0, 32)}-${ids.slice(32)}-${idFraction < samplingRatio ? '01' : '00'}`;
}

export function traceIdOf(trace: Traceparent | undefined): string | undefined {
  return parseTraceparent(trace)?.traceId;
}

function toHex(bytes: Uint8Array): string {
  // Copies the bytes. A view on `bytes.buffer` is slower, because V8 first moves them out of its heap.
  return Buffer.from(bytes).toString('hex');
}
