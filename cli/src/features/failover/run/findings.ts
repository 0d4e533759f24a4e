import type { Pod } from '@kubelab/api';
import type { FaultRecord } from '@kubelab/chaos';
import { clientKey, type FaultPeriod } from '../contract.js';

/** What a case has found so far. */
export interface Findings {
  readonly faults: FaultPeriod[];
  readonly failures: string[];
  readonly notes: string[];
}

/** Says why a fault does not test the application. `pods` are those from before the injection. Pure. */
export function faultDefect(
  { text, error, hits, nodes }: Pick<FaultRecord, 'text' | 'error' | 'hits' | 'nodes'>,
  pods: readonly Pod[],
): string | undefined {
  if (error !== undefined) return `${text}: ${error}`;
  if (hits === 0) return `${text}: the fault hit nothing`;
  if (!nodes?.length) return undefined;
  const affected = pods.filter(({ spec }) => nodes.includes(spec?.nodeName ?? ''));
  if (affected.some(({ metadata }) => metadata.labels?.[clientKey] !== undefined))
    return `${text}: the fault hit the client's own node; add a node, or choose another with client.node`;
  return affected.length === 0
    ? `${text}: the fault hit nothing, because no pod ran on ${nodes.join(', ')}`
    : undefined;
}
