/*
 * history-0 dates a failure by the loss of its connection. If history-0 was paused, disconnected or slow, it
 * notices the loss late, and may have caused the loss itself. This file corrects such observations.
 */

import { createEvent, type Event, is, isAbout, sortByTime } from './events.js';
import { Multimap } from './multimap.js';
import { isComponentKind } from './names.js';
import { covers, forever, type Span, widenSpan } from './spans.js';
import {
  detectionMs,
  expiryMs,
  lateReportMs,
  reactionMs,
  simultaneousMs,
  timingErrorMs,
} from './tolerances.js';

export function correctLateObservations(events: readonly Event[]): Event[] {
  const byComponent = Multimap.of(events, (event) => (isAbout(event, 'component') ? [event.name] : []));
  const absences = [...byComponent].flatMap(([name, list]) =>
    isComponentKind(name, 'history') ? absencesIn(list) : [],
  );
  const shortages = events.filter(
    (event) => is(event, 'machine.overloaded') && isComponentKind(event.name, 'history'),
  );
  // Short of CPU time, history-0 needs much longer to work through the backlog of its connections.
  const catchUpMs = ({ toMs }: Span) =>
    shortages.some(({ timeMs }) => Math.abs(timeMs - toMs) < detectionMs) ? expiryMs : timingErrorMs;
  const correct = (event: Event): Event[] => {
    const { connectedAtMs, name, timeMs } = event;
    if (connectedAtMs === undefined) return [event];
    const absence = absences.find(
      (span) => connectedAtMs < span.toMs && covers(widenSpan(span, reactionMs, catchUpMs(span)), timeMs),
    );
    const laterEvents = byComponent.list(name).filter((other) => other.timeMs > connectedAtMs);
    const observation = hasSurvived(event, laterEvents) ? asUnresponsive(event) : event;
    return is(observation, 'component.ended')
      ? [correctExit(observation, laterEvents, absence)]
      : correctUnresponsive(observation, laterEvents, absence);
  };
  return sortByTime(events.flatMap(correct));
}

/** Returns the periods in which history-0 was paused or disconnected, from its own events. */
function absencesIn(events: readonly Event[]): Span[] {
  return events
    .filter((event) => is(event, 'component.stalled', 'component.silent'))
    .map(({ earliestMs, timeMs, untilMs }) => {
      const isEnd = (event: Event) =>
        event.timeMs > timeMs && is(event, 'component.answering', 'component.started');
      return { fromMs: earliestMs, toMs: untilMs ?? events.find(isEnd)?.timeMs ?? forever };
    })
    .filter(({ fromMs, toMs }) => toMs - fromMs > timingErrorMs);
}

/** Whether the same process responded after its supposed exit, and had not stopped serving on purpose. */
function hasSurvived(exit: Event, laterEvents: readonly Event[]): boolean {
  const index = laterEvents.findIndex(({ survivedSinceMs }) => survivedSinceMs === exit.connectedAtMs);
  return (
    is(exit, 'component.ended') &&
    index >= 0 &&
    !laterEvents
      .slice(0, index)
      .some((event) => is(event, 'component.stopping', 'component.failed', 'component.started'))
  );
}

function asUnresponsive({ instance, name, timeMs, causes, arrival }: Event): Event {
  return createEvent(
    { kind: 'component.silent', subject: `component/${name}`, instance, timeMs, causes, inferred: true },
    arrival,
  );
}

/** Gives an exit the range in which it can have happened. That range ends when the next process starts. */
function correctExit(exit: Event, laterEvents: readonly Event[], absence: Span | undefined): Event {
  const { connectedAtMs = 0 } = exit;
  const restart = laterEvents.find(
    (event) => is(event, 'component.started') && event.timeMs > connectedAtMs + simultaneousMs,
  );
  const lastPossibleMs = Math.min(
    Math.max(exit.timeMs, absence?.toMs ?? 0),
    (restart?.timeMs ?? forever) - 1,
  );
  const timeMs = Math.min(exit.timeMs, lastPossibleMs);
  if (absence === undefined && timeMs === exit.timeMs) return exit;
  const earliestMs = Math.min(timeMs, Math.max(connectedAtMs, absence?.fromMs ?? timeMs - expiryMs));
  const latestMs = lastPossibleMs === forever ? timeMs : lastPossibleMs;
  return { ...exit, earliestMs, timeMs, latestMs, inferred: true, wording: undefined };
}

function correctUnresponsive(
  event: Event,
  laterEvents: readonly Event[],
  absence: Span | undefined,
): Event[] {
  if (absence === undefined) return [event];
  const response = laterEvents.find(
    (other) => is(other, 'component.answering') && other.timeMs >= event.timeMs,
  );
  const wasOnlyReconnecting =
    response !== undefined &&
    response.timeMs < absence.toMs + lateReportMs &&
    event.containerState !== 'disconnected';
  if (wasOnlyReconnecting) return [];
  const latestMs = absence.toMs === forever ? event.latestMs : Math.max(event.latestMs, absence.toMs);
  return [{ ...event, earliestMs: Math.min(event.earliestMs, absence.fromMs), timeMs: latestMs, latestMs }];
}
