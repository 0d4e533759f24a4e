import type { Plugin } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';

const name = 'SchedulingGates';
const gatedStatus = unresolvable(name, 'Scheduling is blocked due to non-empty scheduling gates');

/** Keeps pods with scheduling gates out of the queue until all gates are removed (KEP-3521). */
export function schedulingGates(): Plugin {
  return {
    name,
    preEnqueue: ({ pod }) => ((pod.spec?.schedulingGates ?? []).length === 0 ? undefined : gatedStatus),
    queueingHints: [{ eventKinds: ['TargetPod/GatesEliminated'] }],
  };
}
