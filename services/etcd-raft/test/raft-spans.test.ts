import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import type { Entry } from '../src/raft/types.js';
import { RaftSpans } from '../src/server/replication/raft-spans.js';

/** The header of a sampled entry (see entry-trace.ts). */
const data = Buffer.from(`\x00\x01\x3700-${'a'.repeat(32)}-${'b'.repeat(16)}-01`);
const entriesAt = (index: number): Entry[] => [{ index, term: 1, type: 'normal', data, headBytes: 0 }];

t.test('a restarted member records no spans for the entries that it replays', async (t) => {
  const world = createSimulation({ seed: 1 }).world('etcd-raft-0');
  const { tracer } = silentTelemetry(world, 'etcd-raft', 'etcd-raft-0');
  const calls = t.capture(tracer, 'record');
  const spans = new RaftSpans(tracer, world, 5);
  spans.startApply(entriesAt(4))?.();
  t.equal(calls().length, 0);
  spans.startAppend(entriesAt(5), 'follower')?.();
  spans.startApply(entriesAt(5))?.();
  t.equal(calls().length, 3, 'an overwritten entry has its append, commit and apply spans');
});
