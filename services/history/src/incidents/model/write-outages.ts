// Dates the failures of etcd members and apiservers by the write outages that they have caused.

import type { Outage } from './api-outages.js';
import { type Event, is, isExit, rangeOf, sortByTime, withExactTime } from './events.js';
import { isComponentKind } from './names.js';
import { stateOf } from './periods/contract.js';
import { sawExit } from './periods/witnesses.js';
import { covers, forever, type Span, widenSpan } from './spans.js';
import { clockErrorMs, inFlightMs, recurrenceMs, timingErrorMs } from './tolerances.js';

export function dateByWriteOutages(events: readonly Event[], outages: readonly Outage[]): Event[] {
  const exitTimesMs = dateLateExits(events, outages);
  // One failure suffices to begin an outage, so each outage dates at most one silence.
  const unusedOutages = new Set(outages);
  const date = (event: Event): Event => {
    const exitMs = exitTimesMs.get(event) ?? forever;
    if (exitMs < event.timeMs) return { ...withExactTime(event, exitMs), wording: undefined };
    if (!is(event, 'component.silent') || !isComponentKind(event.name, 'etcd-raft', 'apiserver'))
      return event;
    const outage = outages.find(({ fromMs }) => covers(widenSpan(rangeOf(event), 0, clockErrorMs), fromMs));
    if (outage === undefined || !unusedOutages.delete(outage)) return event;
    return { ...event, timeMs: Math.max(outage.earliestMs, Math.min(event.timeMs, outage.fromMs)) };
  };
  return sortByTime(events.map(date));
}

/**
 * A busy history-0 may learn of an exit only from the restart. For etcd members, this would also hide a lost
 * quorum, so their exits are dated by the first evidence since their last sign of life.
 */
function dateLateExits(events: readonly Event[], writeOutages: readonly Span[]): Map<Event, number> {
  const exits = events.filter(
    (event) => is(event, 'component.ended') && isComponentKind(event.name, 'etcd-raft'),
  );
  const mayHaveExitedAt = (exit: Event, timeMs: number) => covers(sinceLastSignOfLife(exit, events), timeMs);
  const timesMs = new Map<Event, number>();
  // A follower has found its connection to the leader closed, and the next one refused.
  const reports = events.filter((event) => is(event, 'raft.leaderLost') && sawExit(event));
  for (const exit of exits.filter(({ inferred }) => inferred)) {
    const report = reports.find(
      ({ causes, timeMs }) => causes[0]?.subject === exit.subject && mayHaveExitedAt(exit, timeMs),
    );
    if (report !== undefined) timesMs.set(exit, report.timeMs);
  }
  // Writes stalled from another member's exit until this member was back, which one exit cannot explain.
  const exitTimesMs = exits.map((exit) => timesMs.get(exit) ?? exit.timeMs);
  const undated = exits.filter((exit) => exit.inferred && !timesMs.has(exit));
  for (const exit of undated) {
    const { fromMs } = writeOutages.find((span) => covers(span, exit.timeMs)) ?? {};
    if (fromMs === undefined || exit.timeMs - fromMs < timingErrorMs) continue;
    const sharedMs = exitTimesMs.find(
      (timeMs) => Math.abs(timeMs - fromMs) < timingErrorMs && mayHaveExitedAt(exit, timeMs),
    );
    // If neither exit was seen, both had happened when the writes stalled.
    const suspects = undated.filter((other) => other.earliestMs <= fromMs && mayHaveExitedAt(other, fromMs));
    if (sharedMs !== undefined) timesMs.set(exit, sharedMs);
    else if (suspects.length > 1 && suspects.includes(exit))
      for (const other of suspects) timesMs.set(other, fromMs);
  }
  return timesMs;
}

function sinceLastSignOfLife(exit: Event, events: readonly Event[]): Span {
  const isSignOfLife = (event: Event) =>
    event.instance === exit.name &&
    event.timeMs < exit.timeMs &&
    !isExit(event) &&
    // history-0 writes a silence in the component's name. A pause or a disconnect has left the process alive.
    (!is(event, 'component.silent') || event.dockerAction !== undefined || stateOf(event) === 'cutOff');
  const { timeMs = 0, untilMs = timeMs, kind } = events.findLast(isSignOfLife) ?? {};
  const aliveUntilMs = kind === 'component.silent' ? exit.timeMs : untilMs - inFlightMs;
  return { fromMs: Math.max(aliveUntilMs, exit.timeMs - recurrenceMs), toMs: exit.timeMs };
}
