/*
 * Replaces estimates with Docker's record of kills, removals, stops, pauses and disconnects. That record
 * dates and names a failure. It does not prove a recovery: a container may get the wrong address.
 */

import { createEvent, type Event, is, isAbout, isExit, sortByTime, withExactTime } from './events.js';
import { fallbackCause } from './fallback-causes.js';
import { Multimap } from './multimap.js';
import { isComponentKind } from './names.js';
import { covers, forever } from './spans.js';
import { detectionMs, reactionMs, simultaneousMs, timingErrorMs } from './tolerances.js';

/** `events` are sorted by time, and have one event for each observed failure. */
export function applyDockerFaults(events: readonly Event[]): readonly Event[] {
  const faults = Multimap.of(events, (event) => (is(event, 'docker.fault') ? [event.name] : []));
  if (faults.size === 0) return events;
  const isAffected = (event: Event) => isAbout(event, 'component') && faults.has(event.name);
  const observations = Multimap.of(events.filter(isAffected), ({ name }) => [name]);
  // A machine's components fail at the same time, so their order must not depend on earlier faults.
  const corrected = [...faults]
    .sort(([a], [b]) => a.localeCompare(b))
    .flatMap(([name, list]) => {
      // A fault is recorded again when more is known about it, such as its end.
      const latestVersions = list.filter(
        (fault) =>
          !list.some(
            (other) => other.timeMs === fault.timeMs && other.arrival > fault.arrival && other.dockerAction,
          ),
      );
      const afterExits = latestVersions.filter(endsProcess).reduce(applyExit, observations.list(name));
      return latestVersions.filter((fault) => !endsProcess(fault)).reduce(applyInterruption, afterExits);
    });
  return sortByTime([
    ...events.filter((event) => !isAffected(event) && !is(event, 'docker.fault')),
    ...corrected,
  ]);
}

const endsProcess = ({ dockerAction }: Event) => dockerAction !== 'pause' && dockerAction !== 'disconnect';

/** history-0 notices every exit sooner or later, so this only corrects the exit of the signalled process. */
function applyExit(events: readonly Event[], fault: Event): readonly Event[] {
  const { dockerAction, machine, timeMs } = fault;
  const nextStart = events.find((event) => is(event, 'component.started') && event.timeMs > timeMs);
  const lastStart = events.findLast((event) => is(event, 'component.started') && event.timeMs <= timeMs);
  // Docker logs a signal after it has sent it.
  const period = {
    fromMs: Math.max(lastStart?.timeMs ?? 0, timeMs - timingErrorMs),
    toMs: nextStart?.timeMs ?? forever,
  };
  const lastEvents = events.filter(({ earliestMs, latestMs }) =>
    covers(period, Math.min(latestMs, Math.max(earliestMs, timeMs))),
  );
  const exit = lastEvents.find((event) => is(event, 'component.ended'));
  if (exit?.kind !== 'component.ended' || exit.dockerAction !== undefined) return events;
  // A process that is told to stop serves until it exits.
  const isGraceful = dockerAction === 'stop' && machine === undefined;
  const killedAtMs = exit.inferred ? timeMs : Math.min(exit.timeMs, timeMs);
  const knownExit = withExactTime(
    { ...exit, dockerAction, machine: machine ?? exit.machine, inferred: undefined, wording: undefined },
    isGraceful ? Math.max(exit.earliestMs, timeMs) : killedAtMs,
  );
  return sortByTime(
    events.flatMap((event) => {
      if (event === exit) return knownExit;
      if (!lastEvents.includes(event)) return event;
      if (event.kind === 'component.stopping') return { ...event, dockerAction };
      // On a busy machine, a dead process first appears unresponsive.
      return is(event, 'component.silent') && event.untilMs === undefined ? [] : event;
    }),
  );
}

/** Applies a pause or a disconnect. history-0 may have observed it late, in pieces, or not at all. */
function applyInterruption(events: readonly Event[], fault: Event): readonly Event[] {
  const { instance, timeMs, untilMs } = fault;
  const subject = `component/${fault.name}` as const;
  const isEnd = (event: Event) => isExit(event) || is(event, 'component.answering', 'component.ready');
  const earlierEvents = events.filter((event) => event.timeMs <= timeMs);
  const lastStartOrExit = earlierEvents.findLast((event) => isExit(event) || is(event, 'component.started'));
  if (lastStartOrExit !== undefined && isExit(lastStartOrExit)) return events;
  const lastEndMs = earlierEvents.findLast(isEnd)?.timeMs ?? 0;
  const firstEnd = events.find((event) => isEnd(event) && event.timeMs > timeMs);
  const toMs = untilMs ?? firstEnd?.timeMs ?? forever;
  const silences = events.filter(
    (event) =>
      is(event, 'component.silent') &&
      event.timeMs > lastEndMs &&
      Math.min(event.earliestMs, event.timeMs) < toMs,
  );
  const replaced = silences.filter(
    (event) => event.dockerAction === undefined && event.timeMs > timeMs - detectionMs,
  );
  // Docker publishes the ports of a reconnected container last, so outside clients have to wait until then.
  const waitsForPorts =
    fault.dockerAction === 'disconnect' &&
    untilMs !== undefined &&
    isComponentKind(fault.name, 'endpoint', 'load-balancer');
  const prematurePeriod = { fromMs: timeMs, toMs: toMs - (waitsForPorts ? 0 : timingErrorMs) };
  const isPremature = (event: Event) =>
    is(event, 'component.answering') && covers(prematurePeriod, event.timeMs);
  const remaining = events.filter((event) => !replaced.includes(event) && !isPremature(event));
  const hasExited = events.some((event) => isExit(event) && covers({ fromMs: timeMs, toMs }, event.timeMs));
  // If history-0 has seen the component go silent, it also sees the component return.
  const isEndObservable = silences.some(
    (silence) => !events.some((event) => isPremature(event) && event.timeMs > silence.timeMs),
  );
  const causes = [fallbackCause('component.silent', subject)];
  const end =
    untilMs === undefined || hasExited || isEndObservable
      ? []
      : [createEvent({ kind: 'component.answering', instance, subject, timeMs: untilMs, causes })];
  return sortByTime([...remaining, onsetOf(fault, replaced), ...end]);
}

function onsetOf({ instance, name, dockerAction, ...fault }: Event, observations: readonly Event[]): Event {
  const [observation] = observations;
  // Docker logs a fault after it has taken effect, which takes a while on a busy machine.
  const timeMs = Math.max(
    fault.timeMs - reactionMs,
    Math.min(fault.timeMs, observation?.latestMs ?? forever),
  );
  const isPause = dockerAction === 'pause';
  return createEvent(
    {
      kind: 'component.silent',
      instance,
      subject: `component/${name}`,
      dockerAction,
      timeMs,
      earliestMs: timeMs - simultaneousMs,
      untilMs: isPause ? (observations.at(-1)?.untilMs ?? fault.untilMs) : undefined,
      containerState: isPause ? 'running' : 'disconnected',
    },
    observation?.arrival ?? fault.arrival,
  );
}
