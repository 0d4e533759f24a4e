import type { StoredMessages } from '@kubelab/history/messages';
import { type MessageRecord, matchesComponent, matchesKind } from '@kubelab/telemetry';
import { linesOf, splitLines, type TaggedBlockHeader, TaggedLog } from '../changes/tagged-log.js';
import type { LaneSink, Query, Recorder, RecorderContext } from '../recorder.js';
import { readString } from '../request-fields.js';

/**
 * The fraction of the disk budget for Raft election messages. By default, this is enough for more than 1,000
 * elections, which is the number of incidents retained.
 */
const electionsShare = 0.004;
const lastMessagesShare = 0.003;
/** The size limits of the two parts of a response. Their sum stays below the maximum RPC message size. */
const electionsBytesMax = 4 * 2 ** 20;
const lastMessagesBytesMax = 2 ** 20;

interface MessagesHead extends TaggedBlockHeader {
  /** The message kinds in the block. Lets a search by kind skip the block without decompressing it. */
  readonly kinds: readonly string[];
}

const parseRecord = (line: string): MessageRecord => JSON.parse(line);

/**
 * Stores and serves the inter-component messages that components save for later inspection, such as those of
 * Raft elections (packages/telemetry/src/saved-messages.ts).
 */
export async function recordMessages({ world, folder }: RecorderContext): Promise<Recorder> {
  const openLog = async (name: string, share: number) =>
    new TaggedLog(world, await folder.openLog<MessagesHead>(name, share));
  const elections = await openLog('elections', electionsShare);
  const lastMessages = await openLog('last-messages', lastMessagesShare);
  // `lanes` maps each type of record that components send to the sink that stores it.
  return {
    lanes: { elections: createSink(elections), lastMessages: createSink(lastMessages) },
    methods: {
      messages: async (query): Promise<StoredMessages> => {
        query.reader.requireOperator('messages');
        const results = [
          await readLatestMessages(elections, query, electionsBytesMax),
          await readLatestMessages(lastMessages, query, lastMessagesBytesMax),
        ];
        return {
          records: results.flatMap(({ records }) => records),
          isTruncated: results.some(({ isTruncated }) => isTruncated),
        };
      },
    },
  };
}

function createSink(log: TaggedLog<MessagesHead>): LaneSink {
  return {
    cursor: (source) => log.cursor(source),
    append: (head, body) => {
      const kinds = [...new Set(splitLines(body).map((line) => parseRecord(line).kind))];
      return log.append({ tags: [], kinds, ...head }, body);
    },
  };
}

async function readLatestMessages(
  log: TaggedLog<MessagesHead>,
  { fields, signal }: Query,
  bytesMax: number,
): Promise<StoredMessages> {
  const [from, to, kind = ''] = ['from', 'to', 'kind'].map((name) => readString(fields, name));
  const newestFirst: MessageRecord[] = [];
  let bytes = 0;
  for await (const block of log.search({ signal })) {
    if (!block.head.kinds.some((stored) => matchesKind(stored, kind))) continue;
    for (const line of linesOf(block).reverse()) {
      const record = parseRecord(line);
      if (
        !matchesComponent(record.from, from) ||
        !matchesComponent(record.to, to) ||
        !matchesKind(record.kind, kind)
      )
        continue;
      bytes += Buffer.byteLength(line);
      if (bytes > bytesMax) return { records: newestFirst.reverse(), isTruncated: true };
      newestFirst.push(record);
    }
  }
  return { records: newestFirst.reverse(), isTruncated: false };
}
