import { type ApiFault, apiFaultMethods } from './api-fault.js';
import { kindOf } from './components.js';
import type { Effect } from './effect.js';
import { type PinnedEnds, type PodNetworkFault, podFaultMethods } from './pod-fault.js';

/** A fault that selects traffic instead of components. All instances of one kind apply it and count hits. */
export type TrafficFault = ApiFault | PodNetworkFault;

interface Carrier {
  readonly component: 'apiserver' | 'kube-proxy';
  readonly methods: { readonly set: string; readonly list: string };
}

/** The components that apply each kind. chaos-0 needs to know nothing else about it. */
export const trafficCarriers: Readonly<Record<TrafficFault['kind'], Carrier>> = {
  api: { component: 'apiserver', methods: apiFaultMethods },
  podPartition: { component: 'kube-proxy', methods: podFaultMethods },
  podLink: { component: 'kube-proxy', methods: podFaultMethods },
  podDelay: { component: 'kube-proxy', methods: podFaultMethods },
};

export function isTrafficFault(fault: { readonly kind: string }): fault is TrafficFault {
  return fault.kind in trafficCarriers;
}

export function trafficEffects(fault: TrafficFault, names: readonly string[], ends?: PinnedEnds): Effect[] {
  const { component } = trafficCarriers[fault.kind];
  return names
    .filter((name) => kindOf(name) === component)
    .map((at) => ({ kind: 'traffic', at, ...(ends && { ends }) }));
}
