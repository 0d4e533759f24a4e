import type { BlindSpot } from '../availability/blind-spots.js';
import { type MeasuredService, type Measurements, targetsOf } from '../availability/measure.js';
import { limitStates, mergeAdjacent, statesFrom, type TargetStates } from '../availability/states.js';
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
  readonly targets: readonly TargetStates[];
  readonly blindSpots: readonly BlindSpot[];
}

export function pastStatesOf(measurements: Measurements, period: Span): PastStates {
  const targets = targetsOf(measurements).map((states) => {
    const spans = states.spans.filter((span) => overlap(span, period));
    return { ...states, spans: clipSpans(spans, { fromMs: 0, toMs: period.toMs }) };
  });
  const blindSpots = measurements.blindSpots.filter(({ toMs }) => period.fromMs < toMs && toMs < period.toMs);
  return { untilMs: period.toMs, targets, blindSpots };
}

export function limitPastStates({ untilMs, targets, blindSpots }: PastStates): PastStates {
  const shorten = (states: TargetStates) => ({ ...states, spans: limitStates(states.spans, spansMax) });
  return { untilMs, targets: targets.map(shorten), blindSpots: blindSpots.slice(-spansMax) };
}

/** Combines the stored states before `untilMs` with the new measurements after that time. */
export function withPastStates(
  { untilMs, targets, blindSpots }: PastStates,
  current: Measurements,
): Measurements {
  const laterPeriod = { fromMs: untilMs, toMs: forever };
  const pastByTarget = Multimap.of(targets, ({ target }) => [target]);
  // A Service has one unnamed port until a sample names its ports.
  const findPort = (ports: readonly TargetStates[], name: string | undefined) =>
    ports.find(({ port = name }) => port === name);
  const extend = (states: TargetStates): TargetStates => {
    const past = findPort(pastByTarget.list(states.target), states.port);
    if (past === undefined) return states;
    return { ...states, spans: mergeAdjacent([...past.spans, ...clipSpans(states.spans, laterPeriod)]) };
  };
  const portsOf = ({ service, ports }: MeasuredService): TargetStates[] => {
    const target = `service/${service}`;
    const names = new Set([...pastByTarget.list(target), ...ports].flatMap(({ port }) => port ?? []));
    return (names.size === 0 ? [undefined] : [...names]).map((port) =>
      extend({ target, port, spans: findPort(ports, port)?.spans ?? statesFrom([]) }),
    );
  };
  return {
    ...current,
    api: extend(current.api),
    gateways: current.gateways.map(extend),
    services: current.services.map((service) => ({ ...service, ports: portsOf(service) })),
    blindSpots: [...blindSpots, ...current.blindSpots.filter(({ toMs }) => toMs >= untilMs)],
  };
}
