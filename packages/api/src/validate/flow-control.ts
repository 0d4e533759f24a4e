import type { FieldError } from '../contract.js';
import type { FlowSchema, PriorityLevelConfiguration, ResourcePolicyRule } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { allErrors, errorsOfEach } from './error-lists.js';

const verbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch'];

export function flowSchemaErrors({ metadata, spec }: FlowSchema): FieldError[] {
  const reserved = "only the schema named 'exempt' may have matchingPrecedence 1";
  const isReserved = spec?.matchingPrecedence === 1 && metadata.name !== 'exempt';
  const none = 'at least one of resourceRules and nonResourceRules has to be non-empty';
  return allErrors(
    isReserved ? [fieldErrors.invalid('spec.matchingPrecedence', 1, reserved)] : [],
    errorsOfEach(spec?.rules, ({ resourceRules = [], nonResourceRules = [] }, at) =>
      resourceRules.length + nonResourceRules.length === 0
        ? [fieldErrors.required(`spec.rules[${at}]`, none)]
        : errorsOfEach(resourceRules, (rule, index) =>
            resourceRuleErrors(rule, `spec.rules[${at}].resourceRules[${index}]`),
          ),
    ),
  );
}

function resourceRuleErrors(rule: Partial<ResourcePolicyRule>, field: string): FieldError[] {
  const { verbs: given = [], namespaces = [], clusterScope } = rule;
  const errors: FieldError[] = [];
  if (given.some((verb) => verb !== '*' && !verbs.includes(verb)))
    errors.push(fieldErrors.notSupported(`${field}.verbs`, given, verbs));
  if (namespaces.length === 0 && clusterScope !== true) {
    const text = 'resource rules that are not cluster scoped must supply at least one namespace';
    errors.push(fieldErrors.required(`${field}.namespaces`, text));
  }
  return errors;
}

export function priorityLevelErrors({ spec }: PriorityLevelConfiguration): FieldError[] {
  const { type, limited, exempt } = spec ?? {};
  if (type === 'Limited' && limited === undefined)
    return [fieldErrors.required('spec.limited', 'must not be empty when type is Limited')];
  if (type === 'Exempt' && limited !== undefined)
    return [fieldErrors.forbidden('spec.limited', 'must be nil if the type is not Limited')];
  if (type === 'Limited' && exempt !== undefined)
    return [fieldErrors.forbidden('spec.exempt', 'must be nil if the type is Limited')];
  const { limitResponse } = limited ?? {};
  if (limitResponse?.type === 'Reject' && limitResponse.queuing !== undefined)
    return [
      fieldErrors.forbidden(
        'spec.limited.limitResponse.queuing',
        'must be nil if limited.limitResponse.type is not Limited',
      ),
    ];
  if (limitResponse?.type === 'Queue' && limitResponse.queuing === undefined)
    return [
      fieldErrors.required(
        'spec.limited.limitResponse.queuing',
        'must not be empty if limited.limitResponse.type is Queue',
      ),
    ];
  const { handSize = 0, queues = 0 } = limitResponse?.queuing ?? {};
  if (handSize <= queues || queues < 1) return [];
  const text = `should not be greater than queues (${queues})`;
  return [fieldErrors.invalid('spec.limited.limitResponse.queuing.handSize', handSize, text)];
}
