import type { ServiceAvailability } from '@kubelab/history/availability';
import { type Event, is } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { intersectSpans, mergeSpans, type Span } from '../model/spans.js';
import { sampleGapMs } from '../model/tolerances.js';

/*
 * A pod stays an endpoint until its readiness probe has failed several times. Until then, the kernel accepts
 * connections for the pod, so it is unknown whether clients were served.
 */

/** Returns, by pod, the periods from the last successful probe until the pod was reported as not ready. */
export function failingProbesIn(events: readonly Event[]): Multimap<string, Span> {
  const failingSpansByPod = new Multimap<string, Span>();
  for (const event of events) {
    if (is(event, 'pod.notReady') && event.probePassedMs !== undefined) {
      failingSpansByPod.add(event.name, { fromMs: event.probePassedMs, toMs: event.timeMs });
    }
  }
  return failingSpansByPod;
}

/** Returns the periods in which no ready endpoint of a Service is known to have passed its probe. */
export function allProbesFailingPeriodsOf(
  { backends = [] }: ServiceAvailability,
  failingSpansByPod: Multimap<string, Span>,
): Span[] {
  // Each item of `backends` lists the Service's ready pods from its time until the next item.
  const periods = backends.slice(1).flatMap(({ timeMs: toMs }, index) => {
    const { timeMs: fromMs = toMs, pods = [] } = backends[index] ?? {};
    // The endpoint is removed shortly after the pod is reported as not ready.
    const failingPeriodsOf = (pod: string) =>
      failingSpansByPod
        .list(pod)
        .filter((span) => span.fromMs < toMs && toMs - span.toMs < sampleGapMs)
        .map((span) => ({ fromMs: Math.max(fromMs, span.fromMs), toMs }));
    return intersectSpans(pods.map(failingPeriodsOf));
  });
  return mergeSpans(periods);
}
