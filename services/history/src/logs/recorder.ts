import { WireError } from '@kubelab/wire';
import type { Recorder, RecorderContext } from '../recorder.js';
import { collectContainerLogs } from './collector.js';
import { startExport } from './export/exporter.js';
import { kindOf } from './lines.js';
import { searchLogs } from './search.js';
import { LogStore } from './store.js';

/**
 * Limit of concurrent searches, because each holds a segment and its result in memory. Additional searches
 * are rejected.
 */
const searchesMax = 32;

/**
 * Starts the recorder that stores, searches and exports the logs of components and containers. README.md has
 * the format and the limits.
 */
export async function recordLogs(context: RecorderContext): Promise<Recorder> {
  const store = await LogStore.open(context.folder, context.world.clock);
  const exporter = await startExport(context, store);
  const collectionTask = context.sources.runForEach(async (source) => {
    if (kindOf(source.name) === 'kubelet') await collectContainerLogs(context, store, source);
  });
  let activeSearches = 0;
  // `lanes` maps each type of record that components send to the sink that stores it.
  return {
    lanes: { logs: store.componentSink },
    methods: {
      logs: async (query) => {
        if (activeSearches >= searchesMax)
          throw new WireError(
            'resourceExhausted',
            `${searchesMax} log searches are already running, which is the limit; try again`,
            {
              retryable: true,
            },
          );
        activeSearches += 1;
        try {
          return await searchLogs(context, store, query);
        } finally {
          activeSearches -= 1;
        }
      },
    },
    close: async () => {
      await Promise.all([collectionTask, exporter?.done]);
    },
  };
}
