import type { JobSpec, PodFailurePolicyOnExitCodesRequirement, PodSpec } from '../../generated/types.js';
import { omittedValue } from '../../status-errors.js';
import type { FieldCursor } from '../cursor.js';
import { validateQualifiedName } from '../formats.js';
import { allContainers } from '../pod/containers.js';
import { parseAndCheckIndexes } from './job-indexes.js';

const rulesMax = 20;

/** Validates a Job's podFailurePolicy (KEP-3329). */
export function checkFailurePolicy(spec: FieldCursor<JobSpec>): void {
  const rules = spec.at('podFailurePolicy').at('rules');
  if (!rules.maxItems(rulesMax)) return;
  for (const rule of rules.items()) {
    const { action, onExitCodes, onPodConditions } = rule.fields;
    // Without arguments, `checkEnum` checks the value against the field's enum values.
    rule.requireField('action', 'valid values: ["Count" "FailIndex" "FailJob" "Ignore"]')?.checkEnum();
    if (action === 'FailIndex' && spec.fields.backoffLimitPerIndex === undefined)
      rule.at('action').invalid('requires the backoffLimitPerIndex to be set');
    if (onExitCodes !== undefined) checkExitCodes(rule.at('onExitCodes'), spec.at('template').at('spec'));
    rule.at('onPodConditions').maxItems(rulesMax);
    for (const pattern of rule.itemsAt('onPodConditions')) {
      pattern.at('type').checkFormat(validateQualifiedName);
      pattern.requireField('status', 'valid values: ["False" "True" "Unknown"]')?.checkEnum();
    }
    // With `omittedValue`, the error message does not print the field's value.
    if (onExitCodes && onPodConditions)
      rule.invalid('specifying both OnExitCodes and OnPodConditions is not supported', omittedValue);
    if (!onExitCodes && !onPodConditions)
      rule.invalid('specifying one of OnExitCodes and OnPodConditions is required', omittedValue);
  }
}

function checkExitCodes(
  requirement: FieldCursor<PodFailurePolicyOnExitCodesRequirement>,
  pod: FieldCursor<PodSpec>,
): void {
  const { containerName, operator, values = [] } = requirement.fields;
  requirement.requireField('operator', 'valid values: ["In" "NotIn"]')?.checkEnum();
  if (!allContainers(pod).some(({ fields }) => fields.name === containerName))
    requirement
      .ifSet('containerName')
      ?.invalid('must be one of the container or initContainer names in the pod template');
  const [codeList, seenCodes] = [requirement.at('values'), new Set()];
  if (codeList.length === 0) codeList.invalid('at least one value is required');
  codeList.maxItems(255);
  for (const code of codeList.items()) {
    if (code.value === 0 && operator === 'In') code.invalid('must not be 0 for the In operator');
    code.checkUnique(seenCodes);
  }
  if (values.some((value, at) => value < (values[at - 1] ?? value))) codeList.invalid('must be ordered');
}

/** Validates a Job's successPolicy (KEP-3998). */
export function checkSuccessPolicy(spec: FieldCursor<JobSpec>): void {
  const { completions = 0 } = spec.fields;
  const rules = spec
    .ifSet('successPolicy')
    ?.requireField('rules', 'at least one rules must be specified when the successPolicy is specified');
  rules?.maxItems(rulesMax);
  for (const rule of rules?.items() ?? []) {
    const [indexes, succeededCount] = [rule.ifSet('succeededIndexes'), rule.ifSet('succeededCount')];
    if (!indexes && !succeededCount)
      rule.required('at least one of succeededCount or succeededIndexes must be specified');
    indexes?.maxBytes(64 * 1024);
    const indexCount = parseAndCheckIndexes(rule, 'succeededIndexes', completions).reduce(
      (sum, [from, to]) => sum + to - from + 1,
      0,
    );
    succeededCount?.atLeast(0);
    succeededCount?.atMost(
      completions,
      `must be less than or equal to ${completions} (the number of specified completions)`,
    );
    if (indexes)
      succeededCount?.atMost(
        indexCount,
        `must be less than or equal to ${indexCount} (the number of indexes in the specified succeededIndexes field)`,
      );
  }
}
