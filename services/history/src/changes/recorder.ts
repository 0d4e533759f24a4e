import type { Recorder, RecorderContext } from '../recorder.js';
import { listChanges, listDifferences, listRollouts } from './change-lists.js';
import { type ChangeBlockHeader, ChangeLog } from './change-log.js';
import { listEdits } from './edits.js';
import { listEvents } from './events.js';
import { getObjectAtRevision, listObjectRevisions } from './object-history.js';
import { type SpanBlockHeader, SpanLog } from './span-log.js';
import { type TaggedBlockHeader, TaggedLog } from './tagged-log.js';
import { listSpans, listTraces } from './traces.js';

// Each log's fraction of the history service's disk budget. Routine spans belong to traces that only read,
// check access or renew Leases; all other spans are notable.
const changesDiskShare = 0.17;
const notableSpansDiskShare = 0.09;
const routineSpansDiskShare = 0.01;

/**
 * Stores the writes to API objects, including Events, and the spans of sampled traces. Components send each
 * kind of record in a separate stream, called a lane. Returns the sinks that store these two lanes, and the
 * RPC methods that query them.
 */
export async function recordChanges({
  world,
  folder,
  gaps,
}: RecorderContext): Promise<Recorder & { readonly changes: ChangeLog }> {
  const openLog = async <Head extends TaggedBlockHeader>(name: string, diskShare: number) =>
    new TaggedLog(world, await folder.openLog<Head>(name, diskShare));
  const changes = new ChangeLog(await openLog<ChangeBlockHeader>('changes', changesDiskShare));
  const spans = new SpanLog({
    notable: await openLog<SpanBlockHeader>('spans', notableSpansDiskShare),
    routine: await openLog<SpanBlockHeader>('routine-spans', routineSpansDiskShare),
  });
  return {
    changes,
    lanes: { changes, spans },
    methods: {
      changes: (query) => listChanges(changes, gaps, query),
      differences: (query) => listDifferences(changes, query),
      rollouts: (query) => listRollouts(changes, query),
      revisions: (query) => listObjectRevisions(changes, query),
      object: (query) => getObjectAtRevision(changes, query),
      edits: (query) => listEdits(changes, query, world.clock.nowMs()),
      events: (query) => listEvents(changes, query),
      traces: (query) => listTraces(spans, query),
      spans: (query) => listSpans(spans, query),
    },
  };
}
