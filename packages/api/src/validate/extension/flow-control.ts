// Validates FlowSchemas and PriorityLevelConfigurations (API Priority and Fairness).

import type {
  ExemptPriorityLevelConfiguration,
  FlowcontrolSubject,
  FlowSchema,
  FlowSchemaStatus,
  LimitedPriorityLevelConfiguration,
  NonResourcePolicyRule,
  PriorityLevelConfiguration,
  QueuingConfiguration,
  ResourcePolicyRule,
} from '../../generated/types.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsLabel, validateDnsSubdomain } from '../formats.js';
import { checkWildcard } from '../names.js';

const supportedVerbs = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'proxy',
  'update',
  'watch',
];
const subjectFields = [
  ['ServiceAccount', 'serviceAccount'],
  ['User', 'user'],
  ['Group', 'group'],
] as const;
/** The number of hash bits that shuffle sharding can use to choose the queues of a flow. */
const hashBits = 60;

export const flowSchemaValidator: Validator<FlowSchema> = {
  requiresQualifiedFinalizers: true,
  check(schema) {
    const spec = schema.at('spec');
    const precedence = spec.at('matchingPrecedence');
    precedence.atLeast(1, 'must be a positive value');
    precedence.atMost(10_000, 'must not be greater than 10000');
    if (precedence.value === 1 && schema.fields.metadata?.name !== 'exempt')
      precedence.invalid("only the schema named 'exempt' may have matchingPrecedence 1");
    const [method, supportedMethods] = [spec.ifSet('distinguisherMethod'), ['ByNamespace', 'ByUser']];
    if (method !== undefined && !supportedMethods.includes(method.at('type').text))
      method.withErrorPath(method, '.type').unsupported(supportedMethods);
    spec
      .at('priorityLevelConfiguration')
      .requireField('name', 'must reference a priority level')
      ?.checkFormat(validateDnsSubdomain);
    for (const rule of spec.itemsAt('rules')) {
      rule
        .requireField('subjects', 'subjects must contain at least one value')
        ?.items()
        .forEach(checkSubject);
      if (!rule.fields.resourceRules && !rule.fields.nonResourceRules)
        rule.required('at least one of resourceRules and nonResourceRules has to be non-empty');
      rule.itemsAt('resourceRules').forEach(checkResourceRule);
      rule.itemsAt('nonResourceRules').forEach(checkUrlRule);
    }
  },
  checkStatus: (schema) => checkFlowStatus(schema.at('status')),
};

function checkFlowStatus(status: FieldCursor<FlowSchemaStatus>): void {
  const seenTypes = new Set();
  for (const condition of status.itemsAt('conditions')) {
    condition.at('type').checkUnique(seenTypes);
    condition.requireField('type');
  }
}

function checkSubject(subject: FieldCursor<FlowcontrolSubject>): void {
  const subjectField = subjectFields.find(([kind]) => kind === subject.fields.kind);
  if (!subject.at('kind').checkEnum() || subjectField === undefined) return;
  const [kind, field] = subjectField;
  const name = subject
    .requireField(field, `${field} is required when subject kind is '${kind}'`)
    ?.requireField('name');
  if (field === 'serviceAccount') {
    if (name?.text !== '*') name?.checkFormat(validateDnsSubdomain);
    subject
      .ifSet(field)
      ?.requireField('namespace', 'must specify namespace for service account')
      ?.checkFormat(validateDnsLabel);
  }
  for (const [otherKind, otherField] of subjectFields)
    if (otherField !== field)
      subject
        .ifSet(otherField)
        ?.forbidden(`${otherField} is forbidden when subject kind is not '${otherKind}'`);
}

function checkVerbs(list: FieldCursor<string[]>): void {
  // `checkWildcard` returns whether the list contains `*`, and reports an error if it also has other items.
  if (list.length === 0) list.required('verbs must contain at least one value');
  else if (!checkWildcard(list, 'verbs') && list.value?.some((verb) => !supportedVerbs.includes(verb)))
    list.unsupported(supportedVerbs);
}

