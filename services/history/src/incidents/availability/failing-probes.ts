import type { ServiceAvailability } from '@kubelab/history/availability';
import type { Event } from '../model/events.js';
import type { Multimap } from '../model/multimap.js';
import { forever, intersectSpans, mergeSpans, type Span } from '../model/spans.js';
import { sampleGapMs } from '../model/tolerances.js';

/*
 * A pod stays an endpoint until its readiness probe has failed several times. Until then, the kernel accepts
 * connections for the pod, so it is unknown whether clients were served.
 */

/** Returns the periods in which no ready endpoint of a Service is known to have passed its probe. */
export function allProbesFailingPeriodsOf(
  { backends = [] }: ServiceAvailability,
  notReadyByPod: Multimap<string, Event>,
): Span[] {
  // Each item of `backends` lists the Service's ready pods from its time until the next item.
  const periods = backends.slice(1).flatMap(({ timeMs: toMs }, index) => {
    const { timeMs: fromMs = toMs, pods = [] } = backends[index] ?? {};
    // The endpoint is removed shortly after the pod is reported as not ready.
    const failingPeriodsOf = (pod: string) =>
      notReadyByPod
        .list(pod)
        .flatMap(({ probePassedMs = forever, timeMs }) =>
          probePassedMs < toMs && toMs - timeMs < sampleGapMs
            ? { fromMs: Math.max(fromMs, probePassedMs), toMs }
            : [],
        );
    return intersectSpans(pods.map(failingPeriodsOf));
  });
  return mergeSpans(periods);
}
