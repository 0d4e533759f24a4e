/** Selects rows for `--only`, `--last-failed` and `--shard`. */
import { createHash } from 'node:crypto';
import { UsageError } from '@kubelab/terminal';
import { exitCodes, type FailoverTest, type Shard, type TestCase } from '../contract.js';
import { containersOf, podTemplateOf, titleOf } from '../install/objects.js';
import { balance, expectedDurationMs } from './durations.js';

/** Starts the one sentence of a shard's scope that a merge removes. */
export const otherShardsPrefix = 'The rows of the other shards: ';

/** `names` are faults or row IDs. Throws UsageError for an unknown one. */
export function selectRows(test: FailoverTest, names: readonly string[]): FailoverTest {
  const known: readonly string[] = [...new Set(test.cases.flatMap(({ name, id }) => [name, id]))];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(
      `--only: this test has no '${unknown}'; it has ${known.join(', ')}`,
      exitCodes.invalid,
    );
  const isSelected = ({ name, id }: TestCase): boolean => names.includes(name) || names.includes(id);
  return {
    ...test,
    cases: test.cases.filter(isSelected),
    omittedCases: [...(test.omittedCases ?? []), ...test.cases.filter((row) => !isSelected(row))],
  };
}

export function selectShard(
  test: FailoverTest,
  { index, count }: Pick<Shard, 'index' | 'count'>,
): { test: FailoverTest; shard: Shard } {
  const idOf = ({ id }: TestCase): string => id;
  const parts = balance(test.cases, count, (row) => expectedDurationMs(test, row)).map((part) =>
    part.map(idOf),
  );
  // The objects' other fields are left out, because a chart may generate other passwords in each job.
  const identity = [
    parts,
    test.title,
    test.isStrict,
    test.cluster,
    test.objects.map((object) => containersOf(podTemplateOf(object)).map(({ image }) => image)),
    test.client?.entries,
    test.objects.map(titleOf).sort(),
    test.cases.map(({ limits, allowedDowntime }) => [limits, allowedDowntime]),
  ];
  const fingerprint = createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 16);
  return {
    test: selectRows(test, parts[index - 1] ?? []),
    shard: { index, count, fingerprint, rows: test.cases.map(idOf) },
  };
}
