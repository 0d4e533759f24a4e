import type { Telemetry } from '@kubelab/telemetry';

const slowThresholdMs = 1_000;

/**
 * Returns a function that takes the duration of each finished request, and records slow requests in the
 * incident timeline. A single request can hang on an unresponsive etcd member while newer requests succeed.
 */
export function slowRequestRecorder(
  { tracer, instance }: Telemetry,
  operation: 'writes' | 'reads',
): (tookMs: number) => void {
  let lastSlowRequest = { tookMs: 0, untilMs: 0 };
  return (tookMs) => {
    if (tookMs < slowThresholdMs) return;
    const untilMs = tracer.nowMs();
    const timeMs = untilMs - tookMs;
    // If slow requests overlap, record a further request only if it took at least 10% longer.
    if (timeMs < lastSlowRequest.untilMs && tookMs < 1.1 * lastSlowRequest.tookMs) return;
    lastSlowRequest = { tookMs, untilMs };
    tracer.recordStep({
      kind: 'api.hung',
      subject: `api/${instance}/${operation}`,
      text: 'has a slow request to etcd',
      timeMs,
      untilMs,
    });
  };
}
