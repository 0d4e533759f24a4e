import { type ApiFault, apiFaultMethods } from './api-fault.js';
import type { Fault } from './contract.js';
import { type PodNetworkFault, podFaultMethods } from './pod-fault.js';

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
  podDelay: { component: 'kube-proxy', methods: podFaultMethods },
};

export function isTrafficFault(fault: Fault): fault is TrafficFault {
  return fault.kind in trafficCarriers;
}
