import { styled, type Terminal } from '@kubelab/terminal';
import { changesShownMax, indent, type ObjectRevision } from '../../features/trace/object-history.js';

/**
 * Formats an object's history for `kubelab trace KIND/NAME`: one line for each revision, followed by the
 * reason for the write. Times are UTC.
 */
export function formatObjectHistory(
  terminal: Terminal,
  revisions: readonly ObjectRevision[],
  nowMs: number,
): string[] {
  const authorOf = ({ managers }: ObjectRevision) => managers.join(', ') || '?';
  const authorWidth = Math.max(0, ...revisions.map((revision) => authorOf(revision).length));
  const dim = (text: string) => styled(terminal, 'dim', text);
  const dayOf = (timeMs: number) => new Date(timeMs).toISOString().slice(0, 10);
  const lines: string[] = [];
  let currentDay = dayOf(nowMs);
  for (const [index, revision] of revisions.entries()) {
    const { timeMs, because: directCause, firstCause, user } = revision;
    if (timeMs !== null && dayOf(timeMs) !== currentDay) {
      currentDay = dayOf(timeMs);
      lines.push(dim(currentDay));
    }
    if (revision.followsGap) lines.push(`${indent}(writes are missing here: no apiserver has reported them)`);
    const author = styled(terminal, 'bold', authorOf(revision).padEnd(authorWidth));
    const prefix = `${String(revision.revision).padStart(7)}  ${dim(formatTime(timeMs).padEnd(12))}`;
    lines.push(`${prefix}  ${author}  ${summaryOf(revision, index === 0)}`);
    const reason = directCause ?? (user === undefined ? undefined : `by ${user}`);
    if (reason !== undefined) lines.push(`${indent}${dim(reason)}`);
    const isNewCause = firstCause !== directCause && revision.traceId !== revisions[index - 1]?.traceId;
    if (firstCause !== undefined && isNewCause) lines.push(`${indent}${dim(`root cause: ${firstCause}`)}`);
  }
  return lines;
}

function formatTime(timeMs: number | null): string {
  return timeMs === null
    ? 'time unknown'
    : new Date(timeMs).toISOString().slice(11, timeMs % 1_000 === 0 ? 19 : 23);
}

function summaryOf({ type, changes }: ObjectRevision, isFirst: boolean): string {
  if (type !== 'updated') return type;
  if (isFirst) return 'the oldest known state';
  const omittedCount = changes.length - changesShownMax;
  const shownChanges = [
    ...changes.slice(0, changesShownMax),
    ...(omittedCount > 0 ? [`${omittedCount} more fields`] : []),
  ];
  return shownChanges.join('; ') || 'no significant change';
}
