import type { ContainerStatus, Pod } from '@kubelab/api';
import t from 'tap';
import { podRequests } from '../src/framework/amounts.js';

/**
 * Builds a pod during an in-place resize (KEP-1287). `reason` is the reason of its PodResizePending
 * condition, if it has one.
 */
function makeResizingPod(requestedCpu: string, allocatedCpu: string | undefined, reason?: string): Pod {
  const baseStatus = { name: 'c', image: '', imageID: '', ready: true, restartCount: 0 };
  const containerStatus: ContainerStatus =
    allocatedCpu === undefined
      ? baseStatus
      : {
          ...baseStatus,
          allocatedResources: { cpu: allocatedCpu },
          resources: { requests: { cpu: allocatedCpu } },
        };
  const pendingCondition = { type: 'PodResizePending', status: 'True', reason: reason ?? '' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'default' },
    spec: { containers: [{ name: 'c', resources: { requests: { cpu: requestedCpu } } }] },
    status: {
      containerStatuses: [containerStatus],
      conditions: reason === undefined ? [] : [pendingCondition],
    },
  };
}

t.test(
  'a resizing pod counts with the larger of requested and allocated resources, unless the resize is infeasible',
  async (t) => {
    const cases: readonly [string, Pod, number][] = [
      ['no resize', makeResizingPod('100m', '100m'), 100],
      ['not reported yet', makeResizingPod('100m', undefined), 100],
      ['an increase is pending', makeResizingPod('300m', '100m'), 300],
      ['a decrease is pending', makeResizingPod('100m', '300m'), 300],
      ['the resize is deferred', makeResizingPod('300m', '100m', 'Deferred'), 300],
      ['the resize is infeasible', makeResizingPod('300', '100m', 'Infeasible'), 100],
    ];
    for (const [name, resizingPod, expectedMilliCpu] of cases)
      t.equal(podRequests(resizingPod, { withDefaults: false }).milliCpu, expectedMilliCpu, name);
  },
);