function checkResourceRule(rule: FieldCursor<ResourcePolicyRule>): void {
  checkVerbs(rule.at('verbs'));
  rule.requireField('apiGroups', 'resource rules must supply at least one api group');
  checkWildcard(rule.at('apiGroups'), 'api groups');
  rule.requireField('resources', 'resource rules must supply at least one resource');
  checkWildcard(rule.at('resources'), 'resources');
  if (!rule.fields.clusterScope)
    rule.requireField(
      'namespaces',
      'resource rules that are not cluster scoped must supply at least one namespace',
    );
  if (checkWildcard(rule.at('namespaces'), 'namespaces')) return;
  for (const name of rule.itemsAt('namespaces'))
    for (const detail of validateDnsLabel(name.text))
      name.invalid(`each member of this list must be '*' or a DNS-1123 label; ${detail}`);
}

const forbiddenUrlPatterns = [
  [/^$/, 'must not be empty'],
  [/^[^/]/, 'must start with slash'],
  [/ /, 'must not contain white-space'],
  [/\/\//, 'must not contain double slash'],
  [/\*.|[^/]\*/, 'wildcard can only do suffix matching'],
] as const;

function checkUrlRule(rule: FieldCursor<NonResourcePolicyRule>): void {
  checkVerbs(rule.at('verbs'));
  const urls = rule.requireField('nonResourceURLs', 'nonResourceURLs must contain at least one value');
  if (urls === undefined || checkWildcard(urls, 'non-resource URLs')) return;
  for (const url of urls.items()) {
    const violatedRule = forbiddenUrlPatterns.find(([pattern]) => pattern.test(url.text));
    if (violatedRule !== undefined) url.invalid(violatedRule[1]);
  }
}

export const priorityLevelValidator: Validator<PriorityLevelConfiguration> = {
  requiresQualifiedFinalizers: true,
  check(level) {
    const spec = level.at('spec');
    const type = spec.at('type');
    if ((type.text === 'Exempt') !== (level.fields.metadata?.name === 'exempt'))
      type.invalid("must be 'Exempt' if and only if `name` is 'exempt'");
    if (type.text === 'Exempt') {
      spec.ifSet('limited')?.forbidden('must be nil if the type is not Limited');
      checkShares(spec.at('exempt'));
    } else if (type.checkEnum()) {
      spec.ifSet('exempt')?.forbidden('must be nil if the type is Limited');
      spec.requireField('limited', 'must not be empty when type is Limited')?.check(checkLimitedLevel);
    }
  },
  checkStatus: (level) => checkFlowStatus(level.at('status')),
};

function checkShares(level: FieldCursor<ExemptPriorityLevelConfiguration>): void {
  level.at('nominalConcurrencyShares').atLeast(0, 'must be a non-negative integer');
  level.at('lendablePercent').between(0, 100);
}

function checkLimitedLevel(level: FieldCursor<LimitedPriorityLevelConfiguration>): void {
  checkShares(level);
  const response = level.at('limitResponse');
  if (response.fields.type === 'Reject')
    response.ifSet('queuing')?.forbidden('must be nil if limited.limitResponse.type is not Limited');
  else if (response.at('type').checkEnum())
    response
      .requireField('queuing', 'must not be empty if limited.limitResponse.type is Limited')
      ?.check(checkQueuing);
  level.at('borrowingLimitPercent').atLeast(0, 'if specified, must be a non-negative integer');
}

function checkQueuing(queuing: FieldCursor<QueuingConfiguration>): void {
  const { queues = 0, handSize = 0 } = queuing.fields;
  const handSizeField = queuing.at('handSize');
  queuing.at('queueLengthLimit').atLeast(1, 'must be positive');
  queuing.at('queues').atLeast(1, 'must be positive');
  queuing.at('queues').atMost(10_000_000, 'must not be greater than 10000000');
  if (handSize < 1) handSizeField.invalid('must be positive');
  else if (handSize > queues) handSizeField.invalid(`should not be greater than queues (${queues})`);
  else if (Math.log2(queues) * handSize > hashBits)
    handSizeField.invalid(
      `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${hashBits}`,
    );
}
