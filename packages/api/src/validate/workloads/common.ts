// Checks shared by the workload validators. A `FieldCursor` is a value with its field path, and its methods
// report errors at that path.

import type { LabelSelector, PodTemplateSpec, ReplicaSetStatus } from '../../generated/types.js';
import { deepEqual } from '../../json/json.js';
import { matchesSelector } from '../../selectors/selectors.js';
import type { FieldCursor } from '../cursor.js';
import { regexFormat } from '../formats.js';

const percentFormat = regexFormat(
  '[0-9]+%',
  "a valid percent string must be a numeric string followed by an ending '%'",
  ['1%', '93%'],
);

/** Checks a number of pods, or a percentage of them. */
export function checkIntOrPercent(amount: FieldCursor<number | string>): void {
  if (typeof amount.value === 'string') amount.checkFormat(percentFormat);
  else amount.atLeast(0);
}

export function checkAtMost100Percent(amount: FieldCursor<number | string>): void {
  if (amount.text.endsWith('%') && numericPartOf(amount) > 100)
    amount.invalid('must not be greater than 100%');
}

/**
 * Returns the numeric part of a count or percentage, such as 25 for `25%`. Returns 0 for a malformed string.
 */
export function numericPartOf({ value = 0 }: FieldCursor<number | string>): number {
  return typeof value === 'number' ? value : Number(/^(\d+)%?$/.exec(value)?.[1] ?? 0);
}

/** An absent selector selects nothing. */
export function checkSelectorMatchesTemplate(
  selector: LabelSelector | undefined,
  template: FieldCursor<PodTemplateSpec>,
): void {
  const labels = template.at('metadata').at('labels');
  if (selector === undefined || !matchesSelector(selector, labels.value))
    labels.invalid('`selector` does not match template `labels`');
}

/** Checks a template whose pods run until they are deleted. */
export function checkLongRunningTemplate(template: FieldCursor<PodTemplateSpec>, kind: string): void {
  const spec = template.at('spec');
  spec.at('restartPolicy').checkEnum(['Always']);
  spec.ifSet('activeDeadlineSeconds')?.forbidden(`activeDeadlineSeconds in ${kind} is not Supported`);
}

export function checkSelectorNotEmpty(selector: FieldCursor<LabelSelector>, kind: string): void {
  if (deepEqual(selector.value, {})) selector.invalid(`empty selector is invalid for ${kind}`);
}

type ReplicaCounts = Pick<ReplicaSetStatus, 'readyReplicas' | 'availableReplicas'> & { replicas?: number };

/** The counts named in `countFields`, such as readyReplicas, must not exceed `replicas`. */
export function checkReplicaCounts<T extends ReplicaCounts>(
  status: FieldCursor<T>,
  countFields: readonly (keyof T & string)[],
  readyFieldName = 'readyReplicas',
): void {
  for (const name of countFields)
    status.at(name).atMost(status.at('replicas').number, 'cannot be greater than status.replicas');
  status
    .at('availableReplicas')
    .atMost(status.at('readyReplicas').number, `cannot be greater than ${readyFieldName}`);
}

export function checkCollisionCount(count: FieldCursor<number>, oldCount: number | undefined): void {
  if (oldCount !== undefined && (count.value === undefined || count.value < oldCount))
    count.invalid('cannot be decremented', count.number);
}
