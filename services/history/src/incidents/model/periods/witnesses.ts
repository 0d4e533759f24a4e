// Dates a failure by its witnesses: commands, faults, and the steps that show a component alive or failed.

import { type Event, is, isAbout, isExit, isPauseCommand, withExactTime } from '../events.js';
import { isComponentKind, nameOf } from '../names.js';
import { covers, forever } from '../spans.js';
import { reactionMs, simultaneousMs, timingErrorMs } from '../tolerances.js';
import type { Period } from './contract.js';

export function witnessedComponents(event: Event): readonly string[] {
  if (is(event, 'command.given', 'fault.injected')) return event.targets;
  if (provesReachable(event)) return [event.instance];
  if (is(event, 'component.exited')) return [event.name];
  const [cause] = event.causes;
  if (is(event, 'lease.holderLost') && cause !== undefined) return [nameOf(cause.subject)];
  const reportsPeerFailure = cause?.kind === 'failure' && event.causes.length === 1;
  return reportsPeerFailure && !isAbout(event, 'component', 'command') ? [nameOf(cause.subject)] : [];
}

const provesReachable = (event: Event) =>
  is(event, 'raft.vote', 'raft.followed', 'raft.elected', 'raft.committed');
const suspectsFailure = ({ causes: [cause] }: Event) => cause?.kind === 'failure';
export const sawExit = (event: Event) =>
  is(event, 'component.exited') || (suspectsFailure(event) && event.causes[0]?.inferred !== true);

export function dateSilence(silentEvent: Period, witnesses: readonly Event[]): Period {
  const range = { fromMs: silentEvent.earliestMs - simultaneousMs, toMs: silentEvent.latestMs };
  const nearbyWitnesses = witnesses.filter(({ timeMs }) => covers(range, timeMs));
  // On a busy machine, a process may have been waiting for a CPU when the command paused it.
  const pauseRange = { ...range, toMs: Math.min(range.toMs + reactionMs, silentEvent.untilMs ?? forever) };
  const action =
    witnesses.find((witness) => isPauseCommand(witness) && covers(pauseRange, witness.timeMs)) ??
    nearbyWitnesses.find(({ includesPods }) => includesPods === true);
  if (action !== undefined) return withExactTime(silentEvent, action.timeMs);
  const earliestMs = Math.max(silentEvent.earliestMs, nearbyWitnesses.findLast(provesReachable)?.timeMs ?? 0);
  const suspicion = nearbyWitnesses.find(
    (witness) => suspectsFailure(witness) && witness.timeMs >= earliestMs,
  );
  const latestMs = suspicion?.timeMs ?? silentEvent.latestMs;
  const middleMs = (earliestMs + Math.min(latestMs, earliestMs + reactionMs)) / 2;
  // history-0 reports when its ping was due, which keeps consecutive failures apart. For the API endpoint,
  // the load balancer and DNS, nothing else measures the outage, so use the middle of the possible range,
  // which halves the maximum error.
  const isOnlyEvidence =
    isComponentKind(silentEvent.name, 'endpoint', 'load-balancer', 'dns') &&
    nearbyWitnesses.length === 0 &&
    silentEvent.untilMs === undefined &&
    silentEvent.timeMs - earliestMs <= timingErrorMs;
  const timeMs = isOnlyEvidence ? middleMs : Math.min(latestMs, Math.max(silentEvent.timeMs, middleMs));
  return { ...silentEvent, earliestMs, timeMs, latestMs };
}

/** `earlierEvents` are the component's steps and periods before the exit. */
export function dateExit(exit: Event, earlierEvents: readonly Event[], witnesses: readonly Event[]): Event {
  if (exit.inferred !== true) {
    const previousEvent = earlierEvents.findLast((event) => !is(event, 'component.exited'));
    // In a graceful stop, peers disconnect before the exit, so their reports do not show the exit time.
    const isGraceful = previousEvent?.kind === 'component.stopping';
    const range = {
      fromMs: Math.max(exit.timeMs - timingErrorMs, previousEvent?.timeMs ?? 0),
      toMs: exit.timeMs,
    };
    const firstWitness = witnesses.find(
      (event) => covers(range, event.timeMs) && (isGraceful ? isExit : sawExit)(event),
    );
    return withExactTime(exit, (firstWitness ?? exit).timeMs);
  }
  const range = { fromMs: exit.earliestMs - simultaneousMs, toMs: exit.latestMs };
  const stopMs =
    earlierEvents.findLast((event) => is(event, 'component.stopping', 'component.silent'))?.timeMs ?? 0;
  // history-0 has missed the exit, so its own reports are late too.
  const peerReports = witnesses.filter(
    ({ instance, timeMs }) =>
      covers(range, timeMs) && timeMs >= stopMs && !isComponentKind(instance, 'history'),
  );
  const first = peerReports.find(
    (event) =>
      sawExit(event) ||
      is(event, 'raft.leaderLost') ||
      (is(event, 'command.given') && !isPauseCommand(event)),
  );
  return first === undefined ? exit : { ...withExactTime(exit, first.timeMs), wording: undefined };
}
