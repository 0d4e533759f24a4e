import { objectPath, podKind } from '@kubelab/api';
import type { LogResponse } from '@kubelab/history/logs';
import { createRedactor, redactLines, truncateLine } from '../client/output.js';
import type { HistoryClient } from '../host.js';
import type { Session } from '../session.js';
import type { ContainerLog } from './contract.js';
import { excerptLog } from './log-excerpt.js';
import type { RecordedPod } from './recorder.js';

const linesMax = 4_000;
const bytesMax = 2 ** 23;
const deadlineMs = 10_000;

type LogSource = Pick<ContainerLog, 'container' | 'run'>;

/**
 * Returns a redacted excerpt of each container log of a pod, for a failover test report. Reads from the
 * kubelet, and falls back to the history service (history-0).
 */
export async function readLogs(
  session: Session,
  history: HistoryClient,
  recordedPod: RecordedPod,
): Promise<ContainerLog[]> {
  const redact = await createRedactor(session.api, recordedPod.pod);
  const sources = (recordedPod.changes.at(-1)?.containers ?? []).flatMap(
    ({ name, restarts }): LogSource[] => {
      if (recordedPod.removedMs !== undefined) return [{ container: name, run: 'deleted' }];
      const currentRun = { container: name, run: 'current' } as const;
      return restarts === 0 ? [currentRun] : [{ container: name, run: 'previous' }, currentRun];
    },
  );
  const logs: ContainerLog[] = [];
  for (const source of sources) {
    let lines = source.run === 'deleted' ? undefined : await readFromNode(session, recordedPod, source);
    // The previous run needs no fallback, because the history query for the current run also returns its
    // lines.
    lines ??= source.run === 'previous' ? [] : await readFromHistory(history, recordedPod, source);
    if (lines.length > 0)
      logs.push({ ...source, lines: redactLines(excerptLog(lines), redact).map(truncateLine) });
  }
  return logs;
}

async function readFromNode(
  { api, signal }: Session,
  { pod: { metadata } }: RecordedPod,
  { container, run }: LogSource,
): Promise<string[] | undefined> {
  const stream = await api.transport.stream({
    method: 'GET',
    path: `${objectPath(podKind, metadata.namespace, metadata.name)}/log`,
    query: {
      container,
      timestamps: 'true',
      previous: String(run === 'previous'),
      tailLines: String(linesMax),
      limitBytes: String(bytesMax),
    },
    deadlineMs,
    signal,
  });
  try {
    if (stream.code !== 200) return undefined;
    const chunks: Uint8Array[] = [];
    for await (const { bytes } of stream) chunks.push(bytes);
    const logBytes = Buffer.concat(chunks);
    // Drops the last line if the byte limit truncated it, because a partial credential would escape
    // redaction.
    const sliceEnd = logBytes.length < bytesMax ? undefined : -1;
    return logBytes.toString().split('\n').slice(0, sliceEnd).filter(Boolean);
  } finally {
    stream.cancel();
  }
}

async function readFromHistory(
  history: HistoryClient,
  { pod: { metadata }, removedMs }: RecordedPod,
  { container }: LogSource,
): Promise<string[]> {
  const { namespace, name, creationTimestamp = '' } = metadata;
  const period = { sinceMs: Date.parse(creationTimestamp), untilMs: removedMs };
  const query = { namespace, pod: name, container, limit: linesMax, ...period };
  const { lines } = await history.query<LogResponse>('logs', query, deadlineMs);
  const partialLines = new Map<string | undefined, string>();
  const completeLines: string[] = [];
  for (const { timeMs, stream, text, partial } of lines) {
    const line = `${partialLines.get(stream) ?? `${new Date(timeMs).toISOString()} `}${text}`;
    partialLines.delete(stream);
    if (partial) partialLines.set(stream, line);
    else completeLines.push(line);
  }
  return [...completeLines, ...partialLines.values()];
}
