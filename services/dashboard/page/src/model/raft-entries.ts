import type { Activity } from '@kubelab/history/incident-activity';
import type { RaftEvent, RoleSpan } from './raft-history.js';

/** A poll sees a change within this time of the change's time in an incident, also on a busy machine. */
const pollLagMsMax = 10_000;

const tones = { accent: 'leader', bad: 'gone', warn: 'gone', good: 'plain' } as const;

/** A line of the Raft view's list of elections and outages. */
export interface RaftEntry extends RaftEvent {
  /** When the members' reports show the change. Absent if the dashboard has not observed it. */
  readonly observedAtMs?: number | undefined;
  readonly incidentId?: number;
}

/**
 * Returns the elections and outages of etcd with the words and times of their incidents, latest first. An
 * observed event is listed only if no incident reports it, such as a vote or a very recent election.
 */
export function raftEntriesOf(events: readonly RaftEvent[], activity: readonly Activity[]): RaftEntry[] {
  const unreported = new Set(events.toReversed());
  const reported = activity
    .filter(({ name }) => name === 'etcd' || name.startsWith('etcd-raft-'))
    .map(({ atMs, name, text, tone, change, incident }): RaftEntry => {
      const lagMs = (event: RaftEvent) => Math.abs(event.atMs - atMs);
      const [observed] = [...unreported]
        .filter((event) => event.member === name && event.change === change && lagMs(event) <= pollLagMsMax)
        .sort((a, b) => lagMs(a) - lagMs(b));
      if (observed !== undefined) unreported.delete(observed);
      const observedAtMs = observed?.atMs;
      return { atMs, member: name, text, tone: tones[tone], change, observedAtMs, incidentId: incident.id };
    });
  const observedOnly = [...unreported].map((event) => {
    // A vote that was first seen together with the new leader must not be dated after the election.
    const election = reported.find(
      ({ change, atMs, observedAtMs = atMs }) =>
        change === 'elected' &&
        event.change === 'campaign' &&
        atMs < event.atMs &&
        event.atMs <= observedAtMs,
    );
    return { ...event, atMs: election?.atMs ?? event.atMs, observedAtMs: event.atMs };
  });
  return [...reported, ...observedOnly].sort((a, b) => b.atMs - a.atMs);
}

/** Moves the boundaries between a member's successive roles from the polls' times to those of `entries`. */
export function withEntryTimes(spans: readonly RoleSpan[], entries: readonly RaftEntry[]): RoleSpan[] {
  const entryTimesMs = new Map(entries.map(({ observedAtMs, atMs }) => [observedAtMs, atMs]));
  const timeOf = (polledAtMs: number) => entryTimesMs.get(polledAtMs) ?? polledAtMs;
  let earliestMs = spans[0]?.fromMs ?? 0;
  return spans.map((span) => {
    const fromMs = Math.max(earliestMs, timeOf(span.fromMs));
    earliestMs = Math.max(fromMs, timeOf(span.toMs));
    return { ...span, fromMs, toMs: earliestMs };
  });
}
