import { type ApiFault, apiFaultMethods } from './api-fault.js';
import { kindOf } from './components.js';
import type { Effect } from './effect.js';
import { type PodNetworkFault, podFaultMethods, type ResolvedSides } from './pod-fault.js';

/**
 * A fault that selects traffic instead of components. Every apiserver or every kube-proxy applies the fault,
 * and counts the requests or packets that it affects.
 */
export type TrafficFault = ApiFault | PodNetworkFault;

interface TrafficFaultHandler {
  readonly component: 'apiserver' | 'kube-proxy';
  readonly methods: { readonly set: string; readonly list: string };
}

/**
 * For each kind of traffic fault, the component that applies it, and the RPC methods that the chaos engine
 * calls on that component.
 */
export const trafficFaultHandlers: Readonly<Record<TrafficFault['kind'], TrafficFaultHandler>> = {
  api: { component: 'apiserver', methods: apiFaultMethods },
  podPartition: { component: 'kube-proxy', methods: podFaultMethods },
  podLink: { component: 'kube-proxy', methods: podFaultMethods },
  podDelay: { component: 'kube-proxy', methods: podFaultMethods },
};

export function isTrafficFault(fault: { readonly kind: string }): fault is TrafficFault {
  return fault.kind in trafficFaultHandlers;
}

/**
 * Returns one effect for each instance that must apply the fault. `ends` has the two sides of a pod network
 * fault, if they were resolved at injection time.
 */
export function trafficEffects(
  fault: TrafficFault,
  instanceNames: readonly string[],
  ends?: ResolvedSides,
): Effect[] {
  const { component } = trafficFaultHandlers[fault.kind];
  return instanceNames
    .filter((name) => kindOf(name) === component)
    .map((instance) => ({ kind: 'traffic', at: instance, ...(ends && { ends }) }));
}
