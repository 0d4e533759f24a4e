import {
  asExit,
  clusterFields,
  createEvent,
  type Event,
  is,
  isAbout,
  isExit,
  sortByTime,
  withExactTime,
} from './events.js';
import type { Evidence } from './evidence.js';
import { fallbackCause } from './fallback-causes.js';
import { isComponentKind, machineNameOf } from './names.js';
import { covers, forever, overlap, type Span } from './spans.js';
import { expiryMs, longestTimeoutMs, timingErrorMs } from './tolerances.js';

/*
 * Links failures to a common cause when components fail together because they share a machine, or because the
 * whole cluster went down.
 */

function withCommonCause(commonCause: Event, failure: Event): Event {
  const causes = [...failure.causes, fallbackCause(commonCause.kind, commonCause.subject)];
  return { ...failure, causes, starvedBy: undefined };
}

/** Adds the failures of the whole cluster and of machines, as the causes of their components' failures. */
export function withCommonCauses(events: readonly Event[], evidence: Evidence): readonly Event[] {
  const crashes = events.filter((event) => is(event, 'cluster.ended'));
  const linked = linkClusterPauses(crashes.reduce(linkClusterCrash, events), evidence.components);
  return evidence.isCompose ? addMachineFailures(linked, evidence.components) : linked;
}

/** Makes a crash of the whole cluster the cause of the stops and exits around it. */
function linkClusterCrash(events: readonly Event[], crash: Event): Event[] {
  const period = { fromMs: crash.earliestMs, toMs: crash.untilMs ?? crash.timeMs };
  // If a component does not come back after the crash, the history service (history-0) reports it as
  // unresponsive from the moment at which history-0 restarted.
  const isMissing = (event: Event) => is(event, 'component.silent') && event.timeMs === crash.untilMs;
  const isPartOfCrash = (event: Event) =>
    (isExit(event) || is(event, 'component.stopping') || isMissing(event)) &&
    covers(period, event.earliestMs);
  const otherEvents = events
    .filter((event) => event !== crash && !(is(event, 'history.stopped') && covers(period, event.timeMs)))
    .map((event) => {
      if (!isPartOfCrash(event)) return event;
      return withCommonCause(crash, event.inferred ? asExit(withExactTime(event, crash.timeMs)) : event);
    });
  return sortByTime([
    withExactTime(crash, Math.min(crash.timeMs, (events.find(isPartOfCrash) ?? crash).timeMs)),
    ...otherEvents,
  ]);
}

/** A pause of this share of the components is a pause of the cluster. The others may be down already. */
const clusterShare = 0.75;

/** Adds a common cause to the pauses of history-0 and of nearly all other components. */
function linkClusterPauses(events: readonly Event[], components: readonly string[]): readonly Event[] {
  const spanOf = ({ timeMs, untilMs = forever }: Event) => ({ fromMs: timeMs, toMs: untilMs });
  const pauses = events.filter(
    (event) =>
      is(event, 'component.silent') &&
      (event.dockerAction === 'pause' || (event.untilMs ?? 0) - event.timeMs > timingErrorMs),
  );
  const replacements = new Map<Event, Event[]>();
  for (const ownPause of pauses.filter(({ name }) => isComponentKind(name, 'history'))) {
    // Docker pauses one container after another.
    const group = pauses.filter(
      (pause) =>
        Math.abs(pause.timeMs - ownPause.timeMs) < expiryMs && overlap(spanOf(pause), spanOf(ownPause)),
    );
    const [first = ownPause] = group;
    if (new Set(group.map(({ name }) => name)).size < Math.max(2, clusterShare * components.length)) continue;
    const { dockerAction, untilMs, inferred } = ownPause;
    const commonCause = createEvent({
      kind: 'cluster.paused',
      ...clusterFields,
      timeMs: first.timeMs,
      untilMs,
      dockerAction,
      inferred,
    });
    for (const pause of group) replacements.set(pause, [withCommonCause(commonCause, pause)]);
    replacements.get(first)?.unshift(commonCause);
  }
  return events.flatMap((event) => replacements.get(event) ?? event);
}

