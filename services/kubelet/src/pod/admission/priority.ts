import type { Pod } from '@kubelab/api';
import { isStaticPod } from '../spec.js';

/** The priority of system-cluster-critical. Pods with at least this priority are critical. */
export const criticalPriority = 2_000_000_000;

/** Critical pods, which include static pods, are never evicted. */
export function isCritical(pod: Pod): boolean {
  return (pod.spec?.priority ?? 0) >= criticalPriority || isStaticPod(pod);
}
