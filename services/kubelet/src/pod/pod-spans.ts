import type { ContainerStateWaiting, Pod } from '@kubelab/api';
import { pathAttributes, type Span, type Traceparent, type Tracer } from '@kubelab/telemetry';
import { redactMessage, redactOutput } from '@kubelab/telemetry/redaction';
import { messageOf } from '@kubelab/world/helpers';
import { ConfigError } from './sources/env.js';

/**
 * How long the reconciliations of a pod that is not ready yet keep using the trace of the pod's latest API
 * write.
 */
const traceLifetimeMs = 600_000;

const waitReasons: ReadonlyMap<string | undefined, string> = new Map([
  ['CrashLoopBackOff', 'restart backoff'],
  ['ImagePullBackOff', 'image pull backoff'],
  ['ErrImagePull', 'image pull backoff'],
  ['CreateContainerConfigError', 'retry backoff'],
]);

/** Labels the wait before a container's start in a trace, by the container's last status. */
export function withWaitReason(
  span: Span | undefined,
  waiting: ContainerStateWaiting = {},
): Span | undefined {
  const isPulling = /^(Still pulling|Unpacking) image/.test(waiting.message ?? '');
  const reason = isPulling ? 'image pull' : waitReasons.get(waiting.reason);
  if (reason !== undefined) span?.set(pathAttributes.waitReason, reason);
  return span;
}

export interface PodTrace {
  /**
   * The trace of the write that caused the latest reconciliation. Resulting writes and events continue it.
   */
  trace?: Traceparent | undefined;
  traceUntilMs?: number;
}

/**
 * Chooses the trace for a reconciliation. Uses the trace of the triggering event if there is one. Otherwise
 * keeps the previous trace until the pod is ready or the trace expires.
 */
export function updatePodTrace(
  podTrace: PodTrace,
  trace: Traceparent | undefined,
  pod: Pod,
  nowMs: number,
): void {
  if (trace !== undefined) {
    podTrace.trace = trace;
    podTrace.traceUntilMs = nowMs + traceLifetimeMs;
    return;
  }
  const isReady = pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  if (isReady === true || nowMs >= (podTrace.traceUntilMs ?? 0)) podTrace.trace = undefined;
}

/**
 * Starts a span for a container operation. Its error message is redacted, because output of the runtime or a
 * probe may contain secrets.
 */
export function startPodSpan(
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
  if (container !== '') span.set('k8s.container.name', container);
  return {
    traceparent: span.traceparent,
    rename: (newName) => span.rename(newName),
    set: (attribute, value) => span.set(attribute, value),
    link: (cause) => span.link(cause),
    end: (error) => span.end(error === undefined ? undefined : redactError(error, pod)),
  };
}

function redactError(error: unknown, pod: Pod): string {
  return error instanceof ConfigError
    ? redactMessage(error.message, 'CreateContainerConfigError', { pod })
    : redactOutput(messageOf(error), { pod });
}
