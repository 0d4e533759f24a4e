import type { FieldError } from '../../contract.js';
import type { ResourceAttributes } from '../../generated/types.js';
import { FieldCursor } from '../cursor.js';
import { validateLabelValue, validateQualifiedName } from '../formats.js';
import { checkOperator } from '../selectors.js';

const knownOperators = ['In', 'NotIn', 'Exists', 'DoesNotExist'];

/**
 * Checks the selectors of an access review. Unknown operators are accepted, because a later Kubernetes
 * version may add operators.
 */
export function reviewSelectorErrors(attributes: ResourceAttributes): FieldError[] {
  const root = new FieldCursor(attributes, 'io.k8s.api.authorization.v1.ResourceAttributes').withErrorPath(
    'spec.resourceAttributes',
  );
  for (const name of ['fieldSelector', 'labelSelector'] as const) {
    const selector = root.ifSet(name);
    if (selector === undefined) continue;
    if (selector.fields.requirements)
      selector.ifSet('rawSelector')?.invalid('may not specified at the same time as requirements');
    else if (!selector.fields.rawSelector)
      selector.requireField(
        'requirements',
        `when ${selector.path} is specified, requirements or rawSelector is required`,
      );
    for (const requirement of selector.itemsAt('requirements')) {
      if (name === 'fieldSelector') requirement.requireField('key', 'must be specified');
      if (knownOperators.includes(requirement.at('operator').text)) checkOperator(requirement);
      if (name === 'fieldSelector') continue;
      requirement.at('key').checkFormat(validateQualifiedName);
      for (const value of requirement.itemsAt('values')) value.checkFormat(validateLabelValue);
    }
  }
  return root.errors;
}
