import type { PodFlow } from '@kubelab/history/pod-flows';
import { signal } from '@preact/signals';
import type { PodProblem } from '../../model/pod-traffic.js';

// The pod-to-pod connections and pod network problems that the topology view shows. pod-links.tsx writes
// these signals. They are defined here so that pod-links.tsx can be loaded lazily.

export const podProblems = signal<ReadonlyMap<string, PodProblem>>(new Map());
export const observedFlows = signal<readonly PodFlow[]>([]);
/** The error from the last attempt to load `observedFlows`, or ''. */
export const flowsError = signal('');
