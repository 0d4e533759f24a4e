import type { IncidentSummary } from '@kubelab/history/incidents';
import { type ArchiveEntry, type IncidentArchive, isNotWithdrawn, isOpen } from '../archive.js';
import type { ExplainedIncident } from '../explain.js';
import { Multimap } from '../model/multimap.js';
import { covers, forever, overlap, widenSpan } from '../model/spans.js';
import { timingErrorMs } from '../model/tolerances.js';
import type { Update } from './tracker.js';

const withdrawalNote =
  'Later evidence showed that this was not an incident, but for example a brief pause or part of a cluster shutdown.';

/**
 * Stores recomputed incidents in the archive under their previous IDs. An archived incident that no longer
 * exists is marked as merged into another incident, or as withdrawn. Returns whether a new ID was assigned.
 */
export async function applyUpdate(
  archive: IncidentArchive,
  { incidents, originMs, atMs }: Update,
): Promise<boolean> {
  const archivedEntries = archive.allEntries();
  // The update covers the incidents that began since `originMs` and could still change at `atMs`.
  const candidates = archivedEntries.filter(
    ({ summary, finalMs = forever }) => summary.startMs >= originMs && finalMs >= atMs,
  );
  const recentIncidents = incidents.filter(({ incident }) => incident.startMs >= originMs);
  const matches = matchToEntries(recentIncidents, candidates);
  const ids = new Map<ExplainedIncident, number>();
  for (const explainedIncident of recentIncidents) {
    // `marks` are keys of the incident's events, by which a later update recognizes the incident. After
    // `finalMs`, the incident no longer changes.
    const { incident, marks, finalMs } = explainedIncident;
    const entry = matches.get(explainedIncident);
    // Do not recreate an expired incident. Its steps may still exist, because they are deleted one log
    // segment at a time.
    if (entry === undefined && archive.hasExpired(incident)) continue;
    const id = entry?.summary.id ?? archive.nextId();
    ids.set(explainedIncident, id);
    if (entry !== undefined && isLegacy(entry)) continue;
    // An incident that an earlier kubelab version stored has no measurements, so its effect stays unset.
    const effect = entry !== undefined && entry.summary.effect === undefined ? undefined : incident.effect;
    archive.put({ id, ...incident, effect }, { marks, finalMs });
  }
  const matchedEntries = new Set(matches.values());
  for (const entry of candidates.filter(
    (candidate) => !matchedEntries.has(candidate) && !isLegacy(candidate),
  )) {
    const successor = successorOf(entry, recentIncidents);
    const mergedInto = successor && ids.get(successor);
    const isUnchanged = !isNotWithdrawn(entry) && (mergedInto ?? entry.mergedInto) === entry.mergedInto;
    const lastReport = isUnchanged ? undefined : await archive.read(entry.summary.id);
    if (lastReport === undefined) continue;
    const notes = [mergedInto === undefined ? withdrawalNote : `It was merged into incident ${mergedInto}.`];
    archive.put(
      { ...lastReport, state: 'unknown', isWithdrawn: true, open: [], down: [], remedies: [], notes },
      { marks: entry.marks, mergedInto },
    );
  }
  for (const { summary, marks } of archivedEntries) {
    // An open incident whose first steps have expired cannot be recomputed, so its state becomes unknown.
    const staleIncident =
      summary.startMs < originMs && isOpen(summary) ? await archive.read(summary.id) : undefined;
    if (staleIncident !== undefined) archive.put({ ...staleIncident, state: 'unknown' }, { marks });
  }
  return matches.size < ids.size;
}

/**
 * Finds the archive entry of each incident. Visible entries are matched first. A merged or withdrawn entry is
 * reused if a merge or a withdrawal is undone.
 */
function matchToEntries(
  incidents: readonly ExplainedIncident[],
  candidates: readonly ArchiveEntry[],
): Map<ExplainedIncident, ArchiveEntry> {
  const matches = new Map<ExplainedIncident, ArchiveEntry>();
  for (const entries of [
    candidates.filter(isNotWithdrawn),
    candidates.filter((entry) => !isNotWithdrawn(entry)),
  ]) {
    const unmatchedEntries = new Set(entries);
    const matchBy = (findEntries: (explainedIncident: ExplainedIncident) => readonly ArchiveEntry[]) => {
      // Each archive entry is matched to at most one incident.
      for (const explainedIncident of incidents.filter((other) => !matches.has(other))) {
        const entry = findEntries(explainedIncident).find((candidate) => unmatchedEntries.delete(candidate));
        if (entry !== undefined) matches.set(explainedIncident, entry);
      }
    };
    // If an incident was split, the part that contains its first failure keeps the ID.
    for (const markCount of [1, forever]) {
      const byMark = Multimap.of(unmatchedEntries, ({ marks }) => marks.slice(0, markCount));
      matchBy(({ marks }) => marks.flatMap((mark) => byMark.list(mark)));
    }
    matchBy(({ incident }) =>
      [...unmatchedEntries].filter(({ summary }) =>
        incident.subjects.some((subject) => beginsWith(summary, subject, incident.startMs)),
      ),
    );
  }
  const matchedEntries = new Set(matches.values());
  for (const entry of candidates.filter((other) => isNotWithdrawn(other) && !matchedEntries.has(other))) {
    const redated = incidents.find((other) => !matches.has(other) && isSameFailure(entry.summary, other));
    if (redated !== undefined) matches.set(redated, entry);
  }
  return matches;
}

/**
 * Whether both reports describe the failure of one subject in overlapping periods. Later evidence can replace
 * the first step and move it far, as when a component resumes and reports when its pause began.
 */
function isSameFailure(summary: IncidentSummary, { incident }: ExplainedIncident): boolean {
  return (
    incident.subjects.some((subject) => summary.subjects.includes(subject)) &&
    overlap(
      { fromMs: summary.startMs, toMs: summary.lastMs },
      { fromMs: incident.startMs, toMs: incident.lastMs },
    )
  );
}

function beginsWith({ startMs, subjects }: IncidentSummary, subject: string, timeMs: number): boolean {
  return Math.abs(startMs - timeMs) < timingErrorMs && subjects.includes(subject);
}

/** Returns the incident into which an archived incident was merged, if any. */
function successorOf(
  entry: ArchiveEntry,
  incidents: readonly ExplainedIncident[],
): ExplainedIncident | undefined {
  const {
    summary,
    marks: [firstMark = ''],
  } = entry;
  const exactMatch = incidents.find(({ marks }) => marks.includes(firstMark));
  if (exactMatch !== undefined || !isNotWithdrawn(entry)) return exactMatch;
  // The event of an unexplained API stall disappears when its cause is found.
  const ownsStall = ({ incident }: ExplainedIncident) =>
    summary.subjects.includes('api/all') &&
    incident.effect?.noWrites.some(({ fromMs, toMs = forever }) =>
      covers(widenSpan({ fromMs, toMs }, timingErrorMs), summary.startMs),
    );
  return (
    incidents.find(({ incident }) =>
      incident.steps.some(({ subject, timeMs }) => beginsWith(summary, subject, timeMs)),
    ) ??
    incidents.find(ownsStall) ??
    incidents.find((incident) => isSameFailure(summary, incident))
  );
}

/** Whether an earlier kubelab version stored the incident as resolved. Such an entry is never rewritten. */
function isLegacy({ summary }: ArchiveEntry): boolean {
  return summary.effect?.timelines === undefined && summary.state === 'resolved';
}
