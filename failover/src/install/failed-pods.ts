/**
 * Describes the failed containers of a Job or Helm hook for error messages. The description includes logs,
 * because they are deleted with the test cluster.
 */
import { ApiError, type ContainerStatus, objectPath, type Pod, podKind } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { truncateLine } from '../client/output.js';
import { logFileStem } from '../evidence/files.js';
import { isErrorText, severityOf } from '../evidence/log-excerpt.js';
import type { Session } from '../session.js';

const logBytesMax = 2 ** 20;
const quotedLinesMax = 10;
const logLimits = { tailLines: '1000', limitBytes: String(logBytesMax) };
const logDeadlineMs = 10_000;

export function failureCount(pods: readonly Pod[]): number {
  const restarts = pods.flatMap(statusesOf).reduce((sum, { restartCount }) => sum + restartCount, 0);
  const crashLoopStatuses = pods
    .flatMap(statusesOf)
    .filter(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff');
  return restarts + crashLoopStatuses.length + pods.filter(({ status }) => status?.phase === 'Failed').length;
}

/** Returns the exit code, the worst error and the last log lines of a failed container, for a message. */
export async function describeFailedContainer(session: Session, pods: readonly Pod[]): Promise<string> {
  const createdAtMs = ({ metadata }: Pod): number => Date.parse(metadata.creationTimestamp ?? '');
  for (const pod of pods.toSorted((a, b) => createdAtMs(b) - createdAtMs(a))) {
    const failedContainer = statusesOf(pod).find(exitCodeOf);
    if (failedContainer === undefined) continue;
    const log = await readLogLines(session, pod, failedContainer).catch((error: unknown) => {
      if (error instanceof ApiError) return [`(its log could not be read: ${error.message})`];
      throw error;
    });
    const file = `${logFileStem(keyOf(pod), failedContainer.name)}*.log`;
    const lines = [
      ...selectLines(log).map((line) => truncateLine(session.secrets.maskOutput(line))),
      ...(log.length > quotedLinesMax
        ? [`(--report saves more of the log in its evidence, as ${file})`]
        : []),
    ];
    return [
      `; container ${failedContainer.name} exited with code ${exitCodeOf(failedContainer)}`,
      ...lines,
    ].join('\n  ');
  }
  return '';
}

/** The end of the log. If the last of its most severe errors came earlier, that line precedes it. */
export function selectLines(log: readonly string[]): string[] {
  const tail = log.slice(-quotedLinesMax);
  const worstError = log
    .filter(isErrorText)
    .sort((a, b) => severityOf(a) - severityOf(b))
    .at(-1);
  return worstError === undefined || tail.includes(worstError) ? tail : [worstError, '...', ...tail];
}

async function readLogLines(
  { api, signal }: Session,
  { metadata }: Pod,
  { name, state }: ContainerStatus,
): Promise<string[]> {
  const stream = await api.transport.stream({
    method: 'GET',
    path: `${objectPath(podKind, metadata.namespace, metadata.name)}/log`,
    query: { container: name, previous: String(!state?.terminated), ...logLimits },
    deadlineMs: logDeadlineMs,
    signal,
  });
  try {
    if (stream.code !== 200) return [`(the request for its log got status ${stream.code})`];
    const chunks: Uint8Array[] = [];
    for await (const { bytes } of stream) chunks.push(bytes);
    const log = Buffer.concat(chunks);
    // Drop the last line of a truncated log. It could end in part of a credential, which redaction would
    // miss.
    return (log.toString().match(/.+/g) ?? []).slice(0, log.length < logBytesMax ? undefined : -1);
  } finally {
    stream.cancel();
  }
}

function statusesOf({ status }: Pod): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

function exitCodeOf({ state, lastState }: ContainerStatus): number | undefined {
  return (state?.terminated ?? lastState?.terminated)?.exitCode;
}
