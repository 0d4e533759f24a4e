// Matches label selectors and field selectors against objects.

import { propertiesOf } from '@kubelab/world/helpers';
import type { KindInfo } from '../contract.js';
import { getField } from '../json/json.js';
import { statusErrors } from '../status-errors.js';

export interface SelectorLike {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
}

export interface Requirement {
  readonly key: string;
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist' | 'Gt' | 'Lt';
  readonly values: readonly string[];
}

type Labels = Readonly<Record<string, string>> | undefined;

/**
 * Converts a selector object. Returns undefined for an absent selector, which selects nothing. `{}` selects
 * everything.
 */
export function requirementsOf(selector: SelectorLike | undefined | null): Requirement[] | undefined {
  if (selector === undefined || selector === null) return undefined;
  const labels = Object.entries(selector.matchLabels ?? {}).map(
    ([key, value]): Requirement => ({ key, operator: 'In', values: [value] }),
  );
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values }): Requirement => ({
      key,
      operator: parseOperator(operator),
      values: values ?? [],
    }),
  );
  return [...labels, ...expressions];
}

/** Formats a selector like in a query: `a=b,c in (d,e),!f`. */
export function labelSelectorText({ matchLabels = {}, matchExpressions = [] }: SelectorLike): string {
  const equalityTerms = Object.entries(matchLabels).map(([key, value]) => `${key}=${String(value)}`);
  const setBasedTerms = matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === 'Exists') return key;
    if (operator === 'DoesNotExist') return `!${key}`;
    return `${key} ${operator === 'In' ? 'in' : 'notin'} (${[...values].sort().join(',')})`;
  });
  return [...equalityTerms, ...setBasedTerms].sort(compareTermKeys).join(',');
}

function compareTermKeys(a: string, b: string): number {
  const [keyA = '', keyB = ''] = [a, b].map((term) => /[^!= ]+/.exec(term)?.[0]);
  return Number(keyA > keyB) - Number(keyA < keyB);
}

function parseOperator(text: string): Requirement['operator'] {
  const matchingOperator = (['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'] as const).find(
    (operator) => operator === text,
  );
  if (matchingOperator === undefined)
    throw statusErrors.badRequest(`"${text}" is not a valid label selector operator`);
  return matchingOperator;
}

export function matchesAll(requirements: readonly Requirement[], labels: Labels): boolean {
  return requirements.every((requirement) =>
    matchesRequirement(requirement, getField(labels, requirement.key)),
  );
}

function matchesRequirement({ operator, values }: Requirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
    case 'Lt': {
      const [actual, limit] = [parseInt64(value), parseInt64(values[0])];
      return (
        actual !== undefined && limit !== undefined && (operator === 'Gt' ? actual > limit : actual < limit)
      );
    }
    default:
      return operator satisfies never;
  }
}

export function parseInt64(text = ''): bigint | undefined {
  if (!/^[-+]?0*\d{1,19}$/.test(text)) return undefined;
  const value = BigInt(text);
  return BigInt.asIntN(64, value) === value ? value : undefined;
}

export function matchesSelector(selector: SelectorLike | undefined | null, labels: Labels): boolean {
  const requirements = requirementsOf(selector);
  return requirements !== undefined && matchesAll(requirements, labels);
}

export interface FieldRequirement {
  readonly field: string;
  readonly equal: boolean;
  readonly value: string;
}

/**
 * Parses field selectors such as `metadata.name=x,status.phase!=Running`. Throws
 * ApiError 400 if the text is invalid.
 */
export function parseFieldSelector(text: string): FieldRequirement[] {
  return splitTerms(text).flatMap((part) => {
    const match = /^(.*?)(!=|==|=)(.*)$/s.exec(part);
    if (match === null)
      throw statusErrors.badRequest(`invalid selector: '${text}'; can't understand '${part}'`);
    const [, field = '', operator, value = ''] = match;
    return field + value === '' ? [] : { field, equal: operator !== '!=', value: unescapeValue(value) };
  });
}

/** Splits at commas without a preceding backslash. Spaces belong to the names and values. */
function splitTerms(text: string): string[] {
  return [...(text.match(/(?:\\.?|[^,\\])+/gs) ?? [])].sort();
}

/** Commas, equals signs and backslashes must be escaped, and nothing else can be. */
function unescapeValue(value: string): string {
  return value.replace(/\\.?|=/gs, (sequence) => {
    if (/^\\[,=\\]$/.test(sequence)) return sequence.slice(1);
    // Kubernetes prints the character code of `=`, which is 61.
    const detail =
      sequence === '=' ? 'unescaped character in value: 61' : `invalid escape sequence: ${sequence}`;
    throw statusErrors.badRequest(`invalid field selector: ${detail}`);
  });
}

