// Validates label selectors and node selectors. A `FieldCursor` is a value with its field path, and its
// methods report errors at that path.

import type {
  LabelSelector,
  LabelSelectorRequirement,
  NodeSelector,
  NodeSelectorTerm,
} from '../generated/types.js';
import type { FieldCursor } from './cursor.js';
import { type Format, validateDnsSubdomain, validateLabelValue, validateQualifiedName } from './formats.js';
import { checkLabels } from './metadata.js';

export const invalidOperatorMessage = 'not a valid selector operator';

/** Returns whether the selector is valid. */
export function checkSelector(selector: FieldCursor<LabelSelector>): boolean {
  return selector.passes(() => {
    selector.ifSet('matchLabels')?.check(checkLabels);
    for (const requirement of selector.itemsAt('matchExpressions')) {
      checkOperator(requirement);
      requirement.at('key').checkFormat(validateQualifiedName);
      for (const value of requirement.itemsAt('values')) value.checkFormat(validateLabelValue);
    }
  });
}

export function checkOperator(requirement: FieldCursor<LabelSelectorRequirement>): void {
  const { operator } = requirement.fields;
  if (operator === 'In' || operator === 'NotIn')
    requirement.requireField('values', "must be specified when `operator` is 'In' or 'NotIn'");
  else if (operator === 'Exists' || operator === 'DoesNotExist')
    requirement
      .ifSet('values')
      ?.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  else requirement.at('operator').invalid(invalidOperatorMessage);
}

export function checkNodeSelector(selector: FieldCursor<NodeSelector>): void {
  selector.requireField('nodeSelectorTerms', 'must have at least one node selector term');
  for (const term of selector.itemsAt('nodeSelectorTerms')) checkNodeTerm(term, validateLabelValue);
}

export function checkNodeTerm(term: FieldCursor<NodeSelectorTerm>, valueFormat: Format): void {
  for (const requirement of term.itemsAt('matchExpressions')) {
    const values = requirement.at('values');
    if (!['Gt', 'Lt'].includes(requirement.at('operator').text)) checkOperator(requirement);
    else if (values.length !== 1)
      values.required("must be specified single value when `operator` is 'Lt' or 'Gt'");
    requirement.at('key').checkFormat(validateQualifiedName);
    for (const value of values.items()) value.checkFormat(valueFormat);
  }
  for (const requirement of term.itemsAt('matchFields')) {
    const [operator, values] = [requirement.at('operator'), requirement.at('values')];
    if (!['In', 'NotIn'].includes(operator.text)) operator.invalid(invalidOperatorMessage);
    else if (values.length !== 1)
      values.required("must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
    if (requirement.fields.key !== 'metadata.name')
      requirement.at('key').invalid('not a valid field selector key');
    else for (const value of values.items()) value.checkFormat(validateDnsSubdomain);
  }
}
