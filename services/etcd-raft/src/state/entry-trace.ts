import { isSampled, type Traceparent } from '@kubelab/telemetry';

/**
 * A traced log entry begins with a type byte, a flags byte with this bit set, a length byte, and the
 * 55-character traceparent.
 */
const traceFlag = 1;
const flagsOffset = 1;
const traceLengthOffset = 2;
const traceOffset = 3;
const traceLength = 55;

/**
 * Returns the W3C traceparent of a Raft log entry (see entry.ts) if its trace is sampled. Reads only the
 * header, because most entries are not traced.
 */
export function sampledTraceOf(data: Uint8Array): Traceparent | undefined {
  if (data.byteLength < traceOffset + traceLength) return undefined;
  if (((data[flagsOffset] ?? 0) & traceFlag) === 0 || data[traceLengthOffset] !== traceLength)
    return undefined;
  // The sampled flag is the lowest bit of the last hex digit. Return early for '0' (0x30), the common case,
  // to avoid creating a string.
  const lastDigit = data[traceOffset + traceLength - 1] ?? 0;
  if (lastDigit === 0x30) return undefined;
  const traceparent = Buffer.from(data.buffer, data.byteOffset + traceOffset, traceLength).toString('latin1');
  return isSampled(traceparent) ? traceparent : undefined;
}
