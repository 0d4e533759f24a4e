import type { ServiceAvailability } from '@kubelab/history/availability';
import type { ClusterModel } from '../model/cluster-model.js';
import { is } from '../model/events.js';
import { forever, overlap } from '../model/spans.js';
import { expiryMs, longestTimeoutMs } from '../model/tolerances.js';
import type { PodDisturbance } from './backends.js';
import { pointsIn } from './readiness.js';

/*
 * Determines how long pods stay down after their node restarts. The node becomes ready before its pods run
 * again. Unless the node was declared lost, the pods remain listed as ready endpoints throughout, so the end
 * of their outage shows only in the kubelet's reports and in the traffic.
 */

/** Returns the periods from the end of a node's failure until a Service's pods on it were running again. */
export function podRestartsOf(
  { backends = [], connections }: ServiceAvailability,
  disturbances: readonly PodDisturbance[],
  { failures, events, evidence }: ClusterModel,
): PodDisturbance[] {
  return failures.flatMap((failure) => {
    const { component: node, mode, restart, toMs: readyAtMs } = failure;
    const cause = disturbances.find(
      (span) => span.stopsPods && span.places.includes(node) && overlap(span, failure),
    );
    if (mode !== 'down' || cause === undefined) return [];
    const fromMs = cause.toMs;
    // Each snapshot lists the Service's ready pods and their nodes at one time.
    const backendSnapshots = pointsIn(backends, { fromMs, toMs: forever });
    if (!backendSnapshots[0]?.nodes.includes(node)) return [];
    const restartMs = restart?.timeMs ?? readyAtMs;
    const podReadyEvents = events.filter(
      (event) => event.instance === node && is(event, 'pod.ready') && event.timeMs >= restartMs,
    );
    const recoveryTimesMs = [
      podReadyEvents.find(({ name }) => backendSnapshots.some(({ pods }) => pods.includes(name)))?.timeMs,
      backendSnapshots.find(({ nodes }) => !nodes.includes(node))?.timeMs,
    ].filter((timeMs): timeMs is number => timeMs !== undefined && timeMs <= readyAtMs + longestTimeoutMs);
    // If the kubelet reports nothing about the pods, they have survived.
    if (recoveryTimesMs.length === 0 && evidence.nowMs > readyAtMs + expiryMs) return [];
    const success = connections.find(({ succeeded, toMs }) => succeeded > 0 && toMs >= fromMs);
    const toMs = Math.min(...recoveryTimesMs, success?.fromMs ?? forever);
    return toMs > fromMs ? { ...cause, places: [node], fromMs, toMs } : [];
  });
}
