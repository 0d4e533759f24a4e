import type { BlindSpot } from '../availability/blind-spots.js';
import type { Measurements } from '../availability/measure.js';
import { type StateSpan, type TargetStates, toTimeline } from '../availability/states.js';
import { Multimap } from '../model/multimap.js';
import { clipSpans, forever, overlap, type Span } from '../model/spans.js';

/**
 * A checkpoint of the incident analysis stores at most this many blind spots (unobserved periods), and this
 * many intervals per measured target, such as a Service port.
 */
const spansMax = 2_000;

/**
 * The availability measured before `untilMs`. A checkpoint stores it so that a long incident can still report
 * it after the raw evidence is dropped.
 */
export interface PastStates {
  readonly untilMs: number;
  readonly api: TargetStates;
  readonly gateways: readonly TargetStates[];
  readonly ports: readonly TargetStates[];
  readonly blindSpots: readonly BlindSpot[];
}

export function pastStatesOf(
  { api, gateways, services, blindSpots }: Measurements,
  period: Span,
): PastStates {
  const clipToPeriod = (states: TargetStates): TargetStates => ({
    ...states,
    spans: clipSpans(
      states.spans.filter((span) => overlap(span, period)),
      { fromMs: 0, toMs: period.toMs },
    ),
  });
  return {
    untilMs: period.toMs,
    api: clipToPeriod(api),
    gateways: gateways.map(clipToPeriod),
    ports: services.flatMap(({ ports }) => ports.map(clipToPeriod)),
    blindSpots: blindSpots.filter(({ toMs }) => period.fromMs < toMs && toMs < period.toMs),
  };
}

export function limitPastStates(pastStates: PastStates): PastStates {
  const shorten = (states: TargetStates): TargetStates =>
    states.spans.length <= spansMax
      ? states
      : {
          ...states,
          spans: toTimeline(states, spansMax).intervals.map(({ toMs = forever, ...span }) => ({
            toMs,
            ...span,
          })),
        };
  return {
    untilMs: pastStates.untilMs,
    api: shorten(pastStates.api),
    gateways: pastStates.gateways.map(shorten),
    ports: pastStates.ports.map(shorten),
    blindSpots: pastStates.blindSpots.slice(-spansMax),
  };
}

/** Combines the stored states before `pastStates.untilMs` with the new measurements after that time. */
export function withPastStates(pastStates: PastStates, measurements: Measurements): Measurements {
  const laterPeriod = { fromMs: pastStates.untilMs, toMs: forever };
  const unobservedSpans: StateSpan[] = [{ ...laterPeriod, state: 'not-observed', evidence: [] }];
  const appendCurrent = (
    earlierStates: TargetStates,
    currentStates: TargetStates | undefined,
  ): TargetStates => ({
    ...earlierStates,
    spans: concatSpans(earlierStates.spans, clipSpans(currentStates?.spans ?? unobservedSpans, laterPeriod)),
  });
  const mergeTargets = (
    earlierStates: readonly TargetStates[],
    currentStates: readonly TargetStates[],
  ): TargetStates[] => {
    const allTargets = [...earlierStates, ...currentStates];
    // A Service has one unnamed port until a sample names its ports.
    const namedTargets = allTargets.some(({ port }) => port !== undefined)
      ? allTargets.filter(({ port }) => port !== undefined)
      : allTargets;
    return [...new Map(namedTargets.map((states) => [states.port ?? states.target, states])).values()].map(
      (states) => {
        const isSameTarget = ({ target, port = states.port }: TargetStates) =>
          target === states.target && port === states.port;
        const pastMatch = earlierStates.find(isSameTarget);
        return pastMatch === undefined
          ? states
          : appendCurrent({ ...states, spans: pastMatch.spans }, currentStates.find(isSameTarget));
      },
    );
  };
  const pastPorts = Multimap.of(pastStates.ports, ({ target }) => [target]);
  return {
    ...measurements,
    api: appendCurrent(pastStates.api, measurements.api),
    gateways: mergeTargets(pastStates.gateways, measurements.gateways).sort((a, b) =>
      b.target.localeCompare(a.target),
    ),
    services: measurements.services.map((service) => ({
      ...service,
      ports: mergeTargets(pastPorts.list(`service/${service.service}`), service.ports),
    })),
    blindSpots: [
      ...pastStates.blindSpots,
      ...measurements.blindSpots.filter(({ toMs }) => toMs >= pastStates.untilMs),
    ],
  };
}

function concatSpans(earlierStates: readonly StateSpan[], laterSpans: readonly StateSpan[]): StateSpan[] {
  const last = earlierStates.at(-1);
  const [first] = laterSpans;
  if (last === undefined || last.state !== first?.state || last.isPartial !== first.isPartial) {
    return [...earlierStates, ...laterSpans];
  }
  const evidence = [...new Set([...last.evidence, ...first.evidence])].sort();
  return [...earlierStates.slice(0, -1), { ...last, toMs: first.toMs, evidence }, ...laterSpans.slice(1)];
}
