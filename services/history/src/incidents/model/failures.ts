import { type Event, is, isAbout, isExit, isPauseCommand } from './events.js';
import { isComponentKind } from './names.js';
import { forever, type Span } from './spans.js';

/** The period of a failure, fault, command or CPU shortage. `onset` is the event that started it. */
export interface Disturbance extends Span {
  readonly onset: Event;
}

export const beginningWith = (onset: Event): Disturbance => ({ onset, fromMs: onset.timeMs, toMs: forever });

/** A period in which a component did not serve. The failures of one component never overlap. */
export interface Failure extends Disturbance {
  readonly component: string;
  readonly mode: 'down' | 'unresponsive';
  /**
   * The onset and all later reports of the same failure, including crashes of new processes that never became
   * ready.
   */
  readonly sightings: readonly Event[];
  /** The event at which a new process started. The failure ends when that process becomes ready. */
  readonly restart?: Event | undefined;
  readonly end?: Event | undefined;
}

/** Returns undefined if the event says nothing about the state of a component that is in `mode`. */
function stateAfter(
  event: Event,
  mode: Failure['mode'] | undefined,
): Failure['mode'] | 'serving' | undefined {
  if (isExit(event) || is(event, 'component.stopping', 'component.failed')) return 'down';
  if (is(event, 'component.ready', 'component.removed')) return 'serving';
  // A process that is down has to become ready.
  if (mode === 'down' || !is(event, 'component.silent', 'component.answering')) return undefined;
  return is(event, 'component.silent') ? 'unresponsive' : 'serving';
}

/** Returns the failures of all components, sorted by start time. */
export function failuresIn(events: readonly Event[]): Failure[] {
  const failures: Failure[] = [];
  const openFailures = new Map<string, Failure>();
  for (const event of events.filter((other) => isAbout(other, 'component'))) {
    const { name: component, timeMs } = event;
    const open = openFailures.get(component);
    const mode = stateAfter(event, open?.mode);
    if (open && is(event, 'component.started')) openFailures.set(component, { ...open, restart: event });
    else if (open && mode === open.mode)
      openFailures.set(component, { ...open, sightings: [...open.sightings, event], restart: undefined });
    else if (mode !== undefined) {
      if (open) failures.push({ ...open, toMs: timeMs, end: event });
      if (mode === 'serving') openFailures.delete(component);
      else openFailures.set(component, { ...beginningWith(event), component, sightings: [event], mode });
    }
  }
  return [...failures, ...openFailures.values()].sort((a, b) => a.fromMs - b.fromMs);
}

/**
 * The period in which a kubelab command or injected fault is in effect. A command has one action per target,
 * and a fault has one for all its targets.
 */
export interface Action extends Disturbance {
  readonly targets: readonly string[];
}

/**
 * Returns the periods of all faults and commands. A fault lasts until it is healed, and a command until its
 * target is resumed, ready or removed.
 */
export function actionsIn(events: readonly Event[]): Action[] {
  const actions: (Action & { toMs: number })[] = [];
  const close = ({ timeMs }: Event, matches: (action: Action) => boolean) => {
    for (const action of actions) if (action.toMs === forever && matches(action)) action.toMs = timeMs;
  };
  for (const event of events) {
    const { subject, name, targets } = event;
    if (is(event, 'fault.injected')) actions.push({ ...beginningWith(event), targets });
    if (is(event, 'command.given'))
      actions.push(...targets.map((target) => ({ ...beginningWith(event), targets: [target] })));
    if (is(event, 'fault.healed')) close(event, ({ onset }) => onset.subject === subject);
    if (is(event, 'component.ready', 'component.removed'))
      close(event, (action) => is(action.onset, 'command.given') && action.targets.includes(name));
    // 'command.mended' is a command that repairs a component, such as `kubelab resume`.
    if (is(event, 'command.mended'))
      close(event, ({ onset, targets: [target = ''] }) => isPauseCommand(onset) && targets.includes(target));
  }
  return actions;
}

/** A fault without a component or a pod acts on requests. */
export const actsOnRequests = ({ targets, onset }: Action): boolean =>
  targets.length === 0 && !onset.pods?.length;

/**
 * Returns the part of a failure in which the component served no requests, if any. A component that stops
 * gracefully serves until its process exits, except for a proxy, which closes its ports at once.
 */
export function downtimeOf({ component, sightings, fromMs, toMs }: Failure): Disturbance[] {
  const onset = sightings.find((event) => !is(event, 'component.stopping', 'component.failed'));
  const closesAtOnce = isComponentKind(component, 'load-balancer', 'endpoint', 'kube-proxy');
  return onset === undefined ? [] : [{ onset, fromMs: closesAtOnce ? fromMs : onset.timeMs, toMs }];
}
