// Decides what stopped while history-0 was down: only history-0, some other components too, or the whole
// cluster. All records about one downtime begin at the last heartbeat before it (`earliestMs`).

import { clusterFields, createEvent, type Event, is, sortByTime } from '../events.js';
import { signalCausesOf } from '../fallback-causes.js';
import { detectionMs, sampleGapMs } from '../tolerances.js';
import type { Sighting } from './contract.js';

export const unwatchedExitText = 'goes down at this time or earlier, while history-0 is down';

interface Records {
  readonly events: readonly Event[];
  readonly sightings: readonly Sighting[];
}

/** Takes history-0's observation of its own exit. Drops the exits that a `kubelab down` may explain. */
export function withDowntime({ events, sightings }: Records, own: Sighting): Records {
  const { instance, subject, timeMs, loss, restart, arrival } = own;
  if (loss === undefined || restart === undefined) return { events, sightings };
  const wasGraceful = loss.how === 'leaving';
  if (events.some((event) => is(event, 'history.resumed') && event.earliestMs === loss.earliestMs)) {
    const fields = {
      kind: 'component.stopping',
      instance,
      subject,
      timeMs,
      causes: signalCausesOf(instance),
    } as const;
    const stop = wasGraceful ? [createEvent(fields, arrival, { text: 'is told to stop' })] : [];
    return { events: sortByTime([...events, ...stop]), sightings };
  }
  const exits = sightings.filter(
    (other) => other !== own && other.result === 'absent' && other.loss?.earliestMs === loss.earliestMs,
  );
  const known = sightings.filter((other) => other !== own || !wasGraceful);
  if (!restart.isUnplanned || exits.length <= restart.componentCount / 2)
    return { events, sightings: known.filter((other) => !exits.includes(other)) };
  // The components that are not back yet keep the incident open.
  const latestMs = restart.atMs - 1;
  const missing = restart.running
    .filter((name) => exits.every((exit) => exit.instance !== name))
    .map(
      (name): Sighting => ({
        ...own,
        instance: name,
        subject: `component/${name}`,
        timeMs: latestMs,
        text: unwatchedExitText,
        loss: { ...loss, how: 'unwatched', timeMs: latestMs, latestMs },
      }),
    );
  const text = wasGraceful
    ? "is stopped without 'down': by a restart of Docker or of the computer, or by 'docker compose stop'"
    : "goes down all at once, without 'down': everything was killed, or the computer lost power";
  const times = {
    earliestMs: timeMs - (wasGraceful ? detectionMs : sampleGapMs),
    timeMs,
    untilMs: restart.atMs,
  };
  const crash = createEvent({ kind: 'cluster.ended', ...clusterFields, ...times, inferred: true }, arrival, {
    text,
  });
  return { events: sortByTime([...events, crash]), sightings: [...known, ...missing] };
}
