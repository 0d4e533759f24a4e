// The output of `kubectl describe` for ConfigMaps, Secrets, ServiceAccounts, Namespaces, LimitRanges and
// PriorityClasses.

import {
  type ConfigMap,
  knownKind,
  type LimitRange,
  type Namespace,
  type PriorityClass,
  type ResourceQuota,
  type Secret,
  type ServiceAccount,
  secretKind,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  conditionTable,
  flattenLines,
  formatPairs,
  indentLines,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  pairsText,
  table,
} from './layout.js';
import { listRelated } from './related.js';
import { scopeLines } from './resources.js';

const tokenType = 'kubernetes.io/service-account-token';

function formatSizes(data: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, `${atob(value).length} bytes`]));
}

export function describeConfigMap({ metadata, data, binaryData }: ConfigMap): Lines {
  return [
    nameLines(metadata),
    labelLines(metadata),
    '\nData\n====',
    formatPairs(data, ':\n----\n').map((entry) => `${entry}\n`),
    ['\nBinaryData\n====', ...formatPairs(formatSizes(binaryData), ': '), ''].join('\n'),
  ];
}

/** Like kubectl, shows no value except the token of a ServiceAccount. */
export function describeSecret({ metadata, type, data }: Secret): Lines {
  const token = type === tokenType && data?.token !== undefined ? { token: atob(data.token) } : {};
  return [
    nameLines(metadata),
    labelLines(metadata),
    `\nType:\t${type}`,
    '\nData\n====',
    formatPairs({ ...formatSizes(data), ...token }, ':\t'),
  ];
}

export async function describeServiceAccount(
  { metadata, imagePullSecrets = [], secrets = [] }: ServiceAccount,
  session: Session,
): Promise<Lines> {
  const namespaceSecrets = await listRelated<Secret>(session, secretKind, { namespace: metadata.namespace });
  const secretText = ({ name = '' }) =>
    namespaceSecrets.some((secret) => secret.metadata.name === name) ? name : `${name} (not found)`;
  const tokenSecrets = namespaceSecrets.filter(
    (secret) =>
      secret.type === tokenType &&
      secret.metadata.annotations?.['kubernetes.io/service-account.name'] === metadata.name,
  );
  return [
    nameLines(metadata),
    labelLines(metadata),
    listLines('Image pull secrets', imagePullSecrets.map(secretText)),
    listLines('Mountable secrets', secrets.map(secretText)),
    listLines(
      'Tokens',
      tokenSecrets.map((secret) => secret.metadata.name),
    ),
  ];
}

export async function describeNamespace({ metadata, status }: Namespace, session: Session): Promise<Lines> {
  const listOptions = { namespace: metadata.name };
  const quotas = await listRelated<ResourceQuota>(session, knownKind('', 'v1', 'ResourceQuota'), listOptions);
  const limitRanges = await listRelated<LimitRange>(session, knownKind('', 'v1', 'LimitRange'), listOptions);
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Status:\t${status?.phase}`,
    conditionTable(status?.conditions),
    quotas.length === 0 ? '\nNo resource quota.' : ['\nResource Quotas', indentLines(quotas.map(quotaLines))],
    limitRanges.length === 0
      ? '\nNo LimitRange resource.'
      : ['\nResource Limits', flattenLines(limitLines(limitRanges)).map((line) => ` ${line}`)],
  ];
}

function quotaLines({ metadata, spec, status }: ResourceQuota): Lines {
  return [
    `Name:\t${metadata.name}`,
    scopeLines(spec),
    'Resource\tUsed\tHard',
    '--------\t---\t---',
    Object.entries(status?.hard ?? {})
      .map(([name, hard]) => `${name}\t${status?.used?.[name] ?? 0}\t${hard}`)
      .sort(),
  ];
}

function limitLines(limitRanges: readonly LimitRange[]): Lines {
  const rows = limitRanges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .flatMap((limit) => {
      const amounts = [limit.min, limit.max, limit.defaultRequest, limit.default, limit.maxLimitRequestRatio];
      const resourceNames = new Set(amounts.flatMap((amount) => Object.keys(amount ?? {})));
      return [...resourceNames].map((name) => [
        limit.type,
        name,
        ...amounts.map((amount) => amount?.[name] ?? '-'),
      ]);
    });
  return table(
    ['Type', 'Resource', 'Min', 'Max', 'Default Request', 'Default Limit', 'Max Limit/Request Ratio'],
    rows,
  );
}

export const describeLimitRange = (range: LimitRange): Lines => [
  nameLines(range.metadata),
  limitLines([range]),
];

export function describePriorityClass(priorityClass: PriorityClass): Lines {
  return [
    nameLines(priorityClass.metadata),
    `Value:\t${priorityClass.value}`,
    `GlobalDefault:\t${priorityClass.globalDefault ?? false}`,
    `PreemptionPolicy:\t${priorityClass.preemptionPolicy}`,
    `Description:\t${priorityClass.description ?? ''}`,
    `Annotations:\t${pairsText(priorityClass.metadata.annotations)}`,
  ];
}
