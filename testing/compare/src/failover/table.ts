/**
 * Computes metrics and verdicts from saved failover runs, and checks whether kubelab's results lie within the
 * range that was measured on Kubernetes.
 */
import { ClientLog, computeClientMetrics, judgeOperations, recoveredAfterMs } from '@kubelab/failover/rules';
import { faultKinds, type Row, type Run, type SideName, sideNames } from './contract.js';

/**
 * How far a metric may lie outside the Kubernetes range: the larger of `fraction` and an absolute amount (a
 * number of errors, or seconds of recovery).
 */
const tolerance = { fraction: 0.25, errors: 3, recovery: 1 };

interface Result extends Row {
  readonly side: SideName;
  readonly verdict: 'passed' | 'failed';
  readonly errors: number;
  /** In seconds. Infinite if the client had not recovered when the observation ended. */
  readonly recovery: number;
}

function evaluateRow({ side, logs }: Run, row: Row): Result {
  const { rounds, endMs } = row;
  const lines = (logs[row.application] ?? '').split('\n');
  const log = new ClientLog();
  log.append(Buffer.from(lines.filter((line) => Date.parse(line.split(' ', 1).join()) <= endMs).join('\n')));
  log.end();
  const kind = faultKinds[row.fault];
  const lastsUntilHealed = kind !== 'planned' && kind !== 'crash';
  const faults = rounds.map((round) => ({
    ...round,
    kind,
    text: row.fault,
    healedMs: lastsUntilHealed ? round.toMs : undefined,
  }));
  const { failed, succeeded, recoveryMs } = computeClientMetrics(log, faults, endMs);
  if (failed + succeeded === 0)
    throw new Error(`${side}: ${row.application} has no requests during ${row.fault}`);
  const violations = judgeOperations({
    operations: log.operations,
    endMs,
    faults,
    observations: [{ fromMs: endMs - recoveredAfterMs, toMs: endMs }],
    limits: {},
    allowsErrors: false,
  });
  const passes =
    violations.length === 0 && recoveryMs !== null && row.isStable && !rounds.some(({ blocked }) => blocked);
  const recovery = (recoveryMs ?? Number.POSITIVE_INFINITY) / 1_000;
  return { ...row, side, verdict: passes ? 'passed' : 'failed', errors: failed, recovery };
}

function findDifferences(kubernetesResults: readonly Result[], kubelabResults: readonly Result[]): string[] {
  const isInRange = (result: Result, metric: 'errors' | 'recovery') => {
    const values = kubernetesResults.map((referenceResult) => referenceResult[metric]);
    const [min, max] = [Math.min(...values), Math.max(...values)];
    return (
      result[metric] >= Math.min(min * (1 - tolerance.fraction), min - tolerance[metric]) &&
      result[metric] <= Math.max(max * (1 + tolerance.fraction), max + tolerance[metric])
    );
  };
  const matchesReference = ({ verdict }: Result) =>
    kubernetesResults.some((referenceResult) => referenceResult.verdict === verdict);
  return [
    ...(kubelabResults.every(matchesReference) ? [] : ['verdict']),
    ...(['errors', 'recovery'] as const).filter(
      (metric) => !kubelabResults.every((result) => isInRange(result, metric)),
    ),
  ];
}

function formatRange<K extends string>(results: readonly Record<K, number>[], metric: K): string {
  const values = results.map((result) => result[metric]);
  const formatValue = (value: number) =>
    Number.isFinite(value) ? String(Number(value.toFixed(1))) : 'never';
  return values.length === 0
    ? '-'
    : [...new Set([Math.min(...values), Math.max(...values)].map(formatValue))].join('–');
}

function formatVerdict(results: readonly Result[]): string {
  const failureCount = results.filter(({ verdict }) => verdict === 'failed').length;
  return failureCount > 0 && failureCount < results.length
    ? `failed ${failureCount} of ${results.length}`
    : (results[0]?.verdict ?? '-');
}

/**
 * Returns a Markdown table and a summary. A row is compared only if it was measured on both Kubernetes and
 * kubelab.
 */
export function compareRuns(runs: readonly Run[]): { lines: string[]; differs: boolean } {
  const results = runs.flatMap((run) => run.rows.map((row) => evaluateRow(run, row)));
  if (results.length === 0) throw new Error('there are no saved runs');
  const keyOf = ({ fault, application }: Row) => `${fault} | ${application}`;
  const resultsOf = (side: SideName) => results.filter((result) => result.side === side);
  const rows = [...new Set(results.map(keyOf))].map((key) => {
    const [kubernetesResults = [], kubelabResults = []] = sideNames.map((side) =>
      resultsOf(side).filter((result) => keyOf(result) === key),
    );
    const differences =
      kubernetesResults.length > 0 && kubelabResults.length > 0
        ? findDifferences(kubernetesResults, kubelabResults)
        : undefined;
    const cells = [kubernetesResults, kubelabResults].flatMap((side) => [
      formatVerdict(side),
      formatRange(side, 'errors'),
      formatRange(side, 'recovery'),
    ]);
    return {
      differences,
      line: `| ${[key, ...cells, differences?.join(', ') ?? 'not compared'].join(' | ')} |`,
    };
  });
  const differencesPerRow = rows.flatMap(({ differences }) =>
    differences === undefined ? [] : [differences],
  );
  const matchCounts = ['verdict', 'errors', 'recovery'].map(
    (name) => `${name} ${differencesPerRow.filter((differences) => !differences.includes(name)).length}`,
  );
  const lines = [
    '| fault | application | Kubernetes | errors | recovery (s) | kubelab | errors | recovery (s) | differs in |',
    `|${' --- |'.repeat(9)}`,
    ...rows.map(({ line }) => line),
    '',
    ...runs.map(({ side, rows }) => `A run of ${side}: load average ${formatRange(rows, 'load')}`),
    `Matches in ${differencesPerRow.length} compared rows: ${matchCounts.join(', ')}`,
  ];
  return { lines, differs: differencesPerRow.flat().length > 0 };
}
