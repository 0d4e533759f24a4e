import type { VerdictReport } from './contract.js';
import { humanDuration } from './quantities.js';

/**
 * Describes the first violation in a report of the consistency checker. Returns undefined if there is none.
 */
export function describeViolation({
  store,
  watch,
  services,
}: Pick<VerdictReport, 'store' | 'watch' | 'services'>): string | undefined {
  return store.counterexample?.message ?? watch.example ?? describeOutage(services);
}

export function describeOutage({ outageMs }: VerdictReport['services']): string | undefined {
  return outageMs === undefined
    ? undefined
    : `the Service did not respond for ${humanDuration(outageMs)}, although it had ready endpoints`;
}
