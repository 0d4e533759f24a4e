import type { TraceSummary } from '@kubelab/history/changes';
import type { Happening } from './happening.js';

/** For this long after a failure, it stays above the changes that users make. */
const pinnedMs = 60_000;

/** Merges equal events into the latest one, and counts them. Both lists are sorted latest first. */
export function foldRepeats(happenings: readonly Happening[]): Happening[] {
  const folded = new Map<string, Happening>();
  for (const happening of happenings) {
    const key = `${happening.name} ${happening.text}`;
    const later = folded.get(key);
    folded.set(key, later ? { ...later, count: (later.count ?? 1) + (happening.count ?? 1) } : happening);
  }
  return [...folded.values()];
}

/**
 * Merges cluster events and user changes, latest first. A recent failure and the events after it are pinned
 * to the top. Only the latest change can precede them, unless it is a repetition.
 */
export function eventLines(
  { events, changes }: { readonly events: readonly Happening[]; readonly changes: readonly Happening[] },
  nowMs: number,
): Happening[] {
  const folded = foldRepeats(events);
  const failure = folded.findLast(
    ({ tone, atMs }) => (tone === 'bad' || tone === 'warn') && nowMs - atMs < pinnedMs,
  );
  const lines = [...folded, ...changes].sort((a, b) => b.atMs - a.atMs);
  if (failure === undefined) return lines;
  const isPinned = (line: Happening) =>
    line.atMs >= failure.atMs && (folded.includes(line) || (line === changes[0] && line.count === undefined));
  return [...lines.filter(isPinned), ...lines.filter((line) => !isPinned(line))];
}

/** Groups the traces of equal requests with equal results, in the order of each group's first trace. */
export function foldTraces(traces: readonly TraceSummary[]): Map<string, TraceSummary[]> {
  const groups = new Map<string, TraceSummary[]>();
  for (const trace of traces) {
    const { request, first, error } = trace;
    const key = JSON.stringify([
      request
        ? [request.action, request.object, request.user, request.code]
        : [first.name, first.about, first.instance],
      error,
    ]);
    groups.set(key, [...(groups.get(key) ?? []), trace]);
  }
  return groups;
}
