// Fetches log lines from history-0 page by page, for `kubelab logs`.

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { LogFilter, LogQuery, LogResponse } from '@kubelab/history/logs';
import { UsageError } from '@kubelab/terminal';
import { WireError } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { NoHistoryError } from '../../cluster/history-client.js';

export type QueryLogs = (query: LogQuery) => Promise<LogResponse>;

const pageLinesMax = 10_000;
const pollMs = 500;
const noticeDelayMs = 3_000;
/**
 * After a response with this many lines, more are probably available, so the next poll follows without a
 * delay.
 */
const backlogLinesMin = 100;

/**
 * Yields the last `count` lines in pages, oldest first.
 *
 * history-0 returns the newest page first, so all pages are read before the first is printed. Pages are
 * buffered compressed, so they take less memory than they take on history-0's disk.
 */
export async function* readStoredPages(
  queryLogs: QueryLogs,
  filter: LogFilter,
  count: number,
): AsyncGenerator<LogResponse> {
  const newerPages: Buffer[] = [];
  let page = await queryLogs({ ...filter, limit: Math.max(1, Math.min(count, pageLinesMax)) });
  if (count === 0) return yield { ...page, lines: [] };
  for (
    let remainingLines = count - page.lines.length;
    remainingLines > 0 && page.older !== undefined;
    remainingLines -= page.lines.length
  ) {
    newerPages.push(deflateRawSync(JSON.stringify(page), { level: 1 }));
    page = await queryLogs({ ...filter, before: page.older, limit: Math.min(remainingLines, pageLinesMax) });
  }
  yield page;
  for (const bytes of newerPages.reverse()) yield JSON.parse(inflateRawSync(bytes).toString());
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
