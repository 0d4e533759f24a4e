import type { RuleTable } from './contract.js';

const matchPolicies = ['Equivalent', 'Exact'];
const failurePolicies = ['Fail', 'Ignore'];
const reinvocationPolicies = ['IfNeeded', 'Never'];
const matchDefaults = { matchPolicy: 'Equivalent', namespaceSelector: {}, objectSelector: {} };
const webhookDefaults = { failurePolicy: 'Fail', ...matchDefaults, timeoutSeconds: 10 };
const webhookEnums = {
  failurePolicy: failurePolicies,
  matchPolicy: matchPolicies,
  sideEffects: ['None', 'NoneOnDryRun'],
};
const operationRules = {
  defaults: { scope: '*' },
  enums: {
    scope: ['*', 'Cluster', 'Namespaced'],
    operations: ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'],
  },
};
const serviceReferenceRules = { defaults: { port: 443 } } as const;

/** Defaults and enum values for admissionregistration, apiextensions, apiregistration and flowcontrol. */
export const extensionRules: RuleTable = {
  'admissionregistration.v1.MutatingWebhook': {
    defaults: { ...webhookDefaults, reinvocationPolicy: 'Never' },
    enums: { ...webhookEnums, reinvocationPolicy: reinvocationPolicies },
  },
  'admissionregistration.v1.ValidatingWebhook': {
    defaults: webhookDefaults,
    enums: webhookEnums,
  },
  'admissionregistration.v1.RuleWithOperations': operationRules,
  'admissionregistration.v1.NamedRuleWithOperations': operationRules,
  'admissionregistration.v1.Validation': {
    enums: { reason: ['Forbidden', 'Invalid', 'RequestEntityTooLarge'] },
  },
  'admissionregistration.v1.ServiceReference': serviceReferenceRules,
  'admissionregistration.v1.MatchResources': {
    defaults: matchDefaults,
    enums: { matchPolicy: matchPolicies },
  },
  'admissionregistration.v1.ValidatingAdmissionPolicySpec': {
    defaults: { failurePolicy: 'Fail' },
    enums: { failurePolicy: failurePolicies },
  },
  'admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec': {
    enums: { validationActions: ['Audit', 'Deny', 'Warn'] },
  },
  'admissionregistration.v1.MutatingAdmissionPolicySpec': {
    defaults: { failurePolicy: 'Fail' },
    enums: { failurePolicy: failurePolicies, reinvocationPolicy: reinvocationPolicies },
  },
  'admissionregistration.v1.Mutation': { enums: { patchType: ['ApplyConfiguration', 'JSONPatch'] } },
  'admissionregistration.v1.ParamRef': {
    enums: { parameterNotFoundAction: ['Allow', 'Deny'] },
  },
  'apiextensions.v1.CustomResourceDefinitionSpec': {
    defaults: { conversion: { strategy: 'None' } },
    enums: { scope: ['Cluster', 'Namespaced'] },
  },
  'apiextensions.v1.CustomResourceConversion': { enums: { strategy: ['None', 'Webhook'] } },
  'apiextensions.v1.ServiceReference': serviceReferenceRules,
  'apiextensions.v1.CustomResourceColumnDefinition': {
    enums: { type: ['boolean', 'date', 'integer', 'number', 'string'] },
  },
  'apiregistration.v1.ServiceReference': serviceReferenceRules,
  'flowcontrol.v1.FlowSchemaSpec': {
    defaults: { matchingPrecedence: 1000 },
  },
  'flowcontrol.v1.FlowDistinguisherMethod': { enums: { type: ['ByNamespace', 'ByUser'] } },
  'flowcontrol.v1.Subject': { enums: { kind: ['Group', 'ServiceAccount', 'User'] } },
  'flowcontrol.v1.PriorityLevelConfigurationSpec': { enums: { type: ['Exempt', 'Limited'] } },
  'flowcontrol.v1.LimitedPriorityLevelConfiguration': {
    defaults: { nominalConcurrencyShares: 30, lendablePercent: 0 },
  },
  'flowcontrol.v1.ExemptPriorityLevelConfiguration': {
    defaults: { nominalConcurrencyShares: 0, lendablePercent: 0 },
  },
  'flowcontrol.v1.LimitResponse': { enums: { type: ['Queue', 'Reject'] } },
  'flowcontrol.v1.QueuingConfiguration': {
    defaults: { queues: 64, handSize: 8, queueLengthLimit: 50 },
  },
};
