import { dateText, formatTimeSpan } from './incident-text.js';
import type { Freshness } from './incidents.js';

/** Data up to this age counts as current. */
export const freshAgeMaxMs = 3_000;

/** Returns warnings for the user if a response of the history service (history-0) is stale or incomplete. */
export function freshnessWarnings({ asOfMs, ageMs, incomplete }: Freshness): string[] {
  const warnings = incomplete.map(({ reason, timeMs }) =>
    reason === 'disk-full'
      ? `Incomplete: history-0 has been unable to write to its disk since ${dateText(timeMs)}. Later failures and repairs may be missing.`
      : `Incomplete: history-0 started with an empty data directory at ${dateText(timeMs)}. Earlier incidents are missing or only partly rebuilt.`,
  );
  if (ageMs > freshAgeMaxMs && !incomplete.some(({ reason }) => reason === 'disk-full')) {
    warnings.unshift(
      `This data is ${formatTimeSpan(ageMs)} old: history-0 is still processing the events since ${dateText(asOfMs)}.`,
    );
  }
  return warnings;
}
