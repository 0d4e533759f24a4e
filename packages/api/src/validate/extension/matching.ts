import type { MatchCondition, MatchResources, NamedRuleWithOperations } from '../../generated/types.js';
import type { FieldCursor } from '../cursor.js';
import { validatePathSegment, validateQualifiedName } from '../formats.js';
import { checkWildcard } from '../names.js';
import { checkSelector } from '../selectors.js';

/* Validates the rules and match conditions with which webhooks and admission policies select requests. */

export function checkRule(rule: FieldCursor<NamedRuleWithOperations>): void {
  const seenNames = new Set();
  for (const name of rule.itemsAt('resourceNames')) {
    name.checkFormat(validatePathSegment);
    name.checkUnique(seenNames);
  }
  rule.requireField('operations');
  checkWildcard(rule.at('operations'), 'operations');
  for (const operation of rule.itemsAt('operations')) operation.checkEnum();
  rule.requireField('apiGroups');
  checkWildcard(rule.at('apiGroups'), 'API groups');
  rule.requireField('apiVersions');
  checkWildcard(rule.at('apiVersions'), 'API versions');
  for (const version of rule.itemsAt('apiVersions')) if (version.text === '') version.required();
  rule.requireField('resources')?.check(checkRuleResources);
  rule.ifSet('scope')?.checkEnum();
}

function checkRuleResources(resources: FieldCursor<string[]>): void {
  const seenResources = new Set<string>();
  for (const item of resources.items()) {
    const [resource, subresource] = item.text.split('/');
    if (item.text === '') item.required();
    for (const wildcard of subresource === undefined ? [] : [`${resource}/*`, `*/${subresource}`])
      if (seenResources.has(wildcard))
        item.invalid(`if '${wildcard}' is present, must not specify ${item.text}`);
    seenResources.add(item.text);
  }
  if (seenResources.has('*/*') && resources.length > 1)
    resources.invalid("if '*/*' is present, must not specify other resources");
  if (seenResources.has('*') && resources.value?.filter((name) => /^[^/]+$/.test(name)).at(-1) !== '*')
    resources.invalid("if '*' is present, must not specify other resources without subresources");
}

export function checkMatchResources(match: FieldCursor<MatchResources>): void {
  match.at('matchPolicy').checkEnum();
  checkSelector(match.at('namespaceSelector'));
  checkSelector(match.at('objectSelector'));
  [...match.itemsAt('resourceRules'), ...match.itemsAt('excludeResourceRules')].forEach(checkRule);
}

/** CEL expressions are not compiled here. The apiserver does that after the object has passed validation. */
export function requireExpression(expression: FieldCursor<string>, detail = ''): void {
  if (expression.text.trim() === '') expression.required(detail);
}

export function checkMatchConditions(conditions: FieldCursor<MatchCondition[]>): void {
  conditions.maxItems(64);
  const seenNames = new Set();
  for (const condition of conditions.items()) {
    requireExpression(condition.at('expression'));
    const name = condition.requireField('name');
    name?.checkFormat(validateQualifiedName);
    name?.checkUnique(seenNames);
  }
}
