import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { PackedBytes, packRecords } from '../src/packed-bytes.js';

t.test('PackedBytes compresses data and restores it unchanged', async (t) => {
  const bytes = Buffer.from(Array.from({ length: 100_000 }, (_, index) => index % 256));
  const packed = new PackedBytes(bytes);
  t.ok(packed.packedLength < bytes.length / 10);
  t.ok(packed.unpack().equals(bytes));
  t.equal(packed.unpack(), packed.unpack(), 'repeated calls return the same buffer');
});

t.test('a tracer that compresses its spans still returns exactly the latest 8,192 spans', async (t) => {
  const { tracer } = silentTelemetry(createSimulation({ seed: 1 }).world('a'), 'test', 'a');
  const endedSpans: string[] = [];
  tracer.onEnd((span) => endedSpans.push(JSON.stringify(span)));
  for (const count of [3_000, 10, 3_000, 3_000, 3_000, 9_000, 200]) {
    const trace = tracer.newSampledContext();
    for (let index = 0; index < count; index += 1) tracer.start(`wörk ${index}`, 'internal', trace)?.end();
    tracer.pack(packRecords);
    t.ok(JSON.stringify(tracer.spans()) === `[${endedSpans.slice(-8_192)}]`, `after ${count} more`);
    // The slice extracts the trace ID from the traceparent.
    t.equal(tracer.spans(trace.slice(3, 35)).length, Math.min(count, 8_192));
  }
});
