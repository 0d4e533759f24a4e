// The API behavior and `kubectl get` columns of admission policies, their bindings and webhook
// configurations.

import type { KubeObject } from '../contract.js';
import type {
  MutatingAdmissionPolicy,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../generated/types.js';
import { ageColumn, column, integerType, nameColumn, unsetText } from '../printing/column.js';
import {
  mutatingBindingValidator,
  mutatingPolicyValidator,
  validatingBindingValidator,
  validatingPolicyValidator,
} from '../validate/extension/policies.js';
import { webhooksValidator } from '../validate/extension/webhooks.js';
import type { BuiltInKind } from './contract.js';

function paramKindOf({ spec }: ValidatingAdmissionPolicy | MutatingAdmissionPolicy): string {
  const { apiVersion, kind } = spec?.paramKind ?? {};
  return kind === undefined ? unsetText : `${apiVersion ?? ''}/${kind}`;
}

function countMutations({ spec }: MutatingAdmissionPolicy): number {
  return (spec?.mutations ?? []).length;
}

export const mutatingAdmissionPolicy: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingAdmissionPolicy',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: mutatingPolicyValidator,
  columns: [
    nameColumn,
    column<MutatingAdmissionPolicy>('Mutations', countMutations, integerType),
    column<MutatingAdmissionPolicy>('ParamKind', paramKindOf),
    ageColumn,
  ],
};

const policyBindingColumns = [
  nameColumn,
  column<ValidatingAdmissionPolicyBinding>('PolicyName', ({ spec }) => spec?.policyName ?? ''),
  column<ValidatingAdmissionPolicyBinding>('ParamRef', ({ spec }) => {
    const { namespace, name } = spec?.paramRef ?? {};
    if (spec?.paramRef === undefined) return unsetText;
    return `${namespace ?? '*'}/${name ?? '*'}`;
  }),
  ageColumn,
];

export const mutatingAdmissionPolicyBinding: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingAdmissionPolicyBinding',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: mutatingBindingValidator,
  columns: policyBindingColumns,
};

const webhooksColumns = [
  nameColumn,
  column(
    'Webhooks',
    (object: KubeObject) => (Array.isArray(object.webhooks) ? object.webhooks.length : 0),
    integerType,
  ),
  ageColumn,
];

export const mutatingWebhookConfiguration: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: webhooksValidator,
  columns: webhooksColumns,
};

export const validatingAdmissionPolicy: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicy',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: validatingPolicyValidator,
  columns: [
    nameColumn,
    column<ValidatingAdmissionPolicy>(
      'Validations',
      ({ spec }) => (spec?.validations ?? []).length,
      integerType,
    ),
    column<ValidatingAdmissionPolicy>('ParamKind', paramKindOf),
    ageColumn,
  ],
};

export const validatingAdmissionPolicyBinding: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingAdmissionPolicyBinding',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: validatingBindingValidator,
  columns: policyBindingColumns,
};

export const validatingWebhookConfiguration: BuiltInKind = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  categories: ['api-extensions'],
  hasGeneration: true,
  requiresResourceVersion: true,
  validator: webhooksValidator,
  columns: webhooksColumns,
};
