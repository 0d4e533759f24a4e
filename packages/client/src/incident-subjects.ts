// Helpers for components that record steps (timeline entries) for incident reports. A subject is a string,
// such as `pod/default/web`, that identifies what a step is about.

import type { Endpoint, KubeObject } from '@kubelab/api';
import type { Subject } from '@kubelab/telemetry';

/** The subject that identifies a pod in the steps of an incident report. */
export function podSubject({ metadata }: Pick<KubeObject, 'metadata'>): Subject<'pod'> {
  return `pod/${metadata.namespace}/${metadata.name}`;
}

/** A pod that was added to or removed from a Service's ready endpoints. */
export interface EndpointChange {
  /** Identifies the endpoint in incident reports, as `endpoint/NAMESPACE/SERVICE/POD`. */
  readonly subject: Subject<'endpoint'>;
  /** The Service, as `NAMESPACE/NAME`. */
  readonly service: string;
  readonly pod: string;
  readonly isAdded: boolean;
  /** The pod is being deleted, or is gone. */
  readonly isTerminatingOrGone: boolean;
}

/** Compares the ready pods in two versions of an EndpointSlice. */
export function endpointChanges(
  { namespace, service }: { readonly namespace: string | undefined; readonly service: string },
  oldEndpoints: readonly Endpoint[],
  newEndpoints: readonly Endpoint[],
): EndpointChange[] {
  const podNamesWhere = (
    endpoints: readonly Endpoint[],
    matches: (conditions: Endpoint['conditions']) => boolean,
  ) =>
    new Set(
      endpoints.flatMap(({ targetRef, conditions }) => (matches(conditions) ? (targetRef?.name ?? []) : [])),
    );
  const isReady = (conditions: Endpoint['conditions']) => conditions?.ready !== false;
  const [readyBefore, readyAfter] = [
    podNamesWhere(oldEndpoints, isReady),
    podNamesWhere(newEndpoints, isReady),
  ];
  const nonTerminatingPods = podNamesWhere(newEndpoints, (conditions) => conditions?.terminating !== true);
  const changedPods = [
    ...[...readyBefore].filter((pod) => !readyAfter.has(pod)),
    ...[...readyAfter].filter((pod) => !readyBefore.has(pod)),
  ];
  return changedPods.map((pod) => ({
    subject: `endpoint/${namespace}/${service}/${pod}`,
    service: `${namespace}/${service}`,
    pod,
    isAdded: readyAfter.has(pod),
    isTerminatingOrGone: !nonTerminatingPods.has(pod),
  }));
}
