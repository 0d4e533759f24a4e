import { isSampled, type Traceparent } from '@kubelab/telemetry';

const traceFlag = 1;
const flagsByteAt = 1;
const lengthAt = 2;
const traceAt = 3;
const traceLength = 55;

/**
 * Reads the sampled trace context in the head of an entry (entry.ts) without decoding the
 * entry, since most entries have none.
 */
export function sampledTraceOf(data: Uint8Array): Traceparent | undefined {
  if (data.byteLength < traceAt + traceLength) return undefined;
  if (((data[flagsByteAt] ?? 0) & traceFlag) === 0 || data[lengthAt] !== traceLength) return undefined;
  // Sampling is the lowest bit of the last hexadecimal digit. Only '0' is excluded here;
  // isSampled() checks the others.
  const digit = data[traceAt + traceLength - 1] ?? 0;
  if (digit === 0x30) return undefined;
  const text = Buffer.from(data.buffer, data.byteOffset + traceAt, traceLength).toString('latin1');
  return isSampled(text) ? text : undefined;
}
