import type { LaneSink, Recorder, RecorderContext } from '../recorder.js';
import { readString } from '../request-fields.js';
import { linesOf, splitLines, type TaggedBlockHeader, TaggedLog, tagHashes } from './tagged-log.js';

/** The fraction of the history service's disk budget for scheduling decisions. */
const diskShare = 0.005;

/**
 * One record that a scheduler streams to the history service: a pod's uid, and the scheduler's DecisionRecord
 * that placed it.
 */
interface Placement {
  readonly uid: string;
  readonly decision: unknown;
}

const parsePlacement = (line: string): Placement => JSON.parse(line);

/**
 * Stores why each pod was scheduled to its node, and serves the `history.decision` RPC. Given a pod's `uid`,
 * the RPC returns `{ decision }`, or `{}` if none is stored.
 */
export async function recordDecisions({ world, folder }: RecorderContext): Promise<Recorder> {
  const log = new TaggedLog(world, await folder.openLog<TaggedBlockHeader>('decisions', diskShare));
  // This sink stores the batches of the `decisions` lane (record stream). It tags each batch with its pod
  // uids, so that searches can skip other batches.
  const decisions: LaneSink = {
    cursor: (source) => log.cursor(source),
    append: (head, body) => {
      const tags = tagHashes(splitLines(body).map((line) => parsePlacement(line).uid));
      return log.append({ tags, ...head }, body);
    },
  };
  return {
    lanes: { decisions },
    methods: {
      decision: async ({ fields, reader, signal }) => {
        reader.requireOperator('the decisions of schedulers');
        const uid = readString(fields, 'uid') ?? '';
        for await (const block of log.search({ tags: [uid], signal })) {
          const placements = linesOf(block).map(parsePlacement);
          const match = placements.find((placement) => placement.uid === uid);
          if (match !== undefined) return { decision: match.decision };
        }
        return {};
      },
    },
  };
}
