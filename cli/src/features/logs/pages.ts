// Fetches log lines from history-0 page by page, for `kubelab logs`.

import { unpackLines } from '@kubelab/history/log-lines';
import type { LogFilter, LogQuery, LogResponse } from '@kubelab/history/logs';
import { UsageError } from '@kubelab/terminal';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { NoHistoryError } from '../../cluster/history-client.js';

export type QueryLogs = (query: LogQuery) => Promise<LogResponse>;

const pageLinesMax = 10_000;
/** The first page is small, so that the output begins at once. */
const firstPageLines = 500;
/** Larger pages save history-0 some time, but make the heap of this process grow. */
const packedLinesMax = 12_000;
const unpackedLinesMax = 500;
const pollMs = 500;
const noticeDelayMs = 3_000;
/**
 * After a response with this many lines, more are probably available, so the next poll follows without a
 * delay.
 */
const backlogLinesMin = 100;

/** Yields the last `count` lines in pages, oldest first. It reads one page ahead of its caller. */
export async function* readStoredPages(
  queryLogs: QueryLogs,
  filter: LogFilter,
  count: number,
): AsyncGenerator<LogResponse> {
  if (count <= pageLinesMax) {
    // A short tail needs only one search, unless its lines are too long for one response.
    const newest = await queryLogs({ ...filter, limit: count });
    if (newest.lines.length === count || newest.older === undefined) return yield newest;
  }
  const tail = Number.isFinite(count) ? Math.min(count, Number.MAX_SAFE_INTEGER) : undefined;
  let page = await queryLogs({ ...filter, from: 'start', tail, limit: firstPageLines });
  while (page.newer !== undefined) {
    const query = { ...filter, from: page.newer, limit: packedLinesMax };
    // A stopped terminal blocks this process, and its connection then times out. A failed request is
    // therefore repeated when its page is needed.
    const nextPage = queryLogs(query).catch(() => undefined);
    yield* unpackPage(page);
    page = (await nextPage) ?? (await queryLogs(query));
  }
  yield* unpackPage(page);
}

/** Splits a response into small pages. Only the first has the response's notices. */
function* unpackPage({ packed, ...response }: LogResponse): Generator<LogResponse> {
  let fields = response;
  for (const lines of packed === undefined ? [response.lines] : unpackLines(packed, unpackedLinesMax)) {
    yield { ...fields, lines };
    fields = { lines: [], gaps: [], position: response.position };
  }
}

interface FollowOptions {
  readonly timers: World['timers'];
  readonly printNotice: (text: string) => void;
}

/** Yields the lines that are stored after `position`, indefinitely. It waits while history-0 is down. */
export async function* followPages(
  queryLogs: QueryLogs,
  filter: LogFilter,
  position: string,
  { timers, printNotice }: FollowOptions,
): AsyncGenerator<LogResponse> {
  let cursor = position;
  let isWaiting = false;
  const startWaiting = (reason: string) => {
    if (!isWaiting) printNotice(`${reason}. Waiting for it.`);
    isWaiting = true;
  };
  for (;;) {
    // A timer reports an outage early, because a request waits long for a connection before it fails.
    const noticeTimer = timers.setTimeout(() => startWaiting('history-0 is not responding'), noticeDelayMs);
    const response = await queryLogs({ ...filter, after: cursor, limit: pageLinesMax })
      .finally(() => noticeTimer.cancel())
      .catch((error: unknown) => {
        if (!isOutage(error)) throw error;
        startWaiting(error.message);
        return undefined;
      });
    if (isWaiting && response !== undefined) printNotice('history-0 is responding again');
    isWaiting = response === undefined;
    if (response !== undefined) {
      cursor = response.position;
      yield response;
    }
    if ((response?.lines.length ?? 0) < backlogLinesMin) await timers.sleep(pollMs);
  }
}

function isOutage(error: unknown): error is UsageError {
  if (error instanceof NoHistoryError) return true;
  const cause = error instanceof UsageError ? error.cause : undefined;
  return (
    cause instanceof WireError &&
    ['unavailable', 'deadlineExceeded', 'canceled', 'resourceExhausted'].includes(cause.code)
  );
}
