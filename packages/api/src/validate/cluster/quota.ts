import type { ResourceQuota, ScopedResourceSelectorRequirement } from '../../generated/types.js';
import { deepEqual } from '../../json/json.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import type { StringMap } from '../metadata.js';
import { checkAmount, isQuotaResource, resourceNameFormat } from '../resources.js';
import { invalidOperatorMessage } from '../selectors.js';

const podResources = [
  'pods',
  ...['cpu', 'memory'].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
];
/** The standard resources that a quota with a scope may limit. */
const resourcesOfScope = new Map([
  ['BestEffort', ['pods']],
  ['NotBestEffort', podResources],
  ['Terminating', podResources],
  ['NotTerminating', podResources],
  ['CrossNamespacePodAffinity', podResources],
  ['PriorityClass', podResources],
  ['VolumeAttributesClass', ['persistentvolumeclaims', 'requests.storage']],
]);
const mustBeExistsMessage =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, " +
  'ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity';

export const quotaValidator: Validator<ResourceQuota> = {
  requiresQualifiedFinalizers: true,
  check(quota, old) {
    const spec = quota.at('spec');
    checkQuotaAmounts(spec.at('hard'));
    const limitedResources = Object.keys(spec.at('hard').fields).filter(isQuotaResource);
    const scopes = spec.at('scopes');
    for (const scope of scopes.value ?? [])
      checkScope(scope, limitedResources, { name: scopes, list: scopes });
    checkConflicts(scopes.value ?? [], scopes);
    const selector = spec.at('scopeSelector');
    const expressions = selector.at('matchExpressions');
    for (const expression of expressions.items().map((item) => item.withErrorPath(expressions))) {
      const name = expression.at('scopeName');
      checkScope(name.text, limitedResources, { name, list: selector.withErrorPath(expressions) });
      checkScopeOperator(expression);
    }
    checkConflicts(
      expressions.value?.map(({ scopeName }) => scopeName) ?? [],
      scopes.withErrorPath(expressions),
    );
    const sortUnique = (names: string[] | undefined) => [...new Set(names)].sort();
    if (old !== undefined && !deepEqual(sortUnique(scopes.value), sortUnique(old.spec?.scopes)))
      scopes.invalid('field is immutable');
  },
  checkStatus(quota) {
    checkQuotaAmounts(quota.at('status').at('hard'));
    checkQuotaAmounts(quota.at('status').at('used'));
  },
};

function checkQuotaAmounts(amounts: FieldCursor<StringMap>): void {
  for (const [name, amount] of amounts.entries()) {
    name.checkFormat(resourceNameFormat);
    if (!name.text.includes('/') && !isQuotaResource(name.text))
      name.invalid('must be a standard resource for quota');
    checkAmount(name.text, amount);
  }
}

/**
 * Reports an unknown scope on `errorFields.name`, and each resource that the scope cannot limit on
 * `errorFields.list`.
 */
function checkScope(
  scope: string,
  limitedResources: readonly string[],
  errorFields: Record<'name' | 'list', FieldCursor<unknown>>,
): void {
  const allowedResources = resourcesOfScope.get(scope);
  if (allowedResources === undefined) errorFields.name.invalid('unsupported scope');
  else
    for (const name of limitedResources)
      if (!allowedResources.includes(name)) errorFields.list.invalid('unsupported scope applied to resource');
}

function checkConflicts(scopes: readonly string[], field: FieldCursor<unknown>): void {
  for (const scope of ['BestEffort', 'Terminating'])
    if (scopes.includes(scope) && scopes.includes(`Not${scope}`)) field.invalid('conflicting scopes');
}

function checkScopeOperator(expression: FieldCursor<ScopedResourceSelectorRequirement>): void {
  const { scopeName = '', operator } = expression.fields;
  if (resourcesOfScope.has(scopeName) && !scopeName.endsWith('Class') && operator !== 'Exists')
    expression.at('operator').invalid(mustBeExistsMessage);
  if (operator === 'In' || operator === 'NotIn')
    expression.requireField(
      'values',
      "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
    );
  else if (operator === 'Exists' || operator === 'DoesNotExist')
    expression
      .ifSet('values')
      ?.invalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
  else expression.at('operator').invalid(invalidOperatorMessage);
}
