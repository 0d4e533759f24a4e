import type { Pod } from '@kubelab/api';
import type { Span, Traceparent, Tracer } from '@kubelab/telemetry';
import { redactOutput } from '@kubelab/telemetry/redaction';
import { messageOf } from '@kubelab/world/helpers';

/** While a pod is not ready, its changes are attributed to the latest write for this long. */
const traceLifetimeMs = 600_000;

export interface PodTrace {
  /**
   * The trace of the write that caused the latest reconciliation. Resulting writes and events continue it.
   */
  trace?: Traceparent | undefined;
  traceUntilMs?: number;
}

/**
 * Sets the trace of this reconciliation: that of its event, or else that of the previous
 * event while the pod is not ready.
 */
export function followTrace(memory: PodTrace, trace: Traceparent | undefined, pod: Pod, nowMs: number): void {
  if (trace !== undefined) {
    memory.trace = trace;
    memory.traceUntilMs = nowMs + traceLifetimeMs;
    return;
  }
  const isReady = pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  if (isReady === true || nowMs >= (memory.traceUntilMs ?? 0)) memory.trace = undefined;
}

/** Starts a span whose error is redacted, because it quotes the runtime or a probe. */
export function podSpan(
  tracer: Tracer | undefined,
  name: string,
  pod: Pod,
  container: string,
  trace: Traceparent | undefined,
): Span | undefined {
  const span = tracer?.start(name, 'internal', trace);
  if (span === undefined) return undefined;
  span.set('k8s.namespace.name', pod.metadata.namespace ?? '');
  span.set('k8s.pod.name', pod.metadata.name);
  span.set('k8s.container.name', container);
  return {
    traceparent: span.traceparent,
    rename: (newName) => span.rename(newName),
    set: (attribute, value) => span.set(attribute, value),
    link: (cause) => span.link(cause),
    end: (error) => span.end(error === undefined ? undefined : redactOutput(messageOf(error), { pod })),
  };
}
