// Formats the result of running one scenario on Kubernetes and on kubelab.

import type { Outcome } from './comparison.js';
import { type Difference, findFailure } from './transcript/differences.js';

const valueLengthMax = 400;

/**
 * `known` means that the difference is documented in docs/reference/differences.md. `broken` means that the
 * scenario does not complete even on Kubernetes.
 */
export const verdicts = ['equal', 'known', 'differs', 'broken'] as const;
export type Verdict = (typeof verdicts)[number];

export function verdictOf({ scenario, expected, differences }: Outcome, isSelfComparison: boolean): Verdict {
  if (findFailure(expected) !== undefined) return 'broken';
  if (differences.length === 0) return 'equal';
  return scenario.divergence === undefined || isSelfComparison ? 'differs' : 'known';
}

export function formatOutcome(
  outcome: Outcome,
  { self: isSelfComparison, show: shownMax }: { self: boolean; show: number },
): string[] {
  const { scenario, expected, differences, tookMs } = outcome;
  const verdict = verdictOf(outcome, isSelfComparison);
  const differingCount = new Set(differences.map(({ path }) => path[0])).size;
  const recordCountText = `${differingCount === 0 ? '' : `${differingCount} of `}${Object.keys(expected).length} records`;
  const headline = `${verdict.padEnd(8)}${scenario.name} (${recordCountText}, ${(tookMs / 1000).toFixed(1)} s)`;
  if (verdict === 'known') return [`${headline}: ${scenario.divergence}`];
  if (verdict === 'broken') return [headline, `  on Kubernetes, ${findFailure(expected)}`];
  const distinctDifferences = deduplicate(differences);
  const differenceLines = distinctDifferences.slice(0, shownMax).flatMap((difference) => {
    const [reference, candidate] = excerptValues(difference);
    return [
      `  ${difference.path.slice(0, 2).join(' > ')} ${difference.path.slice(2).join('.')}`,
      `      Kubernetes: ${reference}`,
      `      ${isSelfComparison ? 'the second:' : 'kubelab:   '} ${candidate}`,
    ];
  });
  return [
    headline,
    ...differenceLines,
    ...(distinctDifferences.length > shownMax
      ? [`  and ${distinctDifferences.length - shownMax} more (--show N)`]
      : []),
  ];
}

/** Removes duplicates, because the same difference usually appears in many objects and snapshots. */
function deduplicate(differences: readonly Difference[]): Difference[] {
  const firstByKey = new Map<string, Difference>();
  for (const difference of differences) {
    const key = JSON.stringify([difference.path.slice(2), difference.expected, difference.actual]);
    if (!firstByKey.has(key)) firstByKey.set(key, difference);
  }
  return [...firstByKey.values()];
}

/** Shortens both values to the part around their first difference. */
function excerptValues({ expected, actual }: Difference): string[] {
  const [expectedText, actualText] = [formatValue(expected), formatValue(actual)];
  let commonLength = 0;
  while (commonLength < expectedText.length && expectedText[commonLength] === actualText[commonLength])
    commonLength += 1;
  const start = Math.max(0, commonLength - valueLengthMax / 2);
  const end = start + valueLengthMax;
  return [expectedText, actualText].map(
    (text) => `${start > 0 ? '...' : ''}${text.slice(start, end)}${text.length > end ? '...' : ''}`,
  );
}

function formatValue(value: unknown): string {
  return JSON.stringify(value, (name, inner) => (name === 'managedFields' ? undefined : inner)) ?? '(absent)';
}