const commonFields = ['metadata.name', 'metadata.namespace'];
/** Fields that selectors can use for a kind, besides name and namespace. */
const selectableFieldsByKind: Readonly<Record<string, readonly string[]>> = {
  Pod: [
    'spec.nodeName',
    'spec.host',
    'spec.restartPolicy',
    'spec.schedulerName',
    'spec.serviceAccountName',
    'spec.hostNetwork',
    'status.phase',
    'status.podIP',
    'status.podIPs',
    'status.nominatedNodeName',
  ],
  Node: ['spec.unschedulable'],
  Namespace: ['status.phase'],
  Secret: ['type'],
  Event: [
    'involvedObject.kind',
    'involvedObject.namespace',
    'involvedObject.name',
    'involvedObject.uid',
    'involvedObject.apiVersion',
    'involvedObject.resourceVersion',
    'involvedObject.fieldPath',
    'reason',
    'reportingComponent',
    'source',
    'type',
  ],
  'events.k8s.io Event': [
    'regarding.kind',
    'regarding.namespace',
    'regarding.name',
    'regarding.uid',
    'regarding.apiVersion',
    'regarding.resourceVersion',
    'regarding.fieldPath',
    'reason',
    'reportingController',
    'type',
  ],
  ReplicationController: ['status.replicas'],
  Job: ['status.successful'],
  CertificateSigningRequest: ['spec.signerName'],
  ClusterTrustBundle: ['spec.signerName'],
  PodCertificateRequest: ['spec.signerName', 'spec.podName', 'spec.nodeName'],
  IPAddress: ['spec.parentRef.name'],
  ResourceSlice: ['spec.driver', 'spec.nodeName'],
  Service: ['spec.clusterIP', 'spec.type'],
};

/** Throws ApiError 400 if a selector uses a field that its kind does not support. */
export function assertSelectable(
  { group, kind, custom, namespaced }: Pick<KindInfo, 'group' | 'kind'> & Partial<KindInfo>,
  requirements: readonly FieldRequirement[],
): void {
  const kindFields =
    custom?.selectableFields ??
    selectableFieldsByKind[`${group} ${kind}`] ??
    selectableFieldsByKind[kind] ??
    [];
  for (const { field } of requirements) {
    // A cluster-scoped kind rejects `metadata.namespace` if it is a custom resource or has additional
    // selectable fields.
    const allowsCommonField =
      field === 'metadata.name' || namespaced !== false || (kindFields.length === 0 && custom === undefined);
    if ((commonFields.includes(field) && allowsCommonField) || kindFields.includes(field)) continue;
    throw statusErrors.badRequest(
      unsupportedFieldMessage(`${group} ${kind}`, field, kindFields.length > 0 || custom !== undefined),
    );
  }
}

/**
 * Kubernetes has different texts for jobs, for kinds with their own selectable fields, and for all others.
 */
function unsupportedFieldMessage(kind: string, field: string, hasKindFields: boolean): string {
  if (kind === 'batch Job') return `field label ${JSON.stringify(field)} not supported for Job`;
  if (hasKindFields) return `field label not supported: ${field}`;
  return `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`;
}

/**
 * Whether an object matches a field selector. Field aliases and defaults for absent fields apply only to
 * built-in kinds.
 */
export function matchesFields(
  requirements: readonly FieldRequirement[],
  object: object,
  isCustom = false,
): boolean {
  return requirements.every(({ field, equal, value }) => {
    const text = isCustom ? String(valueAt(object, field) ?? '') : fieldText(object, field);
    return (text === value) === equal;
  });
}

function valueAt(object: object, path: string): unknown {
  let value: unknown = object;
  for (const key of path.split('.')) value = propertiesOf(value)[key];
  return value;
}

/** Maps a field selector name to the object's field path, where the two differ. */
const fieldAliases: Readonly<Record<string, string>> = {
  'spec.host': 'spec.nodeName',
  source: 'source.component',
  'status.successful': 'status.succeeded',
  'status.podIPs': 'status.podIP',
};

function fieldText(object: object, field: string): string {
  const path = getField(fieldAliases, field) ?? field;
  const value = valueAt(object, path);
  if (field === 'spec.unschedulable' || field === 'spec.hostNetwork') return String(value === true);
  if (field === 'source' && value === undefined) return fieldText(object, 'reportingComponent');
  const isCount = path === 'status.succeeded' || path === 'status.replicas';
  return value === undefined || value === null ? (isCount ? '0' : '') : String(value);
}
