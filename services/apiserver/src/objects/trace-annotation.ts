import type { KubeObject } from '@kubelab/api';
import { isSampled, parseTraceparent } from '@kubelab/telemetry';
import type { RequestScope } from '../request/scope.js';

/**
 * Trace context of the request that wrote the object, if it was sampled. The annotation has no field manager.
 */
export const traceAnnotation = 'tracing.k8s.io/traceparent';

export function annotateTrace({ annotation }: RequestScope, object: KubeObject): KubeObject {
  if (annotation !== undefined && object.kind !== 'Event')
    object.metadata.annotations = { ...object.metadata.annotations, [traceAnnotation]: annotation };
  return object;
}

/**
 * If the request is not sampled but the sent object has a sampled trace context,
 * the request continues that trace.
 */
export function continuedBy(scope: RequestScope, { metadata }: KubeObject): RequestScope {
  const own = metadata.annotations?.[traceAnnotation];
  if (!isSampled(own) || isSampled(scope.trace) || parseTraceparent(own) === undefined) return scope;
  return { ...scope, trace: own };
}
