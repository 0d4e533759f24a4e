import type { BlindSpot } from '../availability/blind-spots.js';
import { type Extent, extentOf } from '../availability/extent.js';
import type { MeasuredService, Measurements } from '../availability/measure.js';
import { pointsIn, type ReadyEndpointCounts, readyEndpointCountsIn } from '../availability/readiness.js';
import { clipStates, hasBeenDown, spansWithState, type TargetStates } from '../availability/states.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { type BoundedSpan, clipSpans, mergeSpans, overlap, type Span } from '../model/spans.js';
import { sampleGapMs, simultaneousMs } from '../model/tolerances.js';
import { markApiBounds } from './api-impact.js';

/** The measurements during an incident, whatever caused them. */
export interface Observed {
  readonly api: TargetStates;
  /** The API outages that overlap the incident, in their full length. */
  readonly apiOutages: readonly BoundedSpan[];
  readonly gateways: readonly TargetStates[];
  readonly services: readonly ObservedService[];
  readonly blindSpots: readonly BlindSpot[];
}

export interface ObservedService extends Pick<MeasuredService, 'service' | 'ports' | 'disturbed' | 'empty'> {
  readonly readiness: ReadyEndpointCounts | undefined;
  /** The nodes of its ready endpoints, as far as they are known. */
  readonly nodes: readonly string[];
  readonly hasTraffic: boolean;
  /** A proxy waited long for a CPU, so clients may have timed out uncounted. */
  readonly wasQueued: boolean;
  /** A test client got responses from the start of the incident to its end. */
  readonly isClientServed: boolean;
  /** The outages that overlap the incident, in their full length. */
  readonly outages: readonly Span[];
  readonly extent: Extent;
}

const byStart = (a: BlindSpot, b: BlindSpot) => a.fromMs - b.fromMs || a.observer.localeCompare(b.observer);

export function clipMeasurements(
  period: Span,
  { api, gateways, services, blindSpots }: Measurements,
  model: ClusterModel,
): Observed {
  const existsInPeriod = (service: MeasuredService) =>
    service.endpoints.length === 0 || readyEndpointCountsIn(service, period) !== undefined;
  return {
    api: clipStates(api, period),
    apiOutages: markApiBounds(outagesIn([api], period), model.api, api),
    gateways: gateways.map((gateway) => clipStates(gateway, period)).filter(hasBeenDown),
    services: services.filter(existsInPeriod).map((service) => clipServiceMeasurements(service, period)),
    blindSpots: clipSpans(blindSpots.toSorted(byStart), period),
  };
}

function clipServiceMeasurements(measuredService: MeasuredService, period: Span): ObservedService {
  const { service, ports, samples, clientServed, disturbed, empty, backends = [] } = measuredService;
  const outages = outagesIn(ports, period);
  return {
    service,
    ports: ports.map((port) => clipStates(port, period)),
    disturbed: clipSpans(disturbed, period),
    empty,
    readiness: readyEndpointCountsIn(measuredService, period),
    nodes: [...new Set(pointsIn(backends, period).flatMap(({ nodes }) => nodes))],
    isClientServed: clientServed.some(
      ({ fromMs, toMs }) => fromMs <= period.fromMs + simultaneousMs && toMs >= period.toMs - sampleGapMs,
    ),
    wasQueued: measuredService.queued.some((span) => overlap(span, period)),
    hasTraffic: samples.some((sample) => overlap(sample, period)),
    outages,
    extent: extentOf(outages, measuredService),
  };
}

function outagesIn(targets: readonly TargetStates[], period: Span): Span[] {
  return mergeSpans(targets.flatMap((states) => spansWithState(states, 'down'))).filter((span) =>
    overlap(span, period),
  );
}