/** Adds an event for each Compose machine that is known to be down, or whose components all fail together. */
function addMachineFailures(events: readonly Event[], components: readonly string[]): Event[] {
  const failures = events.filter(
    (event) =>
      is(event, 'component.ended', 'component.silent') &&
      event.starvedBy === undefined &&
      !event.causes.some(({ subject }) => subject === 'cluster/all'),
  );
  const actions = events.filter(
    (event) => is(event, 'command.given', 'component.stopping') || event.includesPods,
  );
  // A machine may have been removed after its failure.
  const allComponents = [...new Set([...components, ...failures.map(({ name }) => name)])];
  const replacements = new Map<Event, Event[]>();
  for (const firstFailure of failures) {
    const machine = machineNameOf(firstFailure.name);
    if (machine === undefined || replacements.has(firstFailure)) continue;
    const machineComponents = allComponents.filter((name) => machineNameOf(name) === machine);
    const isSimultaneous = ({ timeMs }: Event) => Math.abs(timeMs - firstFailure.timeMs) < timingErrorMs;
    // A failure that history-0 did not observe may have happened at any time in its range.
    const mayCoincide = ({ earliestMs, timeMs }: Event) =>
      covers({ fromMs: earliestMs, toMs: timeMs }, firstFailure.timeMs);
    const hitsMachine = (event: Event) =>
      (isSimultaneous(event) || mayCoincide(event)) &&
      [event.name, ...event.targets].some((name) => machineComponents.includes(name));
    const unlinkedFailures = failures.filter((event) => !replacements.has(event));
    const isMachineKnownDown = unlinkedFailures.some(
      (event) => hitsMachine(event) && event.machine !== undefined,
    );
    // On a busy machine, history-0 notices the components of a dead machine many seconds apart.
    const isNoticedLate = (event: Event) =>
      isMachineKnownDown &&
      machineComponents.includes(event.name) &&
      covers({ fromMs: firstFailure.timeMs, toMs: firstFailure.timeMs + longestTimeoutMs }, event.timeMs) &&
      !hasStartedBetween(events, machineComponents, { fromMs: firstFailure.timeMs, toMs: event.timeMs });
    const machineFailures = unlinkedFailures.filter((event) => hitsMachine(event) || isNoticedLate(event));
    const haveAllFailed =
      machineComponents.length > 1 &&
      machineComponents.every((name) => machineFailures.some((failure) => failure.name === name));
    const hasOtherCause =
      actions.some(hitsMachine) ||
      failures.some(
        (event) =>
          isSimultaneous(event) && event.kind === firstFailure.kind && isComponentKind(event.name, 'history'),
      );
    if (!isMachineKnownDown && (!haveAllFailed || hasOtherCause)) continue;
    const commonCause = createEvent({
      kind: machineFailures.some(isExit) ? 'machine.ended' : 'machine.silent',
      instance: machine,
      subject: `machine/${machine}`,
      timeMs: firstFailure.timeMs,
      earliestMs: firstFailure.earliestMs,
      inferred: isMachineKnownDown || firstFailure.dockerAction !== undefined ? undefined : true,
      dockerAction: firstFailure.dockerAction,
    });
    for (const failure of machineFailures) {
      const hasExited = is(commonCause, 'machine.ended') && failure.untilMs === undefined;
      const dated = hasExited ? asExit(withExactTime(failure, commonCause.timeMs)) : failure;
      replacements.set(failure, [withCommonCause(commonCause, dated)]);
    }
    replacements.get(firstFailure)?.unshift(commonCause);
  }
  return sortByTime(events.flatMap((event) => replacements.get(event) ?? event));
}

function hasStartedBetween(events: readonly Event[], names: readonly string[], period: Span): boolean {
  return events.some(
    (event) => is(event, 'component.started') && names.includes(event.name) && covers(period, event.timeMs),
  );
}

/**
 * Returns the cluster shutdowns. These are the stops of history-0, except those after which it found that the
 * cluster had kept running.
 */
export function shutdownsIn(events: readonly Event[]): Event[] {
  return events
    .filter((event) => isAbout(event, 'history'))
    .filter(
      (event, index, all) => is(event, 'history.stopped') && all[index + 1]?.kind !== 'history.resumed',
    );
}
