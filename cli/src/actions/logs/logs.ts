import { mergeLinesAndGaps, SeenGaps } from '@kubelab/history/log-gaps';
import type { LogFilter } from '@kubelab/history/logs';
import type { Gap } from '@kubelab/history/status';
import { components } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { waitWhileBusy, withHistory } from '../../cluster/history-client.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import { resolveNamespace } from '../../features/kubeconfig/chosen-namespace.js';
import { buildLogFilter, type Selection } from '../../features/logs/filter.js';
import { explainNoLines } from '../../features/logs/no-lines.js';
import { followPages, type QueryLogs, readStoredPages } from '../../features/logs/pages.js';
import type { CommandHost } from '../../host/command-host.js';
import { type LogFormat, LogPrinter } from './printer.js';

export interface LogsOptions extends Selection {
  readonly tail?: number;
  readonly follow?: boolean;
  readonly output: LogFormat;
}

const defaultFollowTail = 100;
const traceIdLength = 32;
const expiryNotice = 'lines may be missing: history-0 removed old logs before they were printed';

/**
 * Implements `kubelab logs`: prints pod and component logs from the history service (history-0). It installs
 * no interrupt handler, so Ctrl-C simply terminates the process.
 */
export async function logs(host: CommandHost, dataDirectory: string, options: LogsOptions): Promise<void> {
  const namespace = await resolveNamespace(host, dataDirectory, options.namespace);
  const filter = buildLogFilter(options, host.world.clock.nowMs(), namespace);
  const { cluster } = await clusterOf(host, dataDirectory);
  const componentNames = components(cluster).map(({ name }) => name);
  await withHistory(
    host,
    dataDirectory,
    (history) =>
      printLogs(host, (query) => history.query('logs', query), {
        ...options,
        filter,
        components: componentNames,
      }),
    waitWhileBusy,
  );
}

interface PrintLogsOptions extends Pick<LogsOptions, 'tail' | 'follow' | 'output'> {
  readonly filter: LogFilter;
  /** The names of the cluster's components. */
  readonly components: readonly string[];
}

/**
 * Prints the matching log lines, with a notice for each gap (lines that were dropped). With `follow`,
 * continues with new lines and never returns.
 */
export async function printLogs(
  { world, terminal }: Pick<CommandHost, 'world' | 'terminal'>,
  queryLogs: QueryLogs,
  request: PrintLogsOptions,
): Promise<void> {
  const { follow = false } = request;
  const filter = { ...request.filter, traceId: await expandTraceId(queryLogs, request.filter.traceId) };
  const usesDefaultTail = follow && filter.sinceMs === undefined;
  const lineLimit = request.tail ?? (usesDefaultTail ? defaultFollowTail : Number.POSITIVE_INFINITY);
  const printer = new LogPrinter(terminal, request.output, world.clock.nowMs());
  const seenGaps = new SeenGaps();
  let position = '';
  let printedCount = 0;
  let deferredGaps: Gap[] = [];
  for await (const { lines, gaps, older: olderPageCursor, ...page } of readStoredPages(
    queryLogs,
    filter,
    lineLimit,
  )) {
    if (page.hasExpired) printer.printNotice(expiryNotice);
    // Omits gaps that are older than the first line shown by --tail. Defers gaps that are newer than this
    // page's last line.
    const beginsTail = printedCount === 0 && (olderPageCursor !== undefined || lineLimit === 0);
    const fromMs = beginsTail ? (lines[0]?.timeMs ?? Number.POSITIVE_INFINITY) : 0;
    const toMs = lines.at(-1)?.timeMs ?? 0;
    const unprintedGaps = [...deferredGaps, ...seenGaps.takeUnseen(gaps)].filter(
      ({ timeMs }) => timeMs >= fromMs,
    );
    deferredGaps = unprintedGaps.filter(({ timeMs }) => timeMs > toMs);
    await printer.print(
      mergeLinesAndGaps(
        lines,
        unprintedGaps.filter(({ timeMs }) => timeMs <= toMs),
      ),
    );
    printedCount += lines.length;
    position = page.position;
  }
  await printer.print(mergeLinesAndGaps([], deferredGaps));
  if (printedCount === 0 && lineLimit > 0) {
    const { message, isUnknownSource } = await explainNoLines(queryLogs, filter, request.components);
    if (isUnknownSource && (!follow || filter.component !== undefined)) throw new UsageError(message);
    printer.printNotice(follow ? `${message}. Waiting for new lines.` : message);
  }
  if (!follow) return;
  const printNotice = (text: string) => printer.printNotice(text);
  for await (const { lines, gaps, hasExpired } of followPages(queryLogs, filter, position, {
    timers: world.timers,
    printNotice,
  })) {
    if (hasExpired) printNotice(expiryNotice);
    await printer.print(mergeLinesAndGaps(lines, seenGaps.takeUnseen(gaps)));
  }
}

/** Expands the prefix of a trace's id, as other commands print it, to the whole id. */
async function expandTraceId(queryLogs: QueryLogs, prefix: string | undefined): Promise<string | undefined> {
  if (prefix === undefined || prefix.length === traceIdLength) return prefix;
  const { lines } = await queryLogs({ grep: prefix });
  const traceId = lines.findLast((line) => line.traceId?.startsWith(prefix))?.traceId;
  if (traceId === undefined)
    throw new UsageError(`no stored log line has a trace ID that begins with ${prefix}`);
  return traceId;
}
