import type { SocketSample, SocketsResponse } from '@kubelab/history/sockets';
import type { Recorder, RecorderContext } from '../recorder.js';
import { readString } from '../request-fields.js';
import { type Cursor, parseLines } from '../storage/block.js';

/**
 * The maximum total number of pods, listening sockets and flows (groups of connections) in a response.
 * Further pods are left out.
 */
const entriesMax = 15_000;

/**
 * Receives the kubelets' samples of pod sockets (`lanes`), and serves the `history.sockets` RPC (`methods`).
 */
export async function recordSockets({ sockets }: RecorderContext): Promise<Recorder> {
  const cursors = new Map<string, Cursor>();
  return {
    lanes: {
      sockets: {
        cursor: (source) => cursors.get(source),
        append: async ({ cursor }, body) => {
          cursors.set(cursor.source, cursor);
          for (const sample of parseLines<SocketSample>(body)) sockets.add(sample);
        },
      },
    },
    methods: {
      sockets: async ({ fields, reader }): Promise<SocketsResponse> => {
        reader.requireOperator('the sockets of pods');
        const namespace = readString(fields, 'namespace');
        const pod = readString(fields, 'pod');
        const matchingPods = sockets.list(
          (key) => (!namespace || key.startsWith(`${namespace}/`)) && (!pod || `/${key}`.endsWith(`/${pod}`)),
        );
        let entryCount = 0;
        const pods = matchingPods.filter(({ listening, flows }) => {
          entryCount += 1 + listening.length + flows.length;
          return entryCount <= entriesMax;
        });
        return { pods };
      },
    },
  };
}
