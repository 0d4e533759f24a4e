// Validates resource names and quantities, such as the requests and limits of containers. A `Format`, such as
// `validateQualifiedName`, returns a string's error messages, so an empty result means that the string is
// valid.

import type { ResourceRequirements } from '../generated/types.js';
import { getField } from '../json/json.js';
import { compareQuantities, parseQuantity } from '../values/quantity.js';
import { FieldCursor } from './cursor.js';
import { type Format, validateQualifiedName } from './formats.js';
import type { StringMap } from './metadata.js';

const containerResourceNames = ['cpu', 'memory', 'ephemeral-storage'];
const objectCountResources = [
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
];
const quotaResourceNames = new Set([
  ...containerResourceNames.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
  'requests.storage',
  ...objectCountResources,
]);
const nanosPerUnit = 1_000_000_000n;

export function isHugePage(name: string): boolean {
  return name.startsWith('hugepages-');
}

export function isNativeResource(name: string): boolean {
  return !name.includes('/') || name.includes('kubernetes.io/');
}

/** Resources of device plugins, such as `example.com/gpu`. */
export function isExtendedResource(name: string): boolean {
  return (
    !isNativeResource(name) &&
    !name.startsWith('requests.') &&
    validateQualifiedName(`requests.${name}`).length === 0
  );
}

export function isQuotaResource(name: string): boolean {
  return quotaResourceNames.has(name) || /^(requests\.)?hugepages-/.test(name);
}

/** Whether the request may be below the limit. */
export function canOvercommit(name: string): boolean {
  return isNativeResource(name) && !isHugePage(name);
}

export function isFractional(amount: string): boolean {
  return nanosOf(amount) % nanosPerUnit !== 0n;
}

function nanosOf(amount: string): bigint {
  return parseQuantity(amount)?.nanos ?? 0n;
}

export const resourceNameFormat: Format = (name) => {
  const errors = validateQualifiedName(name);
  if (errors.length > 0 || name.includes('/') || name === 'storage' || isQuotaResource(name)) return errors;
  return ['must be a standard resource type or fully qualified'];
};

export const containerResourceFormat: Format = (name) => {
  if (containerResourceNames.includes(name)) return [];
  const errors = resourceNameFormat(name);
  if (!name.includes('/') && !isHugePage(name)) errors.push('must be a standard resource for containers');
  if (!isNativeResource(name) && !isExtendedResource(name))
    errors.push("doesn't follow extended resource name standard");
  return errors;
};

export const nonNegativeAmount: Format = (amount) =>
  amount.startsWith('-') ? ['must be greater than or equal to 0'] : [];
export const positiveAmount: Format = (amount) => (nanosOf(amount) > 0n ? [] : ['must be greater than zero']);

export function checkAmount(name: string, amount: FieldCursor<string>): void {
  amount.checkFormat(nonNegativeAmount);
  if ((objectCountResources.includes(name) || isExtendedResource(name)) && isFractional(amount.text))
    amount.invalid('must be an integer');
}

export function checkResourceRequirements(
  resources: FieldCursor<ResourceRequirements>,
  checkName: (name: FieldCursor<string>) => void = (name) => name.checkFormat(containerResourceFormat),
): void {
  let [hasHugePages, hasCpuOrMemory] = [false, false];
  for (const list of ['limits', 'requests'] as const)
    for (const [name, amount] of resources.at(list).entries()) {
      checkName(name);
      checkAmount(name.text, amount);
      if (list === 'requests') checkRequestAgainstLimit(resources, name.text, amount.text);
      hasCpuOrMemory ||= name.text === 'cpu' || name.text === 'memory';
      if (!isHugePage(name.text)) continue;
      hasHugePages = true;
      const pageSize = nanosOf(name.text.slice('hugepages-'.length));
      if (pageSize <= 0n || nanosOf(amount.text) % pageSize !== 0n)
        amount.invalid(`${amount.text} is not positive integer multiple of ${name.text}`);
    }
  if (hasHugePages && !hasCpuOrMemory) resources.forbidden('HugePages require cpu or memory');
}

function checkRequestAgainstLimit(
  resources: FieldCursor<ResourceRequirements>,
  name: string,
  request: string,
): void {
  const limit = getField(resources.fields.limits, name);
  const comparison = compareQuantities(request, limit ?? request);
  if (canOvercommit(name)) {
    if (comparison > 0)
      resources.at('requests').invalid(`must be less than or equal to ${name} limit of ${limit}`, request);
  } else if (limit === undefined)
    resources.at('limits').required('Limit must be set for non overcommitable resources');
  else if (comparison !== 0)
    resources.at('requests').invalid(`must be equal to ${name} limit of ${limit}`, request);
}

/** Kubernetes checks the overhead of a pod as if it were a list of limits. */
export function checkOverhead(overhead: FieldCursor<StringMap>): void {
  const resources = new FieldCursor(
    { limits: overhead.value },
    'io.k8s.api.core.v1.ResourceRequirements',
    undefined,
    overhead.errors,
  );
  checkResourceRequirements(resources.withErrorPath(overhead));
}
