import type { PodFlow } from '@kubelab/history/pod-flows';
import { signal } from '@preact/signals';
import type { PodProblem } from '../../model/pod-traffic.js';

// pod-links.tsx sets these. They are separate because that file is loaded on demand.

export const podProblems = signal<ReadonlyMap<string, PodProblem>>(new Map());
export const observedFlows = signal<readonly PodFlow[]>([]);
/** Why the flows are unknown, or ''. */
export const flowsError = signal('');
