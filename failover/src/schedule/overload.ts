import type { CaseResult } from '../contract.js';

/**
 * Whether a row may have failed only because the machine was busy. A second attempt could hide a race, so it
 * is ruled out by an observed cause, by damaged data, and by a likely cause that has a patch.
 */
export function mayBeOverload(
  { verdict, causes = [], violations, figures, incidents }: CaseResult,
  { wasMachineBusy }: { readonly wasMachineBusy: boolean },
): boolean {
  if (verdict !== 'failed' || causes.some(({ certainty }) => certainty === 'observed')) return false;
  if (figures?.lostWrites || figures?.duplicateValues || violations.some(({ rule }) => rule === 'keeps-data'))
    return false;
  if (causes.some(({ id }) => id === 'overload')) return true;
  if (causes.some(({ changes }) => changes.length > 0)) return false;
  return wasMachineBusy || incidents.some(({ origin }) => origin === 'overload');
}
