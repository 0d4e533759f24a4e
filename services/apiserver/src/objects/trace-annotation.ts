import type { KindInfo, KubeObject } from '@kubelab/api';
import { isSampled, parseTraceparent, type Span } from '@kubelab/telemetry';
import type { RequestScope } from '../request/scope.js';

/**
 * Trace context of the request that wrote the object, if it was sampled. The annotation has no field manager.
 */
export const traceAnnotation = 'tracing.k8s.io/traceparent';

export function annotateTrace({ traceAnnotationValue }: RequestScope, object: KubeObject): KubeObject {
  if (traceAnnotationValue !== undefined && object.kind !== 'Event')
    object.metadata.annotations = { ...object.metadata.annotations, [traceAnnotation]: traceAnnotationValue };
  return object;
}

/**
 * If a create request is not sampled but its object carries a trace annotation, starts a span that continues
 * the annotated trace. A new span is needed because the annotated request has already finished.
 */
export function continueTrace(scope: RequestScope, kind: KindInfo, sent: KubeObject): Span | undefined {
  const sentTrace = sent.metadata.annotations?.[traceAnnotation];
  if (isSampled(scope.trace) || parseTraceparent(sentTrace) === undefined) return undefined;
  return scope.tracer?.start(`create ${kind.resource}`, 'consumer', sentTrace);
}
