import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, isAbout } from '../model/events.js';
import type { Action, Disturbance, Failure } from '../model/failures.js';
import { Multimap } from '../model/multimap.js';
import { componentKindOf } from '../model/names.js';
import { clockErrorMs, detectionMs, inFlightMs, lateReportMs } from '../model/tolerances.js';
import { EventIndex } from './event-index.js';
import type { Link } from './graph.js';

/** A candidate cause of an event: a failure, command or injected fault whose effect lasts until `toMs`. */
export type Suspect = Link & { readonly toMs: number };

/** Finds the failures, commands and faults that affected a component at the time of an event. */
export class Suspects {
  readonly index: EventIndex;
  readonly #failures: Multimap<string | undefined, Failure>;
  readonly #actions: Multimap<string, Action>;

  constructor({ events, failures, actions }: ClusterModel) {
    this.index = new EventIndex(events);
    // The name of a component kind stands for any of its instances.
    this.#failures = Multimap.of(failures, ({ component }) => [component, componentKindOf(component)]);
    this.#actions = Multimap.of(actions, ({ targets }) => targets);
  }

  /**
   * Returns the latest matching kubelab command or injected fault that targeted the component and can explain
   * `effect`.
   */
  findActionOn(component: string, effect: Event, matches: (onset: Event) => boolean): Suspect | undefined {
    const action = this.#actions
      .list(component)
      .findLast(
        (candidate) =>
          candidate.fromMs <= effect.timeMs + clockErrorMs &&
          canStillCause(candidate, effect) &&
          matches(candidate.onset),
      );
    return action && { cause: action.onset, toMs: action.toMs };
  }

  findFailureOf(component: string, effect: Event, lagMs = inFlightMs): Suspect | undefined {
    const isSelf = component === effect.instance;
    // An event cannot be caused by a failure of the same component from before its current process started,
    // or from after the event.
    const startEvent = isSelf
      ? this.index.latest('component.started', `component/${component}`, effect)
      : undefined;
    const isEligible = (event: Event) => event !== effect && event.timeMs >= (startEvent?.timeMs ?? 0);
    const aheadMs = isSelf || isAbout(effect, 'command') ? 0 : lagMs;
    const suspects = this.#failures
      .list(component)
      .filter((failure) => failure.fromMs <= effect.timeMs + aheadMs && canStillCause(failure, effect))
      .flatMap(({ sightings, toMs }) => {
        const eligibleReports = sightings.filter(isEligible);
        const earlierReports = eligibleReports.filter(({ timeMs }) => timeMs <= effect.timeMs);
        // The supervisor's report of an exit counts only if history-0 has not seen the exit itself.
        const eligibleOnset = sightings[0] === eligibleReports[0] ? eligibleReports[0] : undefined;
        const cause =
          earlierReports.findLast((event) => !is(event, 'component.exited')) ??
          earlierReports.at(-1) ??
          eligibleOnset;
        return cause === undefined ? [] : { cause, toMs };
      });
    return suspects.findLast(({ toMs }) => toMs > effect.timeMs) ?? suspects.at(-1);
  }

  /**
   * Whether the cause is too old to explain a loss of Raft leadership. A failure from before the member's
   * current Raft term does not explain why that term ends.
   */
  isOutdated({ cause, toMs }: Suspect, effect: Event): boolean {
    if (!is(effect, 'raft.leaderLost', 'raft.steppedDown') || is(cause, 'fault.injected')) return false;
    if (is(effect, 'raft.leaderLost')) {
      // After a pause, a member processes buffered messages and may follow a leader that has already failed.
      if (isAbout(cause, 'component') && toMs > effect.timeMs - inFlightMs) return false;
    } else if (cause.subject !== effect.subject && effect.timeMs - cause.timeMs > detectionMs) {
      return true;
    }
    return (['raft.followed', 'raft.committed'] as const).some((kind) => {
      const termStart = this.index.latest(kind, `member/${effect.instance}`, effect);
      return termStart !== undefined && termStart.timeMs > cause.latestMs + inFlightMs;
    });
  }
}

/**
 * Whether a disturbance is recent enough to cause the effect. Most effects may be reported late, but starts,
 * exits and commands must occur during the disturbance, unless it is an injected fault.
 */
function canStillCause({ onset, toMs }: Disturbance, effect: Event): boolean {
  const isImmediate = isAbout(effect, 'component', 'command') && !is(onset, 'fault.injected');
  return effect.timeMs <= toMs + (isImmediate ? 0 : lateReportMs);
}
