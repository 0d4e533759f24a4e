// Reads only what `kubelab trace --limit N` prints, so that its time does not depend on the size of the logs.

import { MessageCounts, mergeLogs } from '@kubelab/history/merge-logs';
import type { ComponentSpec } from '@kubelab/supervisor/cluster';
import type { MessageLog } from '@kubelab/telemetry';
import { isRoutineMessage } from '@kubelab/telemetry/contents';
import type { ComponentQueries } from '../../cluster/component-queries.js';
import type { TraceFilter } from './message-filter.js';
import { createLogQuery, type PastMessages, tryHistory } from './past-messages.js';
import { searchMessages } from './search.js';

/** A component returns this many messages for each that is wanted, because the reader hides some more. */
const surplusFactor = 2;
const growthFactor = 8;

/**
 * For a filter with nothing but a limit. The result lacks most routine messages. Returns undefined if
 * history-0 does not provide it.
 */
export async function readLatestMessages(
  queries: ComponentQueries,
  specs: readonly ComponentSpec[],
  filter: TraceFilter & { readonly limit: number },
): Promise<PastMessages | undefined> {
  for (let latest = surplusFactor * filter.limit; ; latest *= growthFactor) {
    const relayed = await tryHistory(queries, specs, (query) => query('latestMessages', { latest }));
    if (relayed === undefined) return undefined;
    const logs = new Map(relayed.logs.map(({ name, log }) => [name, log]));
    const { values, missing } = await queries.queryAll(
      specs.filter(({ name, kind }) => kind !== 'history' && !logs.has(name)),
      createLogQuery({}, latest),
    );
    for (const { name, value } of values) logs.set(name, value);
    const completeLogs = withRoutineRetries(logs);
    const { shownSinceMs } = searchMessages(mergeLogs(completeLogs, []), filter);
    if ([...logs.values()].some(({ cutMs = 0 }) => cutMs > shownSinceMs)) continue;
    const stored = await tryHistory(queries, specs, (query) => query('messages', { sinceMs: shownSinceMs }));
    return {
      records: mergeLogs(completeLogs, stored?.records ?? []),
      logs,
      missingComponents: missing,
      storedMessages: stored && { ...stored, copies: [] },
      omitsRoutine: true,
    };
  }
}

/**
 * If a Lease renewal is retried at another server, only the client knows that the response is not routine.
 * Its record then stands in for the one that the server has left out.
 */
function withRoutineRetries(logs: ReadonlyMap<string, MessageLog>): Map<string, MessageLog> {
  const sent = new MessageCounts();
  for (const { records } of logs.values())
    for (const record of records) if (record.direction === 'send') sent.add(record);
  return new Map(
    [...logs].map(([name, log]) => {
      const records = log.records.map((record) =>
        record.direction === 'receive' &&
        isRoutineMessage(record) &&
        logs.has(record.from) &&
        !sent.remove(record)
          ? { ...record, direction: 'send' as const }
          : record,
      );
      return [name, { ...log, records }];
    }),
  );
}
