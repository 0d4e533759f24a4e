// Validates ValidatingAdmissionPolicies, MutatingAdmissionPolicies and their bindings.

import type {
  AuditAnnotation,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  MutatingAdmissionPolicyBindingSpec,
  ParamKind,
  ParamRef,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingAdmissionPolicySpec,
  Validation,
} from '../../generated/types.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import {
  caseInsensitive,
  type Format,
  validateDns1035Label,
  validateDnsSubdomain,
  validatePathSegment,
  validateQualifiedName,
  withJoinedErrors,
} from '../formats.js';
import { checkConditions } from '../metadata.js';
import { groupVersionFormat } from '../names.js';
import { checkSelector } from '../selectors.js';
import { checkMatchConditions, checkMatchResources, requireExpression } from './matching.js';

const celReservedWords = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);
/** Only the first character is checked, because the path is merely shown to users. */
const fieldRefFormat: Format = (path) => {
  if (/^[-+\w\s.@$["']/.test(path)) return [];
  const code = path.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return [`invalid JSONPath: unrecognized character in action: U+${code} '${path[0]}'`];
};
const noExpressionText = 'expression is not specified';

export const validatingPolicyValidator: Validator<ValidatingAdmissionPolicy> = {
  check(policy) {
    const spec = policy.at('spec');
    checkPolicy(spec);
    if (!spec.fields.validations && !spec.fields.auditAnnotations)
      for (const name of ['validations', 'auditAnnotations'] as const)
        spec.requireField(name, 'validations or auditAnnotations must contain at least one item');
    spec.itemsAt('validations').forEach(checkValidation);
    checkAuditAnnotations(spec.at('auditAnnotations'), policy.fields.metadata?.name);
  },
  checkStatus(policy) {
    for (const warning of policy.at('status').at('typeChecking').itemsAt('expressionWarnings')) {
      warning.requireField('warning');
      warning.requireField('fieldRef')?.checkFormat(fieldRefFormat);
    }
    checkConditions(policy.at('status').at('conditions'));
  },
};

export const mutatingPolicyValidator: Validator<MutatingAdmissionPolicy> = {
  check(policy) {
    const spec = policy.at('spec');
    checkPolicy(spec);
    for (const mutation of spec.itemsAt('mutations')) mutation.requireField('patchType')?.checkEnum();
    spec.requireField('reinvocationPolicy')?.checkEnum();
  },
};

function checkPolicy(spec: FieldCursor<ValidatingAdmissionPolicySpec>): void {
  spec.at('failurePolicy').checkEnum();
  spec.ifSet('paramKind')?.check(checkParamKind);
  const constraints = spec.requireField('matchConstraints');
  constraints?.check(checkMatchResources);
  constraints?.requireField('resourceRules');
  checkMatchConditions(spec.at('matchConditions'));
  for (const variable of spec.itemsAt('variables')) {
    const name = variable.requireField('name', 'name is not specified');
    if (name !== undefined && (!/^[_a-zA-Z]\w*$/.test(name.text) || celReservedWords.has(name.text)))
      name.invalid('must be a valid CEL identifier');
    requireExpression(variable.at('expression'), noExpressionText);
  }
}

function checkParamKind(param: FieldCursor<ParamKind>): void {
  const apiVersion = param.requireField('apiVersion');
  if (apiVersion?.checkFormat(groupVersionFormat)) {
    const [version, group] = apiVersion.text.split('/').reverse();
    if (group) apiVersion.withValue(group).checkFormat(withJoinedErrors(validateDnsSubdomain));
    if (version) apiVersion.withValue(version).checkFormat(withJoinedErrors(validateDns1035Label));
    else apiVersion.invalid('version must be specified');
  }
  param
    .requireField('kind')
    ?.checkFormat(
      withJoinedErrors(
        caseInsensitive(validateDns1035Label),
        ',',
        'may have mixed case, but should otherwise match: ',
      ),
    );
}

function checkValidation(validation: FieldCursor<Validation>): void {
  requireExpression(validation.at('expression'), noExpressionText);
  const message = validation.ifSet('message');
  for (const field of [validation.ifSet('messageExpression'), message])
    if (field?.text.trim() === '') field.invalid('must be non-empty if specified');
  if (message?.text.trim().includes('\n')) message.invalid('must not contain line breaks');
  validation.ifSet('reason')?.checkEnum();
}

function checkAuditAnnotations(
  annotations: FieldCursor<AuditAnnotation[]>,
  policyName: string | undefined,
): void {
  if (annotations.length > 20) annotations.invalid('must not have more than 20 auditAnnotations');
  const seenKeys = new Set();
  for (const annotation of annotations.items()) {
    const key = annotation.at('key');
    if (policyName) key.withValue(`${policyName}/${key.text}`).checkFormat(validateQualifiedName);
    else key.invalid('requires metadata.name be non-empty');
    requireExpression(annotation.at('valueExpression'), 'valueExpression is not specified');
    key.checkUnique(seenKeys);
  }
}

export const mutatingBindingValidator: Validator<MutatingAdmissionPolicyBinding> = {
  check: (binding) => checkPolicyBinding(binding.at('spec')),
};

export const validatingBindingValidator: Validator<ValidatingAdmissionPolicyBinding> = {
  check(binding) {
    checkPolicyBinding(binding.at('spec'));
    const actions = binding
      .at('spec')
      .requireField('validationActions', 'at least one validation action is required');
    const seenActions = new Set();
    for (const action of actions?.items() ?? []) {
      action.checkEnum();
      action.checkUnique(seenActions);
    }
    const reason =
      'repeating the same validation failure information in the API response and headers serves no purpose';
    if (seenActions.has('Deny') && seenActions.has('Warn'))
      actions?.invalid(`must not contain both Deny and Warn (${reason})`);
  },
};

function checkPolicyBinding(spec: FieldCursor<MutatingAdmissionPolicyBindingSpec>): void {
  spec.requireField('policyName')?.checkFormat(validateDnsSubdomain);
  spec.ifSet('paramRef')?.check(checkParamRef);
  spec.ifSet('matchResources')?.check(checkMatchResources);
}

function checkParamRef(param: FieldCursor<ParamRef>): void {
  const [name, selector] = [param.ifSet('name'), param.ifSet('selector')];
  name?.checkFormat(validatePathSegment);
  selector?.check(checkSelector);
  if (name && selector)
    for (const field of [name, selector]) field.forbidden('name and selector are mutually exclusive');
  if (!name && !selector) param.required('one of name or selector must be specified');
  param.requireField('parameterNotFoundAction')?.checkEnum(['Deny', 'Allow']);
}
