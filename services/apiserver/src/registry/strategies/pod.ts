import { containerResources, isPodLevelResource, type Pod, type PodSpec, qosClass } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

const gated = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
};

export const podStrategy: Strategy = {
  /** New pods are Pending, regardless of the status that the client sent. */
  prepareCreate: (object) => {
    const { spec } = object as Pod;
    if (spec !== undefined) defaultPodRequests(spec);
    const lastTransitionTime = object.metadata.creationTimestamp;
    const gates = spec?.schedulingGates?.length ? { conditions: [{ lastTransitionTime, ...gated }] } : {};
    object.status = {
      phase: 'Pending',
      ...gates,
      ...(spec === undefined ? {} : { qosClass: qosClass(spec) }),
    };
  },
  /** Clients that stand in for a kubelet often set only `podIP`. If both fields disagree, that one wins. */
  prepareUpdate: (object, _old, subresource) => {
    const { status } = object as Pod;
    if (subresource !== 'status' || status === undefined) return;
    const [first, given] = [status.podIPs?.[0]?.ip, status.podIP ?? ''];
    if (given !== '' && given !== first) status.podIPs = [{ ip: given }];
  },
  decideDelete: (object, requested) => {
    const { spec, status } = object as Pod;
    const unscheduled = (spec?.nodeName ?? '') === '';
    const finished = status?.phase === 'Succeeded' || status?.phase === 'Failed';
    const wanted = requested ?? spec?.terminationGracePeriodSeconds ?? 30;
    // No kubelet runs this pod, so no grace period is needed.
    return { graceSeconds: unscheduled || finished ? 0 : Math.max(0, wanted), held: false };
  },
};

/**
 * A pod with limits of its own requests as much as its containers do, or else its limits (KEP-2837). Only new
 * pods get this default, because the spec of a stored pod cannot change.
 */
function defaultPodRequests(spec: PodSpec): void {
  const { resources } = spec;
  if (resources?.limits === undefined) return;
  // Requests of huge pages are always equal to their limits.
  const needed = Object.entries(containerResources(spec, 'requests')).filter(
    ([name]) => name === 'cpu' || name === 'memory',
  );
  const limits = Object.entries(resources.limits).filter(([name]) => isPodLevelResource(name));
  resources.requests = { ...Object.fromEntries([...limits, ...needed]), ...resources.requests };
}
